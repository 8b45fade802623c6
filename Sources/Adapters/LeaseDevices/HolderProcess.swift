package import AgentPorts
import CLinuxFiles
import Glibc
import Leases
package import PoolModel
import ServerEnvironment
import Synchronization

/// Runs a `LeaseHolder` in real time. Its thread waits only in poll(2): the beats and the log have threads of their own.
package final class HolderProcess {
    /// The inputs that other threads have for the holder.
    package final class Inbox: Sendable {
        private let inputs = Mutex<[HolderInput]>([])
        fileprivate let ends: [Int32]

        package init() {
            var ends: [Int32] = [-1, -1]
            _ = ovm_pipe(&ends)
            self.ends = ends
        }

        deinit { for end in ends { close(end) } }

        /// Ends `run`. The watchdog is disarmed if no protected domain is left.
        package func stop() { add(.stop) }

        fileprivate func add(_ input: HolderInput) {
            inputs.withLock { $0.append(input) }
            _ = write(ends[1], "x", 1)
        }

        fileprivate func take() -> [HolderInput] {
            var bytes = [UInt8](repeating: 0, count: 64)
            _ = read(ends[0], &bytes, bytes.count)
            return inputs.withLock { inputs in
                defer { inputs = [] }
                return inputs
            }
        }
    }

    private let host: any HolderHost
    private let folder: HolderFolder
    private let inbox: Inbox
    private let beats: BeatWriter
    private let appeals: BeatWriter
    private let log: @Sendable (String) -> Void
    private let bootBytes: [UInt8]
    private let listener: Int32
    private let thawListener: Int32
    private let lock: Int32
    private var holder: LeaseHolder
    private var connection: Int32 = -1
    private var thawConnection: Int32 = -1
    private var buffer = [UInt8](repeating: 0, count: HolderSocket.longestMessage)
    private var hasExited = false

    /// Takes over from the former holder of this boot.
    ///
    /// - Parameter log: gets whole sentences, on another thread.
    package init(
        host: any HolderHost, slots: SlotDevice, folder: HolderFolder, boot: UniqueIdentifier, inbox: Inbox,
        log: @escaping @Sendable (String) -> Void
    ) throws(HolderStartFailure) {
        mkdir(folder.path, 0o700)
        let lock = open(folder.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard lock >= 0, fchmod(lock, 0o700) == 0 else { throw .folderUnusable(path: folder.path, code: errno) }
        guard flock(lock, LOCK_EX | LOCK_NB) == 0 else {
            close(lock)
            throw .alreadyRunning
        }
        guard let listener = HolderSocket.listen(at: folder.socket), let thawListener = HolderSocket.listen(at: folder.thawSocket) else {
            throw .folderUnusable(path: folder.path, code: errno)
        }
        let logger = CallThreads(name: "ovm.log", most: 1, mostWaiting: 256)
        let queued: @Sendable (String) -> Void = { line in _ = logger.submit { log(line) } }
        self.host = host
        self.folder = folder
        self.inbox = inbox
        self.listener = listener
        self.thawListener = thawListener
        self.lock = lock
        self.log = queued
        beats = BeatWriter(name: "ovm.beat", log: queued, write: slots.beat)
        appeals = BeatWriter(name: "ovm.appeal", log: queued, write: slots.appeal)
        bootBytes = Array(boot.description.utf8)
        let saved = Self.contents(of: folder.state)
        let memory = saved.starts(with: bootBytes) ? HolderMemory(bytes: Array(saved.dropFirst(bootBytes.count))) : nil
        holder = LeaseHolder(boot: boot, memory: memory ?? HolderMemory())
        queued(memory == nil ? "The lease holder has started." : "The lease holder has taken over from the former one.")
    }

    deinit { for descriptor in [connection, listener, thawConnection, thawListener, lock] where descriptor >= 0 { close(descriptor) } }

    /// Keeps the process in memory, and gives this thread and its later threads real-time priority. False if the system refuses.
    package static func takePriority() -> Bool {
        var priority = sched_param(sched_priority: 50)
        let isLocked = mlockall(MCL_CURRENT | MCL_FUTURE) == 0
        return pthread_setschedparam(pthread_self(), SCHED_FIFO, &priority) == 0 && isLocked
    }

    /// Blocks until `Inbox.stop`.
    package func run() {
        var nextRead = Self.now()
        give(.tick)
        while !hasExited {
            if Self.now().remaining(until: nextRead) <= .zero {
                nextRead = Self.now() + LeaseTiming.interval
                let (hasWatchdog, hasGuestNetwork) = host.read()
                give(.hostRead(hasWatchdog: hasWatchdog, hasGuestNetwork: hasGuestNetwork))
            }
            var waiting = [inbox.ends[0], connection, listener, thawConnection, thawListener].map {
                pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
            }
            let milliseconds = (holder.nextWake(at: Self.now()).wholeNanoseconds + 999_999) / 1_000_000
            if poll(&waiting, nfds_t(waiting.count), Int32(milliseconds)) <= 0 { give(.tick) }
            if waiting[0].revents != 0 { inbox.take().forEach(give) }
            if waiting[1].revents != 0 { receive() }
            if waiting[2].revents != 0 { accept() }
            if waiting[3].revents != 0 { receiveThaw() }
            if waiting[4].revents != 0 { acceptThaw() }
        }
    }

    private static func now() -> LeaseTime {
        func read(_ clock: clockid_t) -> MonotonicInstant {
            var time = timespec()
            precondition(clock_gettime(clock, &time) == 0, "the clock \(clock) cannot be read")
            return MonotonicInstant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
        }
        return LeaseTime(boot: read(CLOCK_BOOTTIME), raw: read(CLOCK_MONOTONIC_RAW))
    }

    private func give(_ first: HolderInput) {
        var next: HolderInput? = first
        while !hasExited, let input = next.take() {
            for effect in holder.step(input, at: Self.now()) {
                switch effect {
                case .save(let memory): replace(folder.state, with: bootBytes + memory.bytes)
                case .call(.stopStorageJobs):
                    AgentJobs.kill(record: Self.contents(of: folder.agent))
                    next = .hostAnswered(.done)
                case .call(let call): next = .hostAnswered(host.perform(call))
                case .beat(let beat, let place, let slot): beats.write(beat, place, slot) { [inbox] in inbox.add(.beatEnded($0)) }
                case .appeal(let beat, let place, let slot): appeals.write(beat, place, slot) { [inbox] in inbox.add(.appealEnded($0)) }
                case .tell(let status):
                    for receiver in [connection, thawConnection] where receiver >= 0 { HolderSocket.send(status.bytes, on: receiver) }
                case .notice(let notice):
                    if notice == .armed { replace(folder.armedMark, with: []) }
                    if notice == .disarmed { unlink(folder.armedMark) }
                    log(notice.sentences)
                case .exit: hasExited = true
                }
            }
        }
    }

    // MARK: The agent

    private func receive() {
        guard let bytes = HolderSocket.receive(on: connection, into: &buffer) else {
            close(connection)
            connection = -1
            return
        }
        if let command = HolderCommand(bytes: bytes) { give(.command(command)) }
    }

    /// The newest connection replaces the former one. So no command of an earlier run of the agent follows one of a later run.
    private func accept() {
        let new = Glibc.accept(listener, nil, nil)
        guard new >= 0 else { return }
        guard let agent = HolderSocket.peer(of: new) else {
            close(new)
            return
        }
        if connection >= 0 { close(connection) }
        connection = new
        replace(folder.agent, with: AgentJobs.record(of: agent))
        give(.agentConnected)
    }

    // MARK: The operator

    private func acceptThaw() {
        if thawConnection >= 0 { close(thawConnection) }
        thawConnection = Glibc.accept(thawListener, nil, nil)
    }

    private func receiveThaw() {
        guard HolderSocket.peer(of: thawConnection) != nil, let bytes = HolderSocket.receive(on: thawConnection, into: &buffer) else {
            close(thawConnection)
            thawConnection = -1
            return
        }
        if !bytes.isEmpty { give(.thawByHand) }
    }

    // MARK: Files

    private static func contents(of path: String) -> [UInt8] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return [] }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: 2 * HolderSocket.longestMessage)
        let count = read(descriptor, &bytes, bytes.count)
        return Array(bytes[..<max(0, count)])
    }

    /// The file has the old or the new bytes, whenever the process ends. If /run is full, the holder goes on.
    private func replace(_ path: String, with bytes: [UInt8]) {
        let descriptor = open("\(path).new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        defer { close(descriptor) }
        if write(descriptor, bytes, bytes.count) == bytes.count, rename("\(path).new", path) == 0 { return }
        // Old bytes could have a lease that an order has ended since.
        unlink(path)
    }
}

