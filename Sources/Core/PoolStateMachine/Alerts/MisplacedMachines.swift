import PoolModel

/// The machines that are bound to a server on which they should not be.
struct MisplacedMachines {
    let roots: AlertRoots
    private var state: PoolState { roots.state }

    var findings: [AlertFinding] { state.activeServers.compactMap(offWithServer) + [outsidePreferredServers].compactMap(\.self) }

    /// The alert of the server itself allows for a long planned absence. Its machines are down all that time.
    private func offWithServer(_ server: Server) -> AlertFinding? {
        guard server.maintenance.isShuttingDown, !server.isUp else { return nil }
        let subject: String = "server/\(server.id)/machines"
        let group: MachineGroup = roots.unexplained(state.machines(on: server.id).compactMap(state.machines.stored), in: subject)
        let message: Message = .alertMachinesOffWithServer(count: group.count, server: server.name, vms: group.names)
        return group.finding(subject, .warning, message, hold: .seconds(60))
    }

    private var outsidePreferredServers: AlertFinding? {
        let group: MachineGroup = MachineGroup(state.machines.stored.filter { $0.machine.unpreferredServer != nil })
        let message: Message = .alertOutsidePreferredServers(count: group.count, vms: group.names, vm: group.first?.name)
        return group.finding("machines/unpreferred", .warning, message, hold: .seconds(60))
    }
}
