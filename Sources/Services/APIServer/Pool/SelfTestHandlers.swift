import AgentCore
import AgentPorts
import APIDocuments
import FoundationEssentials
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// Begins, lists and cancels self-tests. The module SelfTests runs them, and nothing of a run itself is in the log.
struct SelfTestHandlers: Handlers {
    static let routes: [Route] = [
        Route(SelfTestAPI.beginSelfTest, beginSelfTest),
        Route(SelfTestAPI.listSelfTests, listSelfTests),
        Route(SelfTestAPI.cancelSelfTest, cancelSelfTest),
        Route(SelfTestAPI.takeSelfTestStep, takeSelfTestStep),
    ]

    let api: PoolAPI

    private struct Setting: Sendable {
        /// The servers that are up and are no witnesses.
        let servers: [Server]
        /// All servers that can have a result.
        let keepers: [Server]
        let own: ServerID

        init(_ state: PoolView, _ context: AnswerContext) {
            keepers = state.activeServers.filter { !$0.isWitness }
            servers = keepers.filter { $0.isSessionOpen && $0.isReachable }
            own = context.answeredBy
        }
    }

    func beginSelfTest(_ request: APIRequest, _ wanted: SelfTestRequest) async throws(APIRefusal) -> Reply<SelfTestDocument> {
        let caller: Caller = try await callers.caller(of: request)
        let reply: Reply<SelfTestDocument> = try await begin(request, wanted)
        api.audit.recordSelfTest(resetting: wanted.fence, by: caller.principal, request)
        return reply
    }

