import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("An agent knows which servers to connect to")
struct PeerTests {
    private static func peer(_ number: UInt64) throws -> PeerDescription {
        PeerDescription(
            server: ServerID(number), name: try #require(ServerName("server\(number)")), address: "127.0.0.1:\(number)",
            key: try AgentScene.digest(8))
    }

    private func lists(_ scene: AgentScene) -> [[PeerDescription]] {
        scene.effects.compactMap { if case .peersChanged(let peers) = $0 { peers } else { nil } }
    }

    private func told(_ scene: AgentScene) -> [PeerMessage] {
        scene.effects.compactMap { effect in
            guard case .send(let message, ServerID(2)) = effect, case .members = message else { return nil }
            return message
        }
    }

    @Test("a server that asks for the members receives them if its log is behind")
    func tellsMembers() throws {
        var scene = try ReconciliationTests.serving()
        scene.step(.received(.members([try Self.peer(2), try Self.peer(3)], index: LogIndex(1_000)), from: ServerID(2)))
        scene.effects = []
        let last = try #require(scene.disk.entries.last)

        scene.step(.received(.membersWanted(lastIndex: last.index, lastTerm: last.term), from: ServerID(2)))
        let whenLevel = told(scene)
        scene.step(.received(.membersWanted(lastIndex: last.index.previous, lastTerm: last.term), from: ServerID(2)))

        #expect(whenLevel == [])
        #expect(told(scene) == [.members([try Self.peer(2), try Self.peer(3)], index: last.index)])
    }

    @Test("an agent passes a message on once, and only to a member that it can reach itself")
    func passesOn() throws {
        func sent(_ scene: AgentScene, to server: ServerID) -> [PeerMessage] {
            scene.effects.compactMap { if case .send(let message, server) = $0 { message } else { nil } }
        }
        var scene = try ReconciliationTests.serving()
        scene.step(.received(.members([try Self.peer(2), try Self.peer(3)], index: LogIndex(1_000)), from: ServerID(2)))
        scene.effects = []

        scene.step(.received(.relay(.progressWanted, to: ServerID(3)), from: ServerID(2)))
        // Neither a relayed message nor a vote is passed on, and nothing goes to a stranger.
        scene.step(.received(.relay(.relayed(.progressWanted, from: ServerID(4)), to: ServerID(3)), from: ServerID(2)))
        scene.step(.received(.relay(.clock(.zero), to: ServerID(3)), from: ServerID(2)))
        scene.step(.received(.relay(.progressWanted, to: ServerID(4)), from: ServerID(2)))
        scene.step(.peerUnreachable(ServerID(3)))
        scene.step(.received(.relay(.progressWanted, to: ServerID(3)), from: ServerID(2)))

        #expect(sent(scene, to: ServerID(3)) == [.relayed(.progressWanted, from: ServerID(2))])
        #expect(sent(scene, to: ServerID(4)).isEmpty)
    }

    @Test("an agent asks its peers for the members only while it knows no leader")
    func asksForMembers() throws {
        func asked(_ scene: AgentScene) -> Bool {
            scene.effects.contains { if case .send(.membersWanted, ServerID(2)) = $0 { true } else { false } }
        }
        var master = try ReconciliationTests.serving()
        master.step(.received(.members([try Self.peer(2)], index: LogIndex(1_000)), from: ServerID(2)))
        let founding = try #require(master.disk.entries.first)
        let learner = RaftEntry(
            index: founding.index, term: founding.term,
            content: .configuration(RaftConfiguration(voters: [ServerID(2)], learners: [ServerID(1)])), size: 1)
        let stored = RaftStoredState(
            hardState: master.disk.hardState, stateSnapshot: nil, entries: [learner] + master.disk.entries.dropFirst())
        var lost = try AgentScene(disk: stored, run: 2)
        lost.step(.received(.members([try Self.peer(2)], index: LogIndex(1_000)), from: ServerID(2)))

        master.elapse(.seconds(1))
        lost.elapse(.seconds(1))

        #expect(!asked(master) && asked(lost))
    }

    @Test("an agent connects to a server from another member's list, until its own log has reached the index of that list")
    func learnsMembers() throws {
        var scene = try ReconciliationTests.serving()
        scene.effects = []
        let ahead = try #require(scene.disk.entries.last).index.next

        scene.step(.received(.members([try Self.peer(1), try Self.peer(3)], index: ahead), from: ServerID(2)))
        let known = lists(scene)
        scene.step(.received(.members([try Self.peer(4)], index: ahead.previous), from: ServerID(2)))
        let afterAnOlderList = lists(scene)
        _ = try scene.submit(.deleteMachine(VirtualMachineID(9)))
        scene.step(.received(.members([], index: ahead), from: ServerID(2)))

        #expect(known == [[try Self.peer(3)]])
        #expect(afterAnOlderList == known)
        #expect(lists(scene).last == [])
    }

    @Test("a list with an index that the log never reaches expires after a minute, and hides no other member's list")
    func forgetsMembers() throws {
        var scene = try ReconciliationTests.serving()
        scene.effects = []

        scene.step(.received(.members([try Self.peer(3)], index: LogIndex(1 << 61)), from: ServerID(2)))
        scene.step(.received(.members([try Self.peer(4)], index: LogIndex(5_000)), from: ServerID(5)))
        let both = lists(scene).last
        scene.elapse(.seconds(59))
        let within = lists(scene).last
        scene.elapse(.seconds(2))

        #expect(both == [try Self.peer(3), try Self.peer(4)])
        #expect(within == both)
        #expect(lists(scene).last == [])
    }

