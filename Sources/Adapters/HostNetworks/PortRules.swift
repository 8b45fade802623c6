import NetworkPorts
import PoolModel

/// The nftables rules of one port. The chain `out` sees the frames from the guest, and `in` those to the guest.
///
/// A rule does not match if the frame is too short for it. So all chains end in a drop, and each `accept` names what it has checked.
struct PortRules {
    /// Stands for the name of the device.
    static let port = "@PORT@"
    /// The name of a table is this and the name of its device.
    static let prefix = "ovm_"
    /// Frames to these addresses pass all hooks of a bridge, and reach Domain-0.
    static let controlFrames = "ether daddr & ff:ff:ff:ff:ff:f0 == 01:80:c2:00:00:00 drop"

    let filter: PortFilter

    var rules: StampedRules {
        let table = "table netdev \(Self.prefix)\(Self.port)"
        // The kernel reserves 128 KiB for each set of UDP flows.
        let sets = [(4, "ipv4_addr"), (6, "ipv6_addr")].flatMap { version, type in
            [
                "set seen\(version) { type \(type); flags dynamic; timeout 1h; size 16; }",
                "set udp\(version) { type \(type) . inet_service . inet_service; flags dynamic; timeout 3m; size 12288; }",
            ].prefix(hasFirewall ? 2 : 1)
        }
        let body = Forgery.allCases.map { "counter \($0.rawValue) { }" } + sets + (filter.isTrusted ? trusted : untrusted) + incoming
        // A flush deletes only the rules. The sets and the counters keep their content.
        let lines = ["# bridge \(filter.bridge)", table, "flush \(table)", "\(table) {"] + body.map { " " + $0 } + ["}", ""]
        return StampedRules(template: lines.joined(separator: "\n"))
    }

    private var mac: String { filter.address.macText }
    private var hasFirewall: Bool { !filter.firewall.isEmpty }
    private func drop(_ forgery: Forgery) -> String { "counter name \"\(forgery.rawValue)\" drop" }
    private func chain(_ name: String, _ rules: [String]) -> [String] { ["chain \(name) {"] + rules.map { " " + $0 } + ["}"] }
    private func hook(_ name: String) -> String { "type filter hook \(name) device \"\(Self.port)\" priority 0; policy drop;" }

    /// Lets the answers to a datagram pass the firewall.
    private func flow(_ version: IPAddress.Version) -> [String] {
        hasFirewall ? ["update @udp\(version.rawValue) { \(version.header) daddr . udp dport . udp sport }"] : []
    }

    private static let see4 = "arp saddr ip != { 0.0.0.0, 169.254.0.0/16 } update @seen4 { arp saddr ip }"
    private static let see6 = "icmpv6 type { 135, 136 } ip6 saddr != { ::, fe80::/10 } update @seen6 { ip6 saddr }"

    private var trusted: [String] {
        let first = [hook("ingress"), "\(Self.controlFrames) \(StampedRules.mark)", "meta l4proto tcp accept"]
        return chain("out", first + [Self.see4, Self.see6] + flow(.v4) + flow(.v6) + ["accept"])
    }

    private var untrusted: [String] {
        // `ether type` also sees a VLAN tag that the kernel has moved out of the frame. `meta protocol` does not.
        let out = [
            hook("ingress"), "\(Self.controlFrames) \(StampedRules.mark)",
            // Most frames end at one of these two rules.
            "ether saddr \(mac) ether type ip ip protocol tcp ip saddr \(senders(.v4)) accept",
            "ether saddr \(mac) ether type ip6 ip6 nexthdr tcp ip6 saddr \(senders(.v6)) accept",
            "ether saddr != \(mac) \(drop(.macAddress))",
            "ether type vmap { ip : goto out4, ip6 : goto out6, arp : goto out_arp }",
        ]
        let arp = [
            // Other lengths of addresses would move the fields.
            "@nh,0,48 != 0x000108000604 drop", "arp saddr ether != \(mac) \(drop(.macAddress))", "arp saddr ip 0.0.0.0 accept",
            "arp saddr ip != \(senders(.v4)) \(drop(.ipAddress))", Self.see4, "arp operation { request, reply } accept",
        ]
        return chain("out", out) + chain("out_arp", arp) + chain("out4", out4) + chain("out6", out6) + chain("out_nd", discovery)
    }

