import AgentCore
import NIOCore
import PoolModel
import SelfTestGuest
import VMConfigFile

/// The guest of the self-test on a served host. `GuestScript` is its original. Use it on the host's event loop only.
final class SimulatedTestGuest {
    /// The last line of the configuration that the host receives for such a domain.
    static let kernelLine: String = "kernel = '\(GuestLayout.kernel)'\n"
    private static let tick: Duration = .milliseconds(50)
    /// The time for which the guest waits for the echo of one size.
    private static let echoTimeout: Duration = .seconds(5)
    private static let smallBytes: Int = 64

    /// The part that a migration takes along.
    struct Memory: Codable, Hashable, Sendable {
        var boot: String = "b" + String(UInt32.random(in: 0 ... .max), radix: 16)
        var acknowledged: UInt16 = 0
        var added: UInt16 = 0
        var failures: UInt16 = 0
        var former: String = "none"
        var writes: Bool = false
        /// In milliseconds.
        var pause: UInt32 = 0
        /// The last time at which the guest ran, in nanoseconds. All simulated hosts of a computer have one clock.
        var lastRun: Int64?
        var answered: String = ""
        var answer: String = ""
    }

    private struct Echo {
        let question: String
        let own: String
        let peer: String
        let mtu: Int
        var reached: GuestReach = .nothing
        var deadline: MonotonicInstant
    }

    var memory: Memory = Memory()
    var output: (String) -> Void = { _ in }
    var isRunning: Bool = false { didSet { if isRunning != oldValue { followState() } } }

    private let domain: () -> SimulatedDomain?
    private let limitFile: String
    private let eventLoop: any EventLoop
    private var timer: Scheduled<Void>?
    /// By MAC address.
    private var wires: [String: SimulatedWire] = [:]
    private var echo: Echo?
    private var nextBlock: MonotonicInstant = .zero

    /// Nil if the domain boots another guest.
    init?(in folder: SimulatedHostFolder, eventLoop: any EventLoop, domain: @escaping () -> SimulatedDomain?) {
        guard domain()?.specification?.configuration.hasSuffix(Self.kernelLine) == true else { return nil }
        self.domain = domain
        self.eventLoop = eventLoop
        limitFile = "\(folder.path)/wire-limit"
    }

    /// Takes one line of the console.
    func receive(_ words: [String]) {
        guard words.count >= 4, words[0] == "ask", words.last == "end", echo == nil else { return }
        guard words[1] != memory.answered else { return repeatAnswer() }
        notePause()
        let result: String?
        do throws(GuestFailure) {
            result = try carryOut(words[2], Array(words.dropFirst(3).dropLast()), question: words[1])
        } catch {
            result = "refused=\(error.word)"
        }
        memory.lastRun = Self.nanoseconds
        if let result { answer(words[1], result) }
    }

    // MARK: Orders

    /// Nil if the answer comes later.
    private func carryOut(_ order: String, _ arguments: [String], question: String) throws(GuestFailure) -> String? {
        let count: Int = arguments.last.flatMap { UInt16($0) }.map { Int($0) } ?? 0
        switch order {
        case "status": break
        case "reset": memory.pause = 0
        case "write":
            try prepare()
            try append()
            memory.writes = true
            memory.pause = 0
        case "rest": memory.writes = false
        case "check":
            let scan: SimulatedTestDisk.Scan = try disk().scan()
            return "sound=\(scan.sound) fault=\(scan.fault?.rawValue ?? "none") writer=\(scan.writer) added=\(memory.added)"
        case "measure" where (1...1_000).contains(count): return try measure(count)
        case "fill":
            try prepare()
            return "digest=" + (try disk().digest(mebibytes: count, fills: true))
        case "digest": return "digest=" + (try disk().digest(mebibytes: count, fills: false))
        case "reach" where arguments.count == 3 && SimulatedWire.sizes.contains(count):
            guard domain()?.devices[arguments[0]] != nil else { throw .noInterface }
            let deadline: MonotonicInstant = HostClock.now() + Self.echoTimeout
            echo = Echo(question: question, own: arguments[0], peer: arguments[1], mtu: count, deadline: deadline)
            return nil
        default: throw .unreadable
        }
        return ""
    }

