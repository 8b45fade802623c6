import RaftCore
import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("An agent replaces the pool's certificate authority")
struct AuthorityTests {
    private func requests(_ scene: AgentScene) -> Int {
        scene.effects.count { if case .makeAuthority = $0 { true } else { false } }
    }

    private func used(_ scene: AgentScene) -> [PoolAuthority] {
        scene.effects.compactMap { if case .useAuthority(let authority) = $0 { authority } else { nil } }
    }

    @Test("the master requests a new authority, commits it and uses it, also after a restart")
    func replaces() throws {
        var scene = try ReconciliationTests.serving()
        let next = PoolAuthority(key: try AgentScene.digest(70), certificate: [1], privateKey: [2])
        let before = requests(scene)

        scene.step(.authorityMade(next))
        let unasked = used(scene)
        _ = try scene.submit(.rotateAuthority)
        scene.elapse(.seconds(1))
        let asked = requests(scene)
        scene.step(.authorityMade(next))
        var restarted = try AgentScene(disk: scene.disk, run: 2)
        restarted.elapse(.seconds(2))

        #expect(before == 0 && unasked == [] && asked > 0)
        #expect(used(scene) == [next] && used(restarted) == [next])
        #expect(scene.core.state.authority.wantedSince == nil)
    }

    @Test("during a long replay, an agent does not use an authority that was replaced later")
    func skipsReplaced() throws {
        var scene = try ReconciliationTests.serving()
        let authorities = try [70, 71].map { PoolAuthority(key: try AgentScene.digest($0), certificate: [1], privateKey: [2]) }
        for authority in authorities {
            _ = try scene.submit(.rotateAuthority)
            scene.elapse(.seconds(1))
            scene.step(.authorityMade(authority))
        }
        var settings = AgentSettings()
        (settings.raft.entriesInMemory, settings.raft.applyEntries) = (1, 1)

        var restarted = try AgentScene(disk: scene.disk, run: 2, settings: settings)
        restarted.elapse(.seconds(2))

        let pieces = restarted.effects.count { if case .applied = $0 { true } else { false } }
        #expect(used(scene) == authorities && used(restarted) == [authorities[1]])
        #expect(pieces >= scene.disk.entries.count, "entries from the disk are applied in pieces too")
    }
}
