import NetworkPorts
import PoolModel

/// The nftables rules of one port. The chain `out` sees the frames from the guest, and `in` those to the guest.
///
/// A rule does not match if the frame is too short for it. So all chains end in a drop, and each `accept` names what it has checked.
struct PortRules {
    /// Stands for the name of the device.
    static let port = "@PORT@"
    /// Stands for the beginning of the names of its VLAN devices.
    static let stem = "@STEM@"
    /// The name of a table is this and the name of its device.
    static let prefix = "ovm_"
    /// Frames to these addresses pass all hooks of a bridge, and reach Domain-0.
    static let controlFrames = "ether daddr & ff:ff:ff:ff:ff:f0 == 01:80:c2:00:00:00 drop"

    /// Shows that a tagged frame comes from a VLAN device of the port, and not from the port's own bridge.
    private static let vlanMark = "0x6f766d"

    let filter: PortFilter
    /// Set for the table of one VLAN device.
    var tag: Int?

    /// The hook reads the first lines.
    var rules: StampedRules {
        let vlans = filter.vlans.sorted { $0.key < $1.key }
        var lines = ["# bridge \(filter.bridge)"]
        for (number, vlan) in vlans { lines.append("# vlan \(number) \(vlan.bridge)") }
        lines += tableLines
        for (number, vlan) in vlans { lines += PortRules(filter: vlan, tag: number).tableLines }
        return StampedRules(template: lines.joined(separator: "\n") + "\n")
    }

    private var tableLines: [String] {
        let name = "netdev \(Self.prefix)\(device)"
        // The kernel reserves 128 KiB for each set of UDP flows.
        var sets: [String] = [(4, "ipv4_addr"), (6, "ipv6_addr")].flatMap { version, type in
            [
                "set seen\(version) { type \(type); flags dynamic; timeout 1h; size 16; }",
                "set udp\(version) { type \(type) . inet_service . inet_service; flags dynamic; timeout 3m; size 12288; }",
            ].prefix(hasFirewall ? 2 : 1)
        }
        sets += leases?.declarations ?? []
        let body = Forgery.allCases.map { "counter \($0.rawValue) { }" } + sets + (filter.isTrusted ? trusted : untrusted) + incoming
        // A flush deletes only the rules. The sets and the counters keep their content.
        var lines = ["table \(name)", "flush table \(name)", "table \(name) {"]
        for version in IPAddress.Version.allCases where !taken(version).isEmpty {
            lines.append(" set taken\(version.rawValue) { type ipv\(version.rawValue)_addr; }")
        }
        lines += body.map { " " + $0 }
        lines.append("}")
        for version in IPAddress.Version.allCases where !taken(version).isEmpty {
            let addresses = taken(version).map(\.description).joined(separator: ", ")
            lines.append("flush set \(name) taken\(version.rawValue)")
            lines.append("add element \(name) taken\(version.rawValue) { \(addresses) }")
        }
        return lines
    }

    private var device: String { tag.map { "\(Self.stem).\($0)" } ?? Self.port }
    private var mac: String { filter.address.macText }
    private var hasFirewall: Bool { !filter.firewall.isEmpty }
    private var leases: LeaseRules? { LeaseRules(filter) }
    private func drop(_ forgery: Forgery) -> String { Self.drop(forgery) }
    static func drop(_ forgery: Forgery) -> String { "counter name \"\(forgery.rawValue)\" drop" }
    private func chain(_ name: String, _ rules: [String]) -> [String] { ["chain \(name) {"] + rules.map { " " + $0 } + ["}"] }

    /// A base chain. The cable, the limit and the VLANs come before its other rules.
    private func base(isOutgoing: Bool, _ rules: [String]) -> [String] {
        var first = ["type filter hook \(isOutgoing ? "ingress" : "egress") device \"\(device)\" priority 0; policy drop;"]
        if filter.isUnplugged { first.append("meta length >= 0 drop") }
        if let rate: Int = filter.megabitsPerSecond { first.append("limit rate over \(rate * 125_000) bytes/second drop") }
        if tag != nil, !isOutgoing { first.append("meta mark set \(Self.vlanMark)") }
        if !filter.vlans.isEmpty {
            let tags = filter.vlans.keys.sorted().map { String($0) }.joined(separator: ", ")
            first.append(isOutgoing ? "ether type 8021q vlan id { \(tags) } accept" : "meta mark \(Self.vlanMark) accept")
        }
        if tag != nil || !filter.vlans.isEmpty { first.append("ether type { 8021q, 8021ad } drop") }
        let barriers = DHCPPlan.barriers(of: filter)
        first += isOutgoing ? barriers.outgoing : barriers.incoming
        if let leases { first += isOutgoing ? leases.outgoing : leases.incoming }
        return chain(isOutgoing ? "out" : "in", first + rules)
    }