    private func answer(_ question: String, _ result: String) {
        memory.answered = question
        memory.answer = "boot=\(memory.boot) kernel=simulated acknowledged=\(memory.acknowledged) failures=\(memory.failures)"
        memory.answer += " pause=\(memory.pause) \(result)"
        repeatAnswer()
    }

    private func repeatAnswer() { output("answer \(memory.answered) \(memory.answer) end\n") }

    // MARK: The disk

    private func disk() throws(GuestFailure) -> SimulatedTestDisk {
        guard let element = domain()?.devices[GuestLayout.device] else { throw .noDisk }
        let path: String?
        do throws(DomainConfigurationError) { path = try DeviceElement.disk(element).hostPath } catch { path = nil }
        guard let path else { throw .noDisk }
        return SimulatedTestDisk(path: path)
    }

    private func prepare() throws(GuestFailure) {
        guard memory.added == 0 else { return }
        let scan: SimulatedTestDisk.Scan = try disk().scan()
        guard scan.fault == nil else { throw .unsoundDisk }
        memory.acknowledged = UInt16(scan.sound)
        memory.former = scan.writer
    }

    private func append() throws(GuestFailure) {
        guard Int(memory.acknowledged) < GuestLayout.blockLimit else { throw .diskError }
        do throws(GuestFailure) {
            try disk().write(block: Int(memory.acknowledged) + 1, by: memory.boot, after: memory.former)
        } catch {
            memory.failures = UInt16(clamping: Int(memory.failures) + 1)
            throw error
        }
        memory.acknowledged += 1
        memory.added &+= 1
        memory.former = memory.boot
    }

    private func measure(_ count: Int) throws(GuestFailure) -> String {
        try prepare()
        var times: [Int64] = []
        for _ in 0..<count {
            let start: Int64 = Self.nanoseconds
            try append()
            times.append(Self.nanoseconds - start)
        }
        let mean: Int64 = times.reduce(0, +) / Int64(count)
        return "mean=\(mean / 1_000) longest=\((times.max() ?? 0) / 1_000_000)"
    }

    // MARK: Time

    private static var nanoseconds: Int64 { HostClock.now().nanoseconds }

    private func notePause() {
        let now: Int64 = Self.nanoseconds
        let delay: Int64 = now &- (memory.lastRun ?? now) &- Self.tick.wholeNanoseconds
        memory.pause = max(memory.pause, UInt32(clamping: delay / 1_000_000))
        memory.lastRun = now
    }

    private func followState() {
        guard !isRunning else { return run() }
        timer?.cancel()
        timer = nil
        wires = [:]
    }

    private func run() {
        notePause()
        if memory.writes, HostClock.now() >= nextBlock {
            nextBlock = HostClock.now() + GuestLayout.interval
            // `append` has counted the failure.
            do throws(GuestFailure) { try append() } catch {}
        }
        serveWires()
        let bound: NIOLoopBound<SimulatedTestGuest> = NIOLoopBound(self, eventLoop: eventLoop)
        timer = eventLoop.scheduleTask(in: .nanoseconds(Self.tick.wholeNanoseconds)) { bound.value.run() }
    }

    // MARK: The network

    private func serveWires() {
        guard let domain = domain(), let pool = domain.ownership?.pool else { return }
        wires = wires.filter { domain.devices[$0.key] != nil }
        for (address, element) in domain.devices where wires[address] == nil && MACAddress(address) != nil {
            let bridge: String?
            do throws(DomainConfigurationError) { bridge = try DeviceElement.interface(element).bridge } catch { continue }
            wires[address] = SimulatedWire(address, in: "\(pool) \(bridge ?? "")", limitFile: limitFile)
        }
        let echoes: [String: [(peer: String, bytes: Int)]] = wires.mapValues { $0.receive() }
        guard var waiting = echo else { return }
        let size: Int = waiting.reached == .nothing ? Self.smallBytes : waiting.mtu
        if echoes[waiting.own]?.contains(where: { $0.peer == waiting.peer && $0.bytes == size }) == true {
            waiting.reached = waiting.reached == .nothing ? .smallFrames : .allFrames
            waiting.deadline = HostClock.now() + Self.echoTimeout
        } else {
            wires[waiting.own]?.requestEcho(from: waiting.peer, bytes: size)
        }
        echo = waiting
        guard waiting.reached == .allFrames || HostClock.now() >= waiting.deadline else { return }
        echo = nil
        answer(waiting.question, "reach=\(waiting.reached.rawValue)")
    }
}