    private func begin(_ request: APIRequest, _ wanted: SelfTestRequest) async throws(APIRefusal) -> Reply<SelfTestDocument> {
        try Self.check(wanted)
        let read: Reading<Setting> = try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in
            try Self.check(wanted, in: state)
            return Setting(state, context)
        }
        let setting: Setting = read.document
        if let other = await list(setting).tests.first(where: \.isRunning) { throw Self.busy(on: other.server) }
        // A server cannot watch its own reset.
        let able: [Server] = setting.servers.filter { $0.name.text != wanted.fence }
        guard let runner = able.first(where: { $0.id == setting.own }) ?? able.first else { throw Self.withoutRunner }
        guard runner.id == setting.own else {
            return Reply(try await pass(try APIJSON.part(wanted), to: SelfTestAPI.beginSelfTest.path(), of: runner), read)
        }
        guard let desk = api.selfTests else { throw Self.withoutRunner }
        guard let test = desk.begin(wanted, on: runner.name.text) else { throw Self.busy(on: runner.name.text) }
        return Reply(test, read)
    }

    func listSelfTests(_ request: APIRequest) async throws(APIRefusal) -> Reply<SelfTestListDocument> {
        let isLocal: Bool = try RequestValues.isSet("local", request)
        let read: Reading<Setting> = try await setting(of: request)
        return Reply(isLocal ? SelfTestListDocument(tests: ownTests) : await list(read.document), read)
    }

    func cancelSelfTest(_ request: APIRequest) async throws(APIRefusal) -> Reply<SelfTestDocument> {
        let read: Reading<Setting> = try await setting(of: request)
        if let test = api.selfTests?.cancel() { return Reply(test, read) }
        let running: SelfTestDocument? = await list(read.document).tests.first(where: \.isRunning)
        guard let runner = read.document.servers.first(where: { $0.name.text == running?.server && $0.id != read.document.own }) else {
            throw Self.notRunning
        }
        return Reply(try await pass([], to: SelfTestAPI.cancelSelfTest.path(), of: runner), read)
    }

    func takeSelfTestStep(_ request: APIRequest, _ wanted: SelfTestStepRequest) async throws(APIRefusal) -> Reply<SelfTestStepDocument> {
        guard let step = SelfTestStepRequest.Step(rawValue: wanted.step) else {
            throw .badField("step", wanted.step, expected: "`look`, `stall` or `resume`")
        }
        guard let desk = api.selfTests else { throw Self.withoutRunner }
        guard case .server = try await callers.caller(of: request) else {
            throw APIRefusal(
                .forbidden, cause: "Only a server of the pool may send this request.", remedy: "Begin a self-test with `fence` instead.")
        }
        let read: Reading<Setting> = try await setting(of: request)
        var result: SelfTestStepDocument = try await desk.take(step, of: wanted.test)
        if let folder: String = wanted.folder { result.isShared = await desk.isShared(folder: folder) }
        return Reply(result, read)
    }

    // MARK: Other servers

    private var ownTests: [SelfTestDocument] { (api.selfTests?.last).map { [$0] } ?? [] }

    private func setting(of request: APIRequest) async throws(APIRefusal) -> Reading<Setting> {
        try await reads.look(request, .stale) { state, context throws(APIRefusal) in Setting(state, context) }
    }

    private func list(_ setting: Setting) async -> SelfTestListDocument {
        let path: String = SelfTestAPI.listSelfTests.path(query: ["local": "true"])
        var all: [SelfTestDocument] = ownTests
        var heard: Set<ServerID> = [setting.own]
        await withTaskGroup(of: (ServerID, SelfTestListDocument?).self) { group in
            for server in setting.servers where server.id != setting.own {
                group.addTask {
                    let answer: [UInt8]? = await self.api.monitoring.members?.read(path, from: MemberDocument(server))
                    let list: SelfTestListDocument? = Self.document(in: answer)
                    return (server.id, list)
                }
            }
            for await (server, list) in group {
                guard let list else { continue }
                all += list.tests
                heard.insert(server)
            }
        }
        var whole: SelfTestListDocument = SelfTestListDocument(
            tests: all.sorted { $0.isRunning == $1.isRunning ? $0.startedAt > $1.startedAt : $0.isRunning })
        let silent: [String] = setting.keepers.filter { !heard.contains($0.id) }.map(\.name.text).sorted()
        if !silent.isEmpty { whole.silentServers = silent }
        return whole
    }

    private func pass(_ body: [UInt8], to path: String, of server: Server) async throws(APIRefusal) -> SelfTestDocument {
        let answer: [UInt8]? = await api.monitoring.members?.post(body, to: path, of: MemberDocument(server))
        guard let test: SelfTestDocument = Self.document(in: answer) else {
            throw APIRefusal(
                .conflict, cause: "Server \(server.name) runs the self-tests, and has not confirmed the request.",
                remedy: Self.lookAtLast("Look whether a test is running, then repeat the request"))
        }
        return test
    }

    private static func document<Document: Decodable>(in answer: [UInt8]?) -> Document? {
        guard let answer else { return nil }
        do { return try APIJSON.decode(Document.self, from: Data(answer)) } catch { return nil }
    }

    // MARK: Refusals

    private static func check(_ wanted: SelfTestRequest) throws(APIRefusal) {
        let lists: [[String]] = [wanted.servers, wanted.repositories, wanted.networks, wanted.targets].map { $0 ?? [] }
        for list in lists { try RequestValues.check(list.count, "A list of a self-test can have", 0...SelfTestAPI.names, "names") }
        if wanted.noBackup == true, wanted.targets?.isEmpty == false {
            throw APIRefusal(.badRequest, cause: "`targets` cannot be combined with `noBackup`.", remedy: "Omit one of them.")
        }
        if wanted.fence != nil, lists.contains(where: { !$0.isEmpty }) || wanted.short == true || wanted.noBackup == true {
            throw APIRefusal(.badRequest, cause: "The test of fencing is a run of its own.", remedy: "Send only `fence`.")
        }
    }

    private static func check(_ wanted: SelfTestRequest, in state: PoolView) throws(APIRefusal) {
        for name in wanted.servers ?? [] { _ = try guestServer(name, in: state) }
        for name in wanted.repositories ?? [] { _ = try state.repository(atPath: name) }
        for name in wanted.networks ?? [] { _ = try state.network(atPath: name) }
        for name in wanted.targets ?? [] where !state.backupTargets.contains(where: { $0.name.text == name }) {
            throw APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackupTarget(name: try BackupHandlers.name(name))))
        }
        guard let name = wanted.fence else { return }
        let server: Server = try guestServer(name, in: state)
        if let machine = state.machines.first(where: { $0.placement?.server == server.id }) {
            throw APIRefusal(
                .conflict, cause: "The test resets server \(server.name), which runs virtual machines such as \"\(machine.name)\".",
                remedy: RemedyDocument(
                    text: "Evacuate the server, and end its maintenance. Then repeat the test.",
                    commandLine: """
                        Run `ovm server maintenance on \(server.name) --evacuate`, then `ovm server maintenance off \(server.name)`. Then \
                        repeat the test.
                        """))
        }
        if let down = state.activeServers.first(where: { !$0.isSessionOpen || !$0.isReachable }) {
            throw APIRefusal(
                .conflict, cause: "Server \(down.name) is down, and the test resets a server only in a complete pool.",
                remedy: "Bring that server back, then repeat the test.")
        }
    }

    private static func guestServer(_ name: String, in state: PoolView) throws(APIRefusal) -> Server {
        let server: Server = try state.server(atPath: name)
        guard server.name.text == name else { throw .badValue("server", name, expected: "the name of a server") }
        guard server.roles.contains(.virtualMachine) else {
            throw APIRefusal(.conflict, cause: "Server \(server.name) runs no virtual machines.", remedy: "Name another server.")
        }
        return server
    }

    static func busy(on server: String) -> APIRefusal {
        APIRefusal(
            .conflict, cause: "A self-test is running already, on server \(server).",
            remedy: RemedyDocument("Wait for its end, or cancel it", command: "pool self-test --cancel", action: "pool-self-test"))
    }

    static let notRunning: APIRefusal = APIRefusal(.conflict, cause: "No self-test is running.", remedy: lookAtLast("See the last result"))

    static let withoutRunner: APIRefusal = APIRefusal(
        .conflict, cause: "No server can run the self-test. A witness cannot, and neither can the server that the test resets.",
        remedy: "Start the agent of another server, or add a server to the pool.")

    private static func lookAtLast(_ advice: String) -> RemedyDocument {
        RemedyDocument(advice, command: "pool self-test --last", action: "pool-self-test")
    }
}
