import MachineLifecycle
import Placement
import PoolModel

// The reports of servers about their machines. A report is valid only in the server's current session, and for one epoch.
extension MachineTable {
    mutating func observe(
        _ id: VirtualMachineID, _ serverID: ServerID, _ session: SessionNumber, _ epoch: PlacementEpoch,
        _ observation: MachineObservation, newHome: ServerID?, _ servers: ServerTable, _ context: inout ApplyContext
    ) throws(Refused) -> CommandResult {
        let server = try servers.server(serverID, in: session)
        var machine = try existing(id)
        guard let placement = machine.placement, placement.server == serverID, placement.epoch == epoch else {
            throw Refused(.staleObservation, .outdatedMachineReport(server: server.name, vm: machine.name))
        }
        if placement.isBooting, observation == .running || observation == .paused {
            machine.bootedAt = context.time
        }
        machine.noteCrash(in: observation, at: context.time)
        commit(step(of: machine, after: observation, on: server, at: context.time, newHome: newHome, servers), &context)
        return .none
    }

    private func step(
        of machine: VirtualMachine, after observation: MachineObservation, on server: Server, at time: PoolTime, newHome: ServerID?,
        _ table: ServerTable
    ) -> MachineStep {
        let servers = table.directory
        return switch observation {
        case .running: machine.reported(isPaused: false, servers)
        case .arrived(let pause): machine.reported(isPaused: false, after: pause, servers)
        case .paused: machine.reported(isPaused: true, servers)
        case .suspended: machine.suspended(servers)
        case .stopped(let reason, let cause):
            machine.stopped(
                reason, cause: cause.bounded, sighting: table.sightings(of: machine.id).first?.message,
                sharedRoots: Self.sharedRoots(of: machine, server.facts), newHome: newHome, servers)
        case .ended(let reason, let isTooSoon): machine.ended(reason, isTooSoon: isTooSoon, servers)
        case .dumped(.made(let path)): machine.dumped(.made(path: PoolLimits.bounded(path)), servers)
        case .dumped(.failed(let cause)): machine.dumped(.failed(cause: cause.bounded), servers)
        case .rebooted(let domain): machine.rebooted(as: domain, at: time, servers)
        case .startOverdue: machine.startOverdue(servers)
        case .resized: machine.resized(servers)
        case .limited(let fault): machine.limited(fault: fault.bounded, servers)
        case .deviceChanged(let task): machine.deviceChanged(task, servers)
        case .failed(let task, let cause): machine.failed(task, cause: cause.bounded, servers)
        case .waiting(let task, let cause): machine.waiting(task, cause: cause.bounded, servers)
        }
    }

    // MARK: Saved states

    /// The machines whose discarded saved state this server must delete, by number.
    func savedStatesToRemove(by server: ServerID) -> [VirtualMachine] {
        withSavedState.compactMap { self[$0] }.filter { machine in
            if case .deletingSavedState(let savedState, _) = machine.phase { savedState.server == server } else { false }
        }
    }

    mutating func removedSavedState(
        of id: VirtualMachineID, _ serverID: ServerID, _ session: SessionNumber, _ epoch: PlacementEpoch, failure: Message?,
        _ servers: ServerTable, _ context: inout ApplyContext
    ) throws(Refused) -> CommandResult {
        let server = try servers.server(serverID, in: session)
        let machine = try existing(id)
        guard case .deletingSavedState(let savedState, _) = machine.phase, savedState.epoch == epoch, savedState.server == serverID else {
            throw Refused(.staleObservation, .outdatedSavedStateReport(server: server.name, vm: machine.name))
        }
        commit(machine.savedStateDeleted(failure: failure?.bounded, servers.directory), &context)
        return .none
    }

    /// Refuses to remove a server that has the memory of suspended machines on its own disk. They could never be resumed.
    func requireNoSavedStates(on server: Server, _ servers: ServerTable) throws(Refused) {
        let held = withSavedState.compactMap { self[$0] }.filter { machine in
            if case .suspended(let savedState) = machine.phase { savedState.server == server.id && savedState.root == nil } else { false }
        }
        guard let machine = held.first else { return }
        let isHeard = servers.directory[server.id].isHeard

        throw Refused(.serverInUse, .serverHoldsSavedStates(server: server.name, count: held.count, vm: machine.name, heard: isHeard))
    }

    mutating func forgetLeftover(
        of id: VirtualMachineID, _ serverID: ServerID, _ session: SessionNumber, _ epoch: PlacementEpoch, _ servers: ServerTable,
        _ context: inout ApplyContext
    ) throws(Refused) -> CommandResult {
        let server = try servers.server(serverID, in: session)
        let machine = try existing(id)
        guard let leftover = machine.leftovers.first(where: { $0.server == serverID && $0.epoch == epoch }) else {
            throw Refused(.staleObservation, .outdatedLeftoverReport(server: server.name, vm: machine.name))
        }
        commit(machine.withoutLeftover(leftover, servers.directory), &context)
        return .none
    }

    // MARK: Lost and removed servers

