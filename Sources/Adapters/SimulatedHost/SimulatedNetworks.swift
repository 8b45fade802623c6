package import AgentPorts
package import NetworkPorts
package import PoolModel

/// The networks of a simulated host. A network is ready if the host has the bridge under it, and its guests join that bridge. No frame
/// exists, so nothing is filtered, and each probe arrives.
package struct SimulatedNetworks: NetworkPort {
    private let hypervisor: any HypervisorPort

    package init(of hypervisor: any HypervisorPort) { self.hypervisor = hypervisor }

    package var script: String? { nil }

    package func keep(_ plan: NetworkPlan) async -> [NetworkState] {
        guard !plan.networks.isEmpty else { return [] }
        let bridges: [NetworkBridge]
        do { bridges = try await hypervisor.facts().bridges } catch { return plan.networks.map { _ in .failed(cause: error.cause) } }
        return plan.networks.map { network in
            let wanted: String? =
                switch network.kind {
                case .bridge(let name), .vlan(_, let name): name.text
                case .private: bridges.first?.name
                }
            guard let bridge = bridges.first(where: { $0.name == wanted || $0.cards.contains(wanted ?? "") }) else {
                return .failed(cause: "The server has no bridge or card \(wanted ?? "at all"). Create it, or use another one.")
            }
            return .ready(bridge: bridge.name, cards: bridge.cards, isNew: false)
        }
    }

    package func tunnelKey() -> [UInt8]? { nil }
    package func prepare(_ ports: [PortFilter]) {}
    package func watch(_ ports: [PortFilter]) -> PortSurvey { PortSurvey() }
    package func announce(_ ports: [PortFilter]) {}
    package func send(_ probe: NetworkProbe, in network: Network) {}
    package func heard(_ addresses: [UInt64], in network: Network) -> [UInt64] { addresses }
}
