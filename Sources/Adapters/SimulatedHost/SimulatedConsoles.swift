import AgentCore
import AgentPorts
import NIOCore
import PoolModel

/// The consoles of a served host's domains. They live in the host's process, so they survive the agent. Use them on the host's event loop
/// only.
final class SimulatedConsoles {
    /// The number of logs kept for domains that have gone. The oldest log is deleted first.
    private static let keptLogs = 64

    private let eventLoop: any EventLoop
    private var guests: [UInt32: SimulatedTerminal] = [:]
    private var viewers: [ObjectIdentifier: UInt32] = [:]
    private var logs: [(machine: VirtualMachineID?, name: String, tail: [UInt8])] = []

    /// Returns nil unless the domain boots the guest of the self-test.
    var makeTestGuest: (UInt32) -> SimulatedTestGuest? = { _ in nil }
    /// The memory of such guests on their way to this host.
    var arriving: [UniqueIdentifier: SimulatedTestGuest.Memory] = [:]

    init(eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    /// Prints the domain's events on its console.
    func note(_ event: SimulatedHostEvent) {
        guard let domain = event.domain else { return }
        switch event.kind {
        case .booted, .dumped, .savedStateWritten, .savedStateRemoved, .sent, .reset, .barred, .unbarred: break
        case .savedStateConsumed: guests[domain.number]?.goOn()
        case .received:
            if let memory = arriving.removeValue(forKey: domain.uuid) { guests[domain.number]?.testGuest?.memory = memory }
            guests[domain.number]?.goOn()
        case .created:
            guests[domain.number] = SimulatedTerminal(name: domain.name, machine: domain.ownership?.machine, eventLoop: eventLoop)
            if let guest = makeTestGuest(domain.number) { guests[domain.number]?.connect(guest) }
        case .started: guests[domain.number]?.start()
        case .paused: guests[domain.number]?.isRunning = false
        case .ended(let end): guests[domain.number]?.end(end.rawValue)
        case .stopped: remove(domain.number)
        }
    }

    func memory(of domain: UInt32) -> SimulatedTestGuest.Memory? { guests[domain]?.testGuest?.memory }

    func stopTestGuests() { for guest in guests.values { guest.testGuest?.isRunning = false } }

    private func remove(_ number: UInt32) {
        guard let guest = guests.removeValue(forKey: number) else { return }
        logs.removeAll { $0.name == guest.name }
        logs.append((guest.machine, guest.name, guest.tail))
        if logs.count > Self.keptLogs { logs.removeFirst() }
        guest.close()
    }

    /// Returns the output of the newest domain of a machine, or nil if none is known.
    func log(of machine: VirtualMachineID) -> [UInt8]? {
        guests.filter { $0.value.machine == machine }.max { $0.key < $1.key }?.value.tail ?? logs.last { $0.machine == machine }?.tail
    }

    /// Deletes the logs of domains that have gone.
    func deleteLogs(of machines: Set<VirtualMachineID>) { logs.removeAll { $0.machine.map(machines.contains) ?? false } }

    // MARK: Connections

    /// Turns a connection into a connection to the text console.
    ///
    /// - Returns: false if the domain does not exist.
    func attachText(of domain: UInt32, to connection: HostConnection) -> Bool {
        guard let guest = guests[domain] else { return false }
        viewers[ObjectIdentifier(connection)] = domain
        connection.becomeRaw { [guest] in guest.type($0) }
        guest.viewers[ObjectIdentifier(connection)] = connection
        return true
    }

    /// Turns a connection into a connection to the display.
    func attachDisplay(of domain: UInt32, to connection: HostConnection) -> Bool {
        guard let guest = guests[domain] else { return false }
        let display = SimulatedDisplay(of: guest, to: connection, eventLoop: eventLoop)
        viewers[ObjectIdentifier(connection)] = domain
        connection.becomeRaw { display.receive($0) }
        guest.displays[ObjectIdentifier(connection)] = display
        return true
    }

    /// Sends the first output of a display, after the answer to the attach request.
    func greet(_ connection: HostConnection) {
        let id = ObjectIdentifier(connection)
        viewers[id].flatMap { guests[$0]?.displays[id] }?.greet()
    }

    func forget(_ connection: HostConnection) {
        let id = ObjectIdentifier(connection)
        guard let domain = viewers.removeValue(forKey: id) else { return }
        guests[domain]?.viewers[id] = nil
        guests[domain]?.displays[id] = nil
    }
}

/// The terminal of a simulated guest. The guest boots, asks for a name and knows a few commands. Use it on the host's event loop only.
final class SimulatedTerminal {
    let name: String
    /// Nil for an unmanaged domain.
    let machine: VirtualMachineID?
    var isRunning = false { didSet { testGuest?.isRunning = isRunning } }
    /// It gets the typed lines instead of the shell.
    private(set) var testGuest: SimulatedTestGuest?
    var viewers: [ObjectIdentifier: HostConnection] = [:]
    var displays: [ObjectIdentifier: SimulatedDisplay] = [:]
    /// The newest output.
    private(set) var tail: [UInt8] = []