    private func taken(_ version: IPAddress.Version) -> [IPAddress] { (filter.taken[version] ?? []).filter { !filter.shared.contains($0) } }

    /// Drops each use of the address of another interface.
    private var thefts: [String] {
        var matches: [String] = []
        if !taken(.v4).isEmpty { matches += ["ip saddr @taken4", "arp saddr ip @taken4", "arp saddr ip 0.0.0.0 arp daddr ip @taken4"] }
        if !taken(.v6).isEmpty {
            // nft 1.0.6 has no name for the target, so that is a number.
            let targets = taken(.v6).map { "0x" + Hexadecimal.encode($0.bytes) }.joined(separator: ", ")
            matches.append("ip6 saddr @taken6")
            matches.append("icmpv6 type nd-neighbor-advert @th,64,128 { \(targets) }")
            matches.append("ip6 saddr :: icmpv6 type nd-neighbor-solicit @th,64,128 { \(targets) }")
        }
        return matches.map { "\($0) \(drop(.ipAddress))" }
    }

    /// The verdict for a legal frame that may be a datagram.
    private var pass: String { hasFirewall ? "goto flows" : "accept" }

    /// Lets the answers to a datagram pass the firewall. An open port needs no flow, and its clients could fill the sets.
    private var flows: [String] {
        let updates = IPAddress.Version.allCases.map { "update @udp\($0.rawValue) { \($0.header) daddr . udp dport . udp sport }" }
        return accepts(filter.firewall.filter { $0.transport == .udp }, peer: "daddr", port: "sport") + updates + ["accept"]
    }

    /// A first IPv6 fragment must contain its transport header. Otherwise the kernel reads that header from the padding of the frame.
    private static let cutFragments = ["ip6 nexthdr != 44", "frag nexthdr { 0, 43, 44, 60 }", "ip6 length 0-31"].map {
        "frag frag-off 0 \($0) drop"
    }

    private static let see4 = "arp saddr ip != { 0.0.0.0, 169.254.0.0/16 } update @seen4 { arp saddr ip }"
    private static let see6 = "icmpv6 type { 135, 136 } ip6 saddr != { ::, fe80::/10 } update @seen6 { ip6 saddr }"

    private var trusted: [String] {
        let first = ["\(Self.controlFrames) \(StampedRules.mark)", "meta l4proto tcp accept"]
        return base(isOutgoing: true, first + [Self.see4, Self.see6, pass])
    }

    private var untrusted: [String] {
        // `ether type` also sees a VLAN tag that the kernel has moved out of the frame. `meta protocol` does not.
        let out = [
            "\(Self.controlFrames) \(StampedRules.mark)",
            // Most frames end at one of these two rules.
            "ether saddr \(mac) ether type ip ip protocol tcp ip saddr \(senders(.v4)) accept",
            "ether saddr \(mac) ether type ip6 ip6 nexthdr tcp ip6 saddr \(senders(.v6)) accept",
            "ether saddr != \(mac) \(drop(.macAddress))",
            "ether type vmap { ip : goto out4, ip6 : goto out6, arp : goto out_arp }",
        ]
        let arp = [
            // Other lengths of addresses would move the fields.
            "@nh,0,48 != 0x000108000604 drop", "arp saddr ether != \(mac) \(drop(.macAddress))",
            // A probe for the address of another guest can make that guest give it up (RFC 5227).
            "arp saddr ip 0.0.0.0 arp daddr ip \(senders(.v4)) accept", "arp saddr ip 0.0.0.0 \(drop(.ipAddress))",
            "arp saddr ip != \(senders(.v4)) \(drop(.ipAddress))", Self.see4, "arp operation { request, reply } accept",
        ]
        let first = base(isOutgoing: true, thefts + out)
        return first + chain("out_arp", arp) + chain("out4", out4) + chain("out6", out6) + chain("out_nd", discovery)
    }

    private var out4: [String] {
        [
            // Linux 6.1 would read the data of a later fragment as ports.
            "ip frag-off & 0x1fff != 0 ip saddr \(senders(.v4)) accept",
            "udp dport 68 \(drop(.dhcpAnswer))", "udp sport 67 udp dport 67 \(drop(.dhcpAnswer))",
            // A relay would pass an answer on, whatever its source port is.
            "udp dport 67 @th,64,8 2 \(drop(.dhcpAnswer))",
            "ip saddr 0.0.0.0 ip daddr 255.255.255.255 udp dport 67 accept", "ip saddr 0.0.0.0 ip protocol igmp drop",
            "ip saddr != \(senders(.v4)) \(drop(.ipAddress))", "udp dport != 68 \(pass)", "meta l4proto != udp accept",
        ]
    }

