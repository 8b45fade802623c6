import NetworkPorts
import PoolModel
import PoolStateMachine

/// Makes the filters and the seed images of guests from the pool's state.
struct GuestPlan {
    private let state: PoolState
    /// By `bridge`.
    private var forbidden: [String: [ClosedRange<IPAddress>]] = [:]
    private var taken: [String: [IPAddress.Version: [IPAddress]]] = [:]

    init(_ state: PoolState) { self.state = state }

    /// Nil for an interface without a MAC address. The interfaces of a stored machine always have one.
    mutating func filter(of interface: InterfaceRequirement, _ machine: VirtualMachine) -> PortFilter? {
        var filter: PortFilter? = unlimitedFilter(of: interface, machine)
        filter?.megabitsPerSecond = machine.limits[.interfaceRate]
        return filter
    }

    private mutating func unlimitedFilter(of interface: InterfaceRequirement, _ machine: VirtualMachine) -> PortFilter? {
        guard let address = interface.address else { return nil }
        let network = state.networks[interface.bridge]
        var filter = PortFilter(address: address, bridge: network?.device ?? interface.bridge)
        filter.isTrusted = interface.settings.isTrusted
        (filter.own, filter.shared) = (interface.settings.addresses.map(\.address), interface.settings.sharedAddresses)
        filter.firewall = ListChange(added: machine.firewall).applied(to: network?.firewall ?? [])
        filter.lease = network.flatMap { Self.lease(of: interface, machine, in: $0) }
        if filter.lease?.gateway != nil, hasDefaultRoute(before: interface, machine) { filter.lease?.gateway = nil }
        if forbidden[interface.bridge] == nil {
            let reserved = ReservedAddresses(in: network, state)
            let held = state.addresses(outsideRangesOf: interface.bridge)
            // A guest with a fixed address still chooses its link-local one.
            let single: [IPAddress] = reserved.servers + reserved.services + held.filter(\.isLinkLocal)
            let ranges: [ClosedRange<IPAddress>] = network?.ranges.flatMap(\.parts) ?? []
            forbidden[interface.bridge] = single.map { $0...$0 } + ranges
            taken[interface.bridge] = Dictionary(grouping: held, by: \.version)
        }
        filter.forbidden = forbidden[interface.bridge] ?? []
        if !filter.isTrusted { filter.taken = (taken[interface.bridge] ?? [:]).filter { interface.settings.address(of: $0.key) == nil } }
        if interface.settings.needsLease {
            let device: String = filter.bridge
            filter.leased = machine.port(address).leased.filter { $0.network == device }.map(\.address)
        }
        filter.isUnplugged = interface.settings.isUnplugged || network?.bars(interface, of: machine) == true
        for name in interface.settings.vlans {
            guard let tag = state.networks[name]?.vlan else { continue }
            var carried = InterfaceRequirement(bridge: name, rate: interface.rate, address: address)
            carried.settings.isTrusted = interface.settings.isTrusted
            filter.vlans[tag] = unlimitedFilter(of: carried, machine)
        }
        return filter
    }

    /// Whether the lease of an earlier interface has a gateway. With two default routes, a guest sends answers through the wrong
    /// interface, whose filter drops them.
    private func hasDefaultRoute(before interface: InterfaceRequirement, _ machine: VirtualMachine) -> Bool {
        for earlier in machine.requirements.interfaces {
            guard earlier.address != interface.address else { break }
            guard let network = state.networks[earlier.bridge], !earlier.settings.isUnplugged, !network.bars(earlier, of: machine) else {
                continue
            }
            if Self.lease(of: earlier, machine, in: network)?.gateway != nil { return true }
        }
        return false
    }

    /// Nil unless the interface has an address in the subnet of the network's IPv4 range.
    private static func lease(of interface: InterfaceRequirement, _ machine: VirtualMachine, in network: Network) -> DHCPLease? {
        guard network.answersDHCP, let own = interface.settings.address(of: .v4), let subnet = network.range(of: .v4)?.subnet,
            subnet.contains(own.address)
        else { return nil }
        let settings = machine.cloudInit ?? CloudInit(for: machine.name)
        var lease = DHCPLease(own.address, in: subnet, of: network.id, hostName: settings.hostName)
        lease.gateway = interface.settings.routedAddresses(in: network).first { $0.address == own.address }?.gateway
        lease.nameServers = (settings.nameServers.isEmpty ? network.nameServers : settings.nameServers).filter { $0.version == .v4 }
        lease.searchDomains = settings.searchDomains.isEmpty ? network.searchDomains : settings.searchDomains
        lease.mtu = network.mtu
        return lease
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
            // cloud-init would replace the guest's own settings by DHCP.
            if interface.settings.setsOwnAddress, interface.settings.addresses.isEmpty { return nil }
            var planned = Seed.Interface(address: address)
            planned.addresses = interface.settings.routedAddresses(in: network)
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
