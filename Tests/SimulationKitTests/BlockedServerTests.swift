import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@testable import SimulationKit

@Suite("A server whose agent answers but cannot open a session")
struct BlockedServerTests {
    @Test("can be declared dead only after it has become silent")
    func needsSilence() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let master = try scene.theMaster()
        let server = try #require(scene.serversInOrder.first { $0.id != master.id })
        let id = server.id
        let restorer = DomainRestorer(name: "xendomains", switchOffCommand: "systemctl mask xendomains")
        scene.crash(server)
        scene.restart(id)
        scene.queueInput(.domainRestorerRead(restorer), for: server, after: 0)
        scene.expect(within: 10_000) { $0.state.servers[id]?.obstacle != nil }

        scene.advance(milliseconds: 5_000)
        scene.submit(.declareDead(server: id, session: try #require(scene.state.servers[id]).session), to: master)
        scene.advance(milliseconds: 2_000)
        #expect(scene.state.servers[id]?.death == nil && scene.state.servers[id]?.isReachable == true)

        scene.cutPower(server)
        scene.advance(milliseconds: 5_000)
        scene.declareDead(id)
        scene.expect(within: 5_000) { $0.state.servers[id]?.death != nil }
    }
}
