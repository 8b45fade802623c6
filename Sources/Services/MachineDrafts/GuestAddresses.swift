package import PoolModel
package import PoolStateMachine

/// A guest that moves in has its IP addresses already. With a new one from a range, the filter would drop all its packets.
package struct GuestAddresses: Sendable {
    /// One for each interface in a network with a range.
    package private(set) var notes: [String] = []
    private let hasNetworks: Bool

    /// - Parameter networks: the network of each interface.
    package init(of machine: String, in networks: [String], _ state: PoolView) {
        hasNetworks = state.formatVersion >= NetworkLimits.format
        for (index, network) in networks.enumerated() where state.network(network)?.ranges.isEmpty == false {
            notes.append(
                """
                Network \(network) has an address range. If \(machine) uses an address of that range, its packets are dropped until you \
                run `ovm vm nic set \(machine) \(index) --ip ADDRESS`.
                """)
        }
    }

    /// Returns the requirements of a machine that gets no address from a range.
    package func kept(in requirements: MachineRequirements) -> MachineRequirements {
        var kept = requirements
        for index in kept.interfaces.indices { kept.interfaces[index].settings.setsOwnAddress = hasNetworks }
        return kept
    }
}
