import NetworkPorts
import PoolModel
import Testing

@testable import HostNetworks

@Suite(.needsRoot)
struct DeviceTests {
    @Test("the pool's address is found by a neighbour, is no source, and spares a foreign address", arguments: ["10.0.0.", "fd00::"])
    func holdsAddress(start: String) async throws {
        let scenes = try await Scene.pair()
        let length = start == "fd00::" ? 64 : 24
        let address = try #require(PoolAddress("\(start)3/\(length)"))
        let foreign = try #require(PoolAddress("\(start)1/\(length)"))
        let distant = try #require(PoolAddress("\(start)3/16"))
        let agent = scenes[0].agent()

        #expect(await agent.hold(distant, announces: true) == .noInterface)
        #expect(await agent.hold(foreign, announces: true) == .inUse(mac: "02:00:00:00:01:01"))
        await agent.release(foreign)
        #expect(await agent.hold(address, announces: true) == nil)
        #expect(await scenes[1].agent().probe(address) == .inUse(mac: "02:00:00:00:01:01"))
        #expect(try await scenes[0].run("ip route get \(start)2").contains("src \(start)1 "))
        await agent.release(address)

        #expect(try await scenes[0].run("ip address show to \(start)3").isEmpty)
    }

    private func plan(_ networks: [Network], own: String = "10.0.0.1", peers: [String] = ["10.0.0.2"]) -> NetworkPlan {
        NetworkPlan(networks: networks, own: own, peers: peers)
    }

    @Test("a private network joins the guests of two servers, and does not lead to Domain-0", arguments: ["10.0.0.", "fd00::"])
    func joinsServers(prefix: String) async throws {
        let scenes = try await Scene.pair()
        var (shop, ports) = (try network(7, .private), [Tap]())
        shop.mtu = 1_430
        let plans = [1, 2].map { plan([shop], own: "\(prefix)\($0)", peers: ["\(prefix)\(3 - $0)"]) }
        for (number, scene) in scenes.enumerated() {
            let filter = guest(UInt64(number + 1), on: "ovmbr7")
            #expect(await scene.agent().keep(plans[number]) == [.ready(bridge: "ovmbr7", cards: ["eth0"], isNew: false)])
            try await scene.agent().prepare([filter])
            ports.append(try await scene.attach("vif1.0", filter))
        }
        let (frame, server) = (Frames().arp("10.0.0.11"), await scenes[0].listen(to: 0x806))

        #expect(ports[0].reaches(ports[1], with: frame) && !ports[0].reaches(server, with: frame))
        for damage in ["nft flush ruleset", "ip link delete ovmbr7", "ip link delete ovmvx7", "ip link set ovmvx7 nomaster down"] {
            try await scenes[0].run(damage)
            _ = await scenes[0].agent().keep(plans[0])
            try await scenes[0].awaitForwarding("vif1.0")
            #expect(ports[0].reaches(ports[1], with: frame) && !ports[0].reaches(server, with: frame), "\(damage)")
        }
        #expect(try await scenes[0].run("ip address show ovmbr7 | grep -c inet || true") == "0")
        _ = await scenes[0].agent().keep(plan([shop], own: "\(prefix)1", peers: []))
        #expect(!ports[0].reaches(ports[1], with: frame))
    }

    @Test("neither a stranger nor a guest can send into a tunnel")
    func guardsTunnels() async throws {
        let scene = try await Scene()
        var router = guest(2)
        router.isTrusted = true
        try await scene.run("ip link set lan address 02:00:00:00:01:01")
        _ = await scene.agent().keep(plan([try network(7, .private)]))
        try await scene.agent().prepare([guest(1, on: "ovmbr7"), router])
        let (victim, neighbor) = (try await scene.attach("vif1.0", guest(1, on: "ovmbr7")), try await scene.attach("vif2.0", router))
        let (wire, inner) = (try await scene.wire(), Frames(source: 0x0200_0000_0009).arp("10.0.0.19"))
        func arrives(through port: Tap, from source: String, tags: [Int] = []) -> Bool {
            let outer = Frames(source: router.address, target: 0x0200_0000_0101)
            let frame = outer.packet(source, to: "10.0.0.1", 17, Frames.udp(5, 4_789, [8, 0, 0, 0, 0, 0, 7, 0] + inner))
            port.send(tags.reduce(frame) { Frames.tagged($0, $1, tag: 0) })
            return victim.frames().contains(inner)
        }

        #expect(arrives(through: wire, from: "10.0.0.2"))
        #expect(!arrives(through: wire, from: "10.0.0.3") && !arrives(through: neighbor, from: "10.0.0.2"))
        for tags in [[0x8100], [0x88A8], [0x8100, 0x8100], [0x88A8, 0x8100], [0x8100, 0x88A8], [0x8100, 0x8100, 0x8100]] {
            #expect(!arrives(through: neighbor, from: "10.0.0.2", tags: tags), "\(tags)")
        }
        #expect(neighbor.reaches(wire, with: Frames.tagged(inner)))
    }

