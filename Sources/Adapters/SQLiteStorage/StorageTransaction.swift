internal import AgentPorts
internal import PoolModel
internal import RaftCore

/// Performs Raft's writes in one transaction of SQLite.
struct StorageTransaction {
    private let database: SQLiteDatabase
    private let coding: any EntryCoding
    private(set) var record: StateRecord

    /// Starts with `record`, the stored state.
    init(_ database: SQLiteDatabase, record: StateRecord, coding: any EntryCoding) {
        self.database = database
        self.coding = coding
        self.record = record
    }

    /// Performs one write in this order: hard state, snapshot, truncation, entries.
    ///
    /// - Precondition: the entries continue the log, and a snapshot is not older than the stored one.
    mutating func perform(_ write: RaftWrite) throws {
        if let hardState = write.hardState { record.hardState = hardState }
        if let stateSnapshot = write.stateSnapshot {
            try replace(with: stateSnapshot, andLog: write.stateSnapshotReplacesLog, keptAfter: write.keptAfter)
        }
        if let first = write.truncateFrom { try truncate(from: first) }
        for entry in write.entries { try append(entry) }
    }

    /// Stores the hard state and the extent of the log. This is the last step before COMMIT.
    func finish() throws { try record.store(in: database) }

    /// Stores a snapshot, which replaces all entries up to its index. The former snapshot and the entries between the two stay as the
    /// history. This is possible only if the log connects them. Older rows are deleted, except those that Raft still needs.
    private mutating func replace(with stateSnapshot: StateSnapshot, andLog: Bool, keptAfter: LogIndex?) throws {
        let stored = record.stateSnapshotIndex ?? .zero
        precondition(stateSnapshot.index >= stored, "a snapshot at \(stateSnapshot.index) would replace the one at \(stored)")
        let isContinued = !andLog && stateSnapshot.index <= record.lastIndex
        if !isContinued { record.pastIndex = stateSnapshot.index } else if stateSnapshot.index > stored { record.pastIndex = stored }
        let last = andLog ? max(record.lastIndex, stateSnapshot.index) : min(record.pastIndex, keptAfter ?? record.pastIndex)
        try database.statement("DELETE FROM log WHERE log_index <= ?").run(SQLiteValue(last.number))
        try StoredStateSnapshot.remove(before: record.pastIndex, from: database)
        try StoredStateSnapshot.store(stateSnapshot, in: database, coding: coding)
        record.stateSnapshotIndex = stateSnapshot.index
        record.lastIndex = andLog ? stateSnapshot.index : max(record.lastIndex, stateSnapshot.index)
    }

    private mutating func truncate(from first: LogIndex) throws {
        // Entries up to the snapshot are committed and must stay. The history is not part of the log.
        let first = max(first, (record.stateSnapshotIndex ?? .zero).next)
        guard first <= record.lastIndex else { return }
        try database.statement("DELETE FROM log WHERE log_index >= ?").run(SQLiteValue(first.number))
        record.lastIndex = first.previous
    }

    private mutating func append(_ entry: RaftEntry) throws {
        if let stateSnapshotIndex = record.stateSnapshotIndex, entry.index <= stateSnapshotIndex { return }
        precondition(entry.index == record.lastIndex.next, "entry \(entry.index) does not follow \(record.lastIndex)")
        let bytes = coding.bytes(of: entry)
        let insertion = try database.statement("INSERT INTO log (log_index, term, bytes, checksum) VALUES (?, ?, ?, ?)")
        let checksum = StoredLog.checksum(index: entry.index, term: entry.term, bytes: bytes)
        try insertion.run(SQLiteValue(entry.index.number), SQLiteValue(entry.term.number), .blob(bytes), .integer(checksum))
        record.lastIndex = entry.index
    }
}