package enum HolderStartFailure: Error, Hashable, Sendable {
    case alreadyRunning
    case folderUnusable(path: String, code: Int32)

    package var message: String {
        switch self {
        case .alreadyRunning: "A lease holder runs on this server already. Look at `systemctl status ovm-lease-holder`."
        case .folderUnusable(let path, let code):
            "The lease holder cannot use the folder \(path): \(String(cString: strerror(code))). Run the command as root."
        }
    }
}

/// Writes the beats or the appeals on a thread that may hang, and logs when they begin or cease to fail.
private final class BeatWriter: Sendable {
    typealias Write = @Sendable (Beat, SlotPlace, Int) throws(SlotFault) -> SlotFindings

    private let name: String
    /// Each place has its own thread, because a write to storage that is gone may never end.
    private let threads: Mutex<[SlotPlace: CallThreads]> = Mutex([:])
    private let lastFault = Mutex<SlotFault?>(nil)
    private let perform: Write
    private let log: @Sendable (String) -> Void

    init(name: String, log: @escaping @Sendable (String) -> Void, write: @escaping Write) {
        self.name = name
        perform = write
        self.log = log
    }

    private func thread(for place: SlotPlace) -> CallThreads {
        threads.withLock { threads in
            let thread: CallThreads = threads[place] ?? CallThreads(name: name, most: 1, mostWaiting: 1)
            threads[place] = thread
            return thread
        }
    }

