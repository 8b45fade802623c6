import APIDocuments
import Testing

@testable import APIClient

@Suite("The tables of top")
struct TopTextTests {
    private static func resources(_ memory: Int, _ processors: Int) -> ResourcesDocument {
        ResourcesDocument(memoryMiB: memory, virtualCPUs: processors, networkKbps: 0)
    }

    private static func server(_ name: String, capacity: ResourcesDocument, free: ResourcesDocument) -> ServerDocument {
        ServerDocument(
            id: 1, name: name, roles: ["vm"], status: "active", isMaster: false, isReachable: true, inMaintenance: false,
            peerAddress: "127.0.0.1:1", apiAddress: "127.0.0.1:2", key: "", session: nil, facts: nil, capacity: capacity, free: free,
            machineCount: 2, joinedAt: APITime(milliseconds: 0))
    }

    private static func machine(_ name: String, on server: String?, memory: Int, processors: Int) -> MachineDocument {
        MachineDocument(
            name: name, id: 1, uuid: "u", status: server == nil ? "PoweredOff" : "Running", cause: nil, intent: "running", server: server,
            epoch: 1,
            requirements: RequirementsDocument(
                domainType: "pv", memoryMiB: memory, virtualCPUs: processors, interfaces: [], diskPaths: [], newImageMiB: 0,
                maximumMemoryMiB: memory, maximumVirtualCPUs: processors, onPowerOff: "destroy", onReboot: "restart", onCrash: "destroy"),
            preferredServers: [], tagCount: 0, task: nil, configuration: nil, operations: [])
    }

    private let servers = [
        server("alpha", capacity: resources(4_096, 8), free: resources(3_072, 2)),
        server("bravo", capacity: resources(4_096, 8), free: resources(1_024, 7)),
        server("charlie", capacity: resources(0, 0), free: resources(5, -5)),
    ]

    @Test("servers are sorted by their reserved share; servers without figures come last")
    func sortsServers() {
        #expect(TopText.sorted(servers, by: .memory).map(\.name) == ["bravo", "alpha", "charlie"])
        #expect(TopText.sorted(servers, by: .cpu).map(\.name) == ["alpha", "bravo", "charlie"])
        #expect(TopText.sorted(servers.reversed(), by: .name).map(\.name) == ["alpha", "bravo", "charlie"])
    }

    @Test("an unknown value is a dash")
    func showsServers() {
        #expect(
            TopText.table(of: Array(servers.dropFirst()), title: "T").text == """
                T
                NAME     STATUS  VMS  MEMORY  MEM%  VCPUS   VCPU%  NETWORK  NET%
                bravo    active    2   3 GiB  75 %      1  12.5 %   0 kb/s     -
                charlie  active    2   0 MiB     -      0       -   0 kb/s     -

                """)
    }

    @Test("an overcommitted server has more than 100 % reserved, and negative free memory")
    func showsOvercommitted() {
        var server = Self.server("alpha", capacity: Self.resources(4_096, 8), free: Self.resources(0, 2))
        server.overcommittedMiB = 1_024

        let top = TopText.table(of: [server], title: "T").text(in: TextStyle(hasHeadings: false))
        let list = ServerText.table(of: [server]).text(in: TextStyle(hasHeadings: false))

        #expect(top.contains("5 GiB  125 %"), "\(top)")
        #expect(list.contains("4 GiB  -1 GiB"), "\(list)")
        #expect(TopText.sorted(servers + [server], by: .memory).first?.overcommittedMiB == 1_024)
    }

    @Test("virtual machines are sorted by their share of the server; those without a server come last")
    func sortsMachines() {
        let machines = [
            Self.machine("off", on: nil, memory: 9_000, processors: 9), Self.machine("b", on: "alpha", memory: 1_024, processors: 1),
            Self.machine("a", on: "bravo", memory: 1_024, processors: 4), Self.machine("c", on: "gone", memory: 1_024, processors: 4),
        ]

        let sorted = TopText.sorted(machines, by: .memory, servers: servers)

        #expect(sorted.map(\.name) == ["a", "b", "c", "off"])
        #expect(TopText.sorted(machines, by: .cpu, servers: servers).map(\.name) == ["a", "b", "c", "off"])
        #expect(
            TopText.table(of: [sorted[0], sorted[3]], servers: servers, title: "T").text(in: TextStyle(hasHeadings: false)) == """
                a    Running     bravo    1 GiB  25 %  4  50 %  -
                off  PoweredOff  -      8.8 GiB     -  9     -  -

                """)
    }

    @Test("a user of a repository has its part of the requests, if that is larger than its part of the traffic")
    func showsRequests() {
        var flood = RepositoryUserDocument(kind: "machine", traffic: 0)
        flood.name = "db01"
        flood.operations = 900
        var main = RecentRepositoryDocument(
            name: "main", traffic: 1e6, users: [flood, RepositoryUserDocument(kind: "backup", traffic: 1e6)])
        main.operations = 1_000

        let text = RecentUsageText.repositories(of: RecentUsageDocument(repositories: [main])).text(in: TextStyle(hasHeadings: false))

        #expect(text.contains("db01 90 % of requests, a backup 100 % of traffic"), "\(text)")
    }

    @Test("programs get the load beside the list")
    func printsUsage() throws {
        let result = ListWithUsage(Page(servers), usage: RecentUsageDocument(missing: ["delta"]))

        let json = try JSONPrinter.line(of: result)

        #expect(json.hasPrefix(#"{"servers":[{"#), "\(json)")
        #expect(json.contains(#""usage":{"machines":[],"missing":["delta"]"#), "\(json)")
        #expect(result.names == ["alpha", "bravo", "charlie"])
    }

    @Test("a name with a typing error is matched to the nearest name, an unrelated one is not")
    func findsNames() {
        let names = ["web01", "web02", "erp-db01"]

        #expect(NearestName.find("web1", among: names) == "web01")
        #expect(NearestName.find("wbe02", among: names) == "web02")
        #expect(NearestName.find("ERP-DB01", among: names) == "erp-db01")
        #expect(NearestName.find("mail", among: names) == nil)
        #expect(NearestName.find("w", among: ["x"]) == nil)
        #expect(NearestName.find("", among: names) == nil)
        #expect(NearestName.find("strat", among: ["start", "stop", "set"]) == "start")
    }

    @Test("the search for a mistyped name gives up if there are too many names")
    func limitsNameSearch() {
        let endless = sequence(first: "web01") { _ in "another-machine" }

        #expect(NearestName.find("web1", among: endless.prefix(1_000)) == "web01")
        #expect(NearestName.find("web1", among: endless.prefix(10_000)) == nil)
    }

    @Test("the command line shows the remedy with its commands, and calls a volume a disk")
    func speaksAsCommandLine() {
        var problem = ProblemDocument(.notFound, cause: "", remedy: nil)
        problem.describe(UnknownName(noun: "volume", quotedName: "\"dta\"", nearest: "data"), list: .volumes)
        let plain = ProblemDocument(.notFound, cause: "There is none.", remedy: "Look elsewhere.")

        #expect(problem.remedy?.text == "Did you mean \"data\"?")
        #expect(ClientError.problem(problem).message == "There is no disk \"dta\". Did you mean \"data\"? For a list, use `ovm disk ls`.")
        #expect(ClientError.problem(plain).message == "There is none. Look elsewhere.")
    }
}
