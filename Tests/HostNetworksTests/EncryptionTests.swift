import NetworkPorts
import PoolModel
import Testing

@testable import HostNetworks

/// Two servers with one guest each in the private network 7.
private struct Site {
    let scenes: [Scene]
    let agents: [LinuxNetworks]
    let prefix: String
    var shop: Network
    var keys: [[UInt8]] = []
    var ports: [Tap] = []

    /// The network is still plain, and has the largest MTU that release 0.1.0 allowed.
    init(prefix: String = "10.0.0.") async throws {
        self.prefix = prefix
        let pair = try await Scene.pair()
        scenes = pair
        agents = pair.map { $0.agent() }
        shop = try network(7, .private)
        shop.mtu = prefix == "fd00::" ? 1_430 : 1_450
        for number in 0...1 {
            try await scenes[number].useWireGuardOfUserSpace()
            let key = await agents[number].tunnelKey()
            keys.append(try #require(key))
            _ = await agents[number].keep(plainPlan(of: number))
            var filter = guest(UInt64(number + 1), on: "ovmbr7")
            filter.isTrusted = true
            try await agents[number].prepare([filter])
            let port = try await scenes[number].attach("vif1.0", filter)
            ports.append(port)
        }
    }

    func plainPlan(of number: Int) -> NetworkPlan {
        NetworkPlan(networks: [shop], own: "\(prefix)\(number + 1)", peers: ["\(prefix)\(2 - number)"])
    }

    func plan(of number: Int, isPeerUp: Bool = true) -> NetworkPlan {
        var plan = plainPlan(of: number)
        let peer = TunnelPlan.Peer(
            ServerID(UInt64(2 - number)), name: "xen\(2 - number)", host: plan.peers[0], key: keys[1 - number], isUp: isPeerUp)
        plan.encryption = TunnelPlan(own: ServerID(UInt64(number + 1)), peers: [peer])
        return plan
    }

    func encrypt() async throws {
        for number in 0...1 {
            let states = await agents[number].keep(plan(of: number))
            #expect(states == [.ready(bridge: "ovmbr7", cards: ["eth0"], isNew: false)])
            try await scenes[number].awaitForwarding("ovmvx7")
        }
    }

    /// A broadcast of the first guest with the full MTU.
    func frame(_ text: String) -> [UInt8] {
        var frame: [UInt8] = UInt64.max.macBytes + guest(1).address.macBytes
        frame += [0x88, 0xB5]
        frame += Array(text.utf8)
        return frame + [UInt8](repeating: 0, count: (shop.mtu ?? 0) - text.utf8.count)
    }

    func carries(_ text: String) -> Bool { ports[0].eventuallyReaches(ports[1], with: frame(text)) }
}

extension Tap {
    fileprivate func hasSeen(_ text: String) -> Bool {
        let wanted = Array(text.utf8)
        return frames().contains { frame in frame.indices.contains { frame[$0...].starts(with: wanted) } }
    }
}

@Suite(.needsRoot)
struct EncryptionTests {
    @Test("a plain network becomes encrypted under its guests, and keeps its MTU", arguments: ["10.0.0.", "fd00::"])
    func hidesFrames(prefix: String) async throws {
        let site = try await Site(prefix: prefix)
        let cable = try await site.scenes[1].capture(on: "eth0")
        #expect(site.carries("diagnosis 1"))
        #expect(cable.hasSeen("diagnosis 1"))

        try await site.encrypt()

        #expect(site.carries("diagnosis 2"))
        #expect(!cable.hasSeen("diagnosis 2"))
    }

    @Test(
        "a forged frame reaches no guest, also with the address of a member", arguments: ["10.0.0.2 10.0.0.1", "240.109.0.2 240.109.0.1"])
    func refusesForgery(addresses: String) async throws {
        let site = try await Site()
        let ends = addresses.split(separator: " ").map(String.init)
        let wire = try await site.scenes[0].wire()
        let inner = Frames(source: 0x0200_0000_0009).arp("10.0.0.19")
        let header: [UInt8] = [8, 0, 0, 0, 0, 0, 7, 0]
        let outer = Frames(source: 0x0200_0000_0008, target: 0x0200_0000_0101)
        let forged = outer.packet(ends[0], to: ends[1], 17, Frames.udp(5, 4_789, header + inner))
        try await site.encrypt()
        try await site.scenes[0].run("for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 > $file; done")

        wire.send(forged)
        #expect(!site.ports[0].frames().contains(inner))

        try await site.scenes[0].run("nft delete table inet ovm_tunnels")
        wire.send(forged)
        #expect(site.ports[0].frames().contains(inner))
    }

