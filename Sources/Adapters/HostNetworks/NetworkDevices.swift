import Glibc
import NetworkPorts
import PoolModel

/// One pass over the devices of all networks. The device that connects a bridge to the other servers is its trunk.
struct NetworkDevices {
    private static let identifiers: ClosedRange<UInt64> = 0...0xFF_FFFF

    private let programs: Programs
    private let reader: LinkReader
    private let tables: TableReader
    private var links: Links
    private var underlay = Underlay()
    /// The ends of the tunnels, or the reason why the tunnels must stay as they are.
    private var ends: Result<TunnelEnds, NetworkError> = .success(TunnelEnds(plain: Underlay()))
    /// The network that has a tag on a card.
    private var tags: [[Int]: NetworkName] = [:]

    init(programs: Programs) throws(NetworkError) {
        self.programs = programs
        (reader, tables) = (try LinkReader(), try TableReader())
        links = try reader.links()
    }

    mutating func keep(_ plan: NetworkPlan, resolver: inout PeerResolver, wireGuard: inout WireGuardDevice) throws(NetworkError)
        -> [NetworkState]
    {
        // A leftover can hold the tag that a new network needs. A failure here must not stop the networks, and the next pass retries.
        do { try deleteLeftovers(plan) } catch { links = try reader.links() }
        let identifiers = plan.networks.filter { $0.kind == .private && Self.identifiers.contains($0.id.number) }.map { Int($0.id.number) }
        do {
            if !identifiers.isEmpty { underlay = try resolver.underlay(of: plan, links: links, reader: reader) }
        } catch { underlay.fault = error.message }
        ends = underlay.fault.map { .failure(NetworkError($0)) } ?? .success(TunnelEnds(plain: underlay))
        do {
            if let encryption = plan.encryption, !identifiers.isEmpty {
                ends = .success(TunnelEnds(encrypted: encryption))
                try encrypt(encryption, with: &wireGuard)
            } else {
                wireGuard.forgetPeers()
                try delete([WireGuardDevice.name])
            }
        } catch { ends = .failure(error) }
        do { try guardTunnels(Set(identifiers), isEncrypted: plan.encryption != nil) } catch { ends = .failure(error) }
        return plan.networks.map { network in
            do throws(NetworkError) { return try keep(network) } catch { return .failed(cause: error.message) }
        }
    }

    /// Makes or repairs the device of WireGuard. The plain tunnels go first, so a failure leaves none of them.
    private mutating func encrypt(_ plan: TunnelPlan, with wireGuard: inout WireGuardDevice) throws(NetworkError) {
        let name: String = WireGuardDevice.name
        let own: IPAddress = WireGuardDevice.address(of: plan.own)
        try delete(links.all.filter { $0.kind == "vxlan" && $0.local != own }.map(\.name))
        if links[name] == nil { try change(["link add name \(name) group \(Link.ownGroup) type wireguard"]) }
        guard let device = links[name], device.isOwn else { throw Self.error(ofForeign: name) }
        // The kernel reaches its own addresses through `lo`.
        let hasAddress: Bool = leads(to: own, through: "lo")
        let hasRoute: Bool = leads(to: WireGuardDevice.subnet, through: name)
        try wireGuard.keep(plan, at: device, addresses: underlay.addresses)
        guard !hasAddress || !hasRoute || !device.isUp || device.mtu != WireGuardDevice.mtu else { return }
        Self.disableIPv6(on: name)
        try change([
            "address flush dev \(name)", "address add \(own)/\(WireGuardDevice.prefixLength) dev \(name) scope link",
            "link set dev \(name) mtu \(WireGuardDevice.mtu) up",
        ])
    }

    private func leads(to address: IPAddress, through name: String) -> Bool {
        // A route that discards the address causes an error.
        do { return try reader.device(to: address, from: nil) == links[name]?.index } catch { return false }
    }

    private static func error(ofForeign name: String) -> NetworkError {
        NetworkError("The server has a device \(name) that the agent has not made. Rename or delete that device.")
    }

    private static func trunk(of network: Network) -> String {
        "\(NetworkLimits.devicePrefix)\(network.kind == .private ? "vx" : "vl")\(network.id.number)"
    }

    private mutating func keep(_ network: Network) throws(NetworkError) -> NetworkState {
        if case .bridge = network.kind {
            guard let bridge = links[network.device], bridge.kind == "bridge" else {
                throw NetworkError("The server has no bridge \(network.device). Add the bridge to the server's network configuration.")
            }
            return .ready(bridge: bridge.name, cards: links.cards(below: bridge), isNew: false)
        }
        guard Self.identifiers.contains(network.id.number) else {
            throw NetworkError("The number of the network is too large for its devices. Report this as a bug in ovm.")
        }
        if let name = [network.device, Self.trunk(of: network)].first(where: { links[$0]?.isOwn == false }) {
            throw Self.error(ofForeign: name)
        }
        // Guests on the bridge need the barrier also while the network fails.
        if let bridge = links[network.device] { try bar(bridge.name, isForced: false) }
        let mtu = network.mtu ?? 1_500
        guard case .vlan(let tag, let uplink) = network.kind else { return try keepPrivate(network, mtu: mtu) }
        return try keepVLAN(network, tag: tag, uplink: uplink.text, mtu: mtu)
    }

