import PoolModel

/// Decides which networks the interfaces of one machine may join, and gives out their IP addresses. It looks only at what a command adds.
///
/// It has a copy of the state, and must be gone before the state changes.
struct InterfaceReview {
    private let state: PoolState
    private let machine: VirtualMachine
    /// The machine's interfaces before the command.
    private let known: [InterfaceRequirement]
    /// The interfaces that are complete.
    private var done: [InterfaceRequirement] = []
    private let isAdministrator: Bool

    /// - Parameter machine: the machine after the command.
    init(of machine: VirtualMachine, _ state: PoolState) {
        (self.state, self.machine) = (state, machine)
        known = state.machines[machine.id]?.requirements.interfaces ?? []
        isAdministrator = state.mayReachHosts(state.context.principal)
    }

    /// Returns the interfaces with their networks and their addresses.
    ///
    /// - Parameter interfaces: each one has its MAC address.
    consuming func complete(_ interfaces: [InterfaceRequirement]) throws(Refused) -> [InterfaceRequirement] {
        var result = try interfaces.map { (interface) throws(Refused) in try withoutVLAN(interface) }
        var new: [Int] = []
        for index in result.indices {
            let names = names(of: result[index])
            if let former = known.first(where: { $0.address == result[index].address && names.contains($0.bridge) }) {
                result[index].settings = former.settings
                done.append(result[index])
            } else {
                try requireAccess(to: result[index].bridge)
                new.append(index)
            }
        }
        // Chosen addresses come first, so that a range does not give one of them away.
        for index in new {
            result[index].settings = try checked(result[index], insteadOf: InterfaceSettings())
            done.append(result[index])
        }
        for index in new { result[index].settings = try filled(result[index]) }
        return result
    }

    /// Returns the new settings of one of the machine's interfaces.
    consuming func settings(of former: InterfaceRequirement, after change: InterfaceChange) throws(Refused) -> InterfaceSettings {
        done = known.filter { $0.address != former.address }
        var interface = former
        if let wanted = change.addresses {
            let ranges = state.networks[former.bridge]?.ranges ?? []
            let kept = former.settings.addresses.filter { own in
                wanted.isEmpty
                    ? ranges.contains { $0.addresses.contains(own.address) && $0.subnet == own.subnet }
                    : !wanted.contains { $0.address.version == own.address.version }
            }
            interface.settings.addresses = kept + wanted
        }
        if let unknown = change.sharedAddresses.removed.first(where: { !former.settings.sharedAddresses.contains($0) }) {
            throw Refused(.invalidValue, .noSuchSharedAddress(address: unknown, vm: machine.name))
        }
        interface.settings.sharedAddresses = change.sharedAddresses.applied(to: former.settings.sharedAddresses)
        interface.settings.isTrusted = change.isTrusted ?? former.settings.isTrusted
        interface.settings = try checked(interface, insteadOf: former.settings)
        return change.addresses?.isEmpty == true ? try filled(interface) : interface.settings
    }

    /// Refuses a network that the machine's group may not use. The refusal is the same as for a network that does not exist.
    func requireAccess(to bridge: String) throws(Refused) {
        guard !isAdministrator else { return }
        let isManager = state.role(of: state.context.principal) == .manager
        guard state.networks[bridge].map({ isManager || $0.admits(machine.group) }) != true else { return }
        let group = machine.group.flatMap { state.groups[$0]?.name }
        throw Refused(.networkNotFound, .networkNotOffered(network: bridge, group: isManager ? nil : group))
    }

    private func names(of interface: InterfaceRequirement) -> [String] { state.networks[interface.bridge]?.names ?? [interface.bridge] }

    private func withoutVLAN(_ interface: InterfaceRequirement) throws(Refused) -> InterfaceRequirement {
        // The device of a network has neither its groups nor its addresses.
        guard !interface.bridge.hasPrefix("\(NetworkLimits.devicePrefix)br") else {
            throw Refused(.invalidValue, .networkNameReserved(name: interface.bridge))
        }
        guard let tag = interface.vlan else { return interface }
        guard let network = state.networks.network(withVLAN: tag, on: interface.bridge) else {
            throw Refused(.networkNotFound, .noNetworkWithVLAN(vlan: tag, bridge: interface.bridge))
        }
        var resolved = interface
        (resolved.bridge, resolved.vlan) = (network.name.text, nil)
        return resolved
    }

