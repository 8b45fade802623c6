package import PoolModel

/// The result of one command or report for one virtual machine. Nothing is stored yet.
package struct MachineStep: Sendable {
    package internal(set) var machine: VirtualMachine
    /// In the order in which they happen.
    package private(set) var tasks: [TaskChange] = []
    package private(set) var events: [Event] = []
    let servers: ServerDirectory
    /// The status and the cause that the machine showed before the step, or in its newest event since.
    private var shown: Shown

    package enum TaskChange: Hashable, Sendable {
        case begin(TaskID, PoolTaskKind, cause: String, isWaiting: Bool)
        case proceed(TaskID, cause: String)
        case end(TaskID, PoolTaskState, cause: String)
    }

    package struct Event: Hashable, Sendable {
        package let kind: PoolEventKind
        package let text: String
    }

    private struct Shown: Equatable {
        let status: MachineStatus
        let cause: String

        init(_ machine: VirtualMachine) { (status, cause) = (machine.status, machine.cause) }
    }

    init(_ machine: VirtualMachine, _ servers: ServerDirectory) {
        self.machine = machine
        self.servers = servers
        shown = Shown(machine)
    }

    /// The server of the machine's placement.
    ///
    /// - Precondition: the machine is placed.
    var server: ServerView {
        guard let placement = machine.placement else { preconditionFailure("virtual machine \(machine.name) has no placement") }
        return servers[placement.server]
    }

    /// Takes a failure that has left the machine as it was. The event begins with the failure, because the status is no news.
    mutating func explain(failureOf action: MachineAction, _ cause: String) {
        let former = shown
        explain("The \(action.noun) failed. \(cause)", isNoted: false)
        guard shown != former else { return }
        note(
            .machineStatus,
            "Virtual machine \(machine.name) \(machine.status.predicate) and could not be \(action.operation.participle). \(cause)")
    }

    mutating func note(_ kind: PoolEventKind, _ text: String) { events.append(Event(kind: kind, text: text)) }

    /// Sets the cause of the present status. Notes an event if either has changed.
    mutating func explain(_ cause: String, isNoted: Bool = true) {
        machine.cause = cause
        let present = Shown(machine)
        guard present != shown else { return }
        shown = present
        guard isNoted else { return }
        note(.machineStatus, "Virtual machine \(machine.name) \(present.status.predicate).\(cause.isEmpty ? "" : " \(cause)")")
    }

    // MARK: Orders and their tasks

    /// Gives the placed machine a new order. The task of the former one is cancelled.
    ///
    /// - Parameters:
    ///   - doing: the work of its server, after "Server xen1 is".
    ///   - done: the result, after "The virtual machine will be".
    mutating func order(_ action: MachineAction, _ kind: PoolTaskKind, _ task: TaskID, doing: String, done: String) {
        endTask(.cancelled, cause: "Another operation (\(kind.words)) was requested before this task had finished.")
        let server = server
        machine.placement?.order = PendingOperation(action, task: task, isWaiting: !server.isHeard)
        let delay =
            server.mustJoinAgain
            ? "The virtual machine on server \(server.name) was not \(done)."
            : "Server \(server.name) is unreachable. The virtual machine will be \(done) as soon as the server is back."
        let cause = server.isHeard ? "Server \(server.name) is \(doing)." : "\(delay) \(server.remedyOfSilence)"
        tasks.append(.begin(task, kind, cause: cause, isWaiting: !server.isHeard))
        if machine.placement?.order?.status != nil { explain(cause, isNoted: false) }
    }

    mutating func begin(_ task: TaskID, _ kind: PoolTaskKind, cause: String) {
        tasks.append(.begin(task, kind, cause: cause, isWaiting: false))
    }

    /// Shows the progress of the machine's task.
    mutating func proceed(cause: String) {
        if let task = machine.task { tasks.append(.proceed(task, cause: cause)) }
    }

    mutating func end(_ task: TaskID, _ state: PoolTaskState, cause: String) { tasks.append(.end(task, state, cause: cause)) }

    /// Ends the machine's task, and removes its order.
    mutating func endTask(_ state: PoolTaskState, cause: String) {
        if let task = machine.task { end(task, state, cause: cause) }
        if machine.placement?.order != nil { machine.placement?.order = nil }
    }

    // MARK: Placements

    /// Binds the machine to a server, under the next epoch.
    mutating func place(on server: ServerView, _ origin: DomainOrigin, _ order: PendingOperation?) {
        machine.epoch = machine.epoch.next
        var placement = MachinePlacement(
            server: server.id, epoch: machine.epoch, session: server.session, domain: .notStarted(origin), order: order)
        placement.isConfirmed = server.isHeard
        machine.phase = .placed(placement)
    }

    /// Ends the placement: its domain is gone.
    mutating func endPlacement(_ phase: MachinePhase, task state: PoolTaskState, cause: String) {
        leave()
        endTask(state, cause: cause)
        machine.phase = phase
        explain(cause)
    }

    /// Does the part that all ends of a placement have in common. The caller sets the new phase.
    mutating func leave() {
        guard let placement = machine.placement else { return }
        abandonCopy()
        // This is set even without a report that the machine ran. A server that lost its power may have started it before.
        machine.lastServer = placement.server
    }

    /// Takes over the session of a report, and updates the state of the machine.
    ///
    /// - Returns: whether the machine was Unknown before.
    mutating func adopt() -> Bool {
        guard var placement = machine.placement else { return false }
        let server = server
        let wasUnknown = !placement.isConfirmed
        placement.session = server.session
        // A late report from a lost server does not make the server reachable.
        if server.isHeard { placement.isConfirmed = true }
        if !placement.isStarted { placement.domain = .running }
        machine.placement = placement
        // The machine runs, or has run. So its automatic start has succeeded.
        machine.awaitedStart = nil
        return wasUnknown && server.isHeard
    }
}

