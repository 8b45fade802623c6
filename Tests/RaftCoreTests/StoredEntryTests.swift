import PoolModel
import RaftCore
import Testing

@Suite("only the newest entries are in memory")
struct StoredEntryTests {
    /// A pool whose servers keep four entries in memory.
    private func pool(_ configuration: RaftConfiguration = voters(1, 2, 3)) -> Pool {
        var settings = RaftSettings()
        settings.entriesInMemory = 4
        settings.messageEntries = 2
        return Pool(configuration, settings: settings)
    }

    private func reads(_ pool: Pool, by number: UInt64) -> Int {
        pool.answers.count { if case .readEntries = $0.effect { $0.server == server(number) } else { false } }
    }

    @Test("a follower that is far behind gets the entries from the leader's disk, and no snapshot")
    func slowFollower() {
        var pool = pool()
        pool.elect(1)
        pool.cut(3)
        for number in 1...60 { pool.propose("x\(number)", at: 1) }
        pool.elapse(100)
        let (isInMemory, isKnown) = (pool[1].entry(at: index(20)) != nil, pool[1].term(at: index(20)) == pool[1].term)

        pool.heal()
        pool.elapse(2_000)

        #expect(!isInMemory && isKnown && pool[1].entry(at: pool[1].lastIndex) != nil)
        #expect(pool[3].appliedIndex == pool[1].lastIndex && pool[3].stateSnapshotIndex == .zero)
        #expect(reads(pool, by: 1) > 10)
        #expect(pool.violations == [])
    }

    @Test("after a restart the committed entries are applied in order, although they are only on the disk")
    func restart() {
        var pool = pool()
        pool.elect(1)
        for number in 1...60 { pool.propose("x\(number)", at: 1) }
        pool.elapse(100)
        let last = pool[1].lastIndex
        for number in [1, 2, 3] as [UInt64] { pool.crash(server(number)) }
        pool.answers = []

        for number in [1, 2, 3] as [UInt64] { pool.start(server(number)) }
        let isInMemory = pool[2].entry(at: index(20)) != nil
        pool.elapse(2_000)

        let applied = pool.answers.filter { $0.server == server(2) }.map(\.effect).appliedEntries.map(\.index)
        #expect(!isInMemory)
        #expect(applied == (1...pool[2].lastIndex.number).map { index($0) } && pool[2].lastIndex > last)
        #expect(pool.violations == [])
    }

    @Test("a leader keeps working if a follower dies while it catches up, and a snapshot then drops its next entries (hazard L7)")
    func silentFollowerBehindStateSnapshot() {
        var settings = RaftSettings()
        settings.entriesInMemory = 4
        settings.messageEntries = 2
        settings.inflightMessages = 8
        settings.trailingEntries = 0
        var pool = Pool(voters(1, 2, 3), settings: settings)
        pool.elect(1)
        for number in 1...60 { pool.propose("x\(number)", at: 1) }
        let late = pool.network.filter { $0.receiver == server(3) }
        pool.cut(3)
        pool.elapse(100)
        // One acknowledgement makes room for another message. The leader sends none, because the next entries are only on its disk.
        pool.heal()
        for packet in late.prefix(1) { pool.deliver(packet) }
        pool.settle()
        pool.cut(3)
        pool.elapse(2_000)
        let before = pool[1].progress(of: server(3))
        pool.compact(1)

        pool.propose("next", at: 1)
        pool.heal()
        pool.elapse(2_000)

        #expect(before?.state == .replicate && before?.isRecentlyActive == false)
        #expect(pool[3].appliedIndex == pool[1].lastIndex && pool[3].stateSnapshotIndex == pool[1].stateSnapshotIndex)
        #expect(pool.violations == [])
    }

    @Test("entries from the disk stay readable after a snapshot, for a follower that is a little behind")
    func readsBehindStateSnapshot() {
        var pool = pool()
        pool.elect(1)
        for number in 1...20 { pool.propose("x\(number)", at: 1) }
        pool.elapse(100)
        pool.cut(3)
        for number in 21...60 { pool.propose("x\(number)", at: 1) }
        pool.elapse(100)
        for number in 1...2 as ClosedRange<UInt64> { pool.compact(number) }

        pool.heal()
        pool.elapse(2_000)

        #expect(pool[1].stateSnapshotIndex > index(60))
        #expect(pool[3].appliedIndex == pool[1].lastIndex && pool[3].stateSnapshotIndex == .zero)
        #expect(pool.violations == [])
    }

    /// A leader that has asked its disk for entry 10, because server 3 needs it.
    private func reading(_ pool: inout Pool) -> (leader: Node, effects: [Effect]) {
        pool.elect(1)
        pool.cut(3)
        for number in 1...30 { pool.propose("x\(number)", at: 1) }
        pool.elapse(100)
        pool.compact(1)
        var leader = pool[1]
        let term = leader.term.number
        let refusal = Body.appendRefused(previousIndex: leader.lastIndex, hintIndex: index(9), hintTerm: leader.term)
        _ = leader.hear(refusal, term: term, from: 3, at: pool.now)
        let effects = leader.hear(.appendAccepted(matchIndex: index(9)), term: term, from: 3, at: pool.now)
        return (leader, effects)
    }

    @Test("if the disk does not have the entries any more, the follower gets the snapshot")
    func entriesAreGone() {
        var pool = pool()
        var leader = reading(&pool).leader

        let effects = leader.step(.entriesRead(from: index(10), []), at: pool.now)

        let isSnapshot = effects.bodies(to: 3).first.map { if case .stateSnapshotPart = $0 { true } else { false } }
        #expect(isSnapshot == true && leader.firstIndex == index(11))
    }

    @Test("an entry from the disk is not used if the log has another term there, and late answers do no harm")
    func ignoresFormerEntries() {
        var pool = pool()
        let (reader, wanted) = reading(&pool)
        var leader = reader
        let term = leader.term.number

        let former = leader.step(.entriesRead(from: index(10), [entry(10, term: term - 1)]), at: pool.now)
        let other = leader.step(.entriesRead(from: index(12), [entry(12, term: term)]), at: pool.now)
        let right = leader.step(.entriesRead(from: index(10), [entry(10, term: term, "right")]), at: pool.now)

        #expect(wanted.contains { if case .readEntries(from: index(10), through: _) = $0 { true } else { false } })
        #expect(former.sent.isEmpty && other.sent.isEmpty)
        let sent = right.bodies(to: 3).compactMap { body -> [Entry]? in
            if case .append(_, _, let entries, _) = body { entries } else { nil }
        }
        #expect(sent == [[entry(10, term: term, "right")]])
    }
}