    // MARK: Chosen addresses

    private func checked(_ interface: InterfaceRequirement, insteadOf former: InterfaceSettings) throws(Refused) -> InterfaceSettings {
        var settings = interface.settings
        guard isAdministrator || former.isTrusted || !settings.isTrusted else {
            throw Refused(.administratorNeeded, .trustNeedsAdministrator)
        }
        guard settings.sharedAddresses.count <= NetworkLimits.sharedAddresses else {
            throw Refused(.invalidValue, .tooManySharedAddresses(limit: NetworkLimits.sharedAddresses))
        }
        guard Set(settings.addresses.map(\.address.version)).count == settings.addresses.count else {
            throw Refused(.invalidValue, .oneOfEachIPVersion)
        }
        settings.addresses = try settings.addresses.sorted { $0.address < $1.address }.map { (wanted) throws(Refused) in
            former.addresses.contains(wanted) ? wanted : try completed(wanted, of: interface, insteadOf: former)
        }
        for address in settings.sharedAddresses where !former.sharedAddresses.contains(address) {
            try require(address, isShared: true, for: interface)
        }
        let added = settings.allAddresses.filter { !former.allAddresses.contains($0) }
        for range in state.networks[interface.bridge]?.ranges ?? [] {
            try requireShare(of: range, adding: added.count(where: range.addresses.contains), for: interface)
        }
        return settings
    }

    private func completed(_ wanted: StaticAddress, of interface: InterfaceRequirement, insteadOf former: InterfaceSettings)
        throws(Refused) -> StaticAddress
    {
        var complete = wanted
        let former = former.address(of: wanted.address.version)
        if former?.address != wanted.address { try require(wanted.address, isShared: false, for: interface) }
        let subnets = [state.networks[interface.bridge]?.range(of: wanted.address.version)?.subnet, former?.subnet]
        complete.prefixLength = wanted.prefixLength ?? subnets.compactMap(\.self).first { $0.contains(wanted.address) }?.prefixLength
        guard let subnet = complete.subnet, subnet.prefixLength > 0 else {
            throw Refused(.invalidValue, .addressNeedsPrefix(address: wanted.address, example: wanted.address.version == .v4 ? 24 : 64))
        }
        guard subnet.hosts.contains(wanted.address) else {
            throw Refused(.invalidValue, .addressOfNoHost(address: wanted.address, subnet: subnet.description))
        }
        if subnet == former?.subnet { complete.gateway = wanted.gateway ?? former?.gateway }
        guard let gateway = complete.gateway else { return complete }
        guard gateway.version == wanted.address.version, gateway != wanted.address else {
            throw Refused(.invalidValue, .gatewayDoesNotFit(gateway: gateway, address: wanted.address))
        }
        try Self.check(gateway: gateway, in: subnet)
        return complete
    }

    /// A gateway may be outside the subnet.
    static func check(gateway: IPAddress, in subnet: Subnet) throws(Refused) {
        guard gateway.isUnicast else { throw Refused(.invalidValue, .addressNotUnicast(address: gateway)) }
        guard subnet.contains(gateway), !subnet.hosts.contains(gateway) else { return }
        throw Refused(.invalidValue, .addressOfNoHost(address: gateway, subnet: subnet.description))
    }

    private func require(_ address: IPAddress, isShared: Bool, for interface: InterfaceRequirement) throws(Refused) {
        guard address.isUnicast, !address.isLinkLocal || isAdministrator else {
            throw Refused(.invalidValue, .addressNotUnicast(address: address))
        }
        let network = state.networks[interface.bridge]
        if !isAdministrator, let range = network?.range(of: address.version), !range.addresses.contains(address) {
            throw Refused(.administratorNeeded, .addressOutsideRange(address: address, range: range.description))
        }
        // A router or a name server can be a guest.
        let reserved = state.reservedAddresses(in: network)
        guard !reserved.servers.contains(address), isAdministrator || !reserved.services.contains(address) else {
            throw Refused(.networkConflict, .ipAddressReserved(address: address, ofServer: reserved.servers.contains(address)))
        }
        let (seen, usable) = state.rights(of: state.context.principal)
        for (holder, settings) in holders(of: address, in: names(of: interface)) {
            let isFixed = !isShared && settings.addresses.contains { $0.address == address }
            let isOwn = isAdministrator || usable.sees(holder) && holder.group == machine.group
            guard isFixed || !isOwn else { continue }
            throw Refused(.networkConflict, .ipAddressTaken(address: address, vm: seen.sees(holder) ? holder.name : nil))
        }
    }

