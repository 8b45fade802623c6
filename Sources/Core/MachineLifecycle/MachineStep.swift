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
        case begin(TaskID, PoolTaskKind, cause: Message, isWaiting: Bool)
        case proceed(TaskID, cause: Message)
        case end(TaskID, PoolTaskState, cause: Message)
    }

    package struct Event: Hashable, Sendable {
        package let kind: PoolEventKind
        package let message: Message
    }

    private struct Shown: Equatable {
        let status: MachineStatus
        let cause: Message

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
    mutating func explain(failureOf action: MachineAction, _ cause: Message) {
        let former = shown
        explain(.operationFailed(operation: action.operation, cause: cause), isNoted: false)
        guard shown != former else { return }
        note(.machineStatus, .machineOperationFailed(vm: machine.name, status: machine.status, operation: action.operation, cause: cause))
    }

    package mutating func note(_ kind: PoolEventKind, _ message: Message) { events.append(Event(kind: kind, message: message)) }

    /// Sets the cause of the present status. Notes an event if either has changed.
    mutating func explain(_ cause: Message, isNoted: Bool = true) {
        machine.cause = cause
        let present = Shown(machine)
        guard present != shown else { return }
        shown = present
        guard isNoted else { return }
        note(.machineStatus, .machineHasStatus(vm: machine.name, status: present.status, cause: cause))
    }

    // MARK: Orders and their tasks

    /// Gives the placed machine a new order. The task of the former one is cancelled.
    ///
    /// - Parameters:
    ///   - doing: the work of its server, after "Server xen1 is".
    ///   - done: the result, after "The virtual machine will be".
    mutating func order(_ action: MachineAction, _ kind: PoolTaskKind, _ task: TaskID) {
        endTask(.cancelled, cause: .taskSuperseded(operation: kind))
        let server = server
        machine.placement?.order = PendingOperation(action, task: task, isWaiting: !server.isHeard)
        let cause: Message =
            if server.isHeard {
                .serverCarriesOut(server: server.name, operation: action.operation)
            } else if server.mustJoinAgain {
                .notCarriedOut(server: server.name, operation: action.operation, remedy: server.remedyOfSilence)
            } else {
                .carriedOutLater(server: server.name, operation: action.operation, remedy: server.remedyOfSilence)
            }
        tasks.append(.begin(task, kind, cause: cause, isWaiting: !server.isHeard))
        if machine.placement?.order?.status != nil { explain(cause, isNoted: false) }
    }

    mutating func begin(_ task: TaskID, _ kind: PoolTaskKind, cause: Message) {
        tasks.append(.begin(task, kind, cause: cause, isWaiting: false))
    }

    /// Shows the progress of the machine's task.
    mutating func proceed(cause: Message) {
        if let task = machine.task { tasks.append(.proceed(task, cause: cause)) }
    }

    mutating func end(_ task: TaskID, _ state: PoolTaskState, cause: Message) { tasks.append(.end(task, state, cause: cause)) }

    /// Ends the machine's task, and removes its order.
    mutating func endTask(_ state: PoolTaskState, cause: Message) {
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
        if let savedState = placement.savedState {
            placement.processor = savedState.processor ?? servers.wholeProcessor(of: savedState.server, for: machine.requirements)
        } else {
            placement.processor = servers.processor(for: machine.requirements, bootingOn: server.id)
        }
        // A restart on the same server keeps the protection.
        placement.protection = machine.placement?.protection ?? .off
        machine.phase = .placed(placement)
    }

    /// Ends the placement: its domain is gone.
    mutating func endPlacement(_ phase: MachinePhase, task state: PoolTaskState, cause: Message) {
        leave()
        if let order = machine.placement?.order, case .stop = order.action, let awaited = order.thenAwaited {
            machine.awaitedStart = awaited
        }
        endTask(state, cause: cause)
        machine.phase = phase
        explain(cause)
    }

    /// Does the part that all ends of a placement have in common. The caller sets the new phase.
    mutating func leave() {
        guard let placement = machine.placement else { return }
        abandonCopy()
        machine.awaitedStart?.isOverdue = false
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
    package var remedyOfSilence: Message {
        if mustJoinAgain {
            return .serverLeftOut(server: name)
        }
        return hasMaster
            ? .startAgentOrDeclareDead(server: name) : .startAgentWithoutMaster(server: name)
    }

    /// `remedyOfSilence` for a text that has not mentioned the silence yet.
    package var silenceAndRemedy: Message {
        mustJoinAgain ? remedyOfSilence : .serverSilent(server: name, remedy: remedyOfSilence)
    }

    /// `silenceAndRemedy` for a text about an unmanaged domain on the server.
    package var silenceAndRemedyOfUnmanagedDomain: Message {
        mustJoinAgain
            ? remedyOfSilence : .assumedToRun(server: name, remedy: remedyOfSilence)
    }

    /// `remedyOfSilence` for a task that the silence has interrupted.
    package var remedyOfInterruption: Message {
        mustJoinAgain ? remedyOfSilence : .taskContinuesLater(remedy: remedyOfSilence)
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

    /// The CPU that a guest gets if it boots on this server now. Nil if the server has not reported its CPUs.
    package func processor(for needs: MachineRequirements, bootingOn server: ServerID) -> GuestProcessor? {
        let own = wholeProcessor(of: server, for: needs)
        return needs.processorMode == .host ? own : own?.levelled(with: servers.values, as: needs.domainType)
    }

    fileprivate func wholeProcessor(of server: ServerID, for needs: MachineRequirements) -> GuestProcessor? {
        servers[server]?.facts?.processor?.guest(needs.domainType)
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
