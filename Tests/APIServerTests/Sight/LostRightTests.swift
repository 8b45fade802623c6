import AgentCore
import ConsoleStreams
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("An open connection ends when its caller loses a right")
struct LostRightTests {
    /// A change of mallory's account that takes a right away.
    enum Loss: String, CaseIterable, CustomTestStringConvertible {
        case accountLocked = "the account is locked"
        case roleChanged = "the role is lower"
        case groupChanged = "the account leaves its group"
        case tokenRemoved = "the token is removed"
        case accountRevoked = "the account is revoked"

        var testDescription: String { rawValue }

        func request(_ token: LogIndex) throws -> AccountRequest {
            switch self {
            case .accountLocked: .setLocked(true)
            case .roleChanged: .setRole(.viewer, seesWholePool: false)
            case .groupChanged: .setGroups(add: [], remove: [.named(try #require(GroupName("others")))])
            case .tokenRemoved: .removeToken(token)
            case .accountRevoked: .revoke
            }
        }
    }

    private func apply(_ loss: Loss, to pool: TwoGroups) async throws {
        let account = try #require(await pool.scene.gateway.state.account(named: "mallory"))
        let request = try loss.request(try #require(account.tokens.first?.number))
        let outcome = await pool.scene.gateway.apply(.account(.numbered(account.id), request), Scene.admin)
        guard case .done = outcome else { return #expect(Bool(false), "\(outcome)") }
    }

    @Test("an event stream", .timeLimit(.minutes(1)), arguments: Loss.allCases)
    func stream(loss: Loss) async throws {
        let pool = try await TwoGroups()
        let reply = try await pool.scene.reply("GET", "/v1/events", as: "mallory", headers: ["accept": "text/event-stream"])
        guard case .stream(let write) = reply.content else { return #expect(Bool(false), "\(reply)") }
        let heard = Heard()
        let stream = Task {
            var sink: any TextSink = HeardSink(heard: heard)
            try await write(&sink)
        }
        #expect(await heard.hears("retry: 1000"))

        try await apply(loss, to: pool)

        try await stream.value
    }

    @Test("a console", .timeLimit(.minutes(1)), arguments: Loss.allCases)
    func console(loss: Loss) async throws {
        let consoles = FakeConsoles()
        let pool = try await TwoGroups(consoles: consoles)
        let (session, client) = (try await openConsole(of: pool), FakeConsoles.Console())
        let viewing = Task { await session.run(over: client) }

        try await apply(loss, to: pool)

        await viewing.value
        #expect(client.isClosed && consoles.opened.map(\.isClosed) == [true])
    }

    @Test("a console of a machine that now belongs to another group", .timeLimit(.minutes(1)))
    func machineMoved() async throws {
        let consoles = FakeConsoles()
        let pool = try await TwoGroups(consoles: consoles)
        let (session, client) = (try await openConsole(of: pool), FakeConsoles.Console())
        let viewing = Task { await session.run(over: client) }

        let finance = GroupReference.named(try #require(GroupName("finance")))
        let mine = try await pool.machine("mine").name
        await pool.scene.gateway.apply(.machine(.named(mine), .assign(owner: .named("fiona-cfo"), group: finance)), Scene.admin)

        await viewing.value
        #expect(client.isClosed && consoles.opened.map(\.isClosed) == [true])
    }

    @Test("a stream has events of the reader's machines only", .timeLimit(.minutes(1)))
    func filteredStream() async throws {
        let pool = try await TwoGroups()
        let reply = try await pool.scene.reply("GET", "/v1/events", as: "mallory", headers: ["accept": "text/event-stream"])
        guard case .stream(let write) = reply.content else { return #expect(Bool(false), "\(reply)") }
        let heard = Heard()
        let stream = Task {
            var sink: any TextSink = HeardSink(heard: heard)
            try await write(&sink)
        }
        #expect(await heard.hears("retry: 1000"))

        _ = try await pool.scene.send("PUT", "/v1/vms/payroll-db/tags/salary", "\"grade8\"", as: "fiona-cfo")
        _ = try await pool.scene.send("PUT", "/v1/vms/mine/tags/seen", "\"a\"", as: "mallory")

        #expect(await heard.hears("was set on virtual machine mine."))
        stream.cancel()
        _ = await stream.result
        let text = await heard.text
        #expect(TwoGroups.secrets.filter { text.contains($0) } == [])
    }

    /// Starts mallory's machine, and opens its console.
    private func openConsole(of pool: TwoGroups) async throws -> ConsoleSession {
        let started = try await pool.scene.send("POST", "/v1/vms/mine/start", as: "mallory")
        try #require(started.status == 202, "\(started.text)")
        let machine = try await pool.machine("mine")
        let server = try #require(machine.placement?.server)
        await pool.scene.gateway.apply(
            .observed(machine.id, server: server, session: SessionNumber(1), epoch: machine.epoch, .running), .server(server))
        let reply = try await pool.scene.reply("GET", "/v1/vms/mine/console", as: "mallory", headers: ConsoleRouteTests.upgrade)
        guard reply.status == 101, case .console(let session) = reply.content else { throw Scene.Unexpected.stream }
        return session
    }
}