    private mutating func keepVLAN(_ network: Network, tag: Int, uplink: String, mtu: Int) throws(NetworkError) -> NetworkState {
        let trunk = Self.trunk(of: network)
        if let old = links[trunk], old.kind != "vlan" || old.tag != tag { try delete([trunk]) }
        let vlans = links.all.contains(where: \.filtersVLANs) ? try reader.bridgeVLANs() : [:]
        switch VLANChoice(tag: tag, uplink: uplink, mtu: mtu, links: links, bridgeVLANs: vlans) {
        case .refused(let cause): throw NetworkError(cause)
        case .conflict(let cause):
            try delete([trunk])
            throw NetworkError(cause)
        case .carrier(let card):
            if let other = tags[[card.index, tag]] {
                try delete([trunk])
                throw NetworkError("The network \(other) has VLAN \(tag) on \(card.name) too. Remove one of the two networks.")
            }
            tags[[card.index, tag]] = network.name
            try delete(
                links.all.filter { $0.isOwn && $0.kind == "vlan" && ($0.name == trunk) != ($0.lower == card.index && $0.tag == tag) }.map(
                    \.name))
            let isNew = links[trunk] == nil
            try build(network, mtu: mtu, lower: "link \(card.name) ", type: "vlan id \(tag)")
            return .ready(bridge: network.device, cards: links.cards(below: card), isNew: isNew)
        }
    }

    private mutating func keepPrivate(_ network: Network, mtu: Int) throws(NetworkError) -> NetworkState {
        let ends: TunnelEnds = try self.ends.get()
        let name = Self.trunk(of: network)
        if let old = links[name] {
            // The source address decides the IP version of a tunnel. The kernel does not report `::`, so the peers show the version then.
            let peers = try destinations(of: old)
            let version = (old.local ?? peers.first)?.version
            let isSameVersion = ends.peers.isEmpty || version == ends.version
            if old.kind != "vxlan" || old.tag != network.id.number || old.local != ends.local || !isSameVersion { try delete([name]) }
        }
        try build(network, mtu: mtu, lower: "", type: "vxlan id \(network.id.number) dstport \(Underlay.port)\(ends.options)")
        if let trunk = links[name] { try updatePeers(of: trunk, to: ends.peers) }
        if let fault = underlay.fault { throw NetworkError(fault) }
        if let peer = underlay.unreachable {
            throw NetworkError("The server has no route from its peer address to \(peer). Check the server's addresses and routes.")
        }
        if let small = underlay.devices.first(where: { $0.mtu < mtu + underlay.overhead }) {
            throw NetworkError(
                "\(small.name) has the MTU \(small.mtu), but the network needs \(mtu + underlay.overhead) there. "
                    + "Raise that MTU, or set the network's MTU to \(small.mtu - underlay.overhead).")
        }
        return .ready(bridge: network.device, cards: Set(underlay.devices.flatMap { links.cards(below: $0) }).sorted(), isNew: false)
    }

    /// The peers that get the broadcasts of a tunnel.
    private func destinations(of trunk: Link) throws(NetworkError) -> [IPAddress] {
        try reader.entries(of: trunk).filter { $0.address == 0 }.compactMap(\.destination)
    }

    private func updatePeers(of trunk: Link, to peers: [IPAddress]) throws(NetworkError) {
        let present = try destinations(of: trunk)
        let commands =
            peers.filter { !present.contains($0) }.map { ("append", $0) }
            + present.filter { !peers.contains($0) }.map { ("del", $0) }
        try programs.batch("bridge", commands.map { "fdb \($0) 00:00:00:00:00:00 dev \(trunk.name) dst \($1)" })
    }

