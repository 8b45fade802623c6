import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

/// After a restart, an agent has the state of its last snapshot. Later entries are in its log, or only in the leader's log.
@Suite("An agent opens its session after it has applied what was committed at its start")
struct CatchUpTests {
    private static let boot = UniqueIdentifier(high: 3, low: 4)

    /// The disk of `scene`. A snapshot replaces the entries that `former` had applied.
    private static func compacted(_ scene: AgentScene, behind former: AgentScene) throws -> RaftStoredState {
        let index = former.core.state.appliedIndex
        let last = try #require(scene.disk.entries.first { $0.index == index })
        return RaftStoredState(
            hardState: scene.disk.hardState,
            stateSnapshot: StateSnapshot(index: index, term: last.term, configuration: RaftConfiguration(voters: [ServerID(1)]), data: [1]),
            entries: scene.disk.entries.filter { $0.index > index })
    }

    private static func hellos(_ scene: AgentScene) -> [ServerHello] {
        scene.effects.compactMap { effect in
            guard case .send(.forward(let entry), _) = effect, case .hello(let hello) = entry.command else { return nil }
            return hello
        }
    }

    @Test("a server that was rebooted after its snapshot keeps its machines when its agent restarts, and logs no error")
    func adoptsAfterBoot() throws {
        let former = try ReconciliationTests.serving()
        var booted = try AgentScene(disk: former.disk, run: 2, boot: Self.boot)
        booted.answerListings()
        booted.elapse(.seconds(2))
        let machine = try booted.startMachine()

        var restarted = try AgentScene(
            disk: try Self.compacted(booted, behind: former), run: 3, boot: Self.boot, coder: .init(state: former.core.state))
        restarted.domains = [restarted.domain(machine, .running)]
        restarted.answerListings()
        restarted.elapse(.seconds(5))

        let errors = restarted.effects.compactMap { if case .notice(.error, let sentence) = $0 { sentence } else { nil } }
        #expect(errors == [])
        #expect(restarted.core.state.servers[ServerID(1)]?.session == SessionNumber(3))
        #expect(try restarted.machine(machine).status == .running)
        #expect(restarted.takeOperations().isEmpty)
    }

    @Test("a follower asks the leader for the commit index, and sends no HELLO before it has applied the log up to there")
    func followerWaitsForLog() throws {
        let alone = try ReconciliationTests.serving()
        let voters = RaftEntry(
            index: LogIndex(1), term: Term(1), content: .configuration(RaftConfiguration(voters: [ServerID(1), ServerID(2)])), size: 1)
        let disk = RaftStoredState(
            hardState: RaftHardState(term: Term(9), votedFor: nil), stateSnapshot: nil, entries: [voters] + alone.disk.entries.dropFirst())
        let last = try #require(disk.entries.last)
        var scene = try AgentScene(disk: disk, run: 2)
        scene.answerListings()
        func hear(_ body: RaftMessageBody) {
            scene.step(.received(.raft(RaftMessage(term: Term(9), body: body)), from: ServerID(2)))
        }
        func elapseUnderLeader() {
            for _ in 0..<4 {
                hear(.heartbeat(commit: .zero, round: 1))
                scene.elapse(.milliseconds(100))
            }
        }

        // Only the foundation of the pool is known to be committed. At that point, this server has no session.
        hear(.append(previousIndex: last.index, previousTerm: last.term, entries: [], commit: LogIndex(2)))
        elapseUnderLeader()
        let asked = scene.effects.compactMap { effect -> UInt64? in
            guard case .send(.raft(let message), ServerID(2)) = effect, case .readIndexRequest(let context) = message.body else {
                return nil
            }
            return context
        }
        hear(.readIndexAnswer(context: try #require(asked.first), index: last.index))
        elapseUnderLeader()
        let early = Self.hellos(scene)
        hear(.append(previousIndex: last.index, previousTerm: last.term, entries: [], commit: last.index))
        elapseUnderLeader()

        #expect(early == [])
        #expect(Self.hellos(scene).map(\.session) == [SessionNumber(2)])
    }
}