    @Test("a guest cannot hide the port of the tunnels in the fragments of a member")
    func guardsAgainstFragments() async throws {
        let scene = try await Scene()
        var router = guest(1)
        router.isTrusted = true
        try await scene.run("ip address add fd00::1/64 dev lan nodad")
        _ = await scene.agent().keep(plan([try network(7, .private)], own: "fd00::1", peers: ["fd00::2"]))
        try await scene.agent().prepare([router])
        let (port, wire) = (try await scene.attach("vif1.0", router), try await scene.wire())

        for (source, passes) in ["fd00::2": false, "fd00::3": true] {
            let frame = Frames().packet(source, 44, [60, 0, 0, 1, 0, 0, 0, 1, 17, 0, 1, 4, 0, 0, 0, 0])
            #expect(port.reaches(wire, with: frame) == passes, "\(source)")
        }
    }

    @Test("the name of a peer is resolved, and a name without an address leaves the tunnel as it is")
    func resolvesPeers() async throws {
        let scene = try await Scene()
        let named = plan([try network(7, .private)], peers: ["xen2"])
        try WholeFile.write("#!/bin/sh\ncat \(scene.folder)/$3\n", to: "\(scene.folder)/getent", mode: 0o700)
        try await scene.run("echo '10.0.0.2   STREAM xen2' > xen2")
        #expect(await scene.agent().keep(named) == [.ready(bridge: "ovmbr7", cards: [], isNew: false)])

        try await scene.run("rm xen2")

        #expect(await scene.agent().keep(named).map(\.cause) == ["The name xen2 of a server has no address"])
        try await scene.run("bridge fdb show dev ovmvx7 | grep -q 'dst 10.0.0.2'; nft list table inet ovm_tunnels | grep -q 10.0.0.2")
    }

    @Test("each network gets the cause of its own failure")
    func refuses() async throws {
        let scene = try await Scene()
        try await scene.run("ip link add ovmbr3 type bridge")
        var large = try network(2, .private)
        large.mtu = 1_500
        let names = ["lan", "lo"].compactMap(NetworkName.init)
        let networks = try [large, network(3, .private), network(4, .bridge(names[0])), network(5, .bridge(names[1]))]

        let states = await scene.agent().keep(plan(networks))

        #expect(
            states.map(\.cause) == [
                "lan has the MTU 1500, but the network needs 1550 there", "The server has a device ovmbr3 that the agent has not made", nil,
                "The server has no bridge lo",
            ])
    }

    @Test("leftovers go, but not the devices of the administrator or a bridge with guests")
    func deletesLeftovers() async throws {
        let scene = try await Scene()
        try await scene.run("ip link add ovmbr9 type bridge")
        _ = await scene.agent().keep(plan([try network(1, .private), try network(2, .private)]))
        try await scene.agent().prepare([guest(1, on: "ovmbr2")])
        let port = try await scene.attach("vif1.0", guest(1, on: "ovmbr2"))

        _ = await scene.agent().keep(plan([]))

        #expect(
            try await scene.run("ip -br link | grep -o '^ovm[a-z0-9]*'; nft list tables | grep -v vif")
                == "ovmbr9\novmbr2\ntable netdev ovm_ovmbr2")
        _ = port.frames()
    }

    @Test("a probe finds a small MTU on the way", arguments: [1_500, 1_400])
    func probes(mtu: Int) async throws {
        let scenes = try await Scene.pair()
        try await scenes[1].run("ip link set eth0 mtu \(mtu)")
        let (lan, probe) = (try network(1, .bridge(#require(NetworkName("lan")))), NetworkProbe(check: 5, of: ServerID(1)))

        try await scenes[0].agent().send(probe, in: lan)

        #expect(
            try await scenes[1].agent().heard([probe.small, probe.large], in: lan) == [probe.small] + (mtu == 1_500 ? [probe.large] : []))
        #expect(try await scenes[0].agent().heard([probe.small], in: lan) == [])
    }

    @Test("an announcement moves the address of a silent guest on both servers")
    func announces() async throws {
        let scenes = try await Scene.pair()
        let (former, lan) = (try await scenes[1].wire(), try network(1, .bridge(#require(NetworkName("lan")))))
        former.send(Frames().arp("10.0.0.11"))
        #expect(try await scenes[0].agent().heard([guest(1).address], in: lan) == [guest(1).address])

        await scenes[0].agent().announce([guest(1)])

        #expect(former.frames().count { $0[12...13] == [0x80, 0x35] } == 5)
        #expect(try await scenes[0].agent().heard([guest(1).address], in: lan) == [])
        #expect(try await scenes[1].agent().heard([guest(1).address], in: lan) == [guest(1).address])
    }
}

extension NetworkState {
    /// The first sentence of a failure.
    var cause: String? { if case .failed(let cause) = self { String(cause.prefix { $0 != "." }) } else { nil } }
}
