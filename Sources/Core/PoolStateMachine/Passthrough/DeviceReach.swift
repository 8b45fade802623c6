import Placement
import PoolModel

/// The servers that a machine may use, and that have all its PCI and USB devices. Other machines may be using these devices.
struct DeviceReach {
    private let home: ServerID?
    /// An administrator has named the addresses there.
    private var named: [ServerID] = []
    /// The last report also has the devices, without an obstacle.
    private var working: [ServerID] = []

    /// - Parameter changed: replaces the pool's device of the same name.
    init(of machine: VirtualMachine, with changed: PoolDevice? = nil, _ state: PoolState) {
        home = machine.placement?.server
        let devices = machine.requirements.devices.map { name -> PoolDevice in
            if let changed, changed.name == name { return changed }
            return state.devices[name] ?? PoolDevice(name: name)
        }
        for server in state.activeServers where server.roles.contains(.virtualMachine) {
            guard machine.preferredServers.isEmpty || machine.preferredServers.contains(server.id) else { continue }
            if devices.allSatisfy({ $0.location(on: server.id) != nil }) { named.append(server.id) }
            if devices.allSatisfy({ $0.refusal(on: server.id, server.facts) == nil }) { working.append(server.id) }
        }
    }

    /// Whether one of the servers is left after the failure of the machine's server.
    func hasSpare(mustWork: Bool) -> Bool {
        let servers = mustWork ? working : named
        guard let home else { return servers.count >= 2 }
        return servers.contains { $0 != home }
    }

    /// Whether a change takes a server that the protection needs, now or after the next start.
    func isWorse(than former: DeviceReach) -> Bool {
        named.count < min(2, former.named.count) || working.count < min(2, former.working.count)
            || former.hasSpare(mustWork: false) && !hasSpare(mustWork: false)
    }
}