    private let eventLoop: any EventLoop
    private var hasBooted = false
    private var user: String?
    private var line: [UInt8] = []
    /// The number of lines that `yes` still has to print.
    private var flood = 0
    private static let lineBytes = 1_024
    private static let floodLines = 100_000_000

    init(name: String, machine: VirtualMachineID?, eventLoop: any EventLoop) {
        self.name = name
        self.machine = machine
        self.eventLoop = eventLoop
    }

    // MARK: Life

    func connect(_ guest: SimulatedTestGuest) {
        testGuest = guest
        guest.output = { [weak self] text in self?.print(text) }
    }

    func start() {
        isRunning = true
        guard !hasBooted else { return }
        hasBooted = true
        print("[    0.000000] Simulated guest \(name): nothing of it is real\n[    0.100000] Welcome!\n\n")
        prompt()
    }

    /// Continues a guest from an image or a migration. It has booted before.
    func goOn() {
        hasBooted = true
        print("[    2.000000] The guest was resumed\n")
        prompt()
    }

    func end(_ word: String) {
        isRunning = false
        flood = 0
        print("\n[    1.000000] The guest has ended: \(word)\n")
    }

    func close() {
        testGuest?.isRunning = false
        flood = 0
        for viewer in viewers.values { viewer.close() }
        for display in displays.values { display.close() }
        (viewers, displays) = ([:], [:])
    }

    // MARK: The keyboard

    /// Handles input. Input to a paused guest is lost.
    func type(_ bytes: ByteBuffer) {
        guard isRunning else { return }
        for byte in bytes.readableBytesView {
            switch byte {
            case _ where flood > 0:
                flood = 0
                print("^C\n")
                prompt()
            case UInt8(ascii: "\r"), UInt8(ascii: "\n"): enter()
            case 0x03:
                line = []
                print("^C\n")
                prompt()
            case 0x08, 0x7F:
                if line.popLast() != nil { show(Array("\u{8} \u{8}".utf8)) }
            default:
                guard line.count < Self.lineBytes else { continue }
                line.append(byte)
                show([byte])
            }
        }
    }

    private func enter() {
        let words = String(decoding: line, as: UTF8.self).split(separator: " ")
        line = []
        print("\n")
        if let testGuest { return testGuest.receive(words.map { String($0) }) }
        guard user != nil else {
            user = words.first.map(String.init)
            return prompt()
        }
        switch words.first {
        case nil: break
        case "echo": print(words.dropFirst().joined(separator: " ") + "\n")
        case "exit": user = nil
        case "yes": flood = min(words.dropFirst().first.flatMap { Int($0) } ?? Self.floodLines, Self.floodLines)
        case .some(let word): print("sh: \(word): not found\n")
        }
        if flood > 0 { pour() } else { prompt() }
    }

    private func prompt() {
        guard testGuest == nil else { return }
        print(user.map { "\($0)@\(name):~$ " } ?? "\(name) login: ")
    }

    // MARK: The screen

    /// Prints the output of `yes`, 16 KiB per millisecond. The pauses leave time for the host's other work.
    private func pour() {
        let count = min(flood, 4_096)
        flood -= count
        show(Array(repeatElement("yo\r\n".utf8, count: count).joined()))
        guard flood > 0 else { return prompt() }
        let terminal = NIOLoopBound(self, eventLoop: eventLoop)
        eventLoop.scheduleTask(in: .milliseconds(1)) { if terminal.value.flood > 0 { terminal.value.pour() } }
    }

    private func print(_ text: String) { show(Array(text.utf8).flatMap { $0 == UInt8(ascii: "\n") ? [UInt8(ascii: "\r"), $0] : [$0] }) }

    /// Prints bytes. A viewer that does not read the output loses it, as with Xen's own daemon.
    private func show(_ bytes: [UInt8]) {
        tail += bytes
        if tail.count > 2 * ConsoleLimits.logBytes { tail.removeFirst(tail.count - ConsoleLimits.logBytes) }
        for viewer in viewers.values where viewer.isTaking { viewer.writeRaw(ByteBuffer(bytes: bytes)) }
        for display in displays.values { display.textHasChanged() }
    }
}
