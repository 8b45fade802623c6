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
        scene.expect(within: 10_000) { $0.state.servers[id]?.blockedReason != nil }

        scene.advance(milliseconds: 5_000)
        scene.submit(.declareDead(server: id, session: try #require(scene.state.servers[id]).session), to: master)
        scene.advance(milliseconds: 2_000)
        #expect(scene.state.servers[id]?.death == nil && scene.state.servers[id]?.isReachable == true)

        scene.cutPower(server)
        scene.advance(milliseconds: 5_000)
        scene.declareDead(id)
        scene.expect(within: 5_000) { $0.state.servers[id]?.death != nil }
    }

    @Test("cannot be declared dead while its hypervisor hangs, although the log shows no sign of life", arguments: [false, true])
    func refusesHeardAgent(throughOther: Bool) throws {
        let scene = PoolSimulation.scene(servers: 3)
        let master = try scene.theMaster()
        let others = scene.serversInOrder.filter { $0.id != master.id }
        let (server, id) = (others[0], others[0].id)
        scene.crash(server)
        scene.expect(within: 10_000) { $0.state.servers[id]?.isReachable == false }
        server.hostReadyAt = scene.now + 60_000_000_000
        scene.restart(id)
        scene.advance(milliseconds: 2_000)

        scene.submit(
            .declareDead(server: id, session: try #require(scene.state.servers[id]).session), to: throughOther ? others[1] : master)
        scene.advance(milliseconds: 2_000)

        #expect(scene.state.servers[id]?.death == nil && scene.state.servers[id]?.isReachable == false)
    }

    @Test("a storage task may wait if the only server outside maintenance has no session")
    func waitsWithoutSession() throws {
        let scene = PoolSimulation.scene(servers: 3)
        let master = try scene.theMaster()
        let stopped = try #require(scene.serversInOrder.first { $0.id != master.id })
        scene.stop(stopped)
        for server in scene.serversInOrder where server.id != stopped.id {
            scene.submit(.maintenance(server: server.id, isOn: true), to: master)
        }
        scene.expect(within: 5_000) { $0.state.servers[stopped.id]?.isSessionOpen == false }
        let place = RepositoryPlace(kind: .folder, location: "/OVS/other", identity: UniqueIdentifier(high: 7, low: 7))
        scene.submit(
            .addRepository(RepositoryDefinition(name: try #require(RepositoryName("other")), place: place, server: nil)), to: master)
        scene.expect(within: 100) { !$0.state.storageJobs.isEmpty }

        #expect(scene.checks.unsettledStorage(scene.storage) == nil)
    }
}
