import MachineLifecycle
package import PoolModel

// The reports of servers about their machines. A report is valid only in the server's current session, and for one epoch.
extension PoolState {
    mutating func observe(
        _ id: VirtualMachineID, _ serverID: ServerID, _ session: SessionNumber, _ epoch: PlacementEpoch,
        _ observation: MachineObservation, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        let server = try server(serverID, in: session)
        let machine = try existing(id)
        guard let placement = machine.placement, placement.server == serverID, placement.epoch == epoch else {
            throw Refused(.staleObservation, .outdatedMachineReport(server: server.name, vm: machine.name))
        }
        commit(step(of: machine, after: observation), entry)
        return .none
    }

    private func step(of machine: VirtualMachine, after observation: MachineObservation) -> MachineStep {
        let servers = directory
        return switch observation {
        case .running: machine.reported(isPaused: false, servers)
        case .paused: machine.reported(isPaused: true, servers)
        case .suspended: machine.suspended(servers)
        case .stopped(let reason, let cause):
            machine.stopped(reason, cause: cause.bounded, sighting: sightings(of: machine.id).first?.message, servers)
        case .ended(let reason, let isTooSoon): machine.ended(reason, isTooSoon: isTooSoon, servers)
        case .dumped(.made(let path)): machine.dumped(.made(path: PoolLimits.bounded(path)), servers)
        case .dumped(.failed(let cause)): machine.dumped(.failed(cause: cause.bounded), servers)
        case .resized: machine.resized(servers)
        case .deviceChanged(let task): machine.deviceChanged(task, servers)
        case .failed(let task, let cause): machine.failed(task, cause: cause.bounded, servers)
        case .waiting(let task, let cause): machine.waiting(task, cause: cause.bounded, servers)
        }
    }

    // MARK: Saved states

    /// The machines whose discarded saved state this server must delete, by number.
    package func savedStatesToRemove(by server: ServerID) -> [VirtualMachine] {
        machines.withSavedState.compactMap { machines[$0] }.filter { machine in
            if case .deletingSavedState(let savedState, _) = machine.phase { savedState.server == server } else { false }
        }
    }

    mutating func removedSavedState(
        of id: VirtualMachineID, _ serverID: ServerID, _ session: SessionNumber, _ epoch: PlacementEpoch, failure: Message?,
        _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        let server = try server(serverID, in: session)
        let machine = try existing(id)
        guard case .deletingSavedState(let savedState, _) = machine.phase, savedState.epoch == epoch, savedState.server == serverID else {
            throw Refused(.staleObservation, .outdatedSavedStateReport(server: server.name, vm: machine.name))
        }
        commit(machine.savedStateDeleted(failure: failure?.bounded, directory), entry)
        return .none
    }

    /// Refuses to remove a server that has the memory of suspended machines on its own disk. They could never be resumed.
    func requireNoSavedStates(on server: Server) throws(Refused) {
        let held = machines.withSavedState.compactMap { machines[$0] }.filter { machine in
            if case .suspended(let savedState) = machine.phase { savedState.server == server.id && savedState.root == nil } else { false }
        }
        guard let machine = held.first else { return }
        let isHeard = directory[server.id].isHeard

        throw Refused(.serverInUse, .serverHoldsSavedStates(server: server.name, count: held.count, vm: machine.name, heard: isHeard))
    }
}
