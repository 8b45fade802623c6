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
    private let principal: Principal
    private let role: OperatorRole?

    private var isAdministrator: Bool { role == .administrator }

    /// Also true in a network that the machine has only because a manager has put it there.
    private func needsManager(in bridge: String) -> Bool {
        let isForeign: Bool = state.networks[bridge]?.admits(machine.group) != true
        if isForeign, role == .user, state.context.decides(by: .managerGrantsAddresses) { return true }
        return state.needsManager(principal, forOwnAddressIn: bridge)
    }

    /// - Parameters:
    ///   - machine: the machine after the command.
    ///   - principal: nil for that of the entry that is being applied.
    init(of machine: VirtualMachine, by principal: Principal? = nil, _ state: PoolState) {
        self.state = state
        self.machine = machine
        self.principal = principal ?? state.context.principal
        known = state.machines[machine.id]?.requirements.interfaces ?? []
        role = state.role(of: self.principal)
    }

    /// Returns the interfaces with their networks and their addresses.
    ///
    /// - Parameter interfaces: each one has its MAC address.
    consuming func complete(_ interfaces: [InterfaceRequirement]) throws(Refused) -> [InterfaceRequirement] {
        var result = try interfaces.map { (interface) throws(Refused) in try withoutVLAN(interface) }
        var new: [Int] = []
        for index in result.indices {
            let names = names(of: result[index])
            // An administrator's edit can change the MAC address alone.
            let replaced = known.dropFirst(index).prefix(result[index].isRestored ? 0 : 1).filter { former in
                !interfaces.contains { $0.address == former.address }
            }
            if let former = (known.filter { $0.address == result[index].address } + replaced).first(where: { names.contains($0.bridge) }) {
                // A network bars a MAC address, so the successor of a barred interface would be connected.
                for name in former.networks where former.address != result[index].address {
                    if state.networks[name]?.bars(former, of: machine) == true { try requireAccess(to: name) }
                }
                (result[index].settings, result[index].isRestored) = (former.settings, false)
                done.append(result[index])
            } else {
                try requireAccess(to: result[index].bridge, askedAs: interfaces[index])
                new.append(index)
            }
        }
        // Chosen addresses come first, so that a range does not give one of them away.
        for index in new {
            let wanted = result[index]
            let former = known.first { $0.address == wanted.address }?.settings
            if wanted.isRestored {
                result[index].settings = remainder(of: wanted)
                // A rollback must not end a quarantine.
                if former?.isUnplugged == true { result[index].settings.isUnplugged = true }
            } else if let former {
                result[index].settings = try moved(wanted, from: former)
            } else {
                result[index].settings = try checked(wanted, insteadOf: InterfaceSettings())
            }
            done.append(result[index])
        }
        for index in new {
            let versions =
                interfaces[index].isRestored ? interfaces[index].settings.addresses.map(\.address.version) : IPAddress.Version.allCases
            (result[index].settings, result[index].isRestored) = (try filled(result[index], for: versions), false)
            if result[index].settings.addresses.isEmpty { result[index].settings.hasNoGateway = false }
            // A manager restores an interface as it was.
            let isAsBefore: Bool = interfaces[index].isRestored && role != .user
            result[index].settings.needsLease = needsLease(result[index]) && (!isAsBefore || interfaces[index].settings.needsLease)
        }
        return result
    }

    /// Returns a machine that users are getting. No user has chosen the addresses that its guest has now, so they count as its leases.
    func machineForUsers() -> VirtualMachine {
        var result: VirtualMachine = machine
        for (index, interface) in machine.requirements.interfaces.enumerated() where needsLease(interface) {
            result.requirements.interfaces[index].settings.needsLease = true
            guard !interface.settings.needsLease, let device = state.networks[interface.bridge]?.device,
                let port = machine.ports.firstIndex(where: { $0.address == interface.address })
            else { continue }
            let used: [IPAddress] = machine.ports[port].seen.filter { $0.version == .v4 }
            result.ports[port].leased = used.map { HeldAddress($0, in: device) }
        }
        return result
    }

    /// Whether nothing but a DHCP server can tell the filter which IPv4 address the guest may use.
    private func needsLease(_ interface: InterfaceRequirement) -> Bool {
        state.guardsAddresses(in: interface.bridge) && !interface.settings.setsOwnAddress && interface.settings.address(of: .v4) == nil
            && (role == .user || state.isOfUsers(machine))
    }

    private func requireManager(forOwnAddressIn bridge: String) throws(Refused) {
        if needsManager(in: bridge) { throw Refused(.notAllowed, .ownAddressNeedsManager(network: bridge)) }
    }

    /// Returns the settings that an interface takes along to another network. A guest that sets its own address still has it there.
    private func moved(_ interface: InterfaceRequirement, from former: InterfaceSettings) throws(Refused) -> InterfaceSettings {
        if former.setsOwnAddress { try requireManager(forOwnAddressIn: interface.bridge) }
        let own = former.setsOwnAddress ? former.addresses + former.parkedAddresses : []
        var wanted = interface
        wanted.isRestored = true
        wanted.settings = InterfaceSettings(addresses: own.filter { !wouldDisplace($0.address, with: interface) })
        var settings = remainder(of: wanted)
        let parked = own.filter { settings.address(of: $0.address.version) == nil }
        settings.parkedAddresses = parked
        settings.setsOwnAddress = former.setsOwnAddress
        settings.isUnplugged = former.isUnplugged
        settings.vlans = former.vlans
        try requireFit(of: settings.vlans, beside: interface.bridge)
        return settings
    }

    /// Whether a name server or the guest of another group has an address that an interface brings along. A user may have chosen that
    /// address, so the rights of an administrator who moves the interface do not count.
    private func wouldDisplace(_ address: IPAddress, with interface: InterfaceRequirement) -> Bool {
        let network = state.networks[interface.bridge]
        let bridges = names(of: interface)
        if network?.nameServers.contains(address) == true {
            // A name server that is a guest can return.
            return !state.machines.addresses.released.contains { $0.address == address && bridges.contains($0.network) }
        }
        return network?.range(of: address.version)?.contains(address) != true && isSeenAtStranger(address, in: bridges)
    }

    /// Returns those settings of a restored interface that pass the checks.
    private func remainder(of wanted: InterfaceRequirement) -> InterfaceSettings {
        var kept = wanted
        kept.settings = InterfaceSettings(isTrusted: wanted.settings.isTrusted && isAdministrator)
        kept.settings.setsOwnAddress = wanted.settings.setsOwnAddress && !needsManager(in: wanted.bridge)
        kept.settings.isUnplugged = wanted.settings.isUnplugged
        kept.settings.hasNoGateway = wanted.settings.hasNoGateway
        for name in wanted.settings.vlans {
            var tried = kept
            tried.settings.vlans.append(name)
            do { kept.settings = try checked(tried, insteadOf: kept.settings) } catch { continue }
        }
        let parts =
            wanted.settings.addresses.map { InterfaceSettings(addresses: [$0]) }
            + wanted.settings.sharedAddresses.map { InterfaceSettings(sharedAddresses: [$0]) }
        for part in parts {
            var tried = kept
            tried.settings.addresses += part.addresses
            tried.settings.sharedAddresses += part.sharedAddresses
            do { kept.settings = try checked(tried, insteadOf: kept.settings) } catch { continue }
        }
        return kept.settings
    }

    /// Returns the new settings of one of the machine's interfaces.
    consuming func settings(of former: InterfaceRequirement, after change: InterfaceChange) throws(Refused) -> InterfaceSettings {
        done = known.filter { $0.address != former.address }
        if state.networks[former.bridge]?.bars(former, of: machine) == true { try requireAccess(to: former.bridge) }
        var interface = former
        let isAutomatic = change.addresses?.isEmpty == true
        let isOwn = change.setsOwnAddress ?? (former.settings.setsOwnAddress && !isAutomatic)
        let isSwitched = isOwn != former.settings.setsOwnAddress
        interface.settings.setsOwnAddress = isOwn
        if isSwitched || change.addresses != nil { interface.settings.parkedAddresses = [] }
        if isOwn, isSwitched || isAutomatic {
            interface.settings.addresses = change.addresses ?? []
        } else if let wanted = change.addresses {
            let ranges = state.networks[former.bridge]?.ranges ?? []
            let kept = former.settings.addresses.filter { own in
                wanted.isEmpty
                    ? ranges.contains { $0.contains(own.address) && $0.subnet == own.subnet }
                    : !wanted.contains { $0.address.version == own.address.version }
            }
            interface.settings.addresses = kept + wanted
        }
        if let unknown = change.sharedAddresses.removed.first(where: { !former.settings.sharedAddresses.contains($0) }) {
            throw Refused(.invalidValue, .noSuchSharedAddress(address: unknown, vm: machine.name))
        }
        interface.settings.sharedAddresses = change.sharedAddresses.applied(to: former.settings.sharedAddresses)
        interface.settings.isTrusted = change.isTrusted ?? former.settings.isTrusted
        interface.settings.isUnplugged = change.isUnplugged ?? former.settings.isUnplugged
        interface.settings.vlans = change.vlans ?? former.settings.vlans
        interface.settings = try checked(interface, insteadOf: former.settings)
        for index in interface.settings.addresses.indices where change.removesGateways || change.hasNoGateway == true {
            interface.settings.addresses[index].gateway = nil
        }
        if isAutomatic || isSwitched { interface.settings = try filled(interface) }
        let fixed: [StaticAddress] = interface.settings.addresses
        guard change.hasNoGateway != true || !fixed.isEmpty else { throw Refused(.invalidValue, .gatewayIsNotOfPool(vm: machine.name)) }
        let mayLackGateway: Bool = !fixed.isEmpty && fixed.allSatisfy { $0.gateway == nil }
        interface.settings.hasNoGateway = mayLackGateway && (change.hasNoGateway ?? former.settings.hasNoGateway)
        // A guest that has always chosen its address would be cut off, so only an explicit request ties it to DHCP.
        let wasFree: Bool = !former.settings.needsLease && former.settings.address(of: .v4) == nil
        interface.settings.needsLease = needsLease(interface) && (!wasFree || isSwitched || change.setsOwnAddress == false)
        return interface.settings
    }

    /// Refuses a network that the machine's group may not use. The refusal is the same as for a network that does not exist.
    ///
    /// - Parameter asked: the interface as the request has it.
    func requireAccess(to bridge: String, askedAs asked: InterfaceRequirement? = nil) throws(Refused) {
        guard !isAdministrator, state.networks[bridge].map({ role == .manager || $0.admits(machine.group) }) != true else { return }
        if let asked, let tag = asked.vlan { throw Refused(.networkNotFound, .noNetworkWithVLAN(vlan: tag, bridge: asked.bridge)) }
        let group = machine.group.flatMap { state.groups[$0]?.name }
        throw Refused(.networkNotFound, .networkNotOffered(network: bridge, group: role == .manager ? nil : group))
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

    // MARK: Carried VLANs

    private func vlans(of interface: InterfaceRequirement, insteadOf former: [String]) throws(Refused) -> [String] {
        let all = Set(interface.settings.vlans).sorted()
        let added = all.filter { !former.contains($0) }
        guard !added.isEmpty else { return all }
        guard all.count <= NetworkLimits.carriedVLANs else {
            throw Refused(.invalidValue, .tooManyVLANs(limit: NetworkLimits.carriedVLANs))
        }
        for name in added { try requireAccess(to: name) }
        if let shared = added.first(where: needsManager) { throw Refused(.notAllowed, .vlanNeedsManager(network: shared)) }
        guard isAdministrator || !interface.settings.isTrusted else { throw Refused(.administratorNeeded, .trustedVLANNeedsAdministrator) }
        try requireFit(of: all, beside: interface.bridge)
        return all
    }

    private func requireFit(of carried: [String], beside bridge: String) throws(Refused) {
        var tags: Set<Int> = []
        for name in carried {
            guard let network = state.networks[name], let tag = network.vlan else {
                throw Refused(.invalidValue, .networkIsNoVLAN(network: name))
            }
            guard name != bridge, tags.insert(tag).inserted else { throw Refused(.invalidValue, .vlanCarriedTwice(vlan: tag)) }
            if let limit = state.networks[bridge]?.mtu, let mtu = network.mtu, mtu > limit {
                throw Refused(.invalidValue, .vlanExceedsMTU(network: name, other: bridge))
            }
        }
    }

    // MARK: Chosen addresses

    private func checked(_ interface: InterfaceRequirement, insteadOf former: InterfaceSettings) throws(Refused) -> InterfaceSettings {
        var settings = interface.settings
        guard isAdministrator || former.isTrusted || !settings.isTrusted else {
            throw Refused(.administratorNeeded, .trustNeedsAdministrator)
        }
        if settings.setsOwnAddress, !former.setsOwnAddress { try requireManager(forOwnAddressIn: interface.bridge) }
        settings.vlans = try vlans(of: interface, insteadOf: former.vlans)
        if former.parkedAddresses.isEmpty { settings.parkedAddresses = [] }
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
        guard let network = state.networks[interface.bridge] else { return settings }
        for range in network.ranges { try requireShare(of: range, in: network, adding: added.count(where: range.contains)) }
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
        // Without a gateway of its own, another subnet is a typing error.
        if let usual = subnets[0], usual != subnet, complete.gateway == nil, !interface.isRestored {
            throw Refused(.invalidValue, .addressOutsideSubnet(address: complete.description, subnet: usual.description))
        }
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
        if !isAdministrator, let range = network?.range(of: address.version), !range.contains(address) {
            throw Refused(.administratorNeeded, .addressOutsideRange(address: address, range: range.description))
        }
        // A router or a name server can be a guest.
        let reserved = ReservedAddresses(in: network, state)
        guard !reserved.servers.contains(address), isAdministrator || !reserved.services.contains(address) else {
            throw Refused(.networkConflict, .ipAddressReserved(address: address, ofServer: reserved.servers.contains(address)))
        }
        guard interface.settings.isTrusted || network?.ranges.contains(where: { $0.gateway == address }) != true else {
            throw Refused(.networkConflict, .gatewayNeedsTrust(address: address))
        }
        let (seen, usable) = state.rights(of: principal)
        let present: [(VirtualMachine, InterfaceSettings)] = holders(of: address, in: names(of: interface))
        // The machines of a group may share an address that one of them has been granted.
        if needsManager(in: interface.bridge), network?.range(of: address.version) == nil, present.isEmpty {
            throw Refused(.notAllowed, .addressNeedsManager(address: address, network: interface.bridge))
        }
        for (holder, settings) in present {
            let isFixed = !isShared && settings.addresses.contains { $0.address == address }
            let isOwn = isAdministrator && !interface.isRestored || usable.sees(holder) && holder.group == machine.group
            guard isFixed || !isOwn else { continue }
            throw Refused(.networkConflict, .ipAddressTaken(address: address, vm: seen.sees(holder) ? holder.name : nil))
        }
        // The filter of a guest drops the addresses of others. So a claim would cut off a guest that has this one without the pool.
        guard !isAdministrator, network?.range(of: address.version) == nil, isSeenAtStranger(address, in: names(of: interface)) else {
            return
        }
        throw Refused(.networkConflict, .ipAddressSeen(address: address))
    }

    private func isSeenAtStranger(_ address: IPAddress, in names: [String]) -> Bool {
        let tenant = Tenant(owner: machine.owner, group: machine.group)
        return state.machines.stored.contains { stored in
            let other = stored.machine
            guard !other.ports.isEmpty, Tenant(owner: other.owner, group: other.group) != tenant else { return false }
            return other.requirements.interfaces.contains {
                names.contains($0.bridge) && other.port($0.address ?? 0).seen.contains(address)
            }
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

    /// Checks that the machine's new group has room for the addresses that the machine brings along.
    func requireShares() throws(Refused) {
        for network in state.networks.all where network.isShared {
            let own = machine.reserved.heldAddresses.filter { network.isNamed($0.network) }
            for range in network.ranges {
                let count = own.count { range.contains($0.address) }
                try requireShare(of: range, in: network, adding: count, moved: count)
            }
        }
    }

    /// Adds an address from each range whose IP version the interface lacks.
    private mutating func filled(_ interface: InterfaceRequirement, for versions: [IPAddress.Version] = IPAddress.Version.allCases)
        throws(Refused) -> InterfaceSettings
    {
        guard !interface.settings.setsOwnAddress, let network = state.networks[interface.bridge] else { return interface.settings }
        var complete = interface
        for range in network.ranges where versions.contains(range.version) && interface.settings.address(of: range.version) == nil {
            guard let address = freeAddress(of: range, in: network, besides: interface.settings.sharedAddresses) else {
                throw Refused(.networkConflict, .rangeIsFull(network: network.name, range: range.description))
            }
            try requireShare(of: range, in: network, adding: 1)
            complete.settings.addresses.append(StaticAddress(address, prefixLength: range.subnet.prefixLength))
        }
        complete.settings.addresses.sort { $0.address < $1.address }
        done = done.filter { $0.address != interface.address } + [complete]
        return complete.settings
    }

    /// The address that has been free longest. Caches of ARP and DNS, and a machine on a silent server, may still have a newer one.
    private func freeAddress(of range: AddressRange, in network: Network, besides own: [IPAddress]) -> IPAddress? {
        let names = network.names
        let index = state.machines.addresses
        let reserved = ReservedAddresses(in: network, state)
        let planned = done.filter { names.contains($0.bridge) }.flatMap(\.settings.allAddresses)
        let excluded = Set(reserved.servers + reserved.services + planned + own)
        func isFree(_ address: IPAddress) -> Bool { !excluded.contains(address) && index.machines(with: address, in: names).isEmpty }
        let released = index.released.filter { names.contains($0.network) && range.contains($0.address) }.map(\.address)
        let used = Set(released)
        for part in range.parts {
            let all = (part.lowerBound.value...part.upperBound.value).lazy.map { IPAddress(range.version, $0) }
            if let fresh = all.first(where: { !used.contains($0) && isFree($0) }) { return fresh }
        }
        return released.first(where: isFree)
    }

    /// One group must not use up the range of a network that it shares with others.
    ///
    /// - Parameter moved: the part of `count` that another group has now.
    private func requireShare(of range: AddressRange, in network: Network, adding count: Int, moved: Int = 0) throws(Refused) {
        guard count > 0, role == .user, network.isShared else { return }
        let (index, tenant) = (state.machines.addresses, Tenant(owner: machine.owner, group: machine.group))
        let planned = done.filter { network.isNamed($0.bridge) }.flatMap(\.settings.allAddresses).count { address in
            range.contains(address) && index.machines(with: address, in: network.names).isEmpty
        }
        func isOwn(_ id: VirtualMachineID) -> Bool {
            state.machines.stored(id).map { Tenant(owner: $0.machine.owner, group: $0.machine.group) == tenant } == true
        }
        let isAllowed = Share.allows(
            count + planned, own: index.count(in: range, of: network.names) { $0.contains(where: isOwn) },
            used: index.count(in: range, of: network.names) - moved, limit: range.count)
        guard isAllowed else { throw Refused(.networkConflict, .shareOfRangeUsed(network: network.name)) }
    }
}
