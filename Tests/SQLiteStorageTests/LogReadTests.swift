import AgentPorts
import PoolModel
import RaftCore
import SQLiteStorage
import Testing

@Suite("The log is read for slow followers and after restarts")
struct LogReadTests {
    private func stateSnapshot(_ index: UInt64) -> StateSnapshot {
        StateSnapshot(index: LogIndex(index), term: Term(1), configuration: RaftConfiguration(voters: [ServerID(1)]), data: [1])
    }

    private func damage(_ folder: TemporaryFolder) throws {
        let database = try SQLiteDatabase(path: folder.database)
        try database.execute("UPDATE log SET checksum = 1 WHERE log_index IN (2, 5)")
        try database.close()
    }

    private func read(_ storage: SQLitePoolStorage, _ first: UInt64, _ last: UInt64) async throws -> [RaftEntry] {
        let result = await withCheckedContinuation { (continuation: CheckedContinuation<Result<[RaftEntry], LogStoreError>, Never>) in
            storage.read(from: LogIndex(first), through: LogIndex(last)) { continuation.resume(returning: $0) }
        }
        return try result.get()
    }

    @Test("entries stay readable after snapshots as long as Raft needs them")
    func keepsNeededEntries() async throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        defer { storage.close() }
        let entries = (1...9).map { entry($0, term: 1) }
        _ = storage.perform([
            RaftWrite(sequence: 1, entries: entries), RaftWrite(sequence: 2, stateSnapshot: stateSnapshot(4), keptAfter: LogIndex(2)),
            RaftWrite(sequence: 3, stateSnapshot: stateSnapshot(7), keptAfter: LogIndex(2)),
        ])

        let kept = try await read(storage, 3, 20)
        let newest = try await read(storage, 8, 20)
        let deleted = try await read(storage, 2, 20)
        let later = try await read(storage, 10, 20)
        _ = storage.perform([RaftWrite(sequence: 4, stateSnapshot: stateSnapshot(8))])
        let replaced = try await read(storage, 5, 20)

        #expect(kept == Array(entries[2..<7]) && newest == Array(entries[7...]))
        #expect(deleted.isEmpty && later.isEmpty && replaced.isEmpty)
    }

    @Test("a damaged row is an error, unless a snapshot has replaced it")
    func findsDamage() async throws {
        let folder = try TemporaryFolder()
        let storage = try folder.create()
        _ = storage.perform([
            RaftWrite(sequence: 1, entries: (1...6).map { entry($0, term: 1) }), RaftWrite(sequence: 2, stateSnapshot: stateSnapshot(3)),
        ])
        storage.close()
        try damage(folder)
        let damaged = try folder.open()
        defer { damaged.close() }

        #expect(try await read(damaged, 1, 6).isEmpty)
        await #expect(throws: LogStoreError.damaged(path: folder.database, row: "log[5]")) { try await read(damaged, 4, 6) }
    }
}