    /// Makes or repairs the bridge and its trunk. A device goes up only with its barrier.
    private mutating func build(_ network: Network, mtu: Int, lower: String, type: String) throws(NetworkError) {
        let (bridge, trunk) = (network.device, Self.trunk(of: network))
        if let old = links[bridge], old.kind != "bridge" { try delete([bridge]) }
        let missing = [(trunk, lower, type), (bridge, "", "bridge stp_state 0 forward_delay 0 mcast_snooping 0")].filter {
            links[$0.0] == nil
        }
        try change(missing.map { "link add \($1)name \($0) group \(Link.ownGroup) mtu \(mtu) type \($2)" })
        for name in [bridge, trunk] { try bar(name, isForced: missing.contains { $0.0 == name }) }
        guard let master = links[bridge]?.index else { return }
        // The ports of a deleted bridge stay up. The hook leaves all other ports without a bridge down.
        let orphans = links.all.filter { $0.master == 0 && $0.isUp && $0.guest?.bridge == bridge }
        var commands = links.all.filter { $0.name == trunk && ($0.master != master || $0.mtu != mtu || !$0.isUp) }.map {
            "link set dev \($0.name) mtu \(mtu) master \(bridge) up"
        }
        commands += orphans.map { "link set dev \($0.name) master \(bridge)" }
        if !commands.isEmpty || links[bridge]?.mtu != mtu || links[bridge]?.isUp != true {
            try change(commands + ["link set dev \(bridge) mtu \(mtu) up"])
        }
    }

    /// Keeps the frames of a network out of Domain-0. A bridge passes control frames up through the port, so the trunk needs a rule too.
    private func bar(_ name: String, isForced: Bool) throws(NetworkError) {
        let table = PortRules.prefix + name
        let rule = name.hasPrefix(NetworkLimits.devicePrefix + "br") ? "policy drop; drop" : PortRules.controlFrames
        let chain = "chain guard { type filter hook ingress device \"\(name)\" priority 0; \(rule) \(StampedRules.mark); }"
        let rules = StampedRules(template: Programs.deletion(of: "netdev \(table)") + "table netdev \(table) {\n\(chain)\n}\n")
        if !isForced, try tables.stamp(table: table, chain: "guard") == rules.stamp { return }
        Self.disableIPv6(on: name)
        try programs.load(rules.text)
    }

    static func disableIPv6(on name: String) {
        // A kernel without IPv6 has no such files.
        for setting in ["addr_gen_mode", "disable_ipv6"] {
            let file = open("/proc/sys/net/ipv6/conf/\(name)/\(setting)", O_WRONLY | O_CLOEXEC)
            if file >= 0 { _ = (write(file, "1", 1), close(file)) }
        }
    }

    private func guardTunnels(_ identifiers: Set<Int>, isEncrypted: Bool) throws(NetworkError) {
        let tunnels = links.all.filter { $0.isOwn && $0.kind == "vxlan" }
        guard !identifiers.isEmpty || !tunnels.isEmpty else {
            if try tables.tables(.inet).contains(Underlay.table) { try programs.load(Underlay.removal) }
            return
        }
        var members = underlay.members
        if underlay.fault != nil { for tunnel in tunnels { members.formUnion(try destinations(of: tunnel)) } }
        let all: Set<Int> = identifiers.union(tunnels.map(\.tag))
        let rules: StampedRules =
            isEncrypted ? Underlay.encryptedRules(identifiers: all) : Underlay.rules(identifiers: all, members: members)
        let families: [TableReader.Family] = isEncrypted ? [.inet] : [.inet, .bridge]
        for family in families {
            if try tables.stamp(family, table: Underlay.table, chain: "guard") != rules.stamp { return try programs.load(rules.text) }
        }
    }

    /// A bridge with guests stays, but its trunk goes: the agent takes back a VLAN device that has cut the server off.
    private mutating func deleteLeftovers(_ plan: NetworkPlan) throws(NetworkError) {
        let wanted = Set(plan.networks.flatMap { if case .bridge = $0.kind { [$0.device] } else { [$0.device, Self.trunk(of: $0)] } })
        let unwanted = links.all.filter { $0.isOwn && !$0.isOfDHCP && $0.name != WireGuardDevice.name && !wanted.contains($0.name) }
        try delete(unwanted.filter { links.ports(of: $0).allSatisfy(\.isOwn) }.map(\.name))
        for bridge in unwanted where links[bridge.name] != nil { try bar(bridge.name, isForced: false) }
        let prefix = PortRules.prefix + NetworkLimits.devicePrefix
        let names = try tables.tables().filter { $0.hasPrefix(prefix) }
        var gone = names.filter { links[String($0.dropFirst(PortRules.prefix.count))] == nil }
        // Another thread may have started a DHCP service in the meantime.
        if !gone.isEmpty { links = try reader.links() }
        gone.removeAll { links[String($0.dropFirst(PortRules.prefix.count))] != nil }
        if !gone.isEmpty { try programs.load(gone.map { Programs.deletion(of: "netdev \($0)") }.joined()) }
    }

    private mutating func delete(_ names: [String]) throws(NetworkError) {
        try change(names.filter { links[$0]?.isOwn == true }.map { "link delete dev \($0)" })
    }

    private mutating func change(_ commands: [String]) throws(NetworkError) {
        guard !commands.isEmpty else { return }
        try programs.batch("ip", commands)
        links = try reader.links()
    }
}
