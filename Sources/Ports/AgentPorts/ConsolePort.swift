package import PoolModel

/// The consoles of this server's domains.
package protocol ConsolePort: Sendable {
    /// Opens a console of a domain. The output comes from the guest and may be hostile, so it is passed on unread.
    ///
    /// - Parameters:
    ///   - domain: its number on this server.
    ///   - kind: `.text` has one reader at a time; a second call may take bytes away from the first. `.log` gives only the end of the log.
    func console(of domain: UInt32, _ kind: ConsoleKind) async throws(ConsoleFailure) -> any ConsoleStream

    /// Returns the last output of a text console, at most ``ConsoleLimits/logBytes``. It is the console of the machine's newest domain,
    /// which may already be gone. The name does not select the log, because another machine may have had that name.
    func consoleLog(of machine: VirtualMachineID, in pool: PoolID) async throws(ConsoleFailure) -> [UInt8]

    /// Deletes the logs of deleted machines, and shortens those that have become too long. A log that cannot be changed stays.
    func tidyConsoleLogs(_ review: ConsoleLogReview) async
}

/// The machines whose console logs a server keeps or deletes.
package struct ConsoleLogReview: Hashable, Sendable {
    package let pool: PoolID
    /// The names of the machines that are placed on the server. Their logs stay.
    package let placed: Set<String>
    /// The deleted machines, with the time of the deletion. A log that was written later belongs to another domain.
    package let deleted: [VirtualMachineID: PoolTime]

    package init(pool: PoolID, placed: Set<String>, deleted: [VirtualMachineID: PoolTime]) {
        self.pool = pool
        self.placed = placed
        self.deleted = deleted
    }
}

/// A stream of bytes in both directions, until one end closes it.
package protocol ConsoleStream: Sendable {
    /// Waits for bytes. Returns nil after the last ones. One caller at a time. A cancelled caller closes the stream.
    func read() async throws(ConsoleFailure) -> [UInt8]?

    /// Writes bytes, and returns when there is room for more. A cancelled caller closes the stream.
    func write(_ bytes: [UInt8]) async throws(ConsoleFailure)

    /// Closes the stream when the written bytes have left, or after a time limit. Only the first call has an effect.
    ///
    /// - Parameter cause: the reason that the other end receives. Nil if the console ended normally.
    func close(_ cause: ConsoleFailure?)
}

/// A request to open a console.
package struct ConsoleRequest: Hashable, Sendable {
    package let kind: ConsoleKind
    package let machine: VirtualMachineID
    package let name: VirtualMachineName
    /// The epoch of the placement that the console belongs to. Later placements have other consoles.
    package let epoch: PlacementEpoch
    /// The user of the console, for the log of the server that shows it.
    package let principal: String

    package init(
        _ kind: ConsoleKind, of machine: VirtualMachineID, name: VirtualMachineName, epoch: PlacementEpoch, principal: String
    ) {
        self.kind = kind
        self.machine = machine
        self.name = name
        self.epoch = epoch
        self.principal = principal
    }
}

/// The query port's access to the consoles of the pool's machines, on any server.
package protocol ConsoleGateway: Sendable {
    /// Opens a console on the server that the machine is placed on.
    func open(_ request: ConsoleRequest, on server: ServerID) async throws(ConsoleFailure) -> any ConsoleStream
}

/// A request for a console from another member, which nobody has answered yet.
package protocol ConsoleCall: Sendable {
    var request: ConsoleRequest { get }
    /// The member that sent the request.
    var caller: ServerID { get }

    /// Reports that the console is open. The returned stream leads to the member.
    func accept() -> any ConsoleStream
    func refuse(_ failure: ConsoleFailure)
}

/// Receives the requests of other members.
package protocol ConsoleCallReceiver: Sendable {
    /// Called on the network's event loop. Must not block.
    func received(_ call: any ConsoleCall)
}

/// The limits of consoles.
package enum ConsoleLimits {
    /// The consoles that a server shows to other members at the same time.
    package static let sessions = 64
    /// The bytes that are buffered for a slow reader, in each direction of each session.
    package static let bufferBytes = 256 * 1_024
    /// The bytes that are passed on at once. Other work of an event loop waits for no more than these.
    package static let pieceBytes = 16 * 1_024
    /// The bytes of the end of a log.
    package static let logBytes = 64 * 1_024
    /// The bytes of a log on a server's disk. A longer one is shortened to its last ``keptLogBytes``.
    package static let storedLogBytes = 16 * 1_024 * 1_024
    package static let keptLogBytes = 1_024 * 1_024
    /// The bytes of a principal's text.
    package static let principalBytes = 256
    /// The bytes of a cause.
    package static let causeBytes = 1_024
    /// The time limit for opening a console.
    package static let opening = Duration.seconds(10)
}

/// The reason why a console cannot be opened, or has ended. Each cause is a sentence.
package enum ConsoleFailure: Error, Hashable, Sendable {
    /// The machine has no domain, or no longer has one.
    case notRunning(cause: String)
    /// The domain has no text console.
    case noConsole(cause: String)
    case noDisplay(cause: String)
    /// No output of its text console was kept.
    case noLog(cause: String)
    case tooMany(cause: String)
    /// The user may no longer use the console.
    case notAllowed(cause: String)
    /// A file, a device or an answer cannot be used. A retry alone rarely helps. `cause` includes the advice, if there is any.
    case faulty(cause: String)
    /// The connection broke, or the other server did not answer.
    case lost(cause: String)

    /// Creates the failure of a console whose query to the hypervisor failed.
    package init(_ error: HypervisorError) {
        switch error {
        case .unreachable: self = .lost(cause: error.cause)
        case .invalidAnswer: self = .faulty(cause: error.message)
        }
    }

    package var cause: String {
        switch self {
        case .notRunning(let cause), .noConsole(let cause), .noDisplay(let cause), .noLog(let cause), .tooMany(let cause),
            .notAllowed(let cause), .faulty(let cause), .lost(let cause):
            cause
        }
    }

    /// The advice. It is empty if no advice fits all causes.
    package var remedy: String {
        switch self {
        case .notRunning: "Start the virtual machine, then try again."
        case .noConsole: "Stop the machine, and add `serial = 'pty'` to its vm.cfg (`ovm vm edit`). Then start the machine again."
        case .noDisplay: "Stop the machine, and turn its display on (`ovm vm set NAME --vnc on`). Then start the machine again."
        case .noLog:
            "To turn on console logs, add XENCONSOLED_ARGS=\"--log=guest\" to /etc/default/xen on that server. Then reboot the server."
        case .tooMany: "Close another console, or try again later."
        case .notAllowed: "Log in again with an account that is allowed to open this console."
        case .faulty: ""
        case .lost:
            """
            Wait a moment, then try again. If that fails, check the server (`ovm server ls`) and the virtual machine (`ovm vm \
            ls`).
            """
        }
    }

    package var message: String { remedy.isEmpty ? cause : "\(cause) \(remedy)" }
}
