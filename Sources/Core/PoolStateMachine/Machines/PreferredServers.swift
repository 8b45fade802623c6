import MachineLifecycle
import Placement
package import PoolModel

/// Follows the changes of a machine's preferred servers. Like a new rule, such a change moves no running guest.
enum PreferredServers {
    /// One removal names at most so many machines in events, so that it does not displace the whole history.
    private static let mostEvents: Int = 100

    /// Adds an event if a change has left the machine on a server that it no longer prefers.
    static func noteStay(of machine: VirtualMachine, _ state: inout PoolState) {
        guard let server = machine.unpreferredServer, state.context.decides(by: .preferredServersAreFollowed) else { return }
        state.context.note(machine, .machineChanged, .runsOutsidePreferredServers(vm: machine.name, server: state.directory[server].name))
    }

    /// The preferred server on which the machine would restart now. Nil if it is on one, or if none can take it: it then stays.
    static func serverOfRestart(of id: VirtualMachineID, _ state: PoolState) -> ServerID? {
        guard var machine = state.machines[id], let present = machine.unpreferredServer, !state.isCopied(machine),
            state.context.decides(by: .preferredServersAreFollowed)
        else { return nil }
        machine.lastServer = present
        machine.phase = .off(.stopped)
        return state.placer.decidePlacement(for: machine).chosen
    }

    /// Takes a removed server out of all lists.
    static func forget(_ server: Server, _ state: inout PoolState) {
        let affected: [VirtualMachineID] = state.machines.stored.filter { $0.machine.preferredServers.contains(server.id) }.map(
            \.machine.id)
        var changed: [(machine: VirtualMachine, left: [ServerID])] = []
        for id in affected.sorted() {
            guard var machine = state.machines[id] else { continue }
            let left: [ServerID] = machine.preferredServers.filter { $0 != server.id }
            // The only preferred server stays listed. Otherwise the machine could suddenly run on any server.
            if !left.isEmpty { machine.preferredServers = left }
            state.machines.store(machine, at: state.appliedIndex)
            changed.append((machine, left))
        }
        guard state.context.decides(by: .preferredServersAreFollowed) else { return }
        // The machines without a second server come first.
        let ordered: [(machine: VirtualMachine, left: [ServerID])] =
            changed.filter { $0.left.count < 2 } + changed.filter { $0.left.count > 1 }
        for (machine, left) in ordered.prefix(mostEvents) {
            let kind: PoolEventKind = machine.isProtected && left.count < 2 ? .machineUnprotected : .machineChanged
            let names: [String] = left.map { state.directory[$0].name }
            state.context.note(machine, kind, .preferredServersShrank(server: server.name, vm: machine.name, left: names))
        }
    }
}

extension VirtualMachine {
    /// The server of its placement, if that is not among its preferred servers.
    var unpreferredServer: ServerID? {
        guard let server = placement?.server, !preferredServers.isEmpty else { return nil }
        return preferredServers.contains(server) ? nil : server
    }
}

extension PoolView {
    /// The warning for new preferred servers that leave out the server on which the machine runs.
    package func warning(ofPreferring references: [MemberReference], for machine: VirtualMachine) -> Message? {
        var changed: VirtualMachine = machine
        changed.preferredServers = references.compactMap { state.member($0)?.id }
        return changed.unpreferredServer.map { Message.runsOutsidePreferredServers(vm: machine.name, server: directory[$0].name) }
    }
}
