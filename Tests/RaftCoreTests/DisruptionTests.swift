import PoolModel
import RaftCore
import Testing

@Suite("a pool under disturbances keeps its leader or elects a new one")
struct DisruptionTests {
    private func settled() -> Pool {
        var pool = Pool(voters(1, 2, 3))
        pool.elect(1)
        pool.elapse(200)
        return pool
    }

    @Test("a server that returns from a partition does not depose the leader (hazard L1)")
    func returningServerIsHarmless() {
        var pool = settled()
        pool.cut(3)
        pool.elapse(5_000)
        let term = pool[1].term

        pool.heal()
        pool.elapse(1_000)

        #expect(pool[3].status == RaftStatus(role: .follower, term: term, leader: server(1)))
        #expect(pool[1].role == .leader && pool[1].term == term)
    }

    @Test("servers with a working leader ignore a request for votes of a later term (hazard L1)")
    func removedServerIsNotHeard() {
        var pool = settled()
        let request = Body.voteRequest(lastIndex: index(99), lastTerm: Term(98), isTransfer: false)

        pool.step(server(2), .received(message(99, request), from: server(3)))
        pool.step(server(1), .received(message(99, request), from: server(3)))

        #expect(pool[2].term == pool[1].term && pool[1].role == .leader)
    }

    @Test("servers with a working leader answer a request for votes that the leader has caused (dissertation §3.10)")
    func transferIsHeard() {
        var pool = settled()
        let request = Body.voteRequest(lastIndex: index(99), lastTerm: Term(98), isTransfer: true)

        pool.step(server(2), .received(message(99, request), from: server(3)))
        pool.settle()

        #expect(pool[2].term >= Term(99))
    }

    @Test("a pre-candidate of an earlier term learns the later one and asks again (hazard L2)")
    func rejectionCarriesTheTerm() {
        var pool = Pool(stored: [
            1: stored(voters(1, 2, 3), terms: [2, 2, 2], term: 2), 2: stored(voters(1, 2, 3), terms: [2], term: 9),
            3: stored(voters(1, 2, 3), terms: [2], term: 9),
        ])

        // 2 and 3 have later terms and shorter logs: only 1 can win, and only in their next term.
        pool.elapse(3_000)

        #expect(pool.leader == server(1))
        #expect(pool[1].term > Term(9))
    }

    @Test("a server with a later term makes the leader step down, and a new term begins (hazard L2)")
    func stuckCandidateIsFreed() {
        var pool = Pool(stored: [
            1: stored(voters(1, 2, 3), terms: [2], term: 2), 2: stored(voters(1, 2, 3), terms: [2], term: 2),
            3: stored(voters(1, 2, 3), terms: [2], term: 7),
        ])
        pool.cut(3)
        pool.elect(1)

        pool.heal()
        pool.elapse(3_000)

        let terms = Set(pool.servers.compactMap { pool.nodes[$0]?.term })
        #expect(terms.count == 1 && (terms.first ?? .zero) > Term(7))
        #expect(pool.leader != nil)
    }

    @Test("a leader without answers of a majority steps down and sends no more heartbeats (hazard L3)")
    func cutOffLeaderStops() {
        var pool = settled()
        pool.cut(1)

        pool.elapse(700)
        pool.network = []
        pool.step(server(1), .timePassed)

        #expect(pool[1].role != .leader)
        let heartbeats = pool.network.filter { if case .heartbeat = $0.message.body { true } else { false } }
        #expect(heartbeats.filter { $0.sender == server(1) }.isEmpty)
    }

    @Test("five servers elect a leader although only one of them reaches all others (hazard L3, quorum loss)")
    func bridgeFindsALeader() {
        var pool = Pool(voters(1, 2, 3, 4, 5))
        pool.elect(1)
        pool.elapse(200)
        for one in 1...5 as ClosedRange<UInt64> {
            for other in 1...5 as ClosedRange<UInt64> where one != 3 && other != 3 { pool.cuts.insert([server(one), server(other)]) }
        }

        pool.elapse(5_000)
        pool.propose("after", at: pool.leader?.number ?? 3)
        pool.elapse(500)

        #expect(pool.leader == server(3))
        #expect(pool.committed[pool.lastCommitted]?.content == .command(letter("after")))
        #expect(pool.violations == [])
    }

