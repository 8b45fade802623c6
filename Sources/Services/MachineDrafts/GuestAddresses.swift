package import PoolModel
package import PoolStateMachine

/// A guest that moves in has its IP addresses already. With a new one from a range, the filter would drop all its packets.
package struct GuestAddresses: Sendable {
    /// The notes without their commands, and these commands.
    package private(set) var advice: [(text: String, command: String)] = []
    /// One for each interface in a network with a range.
    package private(set) var notes: [String] = []

    /// - Parameter networks: the network of each interface.
    package init(of machine: String, in networks: [String], _ state: PoolView) {
        for (index, network) in networks.enumerated() where state.network(network)?.ranges.isEmpty == false {
            let cause = "Network \(network) has an address range. If \(machine) uses an address of that range, its packets are dropped"
            let command = "ovm vm nic set \(machine) \(index) --ip ADDRESS"
            notes.append("\(cause) until you run `\(command)`.")
            advice.append(("\(cause) until you enter that address for interface \(index).", command))
        }
    }

    /// Returns the requirements of a machine that gets no address from a range.
    package func kept(in requirements: MachineRequirements) -> MachineRequirements {
        var kept = requirements
        for index in kept.interfaces.indices { kept.interfaces[index].settings.setsOwnAddress = true }
        return kept
    }
}