    /// A server with a wrong key, under a number that another server has or had.
    private static func impostor(_ number: UInt64) throws -> PeerDescription {
        let peer = try peer(number)
        return PeerDescription(server: peer.server, name: peer.name, address: peer.address, key: try AgentScene.digest(9))
    }

    @Test("another member's list adds servers, but it changes no known key and brings back no removed server")
    func keepsKnownKeys() throws {
        let list = PeerMessage.members([try Self.impostor(2), try Self.peer(3)], index: LogIndex(1_000))
        var present = try Self.serving(then: { [.command($0)] })
        var removed = try Self.serving(then: { [.command($0), .command(Self.removal)] })
        present.elapse(.seconds(2))
        removed.elapse(.seconds(2))

        present.step(.received(list, from: ServerID(2)))
        removed.step(.received(list, from: ServerID(2)))

        #expect(lists(present).last == [try Self.peer(2), try Self.peer(3)])
        #expect(lists(removed).last == [try Self.peer(3)])
    }

    @Test("an agent connects at once to a member whose join is stored but not committed")
    func connectsWithStoredMember() throws {
        var scene = try ReconciliationTests.serving()
        let join = try Self.join(in: &scene)
        let last = try #require(scene.disk.entries.last)
        let contents: [RaftEntryContent] = [
            .command(join), .configuration(RaftConfiguration(voters: [ServerID(1), ServerID(2)])),
        ]
        let entries = contents.enumerated().map { position, content in
            RaftEntry(index: last.index.advanced(by: position + 1), term: Term(50), content: content, size: 100)
        }

        let append = RaftMessage(
            term: Term(50),
            body: .append(previousIndex: last.index, previousTerm: last.term, entries: entries, commit: last.index))
        scene.step(.received(.raft(append), from: ServerID(3)))

        #expect(scene.core.state.servers[ServerID(2)] == nil)
        #expect(lists(scene).last == [try Self.peer(2)])
    }

    @Test("a server that has known no leader for 5 minutes reports that once, and names the instructions")
    func reportsIsolation() throws {
        let configuration = RaftConfiguration(voters: [ServerID(1), ServerID(2)])
        var scene = try Self.serving(then: { [.command($0), .configuration(configuration)] })
        func reports() -> [Message] {
            scene.effects.compactMap { effect in
                guard case .notice(.warning, let sentence) = effect, sentence.includes(.noMasterFound) else { return nil }
                return sentence
            }
        }

        scene.elapse(.seconds(299))
        let early = reports()
        scene.elapse(.seconds(60))

        #expect(early == [])
        #expect(reports().count == 1)
        #expect(reports().first?["server"] != nil)
    }

    @Test("an agent connects to a server whose removal is stored but not committed, while that server has a vote")
    func connectsWithVoterWhoseRemovalIsOpen() throws {
        func restarted(voters: [UInt64]) throws -> AgentScene {
            try Self.serving(then: { join in
                [
                    .command(join), .configuration(RaftConfiguration(voters: [ServerID(1), ServerID(2)])), .command(Self.removal),
                    .configuration(RaftConfiguration(voters: voters.map { ServerID($0) })),
                ]
            })
        }

        let needed = try restarted(voters: [1, 2])
        let unneeded = try restarted(voters: [1])

        #expect(lists(needed).first == [try Self.peer(2)])
        #expect(lists(unneeded).first == [])
    }

    private static let removal = PoolEntry(
        command: .removeServer(ServerID(2)), principal: AgentScene.admin, proposedAt: PoolTime(milliseconds: 1_002))

    /// The command that joins server 2, with a token of the scene's pool.
    private static func join(in scene: inout AgentScene) throws -> PoolEntry {
        let token = JoinToken(secret: try AgentScene.digest(9), roles: .all, lifetimeMilliseconds: 3_600_000)
        guard case .done(.token(let tokenID)) = try scene.submit(.createToken(token)) else { throw AgentScene.NoAnswer() }
        let newcomer = NewServer(
            name: try #require(ServerName("server2")), peerAddress: "127.0.0.1:2", apiAddress: "127.0.0.1:3", roles: .all,
            key: try AgentScene.digest(8), storage: UniqueIdentifier(high: 2, low: 8))
        return PoolEntry(
            command: .join(JoinRequest(token: tokenID, secret: try AgentScene.digest(9), server: newcomer)), principal: .joiner(tokenID),
            proposedAt: PoolTime(milliseconds: 1_001))
    }

    /// An agent that starts again with more entries in its log. `contents` makes these from the command that joins server 2.
    private static func serving(then contents: (PoolEntry) -> [RaftEntryContent]) throws -> AgentScene {
        var master = try ReconciliationTests.serving()
        let join = try join(in: &master)
        let last = try #require(master.disk.entries.last)
        let entries = contents(join).enumerated().map { position, content in
            RaftEntry(index: last.index.advanced(by: position + 1), term: last.term, content: content, size: 100)
        }
        return try AgentScene(
            disk: RaftStoredState(hardState: master.disk.hardState, stateSnapshot: nil, entries: master.disk.entries + entries), run: 2)
    }
}
