import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("An agent on the wrong hardware does nothing")
struct HardwareTests {
    /// A server that is bound to hardware 5.
    private static func bound() throws -> AgentScene {
        var scene = try AgentScene(disk: try AgentScene().disk, run: 2, hardware: 5)
        scene.answerListings()
        scene.elapse(.seconds(2))
        try #require(scene.core.state.servers[ServerID(1)]?.hardware == UniqueIdentifier(high: 4, low: 5))
        return scene
    }

    @Test("an agent on a copied disk halts before it connects or votes, and says what to do", arguments: [nil, 6] as [UInt64?])
    func haltsOnCopiedDisk(hardware: UInt64?) throws {
        let disk = try Self.bound().disk

        var copy = try AgentScene(disk: disk, run: 3, hardware: hardware)
        let began = copy.effects.count
        copy.step(.peerConnected(ServerID(1)))
        copy.elapse(.seconds(5))

        #expect(copy.core.isHalted)
        #expect(copy.effects.count == 1 && began == 1)
        #expect(copy.halts.first?.includes(.hardwareChanged) == true)
        #expect(copy.disk.hardState == disk.hardState && copy.disk.entries == disk.entries)
    }

    @Test("the next run on the same hardware continues, also after a reboot")
    func goesOnOnItsOwn() throws {
        var next = try AgentScene(disk: try Self.bound().disk, run: 3, boot: UniqueIdentifier(high: 3, low: 4), hardware: 5)
        next.answerListings()
        next.elapse(.seconds(2))

        #expect(next.halts.isEmpty)
        #expect(next.core.state.servers[ServerID(1)]?.run == UniqueIdentifier(high: 9, low: 3))
    }

    @Test("an agent halts when the log binds its server to other hardware")
    func haltsWhenTheLogSaysSo() throws {
        var scene = try ReconciliationTests.serving()
        let hello = ServerHello(
            server: ServerID(1), session: SessionNumber(2), boot: AgentScene.boot, run: UniqueIdentifier(high: 9, low: 7),
            storage: AgentScene.storage, hardware: UniqueIdentifier(high: 4, low: 5), formatVersion: 1, agentVersion: "test",
            facts: AgentScene.facts)

        scene.step(.submit(ClientRequestID(99), .hello(hello), principal: .server(ServerID(1)), reason: "", idempotency: nil))
        scene.elapse(.seconds(2))

        #expect(scene.halts.count == 1)
        #expect(scene.halts.first?.includes(.hardwareChanged) == true)
    }
}
