import AgentCore
import AgentPorts
import APIDocuments
import ConsoleStreams
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("Requests for consoles")
struct ConsoleRouteTests {
    private let consoles = FakeConsoles()

    static let upgrade = [
        "connection": "keep-alive, Upgrade", "upgrade": "WebSocket", "sec-websocket-version": "13",
        "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==", "host": "alpha:4443",
    ]

    private func scene() async throws -> Scene {
        let scene = try await Scene(consoles: consoles)
        try await scene.shareMachines()
        _ = try await scene.createMachine()
        return scene
    }

    private func start(_ scene: Scene) async throws {
        _ = try await scene.send("POST", "/v1/vms/web01/start")
        let machine = try #require(await scene.gateway.state.machines.values.first)
        let server = try #require(machine.placement?.server)
        await scene.gateway.apply(
            .observed(machine.id, server: server, session: SessionNumber(1), epoch: machine.epoch, .running), .server(server))
    }

    private func noted(_ scene: Scene) async -> [PoolEvent] {
        await scene.gateway.state.events.events.filter { $0.kind == PoolEventKind.machineConsoleOpened.rawValue }
    }

    @Test("the log of a crashed machine is read from the server on which it ran; a machine that never ran has none")
    func showsLogAfterCrash() async throws {
        let scene = try await scene()
        let before = try await scene.send("GET", "/v1/vms/web01/console/log")
        try await start(scene)
        let machine = try #require(await scene.gateway.state.machines.values.first)
        let placement = try #require(machine.placement)
        let crash = PoolCommand.observed(
            machine.id, server: placement.server, session: SessionNumber(1), epoch: placement.epoch,
            .stopped(.crashed, cause: .foreign("It crashed.")))
        await scene.gateway.apply(crash, .server(placement.server))

        let after = try await scene.send("GET", "/v1/vms/web01/console/log")

        #expect(before.status == 409 && after.status == 200, "\(after.text)")
        #expect(await scene.gateway.state.machines[machine.id]?.placement == nil)
        #expect(consoles.servers == [placement.server] && consoles.requests.map(\.kind) == [.log])
    }

    @Test("a request without a WebSocket gets 426, and nothing is opened", arguments: ["console", "display"])
    func upgradeRequired(path: String) async throws {
        let scene = try await scene()
        try await start(scene)
        let lacking = ["connection", "upgrade", "sec-websocket-version"].map { name in Self.upgrade.filter { $0.key != name } }

        for headers in [[:]] + lacking {
            let answer = try await scene.send("GET", "/v1/vms/web01/\(path)", headers: headers)
            #expect(answer.status == 426 && answer.problem?.kind == .upgradeRequired)
            #expect(answer.headers["Upgrade"] == "websocket" && answer.headers["Sec-WebSocket-Version"] == "13")
        }
        #expect(try await scene.send("HEAD", "/v1/vms/web01/\(path)", headers: Self.upgrade).status == 426)
        #expect(consoles.requests.isEmpty)
    }

    @Test("an invalid key, an unknown subprotocol and a page from another origin are refused")
    func wrongOpening() async throws {
        let scene = try await scene()
        try await start(scene)
        func status(_ changes: [String: String]) async throws -> Int {
            let headers = Self.upgrade.merging(changes) { $1 }
            return try await scene.reply("GET", "/v1/vms/web01/console", headers: headers).status
        }

        #expect(try await status(["sec-websocket-key": "short"]) == 400)
        #expect(try await status(["sec-websocket-protocol": "chat, superchat"]) == 400)
        #expect(try await status(["origin": "https://evil.example"]) == 403)
        #expect(try await status(["origin": "http://alpha:4443"]) == 403)
        #expect(consoles.requests.isEmpty)
        #expect(try await status(["origin": "https://Alpha:4443", "sec-websocket-protocol": "binary, ovm.console"]) == 101)
    }

    @Test("a console is opened on the machine's server, and an event has the name of the user")
    func opens() async throws {
        let scene = try await scene()
        try await start(scene)
        let machine = try #require(await scene.gateway.state.machines.values.first)

        for (path, kind) in [("console", ConsoleKind.text), ("display", .display)] {
            let headers = Self.upgrade.merging(["ovm-reason": "boot hangs"]) { $1 }
            let reply = try await scene.reply("GET", "/v1/vms/web01/\(path)", as: "ulla", headers: headers)
            guard reply.status == 101, case .console(let session) = reply.content else { return #expect(Bool(false), "\(reply)") }
            #expect(session.opening.head.contains("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"))
            let request = try #require(consoles.requests.last)
            #expect(request.kind == kind && request.machine == machine.id && request.epoch == machine.epoch)
            #expect(request.principal == "operator ulla" && consoles.servers.last == machine.placement?.server)
        }
        let events = await noted(scene)
        #expect(
            events.map(\.principal.description) == ["operator ulla", "operator ulla"] && events.allSatisfy { $0.reason == "boot hangs" })
    }