    @Test("a removed server loses its access, also while the name of another server has no address")
    func dropsRemovedServer() async throws {
        let site = try await Site()
        try await site.encrypt()
        #expect(site.carries("member"))
        try WholeFile.write("#!/bin/sh\nexit 2\n", to: "\(site.scenes[1].folder)/getent", mode: 0o700)
        var without = NetworkPlan(networks: [site.shop], own: "10.0.0.2", peers: ["xen3"])
        without.encryption = TunnelPlan(
            own: ServerID(2), peers: [TunnelPlan.Peer(ServerID(3), name: "xen3", host: "xen3", key: [], isUp: true)])

        _ = await site.agents[1].keep(without)
        site.ports[0].send(site.frame("removed"))

        let peers = try await site.scenes[1].run("./wg show ovmwg peers")
        #expect(peers.isEmpty)
        #expect(!site.ports[1].hasSeen("removed"))
    }

    @Test("damage leaks no frame, and a new agent repairs it with the same key")
    func repairs() async throws {
        let site = try await Site()
        try await site.encrypt()
        try await site.scenes[0].run("ip route add default via 10.0.0.2")
        let cable = try await site.scenes[1].capture(on: "eth0")

        for damage in ["true", "ip link set ovmwg down", "ip address flush dev ovmwg", "ip link delete ovmwg", "nft flush ruleset"] {
            try await site.scenes[0].run(damage)
            site.ports[0].send(site.frame("diagnosis"))
            _ = await site.scenes[0].agent().keep(site.plan(of: 0))
            try await site.scenes[0].awaitForwarding("ovmvx7")
            #expect(site.carries("diagnosis after \(damage)"), "\(damage)")
            #expect(!cable.hasSeen("diagnosis"), "\(damage)")
        }
        try await site.scenes[0].run(
            "[ $(stat -c %a tunnel.key) = 600 ]; grep -q syncconf wg-calls; [ $(grep -cFf tunnel.key wg-calls) = 0 ]")
    }

    @Test("without WireGuard, a network fails with the cause, and has no plain tunnel")
    func failsClosed() async throws {
        let site = try await Site()
        try await site.scenes[0].run("touch no-module")

        let states = await site.agents[0].keep(site.plan(of: 0))

        #expect(states.map(\.cause) == ["`ip` has failed (Error: Unknown device type"])
        #expect(!site.ports[0].reaches(site.ports[1], with: site.frame("diagnosis")))
        #expect(!site.ports[1].reaches(site.ports[0], with: Frames(source: guest(2).address).arp("10.0.0.12")))
    }

    @Test("a peer behind a closed port is named while it is up, and the network stays ready")
    func namesSilentPeer() async throws {
        let site = try await Site()
        let file = "\(site.scenes[0].folder)/silent"
        try await site.scenes[1].run(
            """
            nft 'table inet site { chain way_in { type filter hook input priority 0; udp dport 8899 drop; }; }'
            nft 'table inet site { chain way_out { type filter hook output priority 0; udp dport 8899 drop; }; }'
            """)
        try await site.encrypt()
        #expect(WholeFile.read(file) == nil)

        try await site.encrypt()
        #expect(WholeFile.read(file) == "xen2")
        _ = await site.agents[0].keep(site.plan(of: 0, isPeerUp: false))
        #expect(WholeFile.read(file) == nil)

        try await site.scenes[1].run("nft delete table inet site")
        #expect(site.carries("open"))
        for _ in 0...1 { try await site.encrypt() }
        #expect(WholeFile.read(file) == nil)
    }

    // A test cannot turn the clock back. A shared key has the same effect: the peer refuses each handshake, and `syncconf` leaves that.
    @Test("a peer that refuses all handshakes is made anew")
    func renewsSilentPeer() async throws {
        let site = try await Site()
        _ = await site.agents[0].keep(site.plan(of: 0))
        try await site.scenes[0].run("./wg set ovmwg peer $(./wg show ovmwg peers) preshared-key $PWD/tunnel.key")

        try await site.encrypt()

        #expect(site.carries("after the repair"))
    }

    @Test("a probe finds a small MTU below the encryption", arguments: [1_500, 1_400])
    func probes(mtu: Int) async throws {
        let site = try await Site()
        try await site.encrypt()
        try await site.scenes[1].run("ip link set eth0 mtu \(mtu)")
        let probe = NetworkProbe(check: 5, of: ServerID(1))
        #expect(site.ports[0].eventuallyReaches(site.ports[1], with: Frames().arp("10.0.0.11")))

        try await site.agents[0].send(probe, in: site.shop)

        // WireGuard keeps the order of the packets.
        #expect(site.ports[0].eventuallyReaches(site.ports[1], with: Frames().arp("10.0.0.13")))
        let heard = try await site.agents[1].heard([probe.small, probe.large], in: site.shop)
        let expected: [UInt64] = mtu == 1_500 ? [probe.small, probe.large] : [probe.small]
        #expect(heard == expected)
    }

    @Test("the device ends with the last private network")
    func deletesDevice() async throws {
        let site = try await Site()
        try await site.encrypt()
        var empty = site.plan(of: 0)
        empty.networks = []

        _ = await site.agents[0].keep(empty)

        let devices = try await site.scenes[0].run("ip -br link | grep -o '^ovm[a-z0-9]*'")
        #expect(devices == "ovmbr7")
    }
}
