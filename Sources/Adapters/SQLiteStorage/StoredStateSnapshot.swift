internal import AgentPorts
internal import PoolModel
internal import RaftCore

/// The rows of table `snapshot`: the current snapshot, and the one at the start of the history.
enum StoredStateSnapshot {
    /// A row that is not checked or decoded yet. That happens later, outside the writer's thread.
    struct Raw: Sendable {
        let index: LogIndex
        let term: Term
        let configuration: [UInt8]
        let data: [UInt8]
        let checksum: Int64

        /// Checks and decodes the row.
        ///
        /// - Throws: `.damaged` if the row differs from what was written.
        func stateSnapshot(coding: any EntryCoding, path: String) throws(LogStoreError) -> StateSnapshot {
            let expected = StoredStateSnapshot.checksum(index: index, term: term, configuration: configuration, data: data)
            guard expected == checksum, let decoded = coding.decodeConfiguration(configuration) else {
                throw .damaged(path: path, row: StoredStateSnapshot.row(index))
            }
            return StateSnapshot(index: index, term: term, configuration: decoded, data: data)
        }
    }

    static func row(_ index: LogIndex) -> String { "snapshot[\(index)]" }

    static func store(_ stateSnapshot: StateSnapshot, in database: SQLiteDatabase, coding: any EntryCoding) throws {
        let configuration = coding.encode(stateSnapshot.configuration)
        let checksum = checksum(
            index: stateSnapshot.index, term: stateSnapshot.term, configuration: configuration, data: stateSnapshot.data)
        let replace = try database.statement(
            "INSERT OR REPLACE INTO snapshot (log_index, term, configuration, data, checksum) VALUES (?, ?, ?, ?, ?)")
        try replace.run(
            SQLiteValue(stateSnapshot.index.number), SQLiteValue(stateSnapshot.term.number), .blob(configuration),
            .blob(stateSnapshot.data),
            .integer(checksum))
    }

    static func remove(before index: LogIndex, from database: SQLiteDatabase) throws {
        try database.statement("DELETE FROM snapshot WHERE log_index < ?").run(SQLiteValue(index.number))
    }

    /// Reads the snapshot at the index in `record`. Returns nil if `record` has none.
    static func fetch(from database: SQLiteDatabase, record: StateRecord, coding: any EntryCoding, path: String) throws -> StateSnapshot? {
        guard let index = record.stateSnapshotIndex else { return nil }
        return try fetch(at: index, from: database, path: path).stateSnapshot(coding: coding, path: path)
    }

    /// Reads the row of the snapshot at `index`. Throws `.damaged` if it is missing.
    static func fetch(at index: LogIndex, from database: SQLiteDatabase, path: String) throws -> Raw {
        let stored = try database.statement("SELECT term, configuration, data, checksum FROM snapshot WHERE log_index = ?")
        defer { stored.reset() }
        try stored.begin(with: index.number)
        guard try stored.next(), let term = stored.number(0), let configuration = stored.blob(1), let data = stored.blob(2),
            let found = stored.number(3)
        else { throw LogStoreError.damaged(path: path, row: row(index)) }
        return Raw(index: index, term: Term(term), configuration: configuration, data: data, checksum: Int64(bitPattern: found))
    }

    private static func checksum(
        index: LogIndex, term: Term, configuration: some Collection<UInt8>, data: some Collection<UInt8>
    ) -> Int64 {
        var checksum = RecordChecksum()
        checksum.add(index.number)
        checksum.add(term.number)
        checksum.add(configuration)
        checksum.add(data)
        return checksum.value
    }
}
