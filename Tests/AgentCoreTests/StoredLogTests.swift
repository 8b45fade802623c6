import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("An agent with a long log on its disk")
struct StoredLogTests {
    /// Restarts the only server of a pool. It keeps one or two entries in memory.
    private static func restarted(_ former: AgentScene) throws -> AgentScene {
        var settings = AgentSettings()
        settings.raft.entriesInMemory = 1
        return try AgentScene(disk: former.disk, run: 2, settings: settings)
    }

    @Test("shows the state after the whole log at once, and then applies the log from the disk")
    func appliesFromDisk() throws {
        let former = try ReconciliationTests.serving()
        let last = former.core.state.appliedIndex
        var scene = try Self.restarted(former)
        let (shown, applied) = (scene.core.lookStale { $0.appliedIndex }, scene.core.state.appliedIndex)

        scene.elapse(.seconds(2))

        let state = scene.core.state
        #expect(shown == last && applied == .zero && scene.core.raft.entry(at: LogIndex(2)) == nil)
        #expect(state.appliedIndex > last && state.servers[ServerID(1)]?.session == SessionNumber(2))
        #expect(scene.core.lookStale { $0.appliedIndex } == state.appliedIndex)
    }

    @Test("shows no domain of the former boot in any step before its HELLO", arguments: [false, true])
    func hidesFormerDomains(wasBooted: Bool) throws {
        var former = try ReconciliationTests.serving()
        let machine = try former.startMachine()
        for state in [DomainState.paused, .running] {
            let operation = try #require(former.takeOperations().first)
            former.domains = [former.domain(machine, state)]
            former.step(.operationEnded(operation.id, .done))
            former.answerListings()
        }
        let last = former.core.state.appliedIndex
        var settings = AgentSettings()
        settings.raft.applyEntries = 1
        let boot = wasBooted ? UniqueIdentifier(high: 3, low: 4) : AgentScene.boot
        var scene = try AgentScene(disk: former.disk, run: 2, boot: boot, settings: settings)

        // The hypervisor lists nothing, so no HELLO follows.
        var shown = [scene.core.lookStale { $0.machines[machine]?.status }]
        var applied: Set<LogIndex> = []
        for _ in 0..<200 where scene.core.state.appliedIndex <= last {
            scene.time = max(scene.core.nextDeadline, scene.time + .milliseconds(1))
            scene.step(.timePassed)
            shown.append(scene.core.lookStale { $0.machines[machine]?.status })
            applied.insert(scene.core.state.appliedIndex)
        }

        #expect(applied.count > 2 && scene.core.state.appliedIndex > last)
        #expect(Set(shown) == [wasBooted ? .unknown : .running])
    }

    @Test("sends a committed entry from the disk to a server that asks for it")
    func sendsCommittedEntry() throws {
        var scene = try Self.restarted(try ReconciliationTests.serving())
        scene.elapse(.seconds(2))
        scene.effects = []

        scene.step(.received(.entryWanted(LogIndex(2)), from: ServerID(3)))

        let sent = scene.effects.compactMap { if case .send(.committedEntry(let entry), ServerID(3)) = $0 { entry } else { nil } }
        #expect(sent == [scene.disk.entries[1]])
    }
}