extension MachineStatus {
    /// The status as a part of a sentence. "Is Error" would not be English, and "is Unknown" would mislead.
    var predicate: String { self == .error || self == .unknown ? "has the status \(rawValue)" : "is \(rawValue)" }
}

extension PoolTaskKind {
    /// The kind within a sentence.
    package var words: String {
        switch self {
        case .changeDevice: "device change"
        case .migrate: "migration"
        default: rawValue
        }
    }
}

/// A server, as the operations of its virtual machines see it.
package struct ServerView: Sendable {
    package let id: ServerID
    package let name: String
    package let session: SessionNumber
    /// Whether its agent works: it has an open session, and the master receives its messages.
    package let isHeard: Bool
    /// Whether the pool was started again without this server.
    package let mustJoinAgain: Bool
    /// Whether the pool has a master. Without one, no server can be declared dead.
    package let hasMaster: Bool

    /// The advice to an operator if this server sends no reports.
    package var remedyOfSilence: String {
        if mustJoinAgain {
            return """
                Server \(name) has taken no commands from the pool since somebody ran `ovm pool recover` on another server. Switch \(name) \
                off, so that none of its virtual machines can run on two servers at once. Then run `ovm server declare-dead \(name)` and \
                `ovm server remove \(name)`. Afterwards, \(name) can join again with an empty data directory.
                """
        }
        let start = "Make sure that the agent runs on server \(name) (`systemctl start ovm-agent`)"
        return hasMaster
            ? "\(start). If \(name) cannot be repaired soon, switch it off and run `ovm server declare-dead \(name)`." : "\(start)."
    }

    /// `remedyOfSilence` for a text that has not mentioned the silence yet.
    package var silenceAndRemedy: String {
        mustJoinAgain ? remedyOfSilence : "Server \(name) is unreachable. \(remedyOfSilence)"
    }

    /// `silenceAndRemedy` for a text about an unmanaged domain on the server.
    package var silenceAndRemedyOfUnmanagedDomain: String {
        mustJoinAgain
            ? remedyOfSilence : "Server \(name) does not respond, so the pool assumes that the machine still runs there. \(remedyOfSilence)"
    }

    /// `remedyOfSilence` for a task that the silence has interrupted.
    package var remedyOfInterruption: String {
        mustJoinAgain ? remedyOfSilence : "The task continues when the server is back. \(remedyOfSilence)"
    }
}

/// The pool's servers by number.
package struct ServerDirectory: Sendable {
    private let servers: [ServerID: Server]
    private let hasMaster: Bool

    package init(_ servers: [ServerID: Server], hasMaster: Bool = true) {
        self.servers = servers
        self.hasMaster = hasMaster
    }

    package subscript(id: ServerID) -> ServerView {
        guard let server = servers[id] else {
            return ServerView(id: id, name: "\(id)", session: .none, isHeard: false, mustJoinAgain: false, hasMaster: hasMaster)
        }
        return ServerView(
            id: id, name: server.name.text, session: server.session,
            isHeard: server.isSessionOpen && server.isReachable && !server.isRemoved, mustJoinAgain: server.mustJoinAgain,
            hasMaster: hasMaster)
    }
}
