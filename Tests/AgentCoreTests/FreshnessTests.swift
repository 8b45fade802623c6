import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("The age of a state is the time since its server was known to have the newest one")
struct FreshnessTests {
    private static let founding = [ServerID(1), ServerID(2)]

    /// The log of a pool whose second voter, server 2, can lead.
    private static func disk() throws -> RaftStoredState {
        let alone = try ReconciliationTests.serving()
        let voters = RaftEntry(
            index: LogIndex(1), term: Term(1), content: .configuration(RaftConfiguration(voters: founding)), size: 1)
        return RaftStoredState(
            hardState: RaftHardState(term: Term(9), votedFor: nil), stateSnapshot: nil, entries: [voters] + alone.disk.entries.dropFirst())
    }

    /// Reads without a question to the leader, and returns the age of the answer.
    private static func age(of scene: inout AgentScene) -> Duration? {
        scene.step(.read(ClientRequestID(700), .stale))
        for case .answerRead(ClientRequestID(700), .ready(let age)) in scene.effects.reversed() { return age }
        return nil
    }

    /// Gives the agent a message of server 2, the leader of term 9.
    private static func hear(_ body: RaftMessageBody, in scene: inout AgentScene) {
        scene.step(.received(.raft(RaftMessage(term: Term(9), body: body)), from: ServerID(2)))
    }

    /// Lets `tenths` of a second pass. Server 2 sends heartbeats, and answers each request for a read index.
    private static func follow(_ scene: inout AgentScene, tenths: Int, committed: LogIndex) {
        for _ in 0..<tenths {
            hear(.heartbeat(commit: committed, round: 1), in: &scene)
            scene.elapse(.milliseconds(100))
            var asked: [UInt64] = []
            scene.effects.removeAll { effect in
                guard case .send(.raft(let message), ServerID(2)) = effect, case .readIndexRequest(let context) = message.body else {
                    return false
                }
                asked.append(context)
                return true
            }
            for context in asked { hear(.readIndexAnswer(context: context, index: committed), in: &scene) }
        }
    }

    @Test("a master has the newest state, although nobody reads")
    func master() throws {
        var scene = try ReconciliationTests.serving()

        scene.elapse(.seconds(60))
        let age = Self.age(of: &scene)

        #expect(try #require(age) <= .milliseconds(300))
    }

    @Test("a server has the newest state while it follows a master, and from then on its state gets older, although nobody reads")
    func follower() throws {
        let disk = try Self.disk()
        let last = try #require(disk.entries.last)
        var scene = try AgentScene(disk: disk, run: 2)
        scene.answerListings()
        Self.hear(.append(previousIndex: last.index, previousTerm: last.term, entries: [], commit: last.index), in: &scene)

        Self.follow(&scene, tenths: 50, committed: last.index)
        let following = Self.age(of: &scene)
        scene.elapse(.seconds(42))
        let alone = Self.age(of: &scene)

        #expect(try #require(following) <= .milliseconds(1_500))
        #expect(try #require(alone) == #require(following) + .seconds(42))
    }

    @Test("a server without a master soon refuses a read that needs the newest state")
    func refusesSoon() throws {
        var scene = try AgentScene(disk: try Self.disk(), run: 2)
        scene.elapse(.seconds(10))
        let begin = scene.time

        scene.step(.read(ClientRequestID(1), .linearizable))
        func isRefused() -> Bool {
            scene.effects.contains { if case .answerRead(ClientRequestID(1), .refused) = $0 { true } else { false } }
        }
        while !isRefused(), scene.time - begin < .seconds(20) { scene.elapse(.milliseconds(50)) }

        #expect(scene.time - begin <= .seconds(1))
    }

    /// The log of a pool with three voters, whose sessions are open.
    private static func diskOfThree() throws -> RaftStoredState {
        let founded = try AgentScene().disk
        var commands: [(PoolCommand, Principal)] = []
        for number in [2, 3] as [UInt64] {
            let server = ServerID(number)
            let secret = try AgentScene.digest(9)
            let storage = UniqueIdentifier(high: 7, low: number)
            let newcomer = NewServer(
                name: try #require(ServerName("server\(number)")), peerAddress: "127.0.0.\(number):1", apiAddress: "127.0.0.\(number):2",
                roles: .all, key: try AgentScene.digest(UInt8(number) + 10), storage: storage)
            let token = TokenID(UInt64(commands.count + 3))
            let hello = ServerHello(
                server: server, session: SessionNumber(1), boot: UniqueIdentifier(high: 8, low: number),
                run: UniqueIdentifier(high: 9, low: number), storage: storage, formatVersion: 1, agentVersion: "test",
                facts: AgentScene.facts)
            commands += [
                (.createToken(JoinToken(secret: secret, roles: .all, lifetimeMilliseconds: 60_000)), AgentScene.admin),
                (.join(JoinRequest(token: token, secret: secret, server: newcomer)), .joiner(token)), (.hello(hello), .server(server)),
            ]
        }
        let voters = RaftConfiguration(voters: [ServerID(1), ServerID(2), ServerID(3)])
        let contents: [RaftEntryContent] =
            [.configuration(voters), founded.entries[1].content]
            + commands.map { .command(PoolEntry(command: $0, principal: $1, proposedAt: PoolTime(milliseconds: 2))) }
        let entries = contents.enumerated().map { position, content in
            RaftEntry(index: LogIndex(UInt64(position + 1)), term: Term(1), content: content, size: 100)
        }
        return RaftStoredState(hardState: founded.hardState, stateSnapshot: nil, entries: entries)
    }

    @Test("without a master, clients see that a silent server is unreachable; a master alone decides that for the pool")
    func showsSilentServers() throws {
        var scene = try AgentScene(disk: try Self.diskOfThree(), run: 2)
        func reachable() -> [Bool] { scene.core.lookStale { $0.activeServers.filter { $0.id != ServerID(1) }.map(\.isReachable) } }

        let early = reachable()
        for _ in 0..<10 {
            scene.elapse(.milliseconds(500))
            scene.step(.received(.clock(.zero), from: ServerID(2)))
        }
        let late = reachable()
        let last = try #require(scene.disk.entries.last)
        Self.hear(.append(previousIndex: last.index, previousTerm: last.term, entries: [], commit: last.index), in: &scene)

        #expect(early == [true, true] && late == [true, false])
        #expect(reachable() == [true, true])
    }

    @Test("an agent that starts without a master shows all that its disk has, without an age")
    func restarted() throws {
        let all = try Self.disk()

        let founded = RaftStoredState(hardState: all.hardState, stateSnapshot: nil, entries: Array(all.entries.prefix(2)))
        var scene = try AgentScene(disk: founded, run: 2)

        scene.elapse(.seconds(10))
        let name = scene.core.lookStale { $0.pool?.name }
        let age = Self.age(of: &scene)

        #expect(scene.core.state.pool == nil)
        #expect(name == "p")
        #expect(age == nil)
    }
}
