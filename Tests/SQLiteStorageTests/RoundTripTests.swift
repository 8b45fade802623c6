import AgentCore
import AgentPorts
import PoolModel
import RaftCore
import SQLiteStorage
import Testing

@Suite("Written data is read back")
struct RoundTripTests {
    private let members = RaftConfiguration(voters: [ServerID(1), ServerID(2)], outgoingVoters: [ServerID(3)], learners: [ServerID(4)])

    @Test("a new database has its initial content")
    func keepsInitialState() throws {
        let folder = try TemporaryFolder()
        let stateSnapshot = StateSnapshot(index: LogIndex(7), term: Term(3), configuration: members, data: [1, 2, 3])
        let initial = RaftStoredState(
            hardState: RaftHardState(term: Term(4), votedFor: ServerID(2)), stateSnapshot: stateSnapshot,
            entries: [
                RaftEntry(index: LogIndex(8), term: Term(3), content: .noOperation, size: 0),
                RaftEntry(index: LogIndex(9), term: Term(4), content: .configuration(members), size: 12),
            ])

        try folder.create(initial).close()

        #expect(try folder.reopened() == StoredContent(initial))
    }

    @Test("an empty database is empty when read")
    func keepsEmptyState() throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        defer { storage.close() }

        #expect(StoredContent(try storage.load()) == StoredContent())
    }

    @Test("hard state and entries are kept after a restart, also with the largest numbers")
    func keepsEntries() throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        let hardState = RaftHardState(term: Term(.max), votedFor: ServerID(.max))

        let outcomes = storage.perform([
            RaftWrite(sequence: 1, hardState: RaftHardState(term: Term(1), votedFor: ServerID(1)), entries: [entry(1, term: 1)]),
            RaftWrite(sequence: 2, hardState: hardState), RaftWrite(sequence: 3, entries: [entry(2, term: 2), entry(3, term: .max)]),
        ])
        storage.close()

        #expect(outcomes.acknowledged == [1, 2, 3])
        let content = try folder.reopened()
        #expect(content.hardState == hardState)
        #expect(content.entries == [entry(1, term: 1), entry(2, term: 2), entry(3, term: .max)])
    }

    @Test("an entry with bytes is stored as these bytes, and is not encoded again")
    func storesBytesAsTheyCame() throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        let other = entry(1, term: 1, bytes: 20)
        let received = RaftEntry(
            index: other.index, term: other.term, content: .noOperation, size: 0, bytes: SimpleEntryCoding().encode(other))

        _ = storage.perform([RaftWrite(sequence: 1, entries: [received])])
        storage.close()

        #expect(try folder.reopened().entries == [other])
    }

    @Test("a truncation removes entries, and the same write can replace them")
    func truncates() throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()

        let outcomes = storage.perform([
            RaftWrite(sequence: 1, entries: (1...5).map { entry($0, term: 1) }),
            RaftWrite(sequence: 2, truncateFrom: LogIndex(3), entries: [entry(3, term: 2)]),
            RaftWrite(sequence: 3, truncateFrom: LogIndex(9)),
        ])
        storage.close()

        #expect(outcomes.acknowledged == [1, 2, 3])
        #expect(try folder.reopened().entries == [entry(1, term: 1), entry(2, term: 1), entry(3, term: 2)])
    }

    @Test("the server's own snapshot replaces the entries up to its index")
    func compacts() throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        let stateSnapshot = StateSnapshot(
            index: LogIndex(3), term: Term(1), configuration: members, data: [UInt8](repeating: 7, count: 300_000))

        let outcomes = storage.perform([
            RaftWrite(sequence: 1, entries: (1...5).map { entry($0, term: 1) }), RaftWrite(sequence: 2, stateSnapshot: stateSnapshot),
            RaftWrite(sequence: 3, entries: [entry(6, term: 1)]),
        ])
        storage.close()

        #expect(outcomes.acknowledged == [1, 2, 3])
        let content = try folder.reopened()
        #expect(content.stateSnapshot == stateSnapshot)
        #expect(content.entries == [entry(4, term: 1), entry(5, term: 1), entry(6, term: 1)])
    }

    @Test("a leader's snapshot that does not fit the log replaces the whole log (hazard B12)", arguments: [3, 9])
    func installs(index: UInt64) throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        let stateSnapshot = StateSnapshot(index: LogIndex(index), term: Term(2), configuration: members, data: [])

        let outcomes = storage.perform([
            RaftWrite(sequence: 1, entries: (1...5).map { entry($0, term: 1) }),
            RaftWrite(sequence: 2, stateSnapshot: stateSnapshot, stateSnapshotReplacesLog: true),
            RaftWrite(sequence: 3, entries: [entry(index + 1, term: 2)]),
        ])
        storage.close()

        #expect(outcomes.acknowledged == [1, 2, 3])
        let content = try folder.reopened()
        #expect(content.stateSnapshot == stateSnapshot)
        #expect(content.entries == [entry(index + 1, term: 2)])
    }

    @Test("writes that are queued together are acknowledged in order")
    func keepsOrder() throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        let outcomes = Outcomes()

        for index in UInt64(1)...500 { outcomes.issue(RaftWrite(sequence: index, entries: [entry(index, term: 1)]), to: storage) }
        storage.close()

        #expect(outcomes.acknowledged == Array(1...500))
        #expect(try folder.reopened().entries.map(\.index.number) == Array(1...500))
    }

    @Test("a write after closing is refused")
    func refusesAfterClose() throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        storage.close()
        storage.close()

        let outcomes = storage.perform([RaftWrite(sequence: 1, entries: [entry(1, term: 1)])])

        #expect(
            outcomes.errors == [
                .cannotOpen(path: folder.database, reason: "The agent is shutting down, and has already closed the database.")
            ])
    }

    @Test("too many waiting writes end the storage, and the errors come in order")
    func boundsTheQueue() throws {
        let folder = try TemporaryFolder()
        try folder.create().close()
        var limits = StorageLimits()
        limits.queuedWrites = 0
        let storage = try folder.open(limits: limits)

        let outcomes = storage.perform([RaftWrite(sequence: 1, entries: [entry(1, term: 1)])])
        storage.close()

        #expect(outcomes.errors == [.inputOutput(path: folder.database, code: 7)])
        #expect(try folder.reopened() == StoredContent())
    }
}
