import PoolModel

/// Creates, changes and deletes networks, and takes the reports of servers about their guests' ports.
enum NetworkCommands {
    static func carryOut(_ command: NetworkCommand, _ state: inout PoolState) throws(Refused) -> CommandResult {
        switch command {
        case .create(let name, let kind, let change):
            try store(try NetworkReview(state).new(name, kind), changedBy: change, &state)
        case .change(let name, let change):
            if let network = state.networks[name.text] {
                try store(network, changedBy: change, &state)
            } else if state.activeServers.contains(where: { $0.facts?.ownBridges.contains(name.text) == true }) {
                try store(try NetworkReview(state).new(name, .bridge(name)), changedBy: change, &state)
            } else {
                throw Refused(.networkNotFound, .noSuchNetwork(network: name))
            }
        case .delete(let name): try delete(name, &state)
        case .report(let server, let ports, let restored): take(ports, restored: restored, of: server, &state)
        }
        return .none
    }

    private static func store(_ network: Network, changedBy change: NetworkChange, _ state: inout PoolState) throws(Refused) {
        var changed = try NetworkReview(state).changed(network, by: change)
        let isNew = network.changedAt == .zero
        guard isNew || changed != network else { return }
        changed.changedAt = state.appliedIndex
        LostNetworks.follow(network, to: &changed, &state)
        state.networks.store(changed)
        keepGateways(of: network, without: changed.ranges, &state)
        let message = Message.networkWasSet(
            network: changed.name, isNew: isNew, everyone: changed.isForEveryone, groups: state.accountTable.names(of: changed.groups),
            ranges: changed.ranges.map(\.description), rules: changed.firewall.map(\.description), silent: !changed.answersDHCP)
        state.context.note(.network, changed.name.text, isNew ? .networkCreated : .networkChanged, message)
    }

    private static func delete(_ name: NetworkName, _ state: inout PoolState) throws(Refused) {
        guard let network = state.networks[name.text] else { throw Refused(.networkNotFound, .noNetworkRecord(network: name)) }
        let members = network.machines(in: state)
        // An interface that names an existing bridge itself needs no network.
        let users = members.filter { machine in
            machine.reserved.interfaces.flatMap(\.networks).contains { network.isNamed($0) && $0 != network.device }
                || LostNetworks.depends(machine, on: network, state)
        }
        if let first = users.first {
            throw Refused(.networkConflict, .networkInUse(network: network.name, vm: first.name, rest: users.count - 1))
        }
        if let first = members.first, !network.firewall.isEmpty {
            throw Refused(.networkConflict, .networkHasFirewall(network: network.name, vm: first.name))
        }
        keepGateways(of: network, without: [], &state)
        state.networks.remove(network.id)
        state.context.note(.network, network.name.text, .networkDeleted, .networkWasDeleted(network: network.name))
    }

    /// An address whose subnet leaves the network gets the former gateway as its own.
    private static func keepGateways(of former: Network, without present: [AddressRange], _ state: inout PoolState) {
        guard former.ranges.map(\.subnet) != present.map(\.subnet) else { return }
        for var machine in former.machines(in: state) {
            for (index, interface) in machine.requirements.interfaces.enumerated() where former.isNamed(interface.bridge) {
                guard !interface.settings.hasNoGateway else { continue }
                machine.requirements.interfaces[index].settings.addresses = interface.settings.addresses.map { own in
                    present.contains { $0.subnet.contains(own.address) } ? own : own.routed(in: former)
                }
            }
            state.machines.store(machine, at: state.appliedIndex)
        }
    }

    /// A report gives a machine no new version. Otherwise a guest could make each conditional change of its machine fail.
    private static func take(_ ports: [PortObservation], restored: Int, of server: ServerID, _ state: inout PoolState) {
        for var port in ports {
            guard var machine = state.machines.withAddress(port.address).first.flatMap({ state.machines[$0] }),
                machine.placement?.server == server
            else { continue }
            // The report may be older than the leases of a machine that users have just got. Format 1 has no leases.
            if port.leased.isEmpty { port.leased = machine.port(port.address).leased }
            let others = machine.ports.filter { $0.address != port.address }
            let known = machine.requirements.interfaces.compactMap(\.address)
            machine.ports = known.compactMap { address in (others + [port]).first { $0.address == address } }
            machine.portsChangedAt = state.appliedIndex
            state.machines.replace(machine)
        }
        guard restored > 0, let name = state.servers[server]?.name else { return }
        state.context.note(.server, name.text, .filtersRestored, .filtersWereRestored(server: name, count: restored))
    }
}

