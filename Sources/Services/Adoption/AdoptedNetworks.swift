import APIDocuments
import MachineDrafts
import PoolRequests
import PoolStateMachine
import PoolViews
import VMConfigFile

/// Replaces the bridges of Oracle VM by networks of the pool. A bridge without a mapping stays only if the pool knows its name.
struct AdoptedNetworks: Sendable {
    private var targets: [String: String] = [:]
    /// The machines and templates that the pool lacks, for each bridge. The bridges of the others count too, so a request can be repeated.
    private var users: [String: [String]] = [:]
    /// The bridges that need a mapping.
    private var unknown: Set<String> = []

    init() {}

    /// Refuses a mapping that matches nothing, or that names no network.
    init(_ mappings: [NetworkMappingRequest], for machines: [OracleRepository.Machine], _ state: PoolView) throws(APIRefusal) {
        for machine in machines {
            for bridge in Self.bridges(of: machine) { users[bridge, default: []] += machine.isPresent ? [] : [machine.name] }
        }
        for mapping in mappings {
            guard users[mapping.from] != nil else {
                let names = users.keys.sorted().prefix(20).map(APIRefusal.shown).joined(separator: ", ")
                throw APIRefusal(
                    .badRequest, cause: "No vm.cfg of Oracle VM in this repository has the bridge \(APIRefusal.shown(mapping.from)).",
                    remedy: names.isEmpty ? "Leave out the mapping." : "Leave out the mapping, or use one of these bridges: \(names).")
            }
            guard targets.updateValue(mapping.to, forKey: mapping.from) == nil else {
                throw APIRefusal(
                    .badRequest, cause: "The bridge \(APIRefusal.shown(mapping.from)) is mapped twice.", remedy: "Map each bridge once.")
            }
            _ = try state.network(atPath: mapping.to)
        }
        unknown = Set(users.keys.filter { targets[$0] == nil && !state.knows(network: $0) })
    }

    var documents: [AdoptedBridgeDocument] {
        users.filter { !$0.value.isEmpty }.sorted { $0.key < $1.key }.map { bridge, users in
            AdoptedBridgeDocument(name: bridge, network: unknown.contains(bridge) ? nil : targets[bridge] ?? bridge, usedBy: users)
        }
    }

    /// Gives the interfaces their networks. A bridge that needs a mapping becomes an obstacle.
    func connect(_ machine: inout OracleRepository.Machine) {
        for bridge in Self.bridges(of: machine) where unknown.contains(bridge) {
            machine.obstacles.append(
                "\(machine.name) uses the bridge \(APIRefusal.shown(bridge)), and the pool has no such network. Map the bridge to a network."
            )
        }
        for (index, interface) in machine.settings.interfaces.enumerated() {
            let bridge = interface.bridge ?? MachineReading.defaultBridge
            if let target = targets[bridge] {
                machine.settings.interfaces[index].bridge = target
            } else if interface.bridge == nil, !unknown.contains(bridge) {
                machine.notes.append("Interface \(index) of \(machine.name) names no bridge, so it gets \(bridge).")
            }
        }
    }

    private static func bridges(of machine: OracleRepository.Machine) -> [String] {
        Set(machine.settings.interfaces.map { $0.bridge ?? MachineReading.defaultBridge }).sorted()
    }
}
