import NetworkPorts
import PoolModel
import Testing

@testable import HostNetworks

@Suite(.needsRoot)
struct FilterTests {
    private static let own = Frames()
    private static let other: UInt64 = 0x0200_0000_0002
    private static let advertisement = [134] + Frames.zeros(15)
    private static let random = "fe80::9c41:7e02:b3d5:16a8"
    private static let foreign = "fe80::216:3eff:fe00:2"
    private static let firstFragment = [6, 0, 0, 1, 0, 0, 0, 1] + Frames.tcp(443) + Frames.zeros(604)

    private static let legal: [String: [UInt8]] = [
        "ARP": own.arp("10.0.0.11"), "ARP probe": own.arp("0.0.0.0", about: "10.0.0.11"), "shared address": own.arp("10.0.0.50"),
        "TCP": own.packet("10.0.0.11", 6, Frames.tcp(80)), "TCP 6": own.packet("fd00::11", 6, Frames.tcp(80)),
        "UDP": own.packet("10.0.0.11", 17, Frames.udp(5, 53)), "UDP 6": own.packet("fd00::11", 17, Frames.udp(5, 53)),
        "ping": own.packet("10.0.0.11", 1, [8] + Frames.zeros(7)), "ping 6": own.packet("fe80::ff:fe00:1", 58, [128] + Frames.zeros(7)),
        "DHCP": own.packet("0.0.0.0", to: "255.255.255.255", 17, Frames.udp(68, 67)),
        "DHCP 6": own.packet("fe80::ff:fe00:1", 17, Frames.udp(546, 547)), "VRRP 6": own.packet("fd00::11", 112, Frames.zeros(8)),
        "later fragment": own.packet("10.0.0.11", 17, Frames.udp(67, 68), fragment: 100),
        "later fragment 6": own.packet("fd00::11", 44, [17, 0, 1, 0, 0, 0, 0, 1] + Frames.udp(547, 546), hops: 64),
        "duplicate detection": own.neighbor(135, from: "::"), "solicitation": own.neighbor(135, about: "fd00::12", macs: [own.source]),
        "advertisement": own.neighbor(136, macs: [own.source]), "short advertisement": own.neighbor(136),
        "router solicitation": own.packet("fe80::ff:fe00:1", 58, [133] + Frames.zeros(7) + [1, 1] + own.source.macBytes),
        "listener report": own.packet("::", 0, [58, 0, 5, 2, 0, 0, 1, 0, 143] + Frames.zeros(7), hops: 1),
        "first fragment 6": own.packet("fd00::11", 44, firstFragment, hops: 64),
        "random link-local": own.neighbor(136, from: random, about: random, macs: [own.source]),
        "detection of a random link-local": own.neighbor(135, from: "::", about: random),
        "detection of the link-local": own.neighbor(135, from: "::", about: "fe80::ff:fe00:1"),
        "TCP from a random link-local": own.packet(random, 6, Frames.tcp(80)),
    ]

