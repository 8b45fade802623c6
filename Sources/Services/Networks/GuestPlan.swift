import NetworkPorts
import PoolModel
import PoolStateMachine

/// Makes the filters and the seed images of guests from the pool's state.
struct GuestPlan {
    private let state: PoolState
    /// By `bridge`.
    private var forbidden: [String: [ClosedRange<IPAddress>]] = [:]

    init(_ state: PoolState) { self.state = state }

    /// Nil for an interface without a MAC address. The interfaces of a stored machine always have one.
    mutating func filter(of interface: InterfaceRequirement, _ machine: VirtualMachine) -> PortFilter? {
        guard let address = interface.address else { return nil }
        let network = state.networks[interface.bridge]
        var filter = PortFilter(address: address, bridge: network?.device ?? interface.bridge)
        filter.isTrusted = interface.settings.isTrusted
        (filter.own, filter.shared) = (interface.settings.addresses.map(\.address), interface.settings.sharedAddresses)
        filter.firewall = ListChange(added: machine.firewall).applied(to: network?.firewall ?? [])
        if forbidden[interface.bridge] == nil {
            let reserved = ReservedAddresses(in: network, state)
            forbidden[interface.bridge] = (reserved.servers + reserved.services).map { $0...$0 } + (network?.ranges.map(\.addresses) ?? [])
        }
        filter.forbidden = forbidden[interface.bridge] ?? []
        return filter
    }

    /// Nil for a machine without cloud-init settings.
    func seed(of machine: VirtualMachine) -> Seed? {
        guard let settings = machine.cloudInit else { return nil }
        var seed = Seed(machine: machine.uuid, hostName: settings.hostName, user: settings.user)
        (seed.keys, seed.userData) = (settings.keys, settings.userData)
        seed.networkConfig = settings.networkConfig
        seed.interfaces = machine.requirements.interfaces.compactMap { interface in
            guard let address = interface.address else { return nil }
            let network = state.networks[interface.bridge]
            var planned = Seed.Interface(address: address)
            planned.addresses = interface.settings.addresses.map { $0.routed(in: network) }
            // A network with only an IPv6 range has no IPv4.
            planned.usesDHCP = interface.settings.address(of: .v4) == nil && (planned.addresses.isEmpty || network?.ranges.isEmpty != false)
            planned.nameServers = settings.nameServers.isEmpty ? network?.nameServers ?? [] : settings.nameServers
            planned.searchDomains = settings.searchDomains.isEmpty ? network?.searchDomains ?? [] : settings.searchDomains
            planned.mtu = network?.mtu
            return planned
        }
        return seed
    }
}