    func write(_ beat: Beat, _ place: SlotPlace, _ slot: Int, then report: @escaping @Sendable (BeatResult) -> Void) {
        let isSubmitted = thread(for: place).submit {
            var fault: SlotFault?
            do throws(SlotFault) { report(.written(try self.perform(beat, place, slot))) } catch {
                fault = error
                report(.failed)
            }
            guard self.lastFault.withLock({ exchange(&$0, with: fault) }) != fault else { return }
            self.log(
                fault.map { "The lease cannot be renewed on \(place.path): \($0)." } ?? "The lease holder can use \(place.path) again.")
        }
        if !isSubmitted { report(.failed) }
    }
}

/// Ends the agent and its child processes. A stop would not do: the agent must ask the master for the thaw.
///
/// Device models are no children of the agent. systemd starts the agent again, and each storage job can be repeated.
enum AgentJobs {
    /// The number of a process and the time of its start, because numbers are used again. Empty if the process does not exist.
    static func record(of process: pid_t) -> [UInt8] {
        let fields = SystemFile.text("/proc/\(process)/stat")?.split(separator: ")").last?.split(separator: " ") ?? []
        return fields.count > 19 ? Array("\(process) \(fields[19])".utf8) : []
    }

    static func kill(record: [UInt8]) {
        guard let agent = pid_t(String(decoding: record.prefix { $0 != UInt8(ascii: " ") }, as: UTF8.self)), agent > 1, agent != getpid(),
            Self.record(of: agent) == record
        else { return }
        var found = [agent]
        var next = 0
        while next < found.count {
            // A stopped process makes no more children.
            Glibc.kill(found[next], SIGSTOP)
            let threads = "/proc/\(found[next])/task"
            for thread in SystemFile.names(in: threads, limit: 4_096) {
                found += (SystemFile.text("\(threads)/\(thread)/children") ?? "").split(separator: " ").compactMap { pid_t($0) }
            }
            next += 1
        }
        for process in found { Glibc.kill(process, SIGKILL) }
    }
}

extension HolderNotice {
    var sentences: String {
        switch self {
        case .armed: "The watchdog is armed. It resets this server if the lease holder stalls."
        case .disarmed: "The watchdog is disarmed, because no protected domain is left."
        case .leaseEnded: "The lease has ended. The lease holder freezes the protected domains."
        case .ordered(let session): "This server gives up the protected machines of its session \(session)."
        case .frozen(let domains): "The freeze is complete (protected domains: \(domains)). It ends when the master or the storage is back."
        case .crashed(let domain): "The lease holder has ended domain \(domain), because a pause does not stop its PCI or USB device."
        case .thawed: "The lease is renewed. The protected domains run again."
        case .thawedByHand: "Root has asked for a thaw. The lease holder renews the lease itself, until the master or the storage is back."
        case .fenceSeen: "The master has begun to fence this server. Only an answer of the master can thaw the protected domains."
        case .slotsReplaced: "The slots are new, or a copy of the former ones. They renew no lease until the agent has checked them."
        case .awaitsReset: "Writes of the frozen domains may still reach the storage. The watchdog resets this server unless they end."
        case .rebooting: "The pool has given the machines of this server to other servers. This server reboots now."
        case .leftArmed: "The lease holder ends, and the watchdog stays armed. A new lease holder must start before the lease ends."
        }
    }
}