    private var out6: [String] {
        let sources = Self.set(allowedOrRandom) { $0.description }
        let headers = [
            // A link-local address with ff:fe in the middle of its identifier belongs to a MAC address.
            "@nh,152,16 0xfffe ip6 saddr != \(senders(.v6)) \(drop(.ipAddress))", "frag frag-off != 0 ip6 saddr \(sources) accept",
            "udp dport 546 \(drop(.dhcpAnswer))", "udp sport 547 udp dport 547 \(drop(.dhcpAnswer))",
            "icmpv6 type { nd-router-advert, nd-redirect } \(drop(.routerAdvertisement))",
            // Neighbor Discovery needs this hop limit. Fragments and IPsec headers could hide its type (RFC 7113).
            "ip6 hoplimit 255 exthdr frag exists drop", "ip6 hoplimit 255 meta l4proto ah ah nexthdr != { tcp, udp, 112 } drop",
        ]
        let rest = [
            "ip6 saddr :: icmpv6 type { nd-neighbor-solicit, mld-listener-report, mld2-listener-report } accept",
            "ip6 saddr != \(sources) \(drop(.ipAddress))",
            "icmpv6 type { nd-router-solicit, nd-neighbor-solicit, nd-neighbor-advert } goto out_nd",
            "udp dport != 546 \(pass)", "icmpv6 type != nd-router-advert accept", "meta l4proto != { udp, icmpv6 } accept",
        ]
        // A solicitation from :: claims its target, so the owner's duplicate address detection would fail (RFC 4862, 5.4.3).
        return headers + Self.cutFragments + foreignTargets(of: "ip6 saddr :: icmpv6 type nd-neighbor-solicit") + rest
    }

    /// Drops a message of Neighbor Discovery if the guest may not send from its target.
    private func foreignTargets(of message: String) -> [String] {
        [("@th,152,16 0xfffe ", allowed(.v6)), ("", allowedOrRandom)].map { condition, ranges in
            "\(message) \(condition)@th,64,128 != \(Self.set(ranges) { "0x" + Hexadecimal.encode($0.bytes) }) \(drop(.ipAddress))"
        }
    }

    /// A message may have one option: the guest's own MAC address. nft 1.0.6 has no names for these fields (RFC 4861, 4).
    private var discovery: [String] {
        let own = Hexadecimal.encode(filter.address.macBytes)
        return ["ip6 nexthdr != icmpv6 drop"] + foreignTargets(of: "icmpv6 type nd-neighbor-advert") + [
            Self.see6, "icmpv6 type nd-router-solicit ip6 length 8 accept",
            "icmpv6 type nd-router-solicit ip6 length 16 @th,64,64 0x0101\(own) accept",
            "icmpv6 type != nd-router-solicit ip6 length 24 accept",
            "icmpv6 type nd-neighbor-solicit ip6 length 32 @th,192,64 0x0101\(own) accept",
            "icmpv6 type nd-neighbor-advert ip6 length 32 @th,192,64 0x0201\(own) accept", drop(.macAddress),
        ]
    }

    private var incoming: [String] {
        let next = hasFirewall ? "goto firewall" : "accept"
        // A router or a bridge in a guest receives frames for other MAC addresses, and frames with tags.
        let rules =
            filter.isTrusted
            ? ["\(next) \(StampedRules.mark)"]
            : [
                "ether daddr \(mac) ether type ip \(next)", "ether daddr \(mac) ether type ip6 \(next)",
                "ether daddr != \(mac) ether daddr & 01:00:00:00:00:00 == 00:00:00:00:00:00 drop \(StampedRules.mark)",
                "ether type { ip, ip6, arp } \(next)",
            ]
        return base(isOutgoing: false, rules) + (hasFirewall ? chain("firewall", firewall) + chain("flows", flows) : [])
    }

    private var firewall: [String] {
        // 112 is VRRP, and 89 is OSPF. No rule of an operator can open them.
        let routing = filter.isTrusted ? ", 112, 89" : filter.shared.isEmpty ? "" : ", 112"
        let fixed = [
            // This fragment could overwrite the flags of TCP (RFC 1858).
            "ip frag-off & 0x1fff == 1 ip protocol tcp drop",
            "tcp flags & (syn | ack) != syn accept", "meta protocol arp accept", "meta l4proto { icmp, icmpv6, igmp\(routing) } accept",
            "ip saddr . udp sport . udp dport @udp4 accept", "ip6 saddr . udp sport . udp dport @udp6 accept",
            "ip frag-off & 0x1fff != 0 accept", "frag frag-off != 0 accept",
        ]
        return Self.cutFragments + fixed + accepts(filter.firewall, peer: "saddr", port: "dport")
    }

