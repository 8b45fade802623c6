import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@testable import AgentCore

@Suite("A master's clock is compared with those of the other voters")
struct MemberClockTests {
    private static func time(_ monotonic: Int64, wall: Int64) -> AgentTime {
        AgentTime(monotonic: MonotonicInstant(nanoseconds: monotonic * 1_000_000_000), wall: PoolTime(milliseconds: wall * 1_000))
    }

    private static func ask(_ clocks: inout MemberClocks, _ now: AgentTime, voters: Int) -> Int64 {
        let voters = (1...voters).map { ServerID(UInt64($0)) }
        return clocks.time(at: now, on: ServerID(1), voters: voters, tolerance: .seconds(30)).milliseconds / 1_000
    }

    private static func note(_ wall: Int64, of server: Int, at monotonic: Int64, in clocks: inout MemberClocks) {
        let reading = time(monotonic, wall: wall)
        clocks.note(reading.wall, of: ServerID(UInt64(server)), at: reading.monotonic)
    }

    /// The master's clock shows 1,000 s. A clock without a report is nil.
    @Test(
        "without an earlier agreement, the latest time counts that a majority of the clocks have reached",
        arguments: [
            ([], 1_000), ([1_020, 980], 1_000), ([0, 1_000], 1_000), ([0, 0], 0), ([0, 10], 10), ([0, nil], 0), ([nil, nil], 1_000),
            ([2_000, 2_000], 2_000), ([0], 0), ([2_000], 1_000), ([0, 0, 0, 1_000], 0), ([0, 0, 1_000, 1_000], 1_000),
        ] as [([Int64?], Int64)])
    func agrees(others: [Int64?], expected: Int64) {
        var clocks = MemberClocks()
        for (position, other) in others.enumerated() {
            if let other { Self.note(other, of: position + 2, at: 5, in: &clocks) }
        }

        #expect(Self.ask(&clocks, Self.time(5, wall: 1_000), voters: others.count + 1) == expected)
    }

    @Test("in a pool of two, the master's clock counts if it has run on since both agreed, and not after a jump")
    func continues() {
        var clocks = MemberClocks()
        Self.note(1_000, of: 2, at: 0, in: &clocks)
        let agreed = Self.ask(&clocks, Self.time(0, wall: 1_000), voters: 2)

        Self.note(0, of: 2, at: 5, in: &clocks)
        let running = Self.ask(&clocks, Self.time(5, wall: 1_005), voters: 2)
        let jumped = Self.ask(&clocks, Self.time(6, wall: 9_000), voters: 2)

        #expect([agreed, running, jumped] == [1_000, 1_005, 1_006])
    }

    @Test("nothing is proven without a majority, and then a clock behind the pool's time is the wrong one")
    func agreesOnTime() {
        let day: Int64 = 86_400_000
        func agreed(own: Int64, others: [Int64], voters: UInt64) -> AgreedTime {
            var clocks = MemberClocks()
            for (position, other) in others.enumerated() {
                clocks.note(PoolTime(milliseconds: other * day), of: ServerID(UInt64(position + 2)), at: .zero)
            }
            return clocks.agree(
                at: AgentTime(monotonic: .zero, wall: PoolTime(milliseconds: own * day)), on: ServerID(1),
                voters: (1...voters).map { ServerID($0) }, tolerance: .seconds(30), floor: PoolTime(milliseconds: 9 * day))
        }

        for own: Int64 in [8, 12] {
            let ofThree = agreed(own: own, others: [10, 10], voters: 3)
            #expect(ofThree.time.wall.milliseconds == 10 * day && ofThree.isProven && ofThree.isOwnClockWrong)
            let ofTwo = agreed(own: own, others: [10], voters: 2)
            #expect(ofTwo.time.wall.milliseconds == 10 * day && !ofTwo.isProven && ofTwo.isOwnClockWrong)
            #expect(!agreed(own: 10, others: [10, own], voters: 3).isOwnClockWrong)
            let alone = agreed(own: own, others: [], voters: 3)
            #expect(!alone.isProven && !alone.isOwnClockWrong && alone.time.wall.milliseconds == max(own, 9) * day)
            #expect(ofThree.doubt == .zero && ofTwo.time.wall + ofTwo.doubt == PoolTime(milliseconds: max(own, 10) * day))
        }
        let behindLog = agreed(own: 8, others: [], voters: 1)
        #expect(!behindLog.isProven && behindLog.doubt == .milliseconds(day))
        #expect(agreed(own: 10, others: [], voters: 1).isProven)
    }

    @Test("a majority of later reports counts more than an earlier agreement, and old reports count no more")
    func followsMajority() {
        var clocks = MemberClocks()
        for server in [2, 3] { Self.note(1_000, of: server, at: 0, in: &clocks) }
        _ = Self.ask(&clocks, Self.time(0, wall: 1_000), voters: 3)

        for server in [2, 3] { Self.note(100, of: server, at: 5, in: &clocks) }
        let outvoted = Self.ask(&clocks, Self.time(5, wall: 1_005), voters: 3)
        let alone = Self.ask(&clocks, Self.time(40, wall: 1_040), voters: 3)

        #expect([outvoted, alone] == [100, 1_040])
    }

