import NetworkPorts
import PoolModel
import Testing

@testable import HostNetworks

@Suite("DHCP", .needsRoot)
struct DHCPTests {
    private static let process = "$(grep child-pid dhcp/ovmdh1.process | tr -dc 0-9)"

    private func leased() throws -> PortFilter {
        var filter = guest(1, firewall: ["tcp:22"])
        let subnet = try #require(Subnet("10.0.0.0/24"))
        var lease = DHCPLease(ip("10.0.0.11"), in: subnet, of: NetworkID(1), hostName: "web.a.example")
        lease.gateway = ip("10.0.0.254")
        lease.nameServers = [ip("10.0.0.2")]
        lease.searchDomains = ["b.example"]
        filter.lease = lease
        return filter
    }

    @Test("a real client gets its settings, also after a restart of the agent and after the end of dnsmasq")
    func answers() async throws {
        let server = try await Scene()
        let client = try await Scene()
        let filter = try leased()
        let script = "#!/bin/sh\n[ $1 != bound ] || echo $ip/$mask $router $dns $hostname $domain $search $mtu $serverid\n"
        try WholeFile.write(script, to: "\(client.folder)/lease", mode: 0o700)
        try await server.run(
            """
            ip link add vif1.0 type veth peer name eth0 address 02:00:00:00:00:01 netns \(client.path)
            ip link set vif1.0 alias 'ovm 02:00:00:00:00:01 lan' master lan up
            """)
        let ask = "ip link set eth0 up; busybox udhcpc -fnq -T 1 -t 20 -s ./lease -O search -O mtu -i eth0 || true"
        let wanted = "10.0.0.11/24 10.0.0.254 10.0.0.2 web a.example b.example 1500 169.254.64.1"

        _ = try await server.agent().watch([filter])
        let first = try await server.run("echo \(Self.process)")
        _ = await server.agent().keep(NetworkPlan(networks: [], own: "10.0.0.1", peers: []))
        _ = try await server.agent().watch([filter])
        #expect(try await server.run("echo \(Self.process)") == first)
        #expect(try await client.run(ask) == wanted)
        let rights = try await server.run("grep -h CapPrm $(grep -slx 'PPid:.\(first)' /proc/[0-9]*/status) < /dev/null")
        #expect(rights == "CapPrm:\t0000000000000000")

        try await server.run("kill -KILL \(first); while ip link show ovmdh1 > /dev/null; do :; done")
        _ = try await server.agent().watch([filter])
        #expect(try await client.run(ask) == wanted)

        let second = try await server.run("echo \(Self.process)")
        _ = try await server.agent().watch([])
        #expect(try await server.run("while grep -qs dnsmasq /proc/\(second)/cmdline; do :; done; ls dhcp") == "")
    }

    @Test("a dnsmasq that reads no request is started again, and an idle one is not")
    func replacesHangingService() async throws {
        let server: Scene = try await Scene()
        let client: Scene = try await Scene()
        let filter: PortFilter = try leased()
        let agent: LinuxNetworks = server.agent()
        try await server.run(
            """
            ip link add vif1.0 type veth peer name eth0 address 02:00:00:00:00:01 netns \(client.path)
            ip link set vif1.0 alias 'ovm 02:00:00:00:00:01 lan' master lan up
            """)
        func ask(times: Int) async throws -> String {
            try await client.run(
                "ip link set eth0 up; busybox udhcpc -fnq -T 1 -t \(times) -s /bin/true -i eth0 >&2 && echo yes || echo no")
        }
        func processAfterPasses() async throws -> String {
            for _ in 0..<3 { _ = try await agent.watch([filter]) }
            return try await server.run("echo \(Self.process)")
        }
        let first: String = try await processAfterPasses()
        #expect(try await ask(times: 20) == "yes")
        #expect(try await processAfterPasses() == first)

        try await server.run(
            """
            dnsmasq=$(tr -d ' ' < /proc/\(first)/task/\(first)/children)
            kill -STOP $dnsmasq
            until grep -q '^State:.T' /proc/$dnsmasq/status; do :; done
            """)
        #expect(try await ask(times: 1) == "no")

        #expect(try await processAfterPasses() != first)
        #expect(try await ask(times: 20) == "yes")
        _ = try await agent.watch([])
    }

    @Test("a service follows the cable of its guest, also while another port has no bridge")
    func followsCable() async throws {
        let server = try await Scene()
        var filter = try leased()
        let lost = guest(2, on: "missing")
        try await server.run(
            """
            ip link add vif1.0 type veth peer name vif2.0
            for n in 1 2; do ip link set vif$n.0 alias "ovm 02:00:00:00:00:0$n lan" up; done
            ip link set vif1.0 master lan
            """)
        let ways = "nft list ruleset | grep -c 'fwd to' || true"

        for isUnplugged in [true, false] {
            filter.isUnplugged = isUnplugged
            _ = try await server.agent().watch([filter, lost])
            let count = try await server.run(ways)
            #expect(count == (isUnplugged ? "0" : "2"))
        }

        filter.lease = nil
        _ = try await server.agent().watch([filter, lost])
        #expect(try await server.run(ways) == "0")
    }

    @Test("only a guest without a lease exchanges DHCP with the site", arguments: [true, false])
    func keepsSiteOut(hasLease: Bool) async throws {
        let server = try await Scene()
        var filter = try leased()
        if !hasLease { filter.lease = nil }
        try await server.agent().prepare([filter])
        let port = try await server.attach("vif1.0", filter)
        let wire = try await server.wire()
        let message = Frames.zeros(28) + filter.address.macBytes + Frames.zeros(210)
        let request = Frames().packet("0.0.0.0", to: "255.255.255.255", 17, Frames.udp(68, 67, message))
        let offer = Frames(source: 0x0200_0000_0099).packet("10.0.0.2", to: "255.255.255.255", 17, Frames.udp(67, 68, message))

        #expect(port.reaches(wire, with: request) != hasLease)
        #expect(wire.reaches(port, with: offer) != hasLease)
    }

    @Test("a service that does not start leaves its cause, until no guest needs it")
    func reportsFault() async throws {
        let server = try await Scene()
        try WholeFile.write("#!/bin/sh\nexit 1\n", to: "\(server.folder)/bash", mode: 0o700)
        let file = "\(server.folder)/dhcp/\(DHCPFiles.fault)"

        _ = try await server.agent().watch([try leased()])
        #expect(WholeFile.read(file) != nil)

        _ = try await server.agent().watch([])
        #expect(WholeFile.read(file) == nil)
    }
}
