package import PoolModel

extension PoolView {
    /// The defined networks that the reader's groups may use, by name. They name no other group.
    package var networks: [Network] { state.networks.all.compactMap(shown).sorted { $0.name < $1.name } }

    /// The network of an interface with this `bridge`. Nil if it has no record, or if the reader does not see it.
    package func network(_ bridge: String) -> Network? { state.networks[bridge].flatMap(shown) }

    /// The network of an interface of a machine that the reader sees. Its rules and its gateway belong to the machine too.
    package func network(of interface: InterfaceRequirement) -> Network? {
        let ofVLAN = interface.vlan.flatMap { state.networks.network(withVLAN: $0, on: interface.bridge) }
        var network = ofVLAN ?? state.networks[interface.bridge]
        network?.groups = []
        return network
    }

    /// The number of addresses that interfaces have in a range.
    package func usedAddresses(of range: AddressRange, in network: Network) -> Int {
        state.machines.addresses.count(in: range, of: network.names)
    }

    /// The settings that a restored machine would not get back now. Empty if the pool would refuse it anyway.
    package func losses(of definition: MachineDefinition, restoredBy principal: Principal) -> Message {
        var machine = VirtualMachine(id: VirtualMachineID(0), definition, preferredServers: [])
        var interfaces = definition.requirements.interfaces
        for index in interfaces.indices { interfaces[index].address = UInt64(index) }
        do {
            machine.group = try state.accountTable.group(of: definition.group, for: principal)
            return try InterfaceReview(of: machine, by: principal, state).complete(interfaces).differences(from: interfaces.map(\.settings))
        } catch {
            return .empty
        }
    }

    /// Whether any server has a bridge of this name, or the pool a network. True while no server has reported its bridges.
    package func knows(network name: String) -> Bool {
        let reports = state.activeServers.compactMap(\.facts)
        return reports.isEmpty || state.networks[name] != nil || reports.contains { $0.ownBridges.contains(name) }
    }

    /// The addresses of the servers that could be in a network.
    package func serverAddresses(in network: Network?) -> [IPAddress] { ReservedAddresses(in: network, state).servers }

    private func shown(_ network: Network) -> Network? {
        var shown = network
        switch visibility {
        case .everything: return network
        case .nothing: return nil
        case .some(_, let groups): shown.groups = network.groups.filter(groups.contains)
        }
        return shown.isForEveryone || !shown.groups.isEmpty ? shown : nil
    }
}
