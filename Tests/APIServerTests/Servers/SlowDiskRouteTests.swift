import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("A slow disk of a server")
struct SlowDiskRouteTests {
    @Test("the server's document has the time of a write, and an event says so (hazard L11)")
    func shows() async throws {
        let scene = try await Scene()
        var facts = Scene.facts(memory: 4_096)
        facts.slowWriteTime = .milliseconds(600)
        await scene.gateway.apply(.serverFacts(server: ServerID(1), session: SessionNumber(1), facts), .server(ServerID(1)))

        let alpha = try await scene.send("GET", "/v1/servers/alpha").document(ServerDocument.self)
        let beta = try await scene.send("GET", "/v1/servers/beta").document(ServerDocument.self)
        let last = await scene.gateway.state.events.events.last

        #expect(alpha.facts?.slowWriteMilliseconds == 600)
        #expect(beta.facts != nil && beta.facts?.slowWriteMilliseconds == nil)
        #expect(last?.message.includes(.slowWrites(milliseconds: 600)) == true)
    }
}
