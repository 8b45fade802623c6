import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing

@Suite("Agents compare their states (hazard B20)")
struct DigestTests {
    /// Server 1 with these voters. Server 2 leads in term 2.
    private static func follower(voters: [UInt64]) throws -> AgentScene {
        let alone = try AgentScene()
        let configuration = RaftEntry(
            index: LogIndex(1), term: Term(1), content: .configuration(RaftConfiguration(voters: voters.map { ServerID($0) })), size: 1)
        let disk = RaftStoredState(
            hardState: RaftHardState(term: Term(1), votedFor: nil), stateSnapshot: nil,
            entries: [configuration] + alone.disk.entries.prefix(2).dropFirst())
        return try AgentScene(disk: disk, run: 2)
    }

    /// Delivers the leader's entries up to this index. All of them are committed.
    private static func follow(upTo last: UInt64, in scene: inout AgentScene) {
        var next = (scene.disk.entries.last?.index.number ?? 0) + 1
        while next <= last {
            let end = min(last, next + 99)
            let entries = (next...end).map {
                RaftEntry(index: LogIndex($0), term: Term(2), content: .noOperation, size: 0)
            }
            scene.step(
                .received(
                    .raft(
                        RaftMessage(
                            term: Term(2),
                            body: .append(
                                previousIndex: LogIndex(next - 1), previousTerm: Term(next == 3 ? 1 : 2), entries: entries,
                                commit: LogIndex(end)))), from: ServerID(2)))
            next = end + 1
        }
    }

    private static func hear(_ digest: UInt64, from server: UInt64, in scene: inout AgentScene) {
        scene.step(.received(.stateDigest(index: LogIndex(1_000), digest: digest), from: ServerID(server)))
    }

    /// The correct digest at index 1,000.
    private static func truth() throws -> UInt64 {
        var scene = try follower(voters: [1, 2, 3])
        follow(upTo: 1_000, in: &scene)
        try #require(scene.core.state.appliedIndex == LogIndex(1_000))
        return scene.core.coder.digest(of: ComparedState(scene.core.state))
    }

    private func notices(_ scene: AgentScene) -> [Message] {
        scene.effects.compactMap { if case .notice(.error, let sentence) = $0 { sentence } else { nil } }
    }

    @Test("a digest of the master that arrives early is compared after the entries are applied")
    func comparesWhenApplied() throws {
        let truth = try Self.truth()
        var right = try Self.follower(voters: [1, 2])
        var wrong = try Self.follower(voters: [1, 2])

        Self.hear(truth, from: 2, in: &right)
        Self.hear(truth ^ 1, from: 2, in: &wrong)
        let early = wrong.halts
        Self.follow(upTo: 1_000, in: &right)
        Self.follow(upTo: 1_000, in: &wrong)

        #expect(early == [])
        #expect(right.core.comparedDigests == 1 && right.halts == [])
        #expect(wrong.halts.count == 1)
        #expect(wrong.halts.first?.includes(.dataDiffersFromMaster(master: "2")) == true)
    }

    @Test("a voter sends its digest to all peers, and a learner sends none")
    func tellsDigest() throws {
        func told(_ scene: AgentScene) -> [ServerID] {
            scene.effects.compactMap { if case .send(.stateDigest, let peer) = $0 { peer } else { nil } }
        }
        let friend = PeerDescription(
            server: ServerID(2), name: try #require(ServerName("beta")), address: "127.0.0.1:3", key: try AgentScene.digest(8))
        var voter = try Self.follower(voters: [1, 2])
        var learner = try Self.follower(voters: [2])

        for index in [voter, learner].indices {
            var scene = index == 0 ? voter : learner
            scene.step(.received(.members([friend], index: LogIndex(5_000)), from: ServerID(2)))
            Self.follow(upTo: 1_000, in: &scene)
            if index == 0 { voter = scene } else { learner = scene }
        }

        #expect(told(voter) == [ServerID(2)])
        #expect(told(learner) == [])
    }

    @Test("one of three voters halts if both others report another state, but not after the first report")
    func haltsBeforeMajority() throws {
        let truth = try Self.truth()
        var scene = try Self.follower(voters: [1, 2, 3])

        Self.hear(truth ^ 1, from: 2, in: &scene)
        Self.follow(upTo: 1_000, in: &scene)
        let afterOne = scene.halts
        Self.hear(truth ^ 1, from: 3, in: &scene)

        #expect(afterOne == [])
        #expect(scene.halts.count == 1)
        #expect(scene.halts.first?.includes(.dataDiffersFromMajority(majority: ["2", "3"])) == true)
    }

    @Test("a server with the state of the majority continues although the master's state differs, and logs that")
    func goesOnWithMajority() throws {
        let truth = try Self.truth()
        var scene = try Self.follower(voters: [1, 2, 3])

        Self.hear(truth ^ 1, from: 2, in: &scene)
        Self.hear(truth, from: 3, in: &scene)
        Self.follow(upTo: 1_000, in: &scene)

        #expect(scene.halts == [])
        #expect(notices(scene).filter { $0.includes(.dataOfPeerDiffers(server: "2")) }.count == 1)
    }

    @Test("a follower whose state differs from the master's halts if no majority decides in time")
    func givesWay() throws {
        let truth = try Self.truth()
        var scene = try Self.follower(voters: [1, 2, 3])

        Self.hear(truth ^ 1, from: 2, in: &scene)
        Self.follow(upTo: 1_000, in: &scene)
        for round in UInt64(1)..<60 {
            scene.time = scene.time + .milliseconds(100)
            let heartbeat = RaftMessage(term: Term(2), body: .heartbeat(commit: LogIndex(1_000), round: round))
            scene.step(.received(.raft(heartbeat), from: ServerID(2)))
            scene.step(.timePassed)
        }

        #expect(scene.halts.count == 1)
        #expect(scene.halts.first?.includes(.dataDiffersFromMaster) == true)
    }

    @Test("a master halts if a majority has another state, but not if one voter has")
    func masterHalts() throws {
        let truth = try Self.truth()
        var scene = try Self.follower(voters: [1, 2, 3])
        Self.follow(upTo: 999, in: &scene)
        scene.step(.received(.raft(RaftMessage(term: Term(2), body: .timeoutNow)), from: ServerID(2)))
        scene.step(.received(.raft(RaftMessage(term: Term(3), body: .voteAnswer(isGranted: true))), from: ServerID(3)))
        scene.step(.received(.raft(RaftMessage(term: Term(3), body: .appendAccepted(matchIndex: LogIndex(1_000)))), from: ServerID(3)))
        try #require(scene.core.mastershipStatus.isMaster && scene.core.state.appliedIndex >= LogIndex(1_000))

        Self.hear(truth ^ 1, from: 2, in: &scene)
        let afterOne = scene.halts
        Self.hear(truth ^ 1, from: 3, in: &scene)

        #expect(afterOne == [])
        #expect(scene.halts.count == 1)
    }

    @Test("many digests of one server do not push out those of another one")
    func boundsWhatIsHeard() throws {
        let truth = try Self.truth()
        var scene = try Self.follower(voters: [1, 2])

        Self.hear(truth ^ 1, from: 2, in: &scene)
        for number in UInt64(0)..<10_000 {
            scene.step(.received(.stateDigest(index: LogIndex(number * 1_000), digest: 0), from: ServerID(3)))
        }
        Self.follow(upTo: 1_000, in: &scene)

        #expect(scene.halts.count == 1)
    }
}
