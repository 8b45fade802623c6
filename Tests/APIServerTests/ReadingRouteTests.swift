import AgentCore
import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Read requests")
struct ReadingRouteTests {
    @Test("the process is healthy without a master, but not ready")
    func health() async throws {
        let scene = try await Scene()

        #expect(try await scene.send("GET", "/healthz", as: nil).text == "ok\n")
        #expect(try await scene.send("GET", "/readyz", as: nil).status == 200)
        await scene.gateway.loseMaster()
        let unready = try await scene.send("GET", "/readyz", as: nil)

        #expect(unready.status == 503)
        #expect(unready.headers["Retry-After"] == "1")
        #expect(unready.problem?.kind == .noMaster)
    }

    @Test("each answer has the master, the term and the index in its headers and in the document")
    func reflection() async throws {
        let scene = try await Scene()

        let answer = try await scene.send("GET", "/v1/master")
        let document = try answer.document(Answered<MasterDocument>.self)

        let index = await scene.gateway.state.appliedIndex.number
        #expect(document.meta == ResponseMeta(master: "alpha", term: 7, index: index, servers: 3))
        #expect(document.document.master == ServerReference(id: 1, name: "alpha", apiAddress: "10.0.0.1:4443"))
        #expect(document.document.isMaster)
        #expect(answer.headers["Ovm-Master"] == "alpha")
        #expect(answer.headers["Ovm-Term"] == "7")
        #expect(answer.headers["Ovm-Index"] == "\(index)")
        #expect(answer.headers["Ovm-Age"] == nil)
    }

    @Test("a stale read has its greatest possible age, or unknown")
    func age() async throws {
        let scene = try await Scene()

        let unknown = try await scene.send("GET", "/v1/pool?consistency=stale")
        await scene.gateway.setStaleAge(.milliseconds(1_500))
        let known = try await scene.send("GET", "/v1/pool?consistency=stale")

        #expect(unknown.headers["Ovm-Age"] == "unknown")
        #expect(known.headers["Ovm-Age"] == "1500")
        #expect(try await scene.send("GET", "/v1/pool?consistency=fresh").status == 400)
    }

    @Test("without a master, a read is refused with 503 and Retry-After")
    func noMaster() async throws {
        let scene = try await Scene()

        await scene.gateway.refuseReads("no master was found within 5 s")
        let answer = try await scene.send("GET", "/v1/pool")

        #expect(answer.status == 503)
        #expect(answer.headers["Retry-After"] == "1")
        #expect(answer.problem?.detail.contains("No master was found within 5 s.") == true)
    }

    @Test("the pool shows its capacity and its free resources")
    func pool() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        _ = try await scene.send("POST", "/v1/vms/web01/start")

        let pool = try await scene.send("GET", "/v1/pool").document(PoolDocument.self)

        #expect(pool.name == "test")
        #expect(pool.servers == ServerCountsDocument(total: 2, reachable: 2, inMaintenance: 0))
        #expect(pool.machines == MachineCountsDocument(total: 1, byStatus: ["Initializing": 1]))
        #expect(pool.capacity == ResourcesDocument(memoryMiB: 12_288, virtualCPUs: 32, networkKbps: 2_000_000))
        #expect(pool.free == ResourcesDocument(memoryMiB: 11_264, virtualCPUs: 30, networkKbps: 1_980_000))
    }

    @Test("without a master, the pool says so at once, and its alerts can still be read")
    func masterlessPool() async throws {
        let scene = try await Scene()
        await scene.gateway.loseMaster()
        await scene.gateway.silenceMaster()

        let pool = try await scene.send("GET", "/v1/pool?consistency=stale").document(Answered<PoolDocument>.self)
        let alerts = try await scene.send("GET", "/v1/alerts?consistency=stale")

        #expect(pool.meta.master == nil && alerts.status == 200)
    }

    @Test("a server whose agent waits for an operator shows the necessary command, and so does the pool")
    func blockedServer() async throws {
        let scene = try await Scene()
        let blockedReason = "A service is on. Run `systemctl mask xendomains`."
        await scene.gateway.apply(
            .sessionBlocked(server: ServerID(2), session: SessionNumber(1), blockedReason: .foreign(blockedReason)), .server(ServerID(2)))

        let alerts = try await scene.troubles()
        let beta = try await scene.send("GET", "/v1/servers/beta").document(ServerDocument.self)

        #expect(alerts.map { $0.whole.hasSuffix(blockedReason) } == [true])
        #expect(beta.status == "blocked" && !beta.isReachable)
        #expect(beta.blockedReason == blockedReason)
    }

    @Test("servers are listed by name, with their facts and sessions")
    func servers() async throws {
        let scene = try await Scene()

        let list = try await scene.send("GET", "/v1/servers").document(Page<ServerDocument>.self)
        let beta = try await scene.send("GET", "/v1/servers/beta").document(ServerDocument.self)

        #expect(list.elements.map(\.name) == ["alpha", "beta"])
        #expect(list.elements.map(\.isMaster) == [true, false])
        #expect(beta.status == "active")
        #expect(beta.facts?.bridges == [BridgeDocument(name: "xenbr0", cards: ["eth0"])])
        #expect(beta.session?.number == 1)
        #expect(try await scene.send("GET", "/v1/servers/gamma").problem?.kind == .notFound)
        #expect(try await scene.send("GET", "/v1/servers/%00").status == 400)
    }
}

