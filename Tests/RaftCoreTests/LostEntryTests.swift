import PoolModel
import RaftCore
import Testing

@Suite("a disk that was restored from an old copy (hazard B15)")
struct LostEntryTests {
    /// A leader that knows that server 2 has stored entry 3, and that has begun `rounds` rounds of heartbeats since.
    private static func leader(rounds: Int64) -> Node {
        var leader = node(1)
        _ = leader.lead(with: 2, 3)
        _ = leader.step(.timePassed, at: instant(1_060))
        _ = leader.sync(leader.step(.propose(letter("a"), size: 1, token: token(1)), at: instant(1_061)))
        _ = leader.hear(.appendAccepted(matchIndex: index(3)), term: 2, from: 2, at: instant(1_062))
        for round in 0..<rounds { _ = leader.step(.timePassed, at: instant(1_120 + round * 60)) }
        return leader
    }

    @Test("the leader informs a follower whose log lacks entries that it acknowledged in this term")
    func leaderNotices() {
        var leader = Self.leader(rounds: 1)

        let effects = leader.hear(.heartbeatAnswer(round: 2, lastIndex: index(2)), term: 2, from: 2, at: instant(1_121))

        #expect(effects.bodies(to: 2) == [.entriesLost(matchIndex: index(3))])
        let loss =
            "Server 2 has lost pool data. The server had stored the pool's log up to entry 3, but the last entries are now missing."
        #expect(effects.notices == [loss])
        #expect(leader.lastConfirmedRound == 0)
    }

    @Test("an answer to a heartbeat that left before the acknowledgement arrived proves nothing, and neither does a refusal")
    func ignoresOldAnswers() {
        var leader = Self.leader(rounds: 1)

        let answer = leader.hear(.heartbeatAnswer(round: 1, lastIndex: index(1)), term: 2, from: 2, at: instant(1_121))
        let refusal = leader.hear(
            .appendRefused(previousIndex: index(2), hintIndex: index(1), hintTerm: Term(1)), term: 2, from: 2, at: instant(1_122))

        #expect(!(answer + refusal).bodies(to: 2).contains(.entriesLost(matchIndex: index(3))))
    }

    @Test("a follower accepts that it has lost entries only if its log is shorter")
    func followerChecks() {
        var follower = node(2, stored(voters(1, 2, 3), terms: [2], term: 2))

        let right = follower.hear(.entriesLost(matchIndex: index(2)), term: 2, from: 1)
        let lost = follower.hear(.entriesLost(matchIndex: index(3)), term: 2, from: 1)

        #expect(!right.contains(.entriesLost(acknowledged: index(2))))
        #expect(lost.contains(.entriesLost(acknowledged: index(3))))
    }

    @Test("the leader detects a follower that starts with an old copy of its disk, and no other", arguments: [true, false])
    func findsRestoredDisk(isRestored: Bool) {
        var pool = Pool(voters(1, 2, 3))
        pool.elect(1)
        pool.propose("before", at: 1)
        pool.elapse(200)
        let copy = pool.disks[server(2)]
        pool.propose("after", at: 1)
        pool.elapse(200)

        pool.crash(server(2))
        if isRestored { pool.disks[server(2)] = copy }
        pool.start(server(2))
        pool.elapse(200)

        #expect(pool.violations.first == (isRestored ? "server 2 has lost entries up to \(pool[1].lastIndex)" : nil))
    }
}
