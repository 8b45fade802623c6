import NetworkPorts
import PoolModel

/// The addresses between which private networks run.
struct Underlay {
    static let port = 4_789

    var version = IPAddress.Version.v4
    /// Nil leaves the choice to the kernel.
    var local: IPAddress?
    /// The address of each peer, by its name in the plan.
    var addresses: [String: IPAddress] = [:]
    /// All addresses of all servers.
    var members: Set<IPAddress> = []
    /// The devices that lead to the peers.
    var devices: [Link] = []
    /// The reason why the addresses are incomplete. The tunnels then stay as they are.
    var fault: String?
    var unreachable: IPAddress?

    var peers: [IPAddress] { Set(addresses.values).sorted() }
    /// The headers of IPv6 are 20 bytes longer.
    var overhead: Int { NetworkLimits.tunnelBytes + (version == .v6 ? 20 : 0) }

    /// The packets of the pool's tunnels. Other VXLAN identifiers belong to the administrator.
    private static func packets(with identifiers: Set<Int>) -> String {
        "udp dport \(port) @th,96,24 { \(identifiers.sorted().map(String.init).joined(separator: ", ")) }"
    }

    /// The table that keeps the packets of the tunnels inside WireGuard. They would take the default route while its device is down.
    /// A server that routes must not encrypt a stranger's packet.
    static func encryptedRules(identifiers: Set<Int>) -> StampedRules {
        StampedRules(
            template: """
                \(removal)table inet \(table) {
                 chain guard {
                  type filter hook input priority -10;
                  \(packets(with: identifiers)) iifname != "\(WireGuardDevice.name)" drop \(StampedRules.mark)
                 }
                 chain leaving {
                  type filter hook output priority -10;
                  ip daddr \(WireGuardDevice.subnet)/\(WireGuardDevice.prefixLength) oifname != { "lo", "\(WireGuardDevice.name)" } drop
                 }
                 chain routed {
                  type filter hook forward priority -10;
                  oifname "\(WireGuardDevice.name)" drop
                 }
                }

                """)
    }

    /// The two tables that keep forged packets out of plain tunnels.
    ///
    /// The first admits only members. The second keeps each guest, also a trusted one, from posing as a member.
    /// A bridge cannot read the headers behind a second VLAN tag, but Domain-0 removes any number of tags with the VLAN 0.
    /// IPv6 fragments can hide the port.
    static func rules(identifiers: Set<Int>, members: Set<IPAddress>) -> StampedRules {
        let ours: String = packets(with: identifiers)
        let sources = IPAddress.Version.allCases.compactMap { version in
            let addresses = members.filter { $0.version == version }.sorted().map(\.description)
            return addresses.isEmpty ? nil : "\(version.header) saddr { \(addresses.joined(separator: ", ")) }"
        }
        return StampedRules(
            template: """
                \(removal)table inet \(table) {
                 chain members {
                  iifname "\(NetworkLimits.devicePrefix)*" drop
                  \(sources.map { "\($0) accept" }.joined(separator: "\n  "))
                  drop
                 }
                 chain guard {
                  type filter hook input priority -10;
                  \(ours) goto members \(StampedRules.mark)
                 }
                }
                table bridge \(table) {
                 chain guests {
                  \(sources.map { "\($0) drop" }.joined(separator: "\n  "))
                 }
                 chain guard {
                  type filter hook prerouting priority -300;
                  udp dport \(port) iifname "vif*" goto guests \(StampedRules.mark)
                  meta protocol { 0x8100, 0x88a8 } iifname "vif*" drop
                  meta protocol ip6 iifname "vif*" exthdr frag exists goto guests
                 }
                }

                """)
    }

    static let table = "ovm_tunnels"
    static let removal = Programs.deletion(of: "inet \(table)") + Programs.deletion(of: "bridge \(table)")
}

/// The addresses between which the VXLAN devices send.
struct TunnelEnds {
    let version: IPAddress.Version
    let local: IPAddress?
    let peers: [IPAddress]
    /// The words for `ip link add`.
    let options: String

    init(plain underlay: Underlay) {
        version = underlay.version
        local = underlay.local
        peers = underlay.peers
        options = underlay.local == nil && underlay.version == .v4 ? "" : " local \(underlay.local ?? IPAddress(underlay.version, 0))"
    }

    /// With `dev`, the tunnel ends with the device of WireGuard.
    init(encrypted plan: TunnelPlan) {
        let own: IPAddress = WireGuardDevice.address(of: plan.own)
        version = .v4
        local = own
        peers = plan.peers.map { WireGuardDevice.address(of: $0.server) }
        options = " local \(own) dev \(WireGuardDevice.name)"
    }
}

/// Finds the addresses of the servers.
struct PeerResolver {
    private static let pause = Duration.seconds(30)

    private let programs: Programs
    private var known: [String: (time: ContinuousClock.Instant, addresses: [IPAddress])] = [:]

    init(programs: Programs) { self.programs = programs }

    mutating func underlay(of plan: NetworkPlan, links: Links, reader: LinkReader) throws(NetworkError) -> Underlay {
        let names = [plan.own] + plan.peers
        known = known.filter { names.contains($0.key) }
        let deadline = ContinuousClock.now + .seconds(3)
        let found = names.map { addresses(of: $0, deadline: deadline) }
        // Debian gives the server's own name a loopback address.
        let (own, peers) = (found[0].filter(\.isUnicast), found.dropFirst())
        var underlay = Underlay(members: Set(found.joined().filter(\.isUnicast)))
        guard !peers.isEmpty else {
            (underlay.version, underlay.local) = (own.first?.version ?? .v4, own.first)
            return underlay
        }
        if let name = zip(names, found).first(where: { $1.isEmpty })?.0 {
            underlay.fault = "The name \(name.prefix(100)) of a server has no address. Add the name to DNS or to /etc/hosts."
            return underlay
        }
        let needed = peers + (own.isEmpty ? [] : [own])
        guard let version = IPAddress.Version.allCases.first(where: { one in needed.allSatisfy { $0.contains { $0.version == one } } })
        else {
            underlay.fault = "Some servers have only IPv4, and others only IPv6. Give all servers peer addresses of one IP version."
            return underlay
        }
        (underlay.version, underlay.local) = (version, own.first { $0.version == version })
        for (name, all) in zip(plan.peers, peers) {
            guard let address = all.first(where: { $0.version == version }), address.isUnicast, !own.contains(address) else { continue }
            underlay.addresses[name] = address
        }
        for peer in underlay.peers {
            let device = try reader.device(to: peer, from: underlay.local).flatMap { links[index: $0] }
            if let device { underlay.devices += underlay.devices.contains(device) ? [] : [device] } else { underlay.unreachable = peer }
        }
        return underlay
    }

    /// A name keeps its last addresses while DNS fails. Unlike getaddrinfo(3), a program can have a timeout.
    private mutating func addresses(of name: String, deadline: ContinuousClock.Instant) -> [IPAddress] {
        if let address = IPAddress(name.filter { $0 != "[" && $0 != "]" }) { return [address] }
        if ContinuousClock.now < deadline, known[name].map({ .now - $0.time >= Self.pause }) ?? true {
            let lines = programs.attempt("getent", ["ahosts", "--", name], timeout: .seconds(3))?.split(separator: "\n") ?? []
            let found = Set(lines.compactMap { IPAddress($0.prefix { !$0.isWhitespace }) }).sorted()
            known[name] = (.now, found.isEmpty ? known[name]?.addresses ?? [] : found)
        }
        return known[name]?.addresses ?? []
    }
}
