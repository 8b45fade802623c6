import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("The failed checks of a server")
struct FailedCheckRouteTests {
    @Test("the server and the pool show each failed check with its fix, also one of a newer agent")
    func shows() async throws {
        let scene = try await Scene()
        var facts = Scene.facts(memory: 4_096)
        facts.failedChecks = FailedChecks(codes: ["no-bridge", "a-future-code"])
        await scene.gateway.apply(.serverFacts(server: ServerID(1), session: SessionNumber(1), facts), .server(ServerID(1)))

        let alpha = try await scene.send("GET", "/v1/servers/alpha").document(ServerDocument.self)
        let beta = try await scene.send("GET", "/v1/servers/beta").document(ServerDocument.self)
        let alerts = try await scene.troubles()

        #expect(alpha.failedChecks?.map(\.code) == ["a-future-code", "no-bridge"] && beta.failedChecks == nil)
        #expect(alerts.count == 2 && alerts.last?.whole.hasSuffix(ServerFault.noBridge.remedy) == true)
    }
}