    /// The interfaces that have an address: those of other machines by number, then those of this one.
    private func holders(of address: IPAddress, in names: [String]) -> [(VirtualMachine, InterfaceSettings)] {
        let others = state.machines.addresses.machines(with: address, in: names).filter { $0 != machine.id }.sorted()
        let all = others.compactMap { state.machines[$0] }.map { ($0, $0.reserved.interfaces) } + [(machine, done)]
        return all.flatMap { holder, interfaces in
            interfaces.filter { names.contains($0.bridge) && $0.settings.allAddresses.contains(address) }.map { (holder, $0.settings) }
        }
    }

    // MARK: Ranges

    /// Adds an address from each range whose IP version the interface lacks.
    private mutating func filled(_ interface: InterfaceRequirement) throws(Refused) -> InterfaceSettings {
        guard let network = state.networks[interface.bridge] else { return interface.settings }
        var complete = interface
        for range in network.ranges where interface.settings.address(of: range.version) == nil {
            guard let address = freeAddress(of: range, in: network, besides: interface.settings.sharedAddresses) else {
                throw Refused(.networkConflict, .rangeIsFull(network: network.name, range: range.description))
            }
            try requireShare(of: range, adding: 1, for: interface)
            complete.settings.addresses.append(StaticAddress(address, prefixLength: range.subnet.prefixLength))
        }
        complete.settings.addresses.sort { $0.address < $1.address }
        done = done.filter { $0.address != interface.address } + [complete]
        return complete.settings
    }

    /// The address that has been free longest. Caches of ARP and DNS, and a machine on a silent server, may still have a newer one.
    private func freeAddress(of range: AddressRange, in network: Network, besides own: [IPAddress]) -> IPAddress? {
        let (names, index, reserved) = (network.names, state.machines.addresses, state.reservedAddresses(in: network))
        let planned = done.filter { names.contains($0.bridge) }.flatMap(\.settings.allAddresses)
        let excluded = Set(reserved.servers + reserved.services + planned + own)
        func isFree(_ address: IPAddress) -> Bool { !excluded.contains(address) && index.machines(with: address, in: names).isEmpty }
        let released = index.released.filter { names.contains($0.network) && range.addresses.contains($0.address) }.map(\.address)
        let used = Set(released)
        let all = (range.addresses.lowerBound.value...range.addresses.upperBound.value).lazy.map { IPAddress(range.version, $0) }
        return all.first { !used.contains($0) && isFree($0) } ?? released.first(where: isFree)
    }

    /// One group must not use up the range of a network that it shares with others.
    private func requireShare(of range: AddressRange, adding count: Int, for interface: InterfaceRequirement) throws(Refused) {
        guard count > 0, state.role(of: state.context.principal) == .user, let network = state.networks[interface.bridge],
            network.isForEveryone || network.groups.count > 1
        else { return }
        let (index, tenant) = (state.machines.addresses, Tenant(owner: machine.owner, group: machine.group))
        let planned = done.filter { network.isNamed($0.bridge) }.flatMap(\.settings.allAddresses).count { address in
            range.addresses.contains(address) && index.machines(with: address, in: network.names).isEmpty
        }
        func isOwn(_ id: VirtualMachineID) -> Bool {
            state.machines.stored(id).map { Tenant(owner: $0.machine.owner, group: $0.machine.group) == tenant } == true
        }
        let isAllowed = Share.allows(
            count + planned, own: index.count(in: range, of: network.names) { $0.contains(where: isOwn) },
            used: index.count(in: range, of: network.names), limit: range.count)
        guard isAllowed else { throw Refused(.networkConflict, .shareOfRangeUsed(network: network.name)) }
    }
}