    private static let forged: [String: [UInt8]] = [
        "MAC": Frames(source: other).packet("10.0.0.11", 6, Frames.tcp(80)), "MAC in ARP": own.arp("10.0.0.11", mac: other),
        "IP in ARP": own.arp("10.0.0.12"), "length in ARP": own.arp("10.0.0.11", length: 8),
        "other type": own.ethernet(0x88B5, Frames.zeros(46)),
        "IP": own.packet("10.0.0.12", 6, Frames.tcp(80)), "IP 6": own.packet("fd00::12", 6, Frames.tcp(80)),
        "IP in UDP": own.packet("10.0.0.12", 17, Frames.udp(5, 53)), "link-local": own.packet("fe80::1", 17, Frames.udp(5, 53)),
        "no IP": own.packet("0.0.0.0", 17, Frames.udp(5, 53)), "IP in fragment": own.packet("10.0.0.12", 17, Frames.zeros(8), fragment: 9),
        "DHCP": own.packet("10.0.0.11", 17, Frames.udp(67, 68)), "DHCP 6": own.packet("fd00::11", 17, Frames.udp(547, 546)),
        "DHCP to a relay": own.packet("10.0.0.11", 17, Frames.udp(67, 67)),
        "802.1Q": Frames.tagged(own.arp("10.0.0.11")), "802.1ad": Frames.tagged(own.arp("10.0.0.11"), 0x88A8),
        "tag 0": Frames.tagged(own.packet("10.0.0.11", 6, Frames.tcp(80)), tag: 0),
        "two tags": Frames.tagged(Frames.tagged(own.arp("10.0.0.11")), tag: 0),
        "router": own.packet("fe80::ff:fe00:1", 58, advertisement), "redirect": own.packet("fd00::11", 58, [137] + Frames.zeros(39)),
        "router after options": own.packet("fd00::11", 60, [58, 0, 1, 4, 0, 0, 0, 0] + advertisement),
        "router in a fragment": own.packet("fd00::11", 44, [58, 0, 0, 0, 0, 0, 0, 1] + advertisement),
        "router after AH": own.packet("fd00::11", 51, [58, 2] + Frames.zeros(14) + advertisement),
        "fragment without ports": own.packet("fd00::11", 44, [60, 0, 0, 1, 0, 0, 0, 1, 17, 0, 1, 4, 0, 0, 0, 0], hops: 64),
        "fragment with half a header": own.packet("fd00::11", 44, [60, 0, 0, 1, 0, 0, 0, 1, 60, 9, 1, 4, 0, 0, 0, 0], hops: 64),
        "target": own.neighbor(136, about: "fd00::12", macs: [own.source]), "MAC in advertisement": own.neighbor(136, macs: [other]),
        "MAC in solicitation": own.neighbor(135, macs: [other]), "second option": own.neighbor(135, macs: [own.source, other]),
        "ARP probe": own.arp("0.0.0.0", about: "10.0.0.12"), "duplicate detection": own.neighbor(135, from: "::", about: "fd00::12"),
        "foreign link-local": own.packet(foreign, 6, Frames.tcp(80)), "foreign target": own.neighbor(136, about: foreign),
        "detection of a foreign link-local": own.neighbor(135, from: "::", about: foreign),
        "foreign link-local in a fragment": own.packet(foreign, 44, [17, 0, 1, 0, 0, 0, 0, 1] + Frames.zeros(8), hops: 64),
        "router as target": own.neighbor(136, from: random, about: "fe80::1"),
    ]

