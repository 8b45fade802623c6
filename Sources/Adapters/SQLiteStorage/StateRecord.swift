internal import AgentPorts
internal import PoolModel
internal import RaftCore

/// The row of table `state`: the hard state, and the extent of the snapshot, the log and the history.
///
/// The extent has its own row, so that log rows missing at either end are noticed (hazard B16).
struct StateRecord: Hashable {
    var hardState: RaftHardState
    /// The snapshot's index, or nil without a snapshot.
    var stateSnapshotIndex: LogIndex?
    /// The index of the last entry. If the log is empty, this is the snapshot's index or 0.
    var lastIndex: LogIndex
    /// The start of the history. There is a snapshot at this index, or it is 0, and all entries from here to the current snapshot are
    /// stored. Without a history, this is the current snapshot's index or 0.
    var pastIndex: LogIndex

    static let empty = StateRecord(hardState: .initial, stateSnapshotIndex: nil, lastIndex: .zero, pastIndex: .zero)

    private static let row = "state[1]"

    static func fetch(from database: SQLiteDatabase, path: String) throws -> StateRecord {
        let row = try database.statement(
            "SELECT term, voted_for, snapshot_index, last_index, past_index, checksum FROM state WHERE id = 1")
        defer { row.reset() }
        guard try row.next(), let term = row.number(0), let lastIndex = row.number(3), let pastIndex = row.number(4),
            let checksum = row.number(5)
        else {
            throw LogStoreError.damaged(path: path, row: Self.row)
        }
        let vote = row.number(1)
        let record = StateRecord(
            hardState: RaftHardState(term: Term(term), votedFor: vote.flatMap { $0 == 0 ? nil : ServerID($0) }),
            stateSnapshotIndex: row.number(2).map { LogIndex($0) }, lastIndex: LogIndex(lastIndex), pastIndex: LogIndex(pastIndex))
        guard record.checksum == Int64(bitPattern: checksum) else { throw LogStoreError.damaged(path: path, row: Self.row) }
        return record
    }

    func store(in database: SQLiteDatabase) throws {
        let replace = try database.statement(
            """
            INSERT OR REPLACE INTO state (id, term, voted_for, snapshot_index, last_index, past_index, checksum) \
            VALUES (1, ?, ?, ?, ?, ?, ?)
            """)
        try replace.run(
            SQLiteValue(hardState.term.number), SQLiteValue(hardState.votedFor?.number), SQLiteValue(stateSnapshotIndex?.number),
            SQLiteValue(lastIndex.number), SQLiteValue(pastIndex.number), .integer(checksum))
    }

    /// Returns the newest stored snapshot at or before `index`, or 0 for the start of the log. Nil if the history begins later.
    func pastBase(of index: LogIndex) -> LogIndex? {
        if let stateSnapshotIndex, index >= stateSnapshotIndex { return stateSnapshotIndex }
        return index >= pastIndex ? pastIndex : nil
    }

    private var checksum: Int64 {
        var checksum = RecordChecksum()
        checksum.add(hardState.term.number)
        // No server has the number 0. The index is increased by 1, so that "no snapshot" differs from a snapshot at 0.
        checksum.add(hardState.votedFor?.number ?? 0)
        checksum.add(stateSnapshotIndex.map { $0.number &+ 1 } ?? 0)
        checksum.add(lastIndex.number)
        checksum.add(pastIndex.number)
        return checksum.value
    }
}