/// Checks the definition of a network. It has a copy of the state, and must be gone before the state changes.
private struct NetworkReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    func new(_ name: NetworkName, _ kind: NetworkKind) throws(Refused) -> Network {
        var network = Network(id: NetworkID(state.networks.nextNumber), name: name, kind: try resolved(kind))
        if network.kind == .private, state.encryptsTunnels, let mtu = network.mtu { network.mtu = mtu - NetworkLimits.encryptionBytes }
        if let other = state.networks[name.text] { throw Refused(.networkConflict, .networkExists(network: name, other: other.name)) }
        guard state.networks.all.count < NetworkLimits.networks else {
            throw Refused(.invalidValue, .networkLimitReached(limit: NetworkLimits.networks))
        }
        if network.kind != .private, let other = state.networks.all.first(where: { $0.kind == network.kind }) {
            throw Refused(.networkConflict, .networkHasTwin(other: other.name))
        }
        guard !Self.isOwnDevice(name), name.text != "none" else { throw Refused(.invalidValue, .networkNameReserved(name: name)) }
        // The machines of that bridge would move to another network at their next start.
        guard network.kind == .bridge(name) || !hasDevice(name) else { throw Refused(.networkConflict, .networkNamedAsDevice(name: name)) }
        switch network.kind {
        case .bridge(let device), .vlan(_, let device):
            // The bridge of a VLAN or of a private network is none of the administrator's.
            guard !Self.isOwnDevice(device), state.networks[device.text].map({ $0.device == device.text }) ?? true else {
                throw Refused(.invalidValue, .networkOnNetwork(name: device))
            }
        case .private: break
        }
        // The facts name no bonds, so only a server can tell whether the uplink of a VLAN exists.
        if case .bridge(let bridge) = network.kind, !hasDevice(bridge) { throw Refused(.networkNotFound, .noSuchBridge(bridge: bridge)) }
        return network
    }

    /// An uplink can have the name of its network.
    private func resolved(_ kind: NetworkKind) throws(Refused) -> NetworkKind {
        guard case .vlan(let tag, let uplink) = kind else { return kind }
        guard NetworkLimits.vlans.contains(tag) else { throw Refused(.invalidValue, .vlanOutOfRange(vlan: tag)) }
        if case .bridge(let bridge)? = state.networks[uplink.text]?.kind { return .vlan(tag, uplink: bridge) }
        return kind
    }

    private func hasDevice(_ name: NetworkName) -> Bool {
        state.activeServers.compactMap(\.facts).contains { facts in
            facts.ownBridges.contains(name.text) || facts.cards.contains { $0.name == name.text }
        }
    }

    private static func isOwnDevice(_ name: NetworkName) -> Bool { name.text.hasPrefix(NetworkLimits.devicePrefix) }

    func changed(_ former: Network, by change: NetworkChange) throws(Refused) -> Network {
        var network = former
        if let mtu = change.mtu, mtu != former.mtu {
            try checkMTU(mtu, of: former)
            network.mtu = mtu
        }
        let groups = ListChange(
            clears: change.groups.clears, added: try state.accountTable.groups(change.groups.added),
            removed: try state.accountTable.groups(change.groups.removed))
        network.groups = groups.applied(to: former.groups).filter { state.groups[$0] != nil }.sorted()
        guard network.groups.count <= NetworkLimits.groups else {
            throw Refused(.invalidValue, .networkHasTooManyGroups(limit: NetworkLimits.groups))
        }
        network.isForEveryone = change.isForEveryone ?? former.isForEveryone
        network.answersDHCP = change.answersDHCP ?? former.answersDHCP
        network.ranges = try ranges(of: former, change)
        network.nameServers = change.nameServers ?? former.nameServers
        if let fault = CloudInit.fault(ofNameServers: network.nameServers) { throw Refused(.invalidValue, fault) }
        network.searchDomains = change.searchDomains ?? former.searchDomains
        if let fault = DomainName.fault(ofSearchDomains: network.searchDomains) { throw Refused(.invalidValue, fault) }
        network.firewall = try change.firewall.applied(toRules: former.firewall)
        return network
    }

    private func checkMTU(_ mtu: Int, of network: Network) throws(Refused) {
        guard network.mtu != nil else { throw Refused(.invalidValue, .mtuOfBridge(bridge: network.device)) }
        guard NetworkLimits.mtus.contains(mtu) else {
            throw Refused(.invalidValue, .mtuOutOfRange(least: NetworkLimits.mtus.lowerBound, most: NetworkLimits.mtus.upperBound))
        }
        // A guest that runs would lose its large packets, or the server would lose the network under it.
        guard let running = network.machines(in: state).first(where: { $0.placement != nil || $0.savedState != nil }) else { return }
        throw Refused(.networkConflict, .mtuOfBusyNetwork(network: network.name, vm: running.name))
    }

    private func ranges(of network: Network, _ change: NetworkChange) throws(Refused) -> [AddressRange] {
        var ranges = (change.ranges ?? network.ranges).sorted { $0.addresses.lowerBound < $1.addresses.lowerBound }
        guard Set(ranges.map(\.version)).count == ranges.count else { throw Refused(.invalidValue, .oneOfEachIPVersion) }
        for index in ranges.indices where change.gateways == nil {
            guard let former = network.range(of: ranges[index].version), let gateway = former.gateway else { continue }
            guard former.subnet == ranges[index].subnet || ranges[index].subnet.contains(gateway) else {
                throw Refused(.invalidValue, .newSubnetNeedsGateway(gateway: gateway))
            }
            try InterfaceReview.check(gateway: gateway, in: ranges[index].subnet)
            ranges[index].gateway = gateway
        }
        if change.gateways != nil { for index in ranges.indices { ranges[index].gateway = nil } }
        for gateway in change.gateways ?? [] {
            guard let index = ranges.firstIndex(where: { $0.version == gateway.version }) else {
                throw Refused(.invalidValue, .gatewayWithoutRange(gateway: gateway))
            }
            guard ranges[index].gateway == nil else { throw Refused(.invalidValue, .oneOfEachIPVersion) }
            try InterfaceReview.check(gateway: gateway, in: ranges[index].subnet)
            if gateway != network.range(of: gateway.version)?.gateway { try requireTrustedHolders(of: gateway, in: network) }
            ranges[index].gateway = gateway
        }
        let spans = ListChange(added: change.excluded ?? network.ranges.flatMap(\.excluded)).applied(to: [])
        guard spans.count <= NetworkLimits.exclusions else {
            throw Refused(.invalidValue, .tooManyExclusions(limit: NetworkLimits.exclusions))
        }
        for span in change.excluded ?? [] where !ranges.contains(where: { $0.addresses.overlaps(span.addresses) }) {
            throw Refused(.invalidValue, .exclusionOutsideRange(addresses: span.description))
        }
        let sorted = spans.sorted { $0.addresses.lowerBound < $1.addresses.lowerBound }
        for (index, range) in ranges.enumerated() { ranges[index].excluded = sorted.filter { $0.addresses.overlaps(range.addresses) } }
        return ranges
    }

    private func requireTrustedHolders(of gateway: IPAddress, in network: Network) throws(Refused) {
        for machine in state.machines.addresses.machines(with: gateway, in: network.names).sorted().compactMap({ state.machines[$0] }) {
            let holder = machine.reserved.interfaces.first {
                network.isNamed($0.bridge) && $0.settings.allAddresses.contains(gateway) && !$0.settings.isTrusted
            }
            guard let mac = holder?.address else { continue }
            throw Refused(.networkConflict, .gatewayHeldByGuest(vm: machine.name, gateway: gateway, mac: AddressCounter.text(of: mac)))
        }
    }
}

extension ListChange<FirewallRule> {
    /// A rule that was never there is a typing error, and its port would stay open.
    func applied(toRules former: [FirewallRule]) throws(Refused) -> [FirewallRule] {
        if let unknown = removed.first(where: { !former.contains($0) }) {
            throw Refused(.invalidValue, .noSuchFirewallRule(rule: unknown.description, rules: former.map(\.description)))
        }
        let rules = applied(to: former)
        guard rules.count <= NetworkLimits.firewallRules else {
            throw Refused(.invalidValue, .tooManyFirewallRules(limit: NetworkLimits.firewallRules))
        }
        return rules
    }
}