    @Test("legal frames reach everybody, and forged frames reach nobody", arguments: ["vif1.0", "vif1.0-emu"])
    func dropsForgeries(port: String) async throws {
        let scene = try await Scene()
        var filter = guest(1)
        filter.shared = [ip("10.0.0.50")]
        let agent = scene.agent()
        try await agent.prepare([filter, guest(2)])
        let sender = try await scene.attach(port, filter)
        let victim = try await scene.attach("vif2.0", guest(2))
        let wire = try await scene.wire()
        let server = [await scene.listen(to: 0x800), await scene.listen(to: 0x806), await scene.listen(to: 0x86DD)]
        func receivers(_ frame: [UInt8]) -> [Bool] {
            sender.send(frame)
            return [[victim], [wire], server].map { $0.flatMap { $0.frames() }.contains { $0.suffix(frame.count - 22) == frame[22...] } }
        }

        for (name, frame) in Self.legal { #expect(receivers(frame) == [true, true, true], "\(name)") }
        let clean = try await agent.watch([filter]).ports
        for (name, frame) in Self.forged { #expect(receivers(frame) == [false, false, false], "\(name)") }
        #expect(receivers(Frames(target: 0x0180_C200_000E).arp("10.0.0.11")) == [false, false, false])

        let seen = [ip("10.0.0.11"), ip("10.0.0.50"), ip("fd00::11")]
        #expect(clean == [PortObservation(address: filter.address, isFiltered: true, seen: seen)])
        #expect(try await agent.watch([filter]).ports.map(\.dropped) == [Forgery.allCases])
    }

    @Test("a guest without an address of its own may use all but the forbidden ones, which may overlap")
    func forbidsRanges() async throws {
        let scene = try await Scene()
        var filter = guest(1)
        (filter.own, filter.shared) = ([], [ip("10.0.0.7")])
        filter.forbidden = [("10.0.0.1", "10.0.0.9"), ("10.0.0.5", "10.0.0.20"), ("10.0.0.1", "10.0.0.1"), ("fd00::1", "fd00::1:0")].map {
            ip($0)...ip($1)
        }
        try await scene.agent().prepare([filter])
        let (sender, wire) = (try await scene.attach("vif1.0", filter), try await scene.wire())

        for (address, passes) in ["10.0.0.1": false, "10.0.0.7": true, "10.0.0.20": false, "10.0.0.21": true, "9.0.0.2": true] {
            #expect(sender.reaches(wire, with: Self.own.arp(address)) == passes, "\(address)")
        }
        for (address, passes) in ["fd00::": true, "fd00::1": false, "fd00::ff": false, "fd00::1:1": true, "2001:db8::2": true] {
            #expect(sender.reaches(wire, with: Self.own.packet(address, 6, Frames.tcp(80))) == passes, "\(address)")
            #expect(sender.reaches(wire, with: Self.own.neighbor(136, from: "fe80::9", about: address)) == passes, "\(address)")
        }
    }

    @Test("no guest sends from a mapped address, a multicast address or that of a gateway", arguments: [false, true], [false, true])
    func forbidsSpecialSources(hasAddress: Bool, hasGateway: Bool) async throws {
        let scene = try await Scene()
        var filter = guest(1)
        (filter.own, filter.shared) = (hasAddress ? filter.own : [], [ip(Self.foreign)])
        filter.forbidden = hasGateway ? [ip(Self.random)...ip(Self.random)] : []
        try await scene.agent().prepare([filter])
        let (sender, wire) = (try await scene.attach("vif1.0", filter), try await scene.wire())

        let special = ["::ffff:a00:1", "::", "::1", "ff02::1", "224.0.0.1"].map { ($0, false) }
        for (address, passes) in special + [(Self.random, !hasGateway), (Self.foreign, true), ("fd00::11", true), ("10.0.0.11", true)] {
            #expect(sender.reaches(wire, with: Self.own.packet(address, 6, Frames.tcp(80))) == passes, "\(address)")
            #expect(sender.reaches(wire, with: Self.own.packet(address, 17, Frames.udp(5, 53))) == passes, "\(address)")
        }
        for frame in ["duplicate detection", "listener report", "ARP probe", "DHCP"].compactMap({ Self.legal[$0] }) {
            #expect(sender.reaches(wire, with: frame))
        }
    }

    @Test("a first fragment cannot show a false header in its padding")
    func dropsCutFragments() async throws {
        let scene = try await Scene()
        let filter = guest(1, firewall: ["tcp:443"])
        try await scene.agent().prepare([filter])
        let (port, wire) = (try await scene.attach("vif1.0", filter), try await scene.wire())
        let outside = Frames(source: Self.other)
        // The module br_netfilter would remove the padding.
        try await scene.run("for file in /proc/sys/net/bridge/*-call-ip6tables; do [ ! -e $file ] || echo 0 > $file; done")

        for (name, frame) in Self.own.cutFragments(from: "fd00::11") { #expect(!port.reaches(wire, with: frame), "\(name)") }
        for (name, frame) in outside.cutFragments(from: "fd00::12") { #expect(!wire.reaches(port, with: frame), "\(name)") }
        #expect(wire.reaches(port, with: outside.packet("fd00::12", 44, Self.firstFragment)))
    }

    @Test("answers from an open port take no room in the sets of flows", arguments: [false, true])
    func recordsFewFlows(isTrusted: Bool) async throws {
        let scene = try await Scene()
        var filter = guest(1, firewall: ["udp:53", "udp:60-62:10.0.0.0/24", "udp:60-62:fd00::/64", "udp:70:10.1.0.0/16", "tcp:80"])
        filter.isTrusted = isTrusted
        try await scene.agent().prepare([filter])
        let (port, wire) = (try await scene.attach("vif1.0", filter), try await scene.wire())

        for (own, set, dhcp) in [("10.0.0.11", "udp4", 68), ("fd00::11", "udp6", 546)] {
            for number in [53, 61, dhcp, 70, 80] { #expect(port.reaches(wire, with: Self.own.packet(own, 17, Frames.udp(number, 7)))) }

            #expect(try await scene.run("nft list set netdev ovm_vif1.0 \(set) | grep -oP ' 7 [.] \\K[0-9]+' | sort") == "70\n80")
        }
    }

    @Test("the firewall admits open ports and answers", arguments: [false, true])
    func opensPorts(isTrusted: Bool) async throws {
        let scene = try await Scene()
        var filter = guest(1, firewall: ["tcp:443", "tcp:400-500", "tcp:22:10.0.0.0/24", "tcp:22:fd00::/64", "udp:53:0.0.0.0/0"])
        filter.isTrusted = isTrusted
        try await scene.agent().prepare([filter])
        let (port, wire) = (try await scene.attach("vif1.0", filter), try await scene.wire())
        let outside = Frames(source: Self.other, target: filter.address)
        func passes(_ from: String, _ next: UInt8, _ payload: [UInt8]) -> Bool {
            wire.reaches(port, with: outside.packet(from, next, payload))
        }

        for (near, far, own) in [("10.0.0.99", "10.1.0.1", "10.0.0.11"), ("fd00::99", "fd01::1", "fd00::11")] {
            #expect(passes(far, 6, Frames.tcp(443)) && passes(near, 6, Frames.tcp(22)) && passes(far, 6, Frames.tcp(80, flags: 0x12)))
            #expect(!passes(far, 6, Frames.tcp(22)) && !passes(near, 6, Frames.tcp(80)) && !passes(near, 17, Frames.udp(7, 9)))
            port.send(Self.own.packet(own, 17, Frames.udp(9, 7)))
            #expect(passes(near, 17, Frames.udp(7, 9)) && !passes(far, 17, Frames.udp(7, 9)))
            #expect(passes(near, 112, Frames.zeros(8)) == isTrusted)
        }
        #expect(wire.reaches(port, with: outside.arp("10.0.0.99")) && passes("10.1.0.1", 17, Frames.udp(7, 53)))
        #expect(!wire.reaches(port, with: Frames.tagged(outside.packet("10.0.0.99", 6, Frames.tcp(80)))))
    }

    @Test("Domain-0 reaches the open ports of a guest in its own bridge")
    func admitsServer() async throws {
        let scene = try await Scene()
        let filter = guest(1, firewall: ["udp:53"])
        try await scene.agent().prepare([filter])
        let port = try await scene.attach("vif1.0", filter)
        try await scene.run("until ip link show lan | grep -q 'state UP'; do :; done")

        try await scene.run("ip neighbour add 10.0.0.11 lladdr \(filter.address.macText) dev lan")
        try await scene.run("printf A > /dev/udp/10.0.0.11/53; printf B > /dev/udp/10.0.0.11/54")

        #expect(port.frames().filter { $0[12...13] == [8, 0] }.map(\.last) == [UInt8(ascii: "A")])
    }

    @Test("only a trusted guest sends as others, and receives their frames", arguments: [false, true])
    func trustsRouters(isTrusted: Bool) async throws {
        let scene = try await Scene()
        var filter = guest(1)
        filter.isTrusted = isTrusted
        try await scene.agent().prepare([filter])
        let port = try await scene.attach("vif1.0", filter)
        let wire = try await scene.wire()
        let server = await scene.listen(to: 0x806)

        for (name, frame) in Self.forged { #expect(port.reaches(wire, with: frame) == isTrusted, "\(name)") }
        #expect(wire.reaches(port, with: Frames(source: 0x0200_0000_0009, target: 0x5E00_0101).arp("10.0.0.9")) == isTrusted)
        #expect(wire.reaches(port, with: Frames.tagged(Frames(source: 0x0200_0000_0009).arp("10.0.0.9"))) == isTrusted)
        #expect(!port.reaches(server, with: Frames(target: 0x0180_C200_000E).arp("10.0.0.11")))
    }
}