    @Test("a request without the right, or for a machine that does not run, is refused and causes no event")
    func refuses() async throws {
        let scene = try await scene()
        func status(_ path: String, as who: String? = "ulla") async throws -> Int {
            try await scene.send("GET", path, as: who, headers: Self.upgrade).status
        }

        for path in ["console", "display", "console/log"] {
            #expect(try await status("/v1/vms/web01/\(path)") == 409)
            #expect(try await status("/v1/vms/web09/\(path)") == 404)
            #expect(try await status("/v1/vms/web01/\(path)", as: nil) == 401)
        }
        try await start(scene)
        for path in ["console", "display", "console/log"] { #expect(try await status("/v1/vms/web01/\(path)", as: "vera") == 403) }
        #expect(consoles.requests.isEmpty)
        #expect(await noted(scene).isEmpty)
    }

    @Test("each failure of the machine's server has its own status")
    func failures() async throws {
        let scene = try await scene()
        try await start(scene)

        for (failure, status) in [
            (ConsoleFailure.noConsole(cause: "It has none."), 409), (.notRunning(cause: "It has gone."), 409),
            (.noDisplay(cause: "It has no screen."), 409), (.faulty(cause: "The log is a folder."), 409),
            (.tooMany(cause: "There are 64."), 429), (.lost(cause: "It is silent."), 502),
        ] {
            consoles.fail(failure)
            let answer = try await scene.send("GET", "/v1/vms/web01/console", headers: Self.upgrade)
            #expect(answer.status == status && answer.problem?.whole == failure.message)
        }
        #expect(await noted(scene).isEmpty)
    }

    @Test("a console is closed again if its user cannot be recorded")
    func unnoted() async throws {
        let scene = try await scene()
        try await start(scene)
        await scene.gateway.answerWrites(with: .notTaken(cause: .foreign("no master was found.")))

        let answer = try await scene.send("GET", "/v1/vms/web01/console", headers: Self.upgrade)

        #expect(answer.status == 503)
        #expect(consoles.opened.map(\.isClosed) == [true])
    }

    @Test("the console log is plain text that no browser shows as a page, and its reader is recorded")
    func log() async throws {
        let scene = try await scene()
        try await start(scene)

        let answer = try await scene.send("GET", "/v1/vms/web01/console/log", as: "ulla")

        #expect(answer.status == 200 && answer.text == "caf\u{E9} \u{1B}[1m\n")
        #expect(answer.headers["Content-Type"] == "text/plain; charset=utf-8")
        #expect(answer.headers["X-Content-Type-Options"] == "nosniff" && answer.headers["Cache-Control"] == "no-store")
        #expect(await noted(scene).count == 1)
    }

    @Test("the number of consoles is limited for each principal and in total")
    func bounded() async throws {
        let scene = try await scene()
        try await start(scene)
        func open(_ who: String) async throws -> Int {
            try await scene.reply("GET", "/v1/vms/web01/console", as: who, headers: Self.upgrade).status
        }

        let share = Share.room(own: 0, used: 0, limit: APILimits.consoles)
        for _ in 0..<share { #expect(try await open("ulla") == 101) }
        #expect(try await open("ulla") == 429)
        for _ in 0..<APILimits.consolesOfPrincipal { #expect(try await open("admin") == 101) }
        #expect(try await open("admin") == 429)
        #expect(consoles.requests.count == share + APILimits.consolesOfPrincipal)
    }

    @Test("the documented problems are those of the service")
    func documented() async throws {
        let scene = try await scene()
        let stopped = try await scene.send("GET", "/v1/vms/web01/console", headers: Self.upgrade)
        let plain = try await scene.send("GET", "/v1/vms/web01/console")
        let operation = try #require(OpenAPIDocument.operations.first { $0.identifier == "openConsole" })

        #expect(stopped.problem?.detail == OpenAPIProblems.example(of: .conflict, of: operation).problem.detail)
        #expect(plain.problem?.detail == OpenAPIProblems.example(of: .upgradeRequired, of: operation).problem.detail)
    }
}