    @Test("after the leader's connection closed, the others ask for votes by rank, and one of them leads within 100 ms")
    func closedConnection() {
        var pool = settled()
        let began = pool.now
        pool.crash(server(1))
        pool.disks[server(1)] = nil

        for number in [2, 3] as [UInt64] { pool.step(server(number), .leaderConnectionClosed(server(1))) }
        let deadlines = [2, 3].map { pool[$0].nextDeadline }
        pool.elapse(100)

        #expect(deadlines == [began + .milliseconds(4), began + .milliseconds(8)])
        #expect(pool.leader == server(2))
    }

    @Test("if two servers split the votes after the leader's connection closed, one of them leads within 100 ms")
    func splitVotesAfterClosedConnection() {
        var pool = settled()
        let term = pool[2].term
        pool.crash(server(1))
        pool.disks[server(1)] = nil
        for number in [2, 3] as [UInt64] { pool.step(server(number), .leaderConnectionClosed(server(1))) }

        // Server 2 is late. Both ask for pre-votes before they hear of each other.
        pool.now = pool.now + .milliseconds(8)
        for number in [2, 3] as [UInt64] { pool.step(server(number), .timePassed) }
        pool.settle()
        let roles = [2, 3].map { pool[$0].status.role }
        pool.elapse(100)

        #expect(roles == [.candidate, .candidate])
        #expect(pool.leader == server(2))
        #expect(pool[2].term == term.next.next)
        #expect(pool.violations == [])
    }

    @Test("a server asks again every 20 ms while another one sees the leader, and follows the leader after a heartbeat")
    func closedConnectionOfALivingLeader() {
        var pool = settled()
        let term = pool[2].term
        pool.network = []

        pool.step(server(2), .leaderConnectionClosed(server(1)))
        pool.now = pool.now + .milliseconds(4)
        pool.step(server(2), .timePassed)
        pool.settle()
        let retry = pool[2].nextDeadline
        let isForgotten = pool[2].status.leader == nil
        pool.elapse(60)

        #expect(isForgotten)
        #expect(retry.map { $0 - pool.now <= .milliseconds(20) } == true)
        #expect(pool[2].status == RaftStatus(role: .follower, term: term, leader: server(1)))
    }

    @Test("a punctual leader that falls silent is replaced within 210 ms")
    func silentLeader() {
        var pool = settled()
        pool.elapse(10_100)

        pool.cut(1)
        pool.elapse(210)

        #expect(pool[2].status.role == .leader)
        #expect(pool.violations == [])
    }

    @Test("a leader that was late once keeps the normal timeout")
    func lateLeader() {
        var pool = settled()
        pool.elapse(10_100)
        let term = pool[1].term

        for silence in [100, 160] as [Int64] {
            pool.cut(1)
            pool.elapse(silence)
            pool.heal()
            pool.elapse(1_000)
        }

        #expect(pool.leader == server(1) && pool[1].term == term)
    }

    @Test("a follower that has stalled itself does not give up a punctual leader early")
    func stalledFollower() {
        var pool = settled()
        pool.elapse(10_100)

        pool.now = (pool[2].nextDeadline ?? .zero) + .milliseconds(40)
        pool.step(server(2), .timePassed)

        #expect(pool[2].status.leader == server(1))
    }

    @Test("one follower that loses a punctual leader causes no election")
    func oneFollowerLosesLeader() {
        var pool = settled()
        pool.elapse(10_100)
        let term = pool[1].term

        pool.cut(2)
        pool.elapse(210)
        pool.heal()
        pool.elapse(100)

        #expect(pool[2].status == RaftStatus(role: .follower, term: term, leader: server(1)))
    }

    @Test("only the connection of the leader is a hint")
    func otherConnectionsAreNoHint() {
        var pool = settled()
        let before = pool[2].status

        pool.step(server(2), .leaderConnectionClosed(server(3)))

        #expect(pool[2].status == before)
    }

    @Test("a second leader in one term is ignored")
    func secondLeaderIsIgnored() {
        var pool = settled()

        pool.step(server(2), .received(message(pool[1].term.number, .heartbeat(commit: .zero, round: 1)), from: server(3)))

        #expect(pool[2].status.leader == server(1))
    }
}