@Suite("Requests for servers")
struct ServerRouteTests {
    @Test("only an administrator can start and end maintenance")
    func maintenance() async throws {
        let scene = try await Scene()

        let refused = try await scene.send("PUT", "/v1/servers/beta/maintenance", as: "ulla")
        let begun = try await scene.send("PUT", "/v1/servers/beta/maintenance").document(ServerDocument.self)
        let ended = try await scene.send("DELETE", "/v1/servers/beta/maintenance").document(ServerDocument.self)

        #expect(refused.problem?.kind == .forbidden)
        #expect(refused.problem?.refusal == "not-allowed")
        #expect(begun.status == "maintenance")
        #expect(ended.status == "active")
    }

    @Test("a server in maintenance lists its virtual machines, with the reason why no other server can run them")
    func namesWhoIsLeft() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine("web02", preferred: ["beta"])
        _ = try await scene.createMachine("web01", preferred: ["beta", "alpha"])
        _ = try await scene.send("POST", "/v1/vms/web02/start")
        _ = try await scene.send("PUT", "/v1/servers/alpha/maintenance")
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        _ = try await scene.send("DELETE", "/v1/servers/alpha/maintenance")

        let begun = try await scene.send("PUT", "/v1/servers/beta/maintenance").document(ServerDocument.self)
        let shown = try await scene.send("GET", "/v1/servers/beta").document(ServerDocument.self)
        let listed = try await scene.send("GET", "/v1/servers").document(Page<ServerDocument>.self)
        let event = try await scene.send("GET", "/v1/events?kind=maintenance-on&object=server/beta").document(EventListDocument.self)

        let expected = [
            PlacedMachineDocument(name: "web01", status: "Initializing", blockedReason: nil),
            PlacedMachineDocument(
                name: "web02", status: "Initializing", blockedReason: "Server alpha is not a preferred server of this virtual machine."),
        ]
        #expect(begun.machines == expected)
        #expect(shown.machines == expected)
        #expect(listed.elements.allSatisfy { $0.machines == nil })
        #expect(
            event.events.map(\.message) == [
                """
                Server beta is in maintenance and accepts no new virtual machines. These virtual machines are still on the server: web01, \
                web02.
                """
            ])
    }

    @Test("a start that is refused because of maintenance is accepted afterwards")
    func refusesStarts() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["beta"])
        _ = try await scene.send("PUT", "/v1/servers/beta/maintenance")

        let refused = try await scene.send("POST", "/v1/vms/web01/start")
        let ended = try await scene.send("DELETE", "/v1/servers/beta/maintenance").document(ServerDocument.self)

        let beta = try #require(refused.problem?.servers?.first { $0.server == "beta" })
        #expect(refused.problem?.kind == .noPlacement)
        #expect(beta.refusal == RefusalDocument(type: "in-maintenance", message: "beta is in maintenance."))
        #expect(ended.machines == [])
        #expect(try await scene.send("POST", "/v1/vms/web01/start").status == 202)
    }

    @Test("a server with virtual machines cannot be removed, and an empty one can be removed once")
    func removal() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine(preferred: ["alpha"])
        _ = try await scene.send("POST", "/v1/vms/web01/start")

        #expect(try await scene.send("DELETE", "/v1/servers/alpha").problem?.refusal == "server-in-use")
        #expect(try await scene.send("DELETE", "/v1/servers/beta").status == 200)
        #expect(try await scene.send("DELETE", "/v1/servers/beta").status == 404)
    }
}