    private var out4: [String] {
        [
            // Linux 6.1 would read the data of a later fragment as ports.
            "ip frag-off & 0x1fff != 0 ip saddr \(senders(.v4)) accept",
            "udp dport 68 \(drop(.dhcpAnswer))", "udp sport 67 udp dport 67 \(drop(.dhcpAnswer))",
            "ip saddr 0.0.0.0 ip daddr 255.255.255.255 udp dport 67 accept", "ip saddr 0.0.0.0 ip protocol igmp drop",
            "ip saddr != \(senders(.v4)) \(drop(.ipAddress))",
        ] + flow(.v4) + ["udp dport != 68 accept", "meta l4proto != udp accept"]
    }

    private var out6: [String] {
        [
            "frag frag-off != 0 ip6 saddr \(senders(.v6)) accept",
            "udp dport 546 \(drop(.dhcpAnswer))", "udp sport 547 udp dport 547 \(drop(.dhcpAnswer))",
            "icmpv6 type { nd-router-advert, nd-redirect } \(drop(.routerAdvertisement))",
            // Neighbor Discovery needs this hop limit. Fragments and IPsec headers could hide its type (RFC 7113).
            "ip6 hoplimit 255 exthdr frag exists drop", "ip6 hoplimit 255 meta l4proto ah ah nexthdr != { tcp, udp, 112 } drop",
            "ip6 saddr :: icmpv6 type { nd-neighbor-solicit, mld-listener-report, mld2-listener-report } accept",
            "ip6 saddr != \(senders(.v6)) \(drop(.ipAddress))",
            "icmpv6 type { nd-router-solicit, nd-neighbor-solicit, nd-neighbor-advert } goto out_nd",
        ] + flow(.v6) + ["udp dport != 546 accept", "icmpv6 type != nd-router-advert accept", "meta l4proto != { udp, icmpv6 } accept"]
    }

    /// A message may have one option: the guest's own MAC address. nft 1.0.6 has no names for these fields (RFC 4861, 4).
    private var discovery: [String] {
        let targets = Self.set(allowed(.v6)) { "0x" + Hexadecimal.encode($0.bytes) }
        let own = Hexadecimal.encode(filter.address.macBytes)
        return [
            "ip6 nexthdr != icmpv6 drop", "icmpv6 type nd-neighbor-advert @th,64,128 != \(targets) \(drop(.ipAddress))", Self.see6,
            "icmpv6 type nd-router-solicit ip6 length 8 accept",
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
        return chain("in", [hook("egress")] + rules) + (hasFirewall ? chain("firewall", firewall) : [])
    }

    private var firewall: [String] {
        // 112 is VRRP, and 89 is OSPF. No rule of an operator can open them.
        let routing = filter.isTrusted ? ", 112, 89" : filter.shared.isEmpty ? "" : ", 112"
        let fixed = [
            // This fragment could overwrite the flags of TCP (RFC 1858).
            "ip frag-off & 0x1fff == 1 ip protocol tcp drop",
            "tcp flags & (syn | ack) != syn accept", "meta protocol arp accept", "meta l4proto { icmp, icmpv6, igmp\(routing) } accept",
            "ip saddr . udp sport . udp dport @udp4 accept", "ip6 saddr . udp sport . udp dport @udp6 accept",
            "meta protocol ip udp dport 68 accept", "meta protocol ip6 udp dport 546 accept",
            "ip frag-off & 0x1fff != 0 accept", "frag frag-off != 0 accept",
        ]
        // Rules can overlap, and the elements of a set cannot.
        return fixed
            + filter.firewall.map { rule in
                let source = rule.source.map { "\($0.first.version.header) saddr \($0) " } ?? ""
                let ports = rule.ports.count == 1 ? "\(rule.ports.lowerBound)" : "\(rule.ports.lowerBound)-\(rule.ports.upperBound)"
                return "\(source)\(rule.transport.rawValue) dport \(ports) accept"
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
        var ranges = (filter.own + filter.shared + [linkLocal]).filter { $0.version == version }.map { $0...$0 }
        if !filter.own.contains(where: { $0.version == version }) {
            // No receiver accepts the highest address as a source.
            var next = lowest
            for range in Self.merged(filter.forbidden.filter { $0.overlaps(lowest...highest) }.map { $0.clamped(to: lowest...highest) }) {
                if next < range.lowerBound { ranges.append(next...IPAddress(version, range.lowerBound.value - 1)) }
                next = range.upperBound == highest ? highest : IPAddress(version, range.upperBound.value + 1)
            }
            ranges.append(next...highest)
        }
        return Self.merged(ranges)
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