    /// Server 1 as master of two voters. Its clock shows 1 s. Server 2 has reported its clock.
    private static func master(own: Int64 = 1_000, other clock: Int64) throws -> AgentScene {
        var former = try ReconciliationTests.serving()
        let token = JoinToken(secret: try AgentScene.digest(9), roles: .all, lifetimeMilliseconds: 3_600_000)
        guard case .done(.token(let id)) = try former.submit(.createToken(token)) else { throw AgentScene.NoAnswer() }
        let newcomer = NewServer(
            name: try #require(ServerName("server2")), peerAddress: "127.0.0.1:2", apiAddress: "127.0.0.1:3", roles: .all,
            key: try AgentScene.digest(8), storage: UniqueIdentifier(high: 2, low: 8))
        let join = PoolEntry(
            command: .join(JoinRequest(token: id, secret: try AgentScene.digest(9), server: newcomer)), principal: .joiner(id),
            proposedAt: PoolTime(milliseconds: 1_000))
        let last = try #require(former.disk.entries.last)
        let contents: [RaftEntryContent] = [
            .command(join), .configuration(RaftConfiguration(voters: [ServerID(1), ServerID(2)])),
        ]
        let added = contents.enumerated().map { position, content in
            RaftEntry(index: last.index.advanced(by: position + 1), term: last.term, content: content, size: 100)
        }
        var scene = try AgentScene(
            disk: RaftStoredState(hardState: former.disk.hardState, stateSnapshot: nil, entries: former.disk.entries + added), run: 2)
        scene.wall = PoolTime(milliseconds: own)
        scene.step(.received(.clock(PoolTime(milliseconds: clock)), from: ServerID(2)))
        scene.elapse(.milliseconds(300))
        elect(&scene)
        try #require(scene.core.mastershipStatus.isMaster)
        return scene
    }

    /// Delivers the answers of server 2 that make server 1 the master.
    private static func elect(_ scene: inout AgentScene) {
        let term = scene.core.raft.term.next
        for body in [RaftMessageBody.preVoteAnswer(isGranted: true, isLeaderAlive: false), .voteAnswer(isGranted: true)] {
            scene.step(.received(.raft(RaftMessage(term: term, body: body)), from: ServerID(2)))
        }
        let accepted = RaftMessageBody.appendAccepted(matchIndex: scene.core.raft.lastIndex)
        scene.step(.received(.raft(RaftMessage(term: term, body: accepted)), from: ServerID(2)))
    }

    @Test("a master whose clock is ahead proposes with the time of the others, and warns once with the remedy")
    func bounds() throws {
        var scene = try Self.master(own: 101_000, other: 1_000)
        let command = PoolCommand.released(server: ServerID(2), session: SessionNumber(1))

        for _ in 0..<3 {
            let entry = PoolEntry(command: command, principal: .server(ServerID(2)), proposedAt: scene.wall)
            scene.step(.received(.forward(entry), from: ServerID(2)))
        }

        let times = scene.disk.entries.compactMap { entry -> PoolTime? in
            if case .command(let proposed) = entry.content, proposed.command == command { proposed.proposedAt } else { nil }
        }
        #expect(times.count == 3 && times.allSatisfy { $0 < PoolTime(milliseconds: 10_000) }, "\(times)")
        let warnings = scene.effects.compactMap { effect -> Message? in
            if case .notice(.warning, let message) = effect, message.includes(.ownClockDiffers) { message } else { nil }
        }
        #expect(warnings.count == 1)
        #expect(warnings.first?["ahead"] == .flag)
    }

    @Test("a command gets the right time from a master whose clock is behind, and from a server whose clock is", arguments: [true, false])
    func correctsSlowClock(isOfMaster: Bool) throws {
        let slow: Int64 = -172_800_000
        var scene = try Self.master(own: isOfMaster ? slow : 1_000, other: isOfMaster ? 1_000 : slow)
        let command = PoolCommand.released(server: ServerID(2), session: SessionNumber(1))

        let entry = PoolEntry(command: command, principal: .server(ServerID(2)), proposedAt: PoolTime(milliseconds: slow))
        scene.step(.received(.forward(entry), from: ServerID(2)))

        let times = scene.disk.entries.compactMap { entry -> Int64? in
            if case .command(let proposed) = entry.content, proposed.command == command { proposed.proposedAt.milliseconds } else { nil }
        }
        #expect(times.count == 1 && times.allSatisfy { $0 >= 1_000 && $0 < 10_000 }, "\(times)")
    }

    @Test("an agent reports its clock when a connection opens, and a voter reports it to the other voters every 10 s")
    func reports() throws {
        var scene = try Self.master(other: 1_000)
        scene.effects = []

        scene.step(.peerConnected(ServerID(2)))
        let greeted = scene.effects.contains { if case .send(.clock, ServerID(2)) = $0 { true } else { false } }
        scene.effects = []
        scene.elapse(.seconds(21))
        let told = scene.effects.compactMap { if case .send(.clock, let voter) = $0 { voter } else { nil } }

        #expect(greeted)
        #expect(told == [ServerID(2), ServerID(2)])
    }
}