    /// Accepts the packets of DHCP clients and of these rules. `peer` and `port` name the fields, and so the direction.
    private func accepts(_ rules: [FirewallRule], peer: String, port: String) -> [String] {
        // Rules can overlap, and the elements of a set cannot.
        ["meta protocol ip udp \(port) 68 accept", "meta protocol ip6 udp \(port) 546 accept"]
            + rules.map { rule in
                let source = rule.source.map { "\($0.first.version.header) \(peer) \($0) " } ?? ""
                let ports = rule.ports.count == 1 ? "\(rule.ports.lowerBound)" : "\(rule.ports.lowerBound)-\(rule.ports.upperBound)"
                return "\(source)\(rule.transport.rawValue) \(port) \(ports) accept"
            }
    }

    private func senders(_ version: IPAddress.Version) -> String { Self.set(allowed(version)) { $0.description } }

    private static func set(_ ranges: [ClosedRange<IPAddress>], _ text: (IPAddress) -> String) -> String {
        let parts = ranges.map { $0.lowerBound == $0.upperBound ? text($0.lowerBound) : "\(text($0.lowerBound))-\(text($0.upperBound))" }
        return parts.count == 1 ? parts[0] : "{ \(parts.joined(separator: ", ")) }"
    }

    /// The addresses from which the guest may send. The ranges are sorted, they do not overlap, and there is at least one.
    private func allowed(_ version: IPAddress.Version) -> [ClosedRange<IPAddress>] {
        let (lowest, highest) = (IPAddress(version, 0), IPAddress(version, .max))
        let given = (filter.own + filter.shared + [linkLocal]).filter { $0.version == version }.map { $0...$0 }
        let free = filter.own.contains { $0.version == version } ? [] : Self.subtract(filter.forbidden, from: [lowest...highest])
        let ranges = Self.subtract(Self.neverSources, from: Self.merged(given + free))
        // No receiver accepts the highest address as a source.
        return ranges.isEmpty ? [highest...highest] : ranges
    }

    /// Adds the link-local addresses that a guest may choose at random (RFC 7217). Routers have short ones, such as fe80::1.
    private var allowedOrRandom: [ClosedRange<IPAddress>] {
        let random = IPAddress(.v6, 0xFE80 << 112 | 1 << 48)...IPAddress(.v6, 0xFE80 << 112 | UInt128(UInt64.max))
        return Self.merged(allowed(.v6) + Self.subtract(filter.forbidden, from: [random]))
    }

    /// Multicast, and ::/8. A socket for both IP versions shows the sender ::ffff:10.0.0.1 as 10.0.0.1.
    private static let neverSources = [
        IPAddress(.v4, 0xE000_0000)...IPAddress(.v4, 0xEFFF_FFFF), IPAddress(.v6, 0xFF << 120)...IPAddress(.v6, .max),
        IPAddress(.v6, 0)...IPAddress(.v6, .max >> 8),
    ]

    private static func subtract(_ gaps: [ClosedRange<IPAddress>], from ranges: [ClosedRange<IPAddress>]) -> [ClosedRange<IPAddress>] {
        ranges.flatMap { range in
            var (parts, next) = ([ClosedRange<IPAddress>](), range.lowerBound)
            for gap in merged(gaps.filter { $0.overlaps(range) }.map { $0.clamped(to: range) }) {
                if next < gap.lowerBound { parts.append(next...IPAddress(next.version, gap.lowerBound.value - 1)) }
                guard gap.upperBound < range.upperBound else { return parts }
                next = IPAddress(next.version, gap.upperBound.value + 1)
            }
            return parts + [next...range.upperBound]
        }
    }

    private static func merged(_ ranges: [ClosedRange<IPAddress>]) -> [ClosedRange<IPAddress>] {
        ranges.sorted { $0.lowerBound < $1.lowerBound }.reduce(into: []) { merged, range in
            guard let last = merged.last, range.lowerBound <= last.upperBound || range.lowerBound.value - 1 == last.upperBound.value else {
                return merged.append(range)
            }
            merged[merged.count - 1] = last.lowerBound...max(last.upperBound, range.upperBound)
        }
    }

    /// RFC 4291, appendix A.
    private var linkLocal: IPAddress {
        let identifier = ((filter.address >> 24) ^ 0x02_0000) << 40 | 0xFFFE << 24 | filter.address & 0xFF_FFFF
        return IPAddress(.v6, 0xFE80 << 112 | UInt128(identifier))
    }
}

extension IPAddress.Version {
    /// The name of the IP header in nftables.
    var header: String { self == .v4 ? "ip" : "ip6" }
}