    /// Ends the incoming and outgoing migrations of a server whose session has ended.
    ///
    /// - Parameter event: the reason, after the server's name.
    mutating func endMigrations(with server: Server, event: Message, wasBooted: Bool, _ servers: ServerTable, _ context: inout ApplyContext)
    {
        endMigrations(to: server, event: event, servers, &context)
        // After a new boot its domains are gone. `serverWasOff` ends their migrations.
        guard !wasBooted else { return forgetLeftovers(on: server, servers, &context) }
        endMigrations(of: on(server.id), cause: .sourceServerEvent(server: server.name, event: event), servers, &context)
    }

    mutating func endMigrations(to server: Server, event: Message, _ servers: ServerTable, _ context: inout ApplyContext) {
        endMigrations(of: coming(to: server.id), cause: .targetServerEvent(server: server.name, event: event), servers, &context)
    }

    private mutating func endMigrations(of ids: [VirtualMachineID], cause: Message, _ servers: ServerTable, _ context: inout ApplyContext) {
        for machine in ids.compactMap({ self[$0] }) { commit(machine.migrationFailed(cause: cause, servers.directory), &context) }
    }

    func requireNoMigrations(on server: Server) throws(Refused) {
        let isHeard = server.isSessionOpen && server.isReachable
        // A leftover on an unreachable server does not matter: it never runs, and a removed server cannot come back.
        let left = isHeard ? leavingLeftovers(on: server.id).first : nil
        guard let id = coming(to: server.id).first ?? left else { return }
        throw Refused(.serverInUse, .serverBusyWithMigration(server: server.name, vm: self[id]?.name.text ?? "?"))
    }

    mutating func forgetLeftovers(on server: Server, _ servers: ServerTable, _ context: inout ApplyContext) {
        for machine in leavingLeftovers(on: server.id).compactMap({ self[$0] }) {
            commit(machine.withoutLeftovers(on: server.id, servers.directory), &context)
        }
    }

    func requireNoLeftovers(of machine: VirtualMachine, _ servers: ServerTable) throws(Refused) {
        guard let leftover = machine.leftovers.first else { return }
        let server = servers.directory[leftover.server]
        let advice = Message.waitForCleanup
        throw Refused(
            .machineStateForbids,
            .machineHasLeftover(vm: machine.name, server: server.name, remedy: server.isHeard ? advice : server.silenceAndRemedy))
    }

    /// Refuses a machine that refers to servers that are not in the snapshot.
    func checkServers(of machine: VirtualMachine, _ servers: ServerTable) throws(PoolStateRestoringError) {
        let named = machine.leftovers.map(\.server) + [machine.migration?.target, machine.placement?.server].compactMap { $0 }
        guard named.allSatisfy({ servers[$0] != nil }) else {
            throw PoolStateRestoringError(message: "Virtual machine \(machine.name) refers to an unknown server.")
        }
    }

    /// All placements, incoming migrations and leftovers on a server: the pool's domains that may exist there.
    func placements(on server: ServerID) -> [EndedPlacement] {
        let ids = Set(on(server) + coming(to: server) + leavingLeftovers(on: server))
        return ids.compactMap { self[$0] }.flatMap { machine -> [EndedPlacement] in
            let placed = machine.placement.flatMap { $0.server == server ? $0.epoch : nil }
            let coming = machine.migration.flatMap { $0.target == server ? $0.epoch : nil }
            let left = machine.leftovers.filter { $0.server == server }.map(\.epoch)
            return ([placed, coming].compactMap { $0 } + left).map { EndedPlacement(machine: machine.id, epoch: $0) }
        }.sorted()
    }

    /// Ends all placements on a server that was off.
    ///
    /// - Parameters:
    ///   - event: the proof, after the server's name.
    ///   - formerFacts: the last facts from the time when the machines ran there.
    mutating func endPlacements(
        on server: ServerID, _ event: Message, formerFacts: ServerFacts?, _ servers: ServerTable, _ context: inout ApplyContext
    ) {
        for machine in on(server).compactMap({ self[$0] }) {
            let roots = Self.sharedRoots(of: machine, formerFacts)
            commit(machine.serverWasOff(event, sharedRoots: roots, servers.directory), &context)
        }
    }

    /// Ends the wait for discarded saved states that this server had to delete.
    ///
    /// - Parameter event: the reason, after the server's name.
    mutating func leaveSavedStates(to server: ServerID, _ event: Message, _ servers: ServerTable, _ context: inout ApplyContext) {
        for machine in savedStatesToRemove(by: server) { commit(machine.leaveSavedState(event, servers.directory), &context) }
    }

    /// The storage roots that hold disks of the machine and are shared, sorted.
    ///
    /// - Parameter facts: the facts of the server where the machine runs.
    static func sharedRoots(of machine: VirtualMachine, _ facts: ServerFacts?) -> [String] {
        guard let facts else { return [] }
        let roots = machine.requirements.diskPaths.compactMap { PlacementPlanner.root(of: $0, facts) }
        return Set(roots.filter(\.isShared).map(\.path)).sorted()
    }

    /// Takes one step with each machine on a server.
    mutating func commit(on server: ServerID, _ context: inout ApplyContext, _ step: (VirtualMachine) -> MachineStep) {
        for machine in on(server).compactMap({ self[$0] }) { commit(step(machine), &context) }
    }
}
