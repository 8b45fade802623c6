import APIDocuments
import NIOHTTP1
import NIOPosix
import Testing

@testable import APIClient

@Suite("Reading without a Server Pool Master", .timeLimit(.minutes(1)))
struct OlderStateTests {
    private let pool: StandInPool
    private let reports = Locked<[OlderState]>([])

    init() throws { pool = try StandInPool() }

    /// A server that finds no master, and whose state has this age.
    private func server(age: String, master: String = "", body: String = "{}") async throws -> StandInServer {
        let refusal = try String(decoding: APIJSON.encode(ProblemDocument(.noMaster, cause: "No master.", remedy: "Wait.")), as: UTF8.self)
        return try await StandInServer(pool) { request, _ in
            request.path.contains("consistency=stale")
                ? .answer(status: 200, headers: [APIHeader.age: age, APIHeader.master: master], body: body)
                : .answer(status: 503, headers: ["Retry-After": "1"], body: refusal)
        }
    }

    private func client(of servers: KeyValuePairs<String, StandInServer>, timeout: Duration = .seconds(1)) throws -> FailoverClient {
        var limits = ClientLimits()
        limits.connect = .seconds(60)
        limits.timeout = timeout
        return try FailoverClient(file: pool.file(servers), eventLoopGroup: MultiThreadedEventLoopGroup.singleton, limits: limits)
    }

    private var read: ClientRequest {
        var request = ClientRequest(.GET, "/v1/vms?name=web01")
        let reports = reports
        request.onOlderState = { state in reports.withLockedValue { $0.append(state) } }
        return request
    }

    @Test("the youngest state counts, and the next read uses the same server without another question to the master")
    func readsYoungest() async throws {
        let alpha = try await server(age: "unknown")
        let bravo = try await server(age: "42000", body: "bravo")
        let charlie = try await server(age: "50000")
        let client = try client(of: ["alpha": alpha, "bravo": bravo, "charlie": charlie])

        let first = try await client.send(read)
        _ = try await client.send(read)
        await client.shutdown()

        #expect(String(decoding: first.body, as: UTF8.self) == "bravo")
        #expect(reports.withLockedValue { $0 } == Array(repeating: OlderState(server: "bravo", age: .seconds(42)), count: 2))
        #expect(
            bravo.heard.map(\.path) == [
                "/v1/vms?name=web01", "/v1/vms?name=web01&consistency=stale", "/v1/vms?name=web01&consistency=stale",
            ])
        for server in [alpha, bravo, charlie] { try await server.stop() }
    }

    @Test("if the state is there but a console is not, the reason is shown")
    func showsGatewayError() async throws {
        let problem = String(
            decoding: try APIJSON.encode(ProblemDocument(.consoleUnreachable, cause: "Server beta is off.", remedy: "Start it.")),
            as: UTF8.self)
        let server = try await StandInServer(pool) { request, _ in
            request.path.contains("consistency=stale")
                ? .answer(status: 502, body: problem)
                : .answer(status: 503, body: problem.replacing("console-unreachable", with: "no-master"))
        }
        let client = try client(of: ["alpha": server])

        let error = await #expect(throws: ClientError.self) { try await client.send(read) }
        await client.shutdown()

        #expect(error?.message == "Server beta is off. Start it.")
        try await server.stop()
    }

    @Test("only a read that accepts it gets an older state, and only without a master")
    func staysStrict() async throws {
        let masterless = try await server(age: "1000")
        let recovered = try await server(age: "1000", master: "alpha")
        let silent = try await StandInServer(pool) { _, _ in .hangUp }
        let strict = ClientRequest(.GET, "/v1/vms")

        for (server, request) in [(masterless, strict), (recovered, read), (silent, read)] {
            let client = try client(of: ["alpha": server])
            let error = await #expect(throws: ClientError.self) { try await client.send(request) }
            #expect(error?.exitCode == 3, "\(error?.message ?? "")")
            await client.shutdown()
        }

        #expect(reports.withLockedValue { $0 }.isEmpty)
        #expect(silent.heard.allSatisfy { !$0.path.contains("stale") })
        for server in [masterless, recovered, silent] { try await server.stop() }
    }

    @Test(
        "one line names the server and the age of its state",
        arguments: [
            (Duration.milliseconds(42_900), " and is 42 s old."), (.seconds(600), " and is 10 min old."),
            (.seconds(10_800), " and is 3 h old."), (.seconds(260_000), " and is 3 days old."),
            (nil, ". It may be out of date, and may show changes that were never confirmed."),
        ] as [(Duration?, String)])
    func tellsAge(age: Duration?, end: String) {
        let sentence = OlderState(server: "bravo", age: age).sentence

        #expect(sentence == "No Server Pool Master can be reached. This output comes from server bravo" + end)
    }
}
