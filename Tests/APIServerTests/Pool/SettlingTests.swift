import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Answers that wait for the servers", .timeLimit(.minutes(5))) struct SettlingTests {
    private static let network = #"{"name": "db", "kind": "private"}"#
    private static let ready = NetworkBridge(name: "db", cards: [], isNetwork: true)

    private func report(_ bridges: [NetworkBridge], faults: [NetworkFault] = [], of number: UInt64, _ scene: Scene) async throws {
        let server = try #require(await scene.gateway.state.servers[ServerID(number)])
        let facts = try #require(server.facts)
        let offered = facts.offering(facts.bridges.filter { !$0.isNetwork } + bridges, except: faults)
        await scene.gateway.apply(.serverFacts(server: server.id, session: server.session, offered), .server(server.id))
    }

    /// Returns when this number of waits has begun.
    private func awaitWaits(_ count: Int, _ scene: Scene) async {
        while !Task.isCancelled, await scene.gateway.watcherCount < count { await Task.yield() }
    }

    @Test("a new network is answered when each server has made it, or has named its obstacle")
    func newNetwork() async throws {
        let scene = try await Scene(format: 2, settleTimeout: .seconds(3_600))
        let fault = NetworkFault(network: try #require(NetworkName("db")), cause: "The kernel lacks VXLAN.")

        let request = Task { try await scene.send("POST", "/v1/networks", Self.network) }
        await awaitWaits(2, scene)
        try await report([Self.ready], of: 1, scene)
        try await report([], faults: [fault], of: 2, scene)

        let answer = try await request.value
        #expect(answer.status == 201)
        #expect(try answer.document(NetworkDocument.self).servers.map(\.status) == ["ready", "failed"])
    }

    @Test("a server that reports nothing in time stays pending")
    func slowServer() async throws {
        let answer = try await Scene(format: 2).send("POST", "/v1/networks", Self.network)

        #expect(try answer.document(NetworkDocument.self).servers.map(\.status) == ["pending", "pending"])
    }

    @Test("the reports about a deleted network do not count for a new one with its name")
    func sameName() async throws {
        let scene = try await Scene(format: 2, settleTimeout: .seconds(3_600))
        for number in [1, 2] as [UInt64] { try await report([Self.ready], of: number, scene) }
        let fault = NetworkFault(network: try #require(NetworkName("db")), cause: "The kernel lacks VXLAN.")

        let request = Task { try await scene.send("POST", "/v1/networks", Self.network) }
        await awaitWaits(1, scene)
        for number in [1, 2] as [UInt64] { try await report([], of: number, scene) }
        await awaitWaits(2, scene)
        for number in [1, 2] as [UInt64] { try await report([], faults: [fault], of: number, scene) }

        #expect(try await request.value.document(NetworkDocument.self).servers.map(\.status) == ["failed", "failed"])
    }

    /// Lets a server report about the mark of the repository `main`.
    private func report(_ finding: (RepositoryMark) -> MarkReport.Finding, of number: UInt64, _ scene: Scene) async throws {
        let state = await scene.gateway.state
        let main = try #require(state.repositories.values.first { $0.name.text == "main" })
        let mark = RepositoryMark(server: ServerID(number), serial: 1, index: state.appliedIndex, time: .zero)
        let report = MarkReport(server: ServerID(number), session: SessionNumber(1), recorded: main.mark, finding(mark))
        await scene.gateway.apply(.repository(.numbered(main.id), .marked(report)), .server(ServerID(number)))
    }

    /// Server beta sees an old copy of `main`.
    private func sceneWithOldCopy(settleTimeout: Duration) async throws -> Scene {
        let scene = try await StorageScene(Scene(format: 2, settleTimeout: settleTimeout)).scene
        try await report({ .renewed($0) }, of: 1, scene)
        try await report({ _ in .old(writtenAt: .zero) }, of: 2, scene)
        return scene
    }

    @Test("an accepted copy is answered when its server has marked it")
    func markedCopy() async throws {
        let scene = try await sceneWithOldCopy(settleTimeout: .seconds(3_600))

        let request = Task { try await scene.send("POST", "/v1/repositories/main/accept", #"{"server": "beta"}"#) }
        await awaitWaits(1, scene)
        try await report({ .renewed($0) }, of: 2, scene)

        #expect(try await request.value.document(AcceptedStorageDocument.self).copy?.server == "beta")
    }

    @Test("an accepted copy that gets no mark is no success")
    func unmarkedCopy() async throws {
        let scene = try await sceneWithOldCopy(settleTimeout: .zero)

        let answer = try await scene.send("POST", "/v1/repositories/main/accept", #"{"server": "beta"}"#)

        #expect(answer.status == 409 && answer.text.contains("has not written its mark"), "\(answer.text)")
    }
}
