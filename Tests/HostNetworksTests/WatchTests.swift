import NetworkPorts
import PoolModel
import Testing

@testable import HostNetworks

@Suite(.needsRoot)
struct WatchTests {
    private let forged = Frames().arp("10.0.0.12")
    private let legal = Frames().arp("10.0.0.11")

    @Test("the hook attaches no port without its rules, or to another bridge", arguments: [guest(2), guest(1, on: "other")])
    func failsClosed(prepared: PortFilter) async throws {
        let scene = try await Scene()
        try await scene.agent().prepare([prepared])

        await #expect(throws: NetworkError.self) { try await scene.attach("vif1.0", guest(1)) }

        #expect(try await scene.run("cat error").hasSuffix("Start its virtual machine with ovm."))
    }

    @Test("the hook gives the port and the guest the MTU of the interface, or else that of the bridge", arguments: [true, false])
    func setsMTU(hasOwn: Bool) async throws {
        let scene = try await Scene()
        try await scene.agent().prepare([guest(1)])
        try await scene.run("ip link set lan mtu 9000; mkdir -p store/backend/vif/3/1")
        if hasOwn { try await scene.run("echo 1400 > store/backend/vif/3/1/mtu") }

        let port = try await scene.attach("vif3.1", guest(1))

        let mtu = hasOwn ? 1_400 : 9_000
        try await scene.run("ip -o link show vif3.1 | grep 'mtu \(mtu) .*master lan .*fe:ff:ff:ff:ff:ff'")
        #expect(try await scene.run("cat written") == "/local/domain/3/device/vif/1/mtu \(mtu) backend/vif/3/1/hotplug-status connected")
        _ = port.frames()
    }

    @Test("Xen's script runs only for the hook of an administrator, and the port has its filter in both cases", arguments: [true, false])
    func servesHooks(hasHook: Bool) async throws {
        let scene = try await Scene()
        try await scene.agent().prepare([guest(1)])
        try await scene.run("touch calls; install -D -m \(hasHook ? 700 : 600) /dev/null vif-post.d/own.hook")
        let wire = try await scene.wire()

        let port = try await scene.attach("vif1.0", guest(1))
        #expect(!port.reaches(wire, with: forged) && port.reaches(wire, with: legal))
        try await scene.call("hook", "vif1.0", isAdded: false)

        #expect(try await scene.run("cat calls") == (hasHook ? "online\noffline" : ""))
        #expect(try await scene.run("bridge link show dev vif1.0") == "")
        _ = port.frames()
    }

    @Test(
        "a new agent restores the filters",
        arguments: ["flush ruleset", "flush table netdev ovm_vif1.0", "flush chain netdev ovm_vif1.0 in"])
    func restores(command: String) async throws {
        let scene = try await Scene()
        try await scene.agent().prepare([guest(1)])
        let port = try await scene.attach("vif1.0", guest(1))
        let wire = try await scene.wire()
        let agent = scene.agent()
        #expect(try await agent.watch([guest(1)]).restored == 0)

        try await scene.run("nft \(command)")

        #expect(try await [agent.watch([guest(1)]).restored, agent.watch([guest(1)]).restored] == [1, 0])
        #expect(!port.reaches(wire, with: forged) && port.reaches(wire, with: legal))
    }

    @Test("a changed filter replaces the rules of both ports, keeps the counters, and does not count as restored")
    func replaces() async throws {
        let scene = try await Scene()
        let agent = scene.agent()
        try await agent.prepare([guest(1)])
        let ports = [try await scene.attach("vif1.0", guest(1)), try await scene.attach("vif1.0-emu", guest(1))]
        let wire = try await scene.wire()
        ports[0].send(forged)
        var changed = guest(1, firewall: ["tcp:22"])
        changed.own = [ip("10.0.0.12")]

        let survey = try await agent.watch([changed])

        #expect(
            survey.restored == 0 && survey.ports == [PortObservation(address: changed.address, isFiltered: true, dropped: [.ipAddress])])
        #expect(ports.allSatisfy { $0.reaches(wire, with: forged) && !$0.reaches(wire, with: legal) })
        try await agent.prepare([guest(1)])
        #expect(ports.allSatisfy { !$0.reaches(wire, with: forged) })
    }

    @Test("an idle agent starts no program")
    func idles() async throws {
        let scene = try await Scene()
        let (agent, plan) = (scene.agent(), NetworkPlan(networks: [try network(1, .private)], own: "10.0.0.1", peers: ["10.0.0.2"]))
        try await agent.prepare([guest(1)])
        let port = try await scene.attach("vif1.0", guest(1))
        _ = (await agent.keep(plan), try await agent.watch([guest(1)]))
        try await scene.run(
            "for name in ip nft bridge xenstore-ls; do printf '#!/bin/sh\ntouch %s/used' $PWD > $name; chmod +x $name; done")

        _ = (await scene.agent().keep(plan), try await agent.watch([guest(1)]), port)

        try await scene.run("[ ! -e used ]")
    }

    @Test("ports that come and go during a watch do not count as restored")
    func toleratesHook() async throws {
        let scene = try await Scene()
        let agent = scene.agent()
        try await agent.prepare([guest(1)])
        async let restored = {
            var count = 0
            while WholeFile.read("\(scene.folder)/done") == nil, !Task.isCancelled { count += try await agent.watch([guest(1)]).restored }
            return count
        }()

        for domain in 1...8 {
            let port = try await scene.attach("vif\(domain).0", guest(1))
            try await scene.call("hook", "vif\(domain).0", isAdded: false)
            _ = port.frames()
        }
        try await scene.run("echo > done")

        #expect(try await restored == 0)
    }

    @Test("a port of an older agent gets its filter, and the reports of its guest are parsed")
    func adopts() async throws {
        let scene = try await Scene()
        let (port, wire) = (try await scene.attach("vif1.0", guest(1), isHooked: false), try await scene.wire())
        let values = ["0/ipv4/0": "10.0.0.77", "0/ipv6/0": "FD00:0::7", "0/ipv6/1": "fe80::1", "0/ipv4/1": "<b>", "1/ipv4/0": "10.0.0.78"]
        try WholeFile.write(
            values.map { "/local/domain/1/attr/vif/\($0) = \"\($1)\"\n" }.joined(), to: "\(scene.folder)/report", mode: 0o600)

        let survey = try await scene.agent().watch([guest(1)])

        #expect(survey.ports == [PortObservation(address: guest(1).address, isFiltered: true, seen: [ip("10.0.0.77"), ip("fd00::7")])])
        #expect(survey.restored == 0 && !port.reaches(wire, with: forged))
    }

    @Test("only old filters that are neither listed nor in use are forgotten, and tables go with their ports")
    func forgets() async throws {
        let scene = try await Scene()
        try await scene.agent().prepare([1, 2, 3, 4].map { guest($0) })
        let ports = [try await scene.attach("vif1.0", guest(1)), try await scene.attach("vif2.0", guest(2))]
        try await scene.run("touch -d '1 hour ago' rules/*0[123].nft; nft add table netdev ovm_vif9.0; nft add table netdev other")
        try await scene.call("hook", "vif2.0", isAdded: false)

        let survey = try await scene.agent().watch([guest(3)])

        #expect(survey == PortSurvey())
        #expect(WholeFile.names(in: "\(scene.folder)/rules").sorted() == [1, 3, 4].map { "02:00:00:00:00:0\($0).nft" })
        #expect(try await scene.run("nft list tables") == "table netdev ovm_vif1.0\ntable netdev other")
        _ = ports[0].frames()
    }
}
