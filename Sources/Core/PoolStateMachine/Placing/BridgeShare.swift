import Placement
import PoolModel

/// Keeps the rates that the machines of one tenant reserve on a server within the tenant's share of each bridge (`Share`).
struct BridgeShare {
    private let machines: MachineTable
    private let machine: VirtualMachineID
    private let tenant: Tenant

    /// Nil for a machine of a manager or an administrator outside the groups, which may reserve the whole rate. In a group, users can
    /// change it.
    init?(of machine: VirtualMachine, in state: PoolState) {
        let ofGroup = machine.group.flatMap { Tenant(owner: nil, group: $0) }
        guard let tenant = ofGroup ?? state.tenant(limiting: ObjectOwners(owner: machine.owner, group: nil)) else { return nil }
        machines = state.machines
        self.machine = machine.id
        self.tenant = tenant
    }

    /// Returns the reservations that Placement should see. Where the interfaces exceed the share, only the share is free.
    ///
    /// - Parameter reserved: the reservations of all other machines on the server.
    func limiting(_ reserved: ServerReservations, on server: Server, for interfaces: [InterfaceRequirement]) -> ServerReservations {
        guard let facts = server.facts else { return reserved }
        var limited = reserved
        for bridge in facts.bridges where interfaces.contains(where: { $0.bridge == bridge.name }) {
            // Bridges on the same card use up the same rate.
            let linked = facts.bridges.filter { $0.cards.contains(where: bridge.cards.contains) }.map(\.name)
            let speed = facts.cards.reduce(0) { bridge.cards.contains($1.name) ? $0 + $1.speed.count : $0 }
            let (needed, used) = (Self.rate(of: interfaces, on: linked), linked.reduce(0) { $0 + (reserved.rates[$1] ?? 0) })
            guard speed > 0, needed > Share.room(own: used, used: used, limit: speed) else { continue }
            let room = Share.room(own: ownRate(on: linked, of: server.id), used: used, limit: speed)
            if needed > room { limited.rates[bridge.name, default: 0] += max(0, speed - used - room) }
        }
        return limited
    }

    private func ownRate(on bridges: [String], of server: ServerID) -> Int {
        (machines.on(server) + machines.coming(to: server)).reduce(0) { sum, id in
            guard id != machine, let other = machines[id], Tenant(owner: other.owner, group: other.group) == tenant else { return sum }
            return sum + Self.rate(of: other.reserved.interfaces, on: bridges)
        }
    }

    private static func rate(of interfaces: [InterfaceRequirement], on bridges: [String]) -> Int {
        interfaces.reduce(0) { bridges.contains($1.bridge) ? $0 + $1.rate.count : $0 }
    }
}
