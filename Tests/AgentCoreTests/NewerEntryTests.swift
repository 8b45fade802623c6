import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("An entry that a newer agent wrote")
struct NewerEntryTests {
    private static let next = LogIndex(3)

    /// A follower of server 2 with two entries, in a pool of three voters.
    private static func follower() throws -> AgentScene {
        let founding = try AgentScene().disk.entries[1]
        let configuration = RaftEntry(
            index: LogIndex(1), term: Term(1), content: .configuration(RaftConfiguration(voters: [ServerID(1), ServerID(2), ServerID(3)])),
            size: 1)
        let disk = RaftStoredState(
            hardState: RaftHardState(term: Term(5), votedFor: nil), stateSnapshot: nil, entries: [configuration, founding])
        var scene = try AgentScene(disk: disk, run: 2)
        scene.step(.received(.raft(RaftMessage(term: Term(5), body: .heartbeat(commit: .zero, round: 1))), from: ServerID(2)))
        scene.effects = []
        return scene
    }

    /// An append with an unreadable entry 3, as the agent receives it: the same message without that entry.
    private static func append(commit: UInt64, term: UInt64 = 5) -> PeerMessage {
        let readable = RaftMessage(
            term: Term(term), body: .append(previousIndex: LogIndex(2), previousTerm: Term(1), entries: [], commit: LogIndex(commit)))
        return .newerEntries(readable: readable, cause: "It is new.")
    }

    private static func asked(_ scene: AgentScene) -> [ServerID] {
        scene.effects.compactMap { if case .send(.entryWanted(next), let voter) = $0 { voter } else { nil } }
    }

    @Test("does not end this agent before it is committed, and the agent acknowledges the entries before it")
    func followsOn() throws {
        var scene = try Self.follower()

        scene.step(.received(Self.append(commit: 2), from: ServerID(2)))
        scene.step(.received(Self.append(commit: 2), from: ServerID(2)))

        #expect(scene.halts == [] && Self.asked(scene) == [])
        let errors = scene.effects.filter { if case .notice(.error, _) = $0 { true } else { false } }
        #expect(errors.count == 1)
        #expect(scene.core.state.appliedIndex == LogIndex(2))
        let answers = scene.effects.compactMap { effect -> RaftMessageBody? in
            if case .send(.raft(let message), ServerID(2)) = effect { message.body } else { nil }
        }
        #expect(answers.first == .appendAccepted(matchIndex: LogIndex(2)))
    }

    @Test("ends this agent when a majority of the voters has sent it as committed")
    func endsAfterMajority() throws {
        var scene = try Self.follower()

        scene.step(.received(Self.append(commit: 3), from: ServerID(2)))
        let asked = Self.asked(scene)
        for _ in 0..<2 { scene.step(.received(.newerCommittedEntry(Self.next), from: ServerID(2))) }
        let byOne = scene.halts
        scene.step(.received(.newerCommittedEntry(Self.next), from: ServerID(3)))

        #expect(asked == [ServerID(2), ServerID(3)])
        #expect(byOne == [])
        #expect(scene.halts.count == 1)
        #expect(scene.halts.first?.includes(.agentTooOld(cause: "It is new.")) == true)
    }

    @Test("is ignored if it comes from a server that does not lead, or if this agent has not asked for it")
    func ignoresOthers() throws {
        var scene = try Self.follower()

        scene.step(.received(Self.append(commit: 3, term: 4), from: ServerID(3)))
        scene.step(.received(Self.append(commit: 3), from: ServerID(3)))
        for voter in [2, 3] as [UInt64] { scene.step(.received(.newerCommittedEntry(Self.next), from: ServerID(voter))) }

        #expect(scene.halts == [] && Self.asked(scene) == [])
    }

    @Test("is sent to another server only after it is committed")
    func showsCommitted() throws {
        var scene = try AgentScene()
        scene.elapse(.seconds(1))
        let last = scene.core.raft.commitIndex
        scene.effects = []

        scene.step(.received(.entryWanted(last), from: ServerID(1)))
        scene.step(.received(.entryWanted(last.next), from: ServerID(1)))

        let shown = scene.effects.compactMap { if case .send(.committedEntry(let entry), _) = $0 { entry.index } else { nil } }
        #expect(shown == [last])
    }
}
