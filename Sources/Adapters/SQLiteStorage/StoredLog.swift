internal import AgentPorts
internal import PoolModel
internal import RaftCore

/// The rows of table `log`. The rows up to the snapshot are the history, and the rows after it are the log.
enum StoredLog {
    /// A row that is not checked or decoded yet. That happens later, outside the writer's thread.
    struct Raw: Sendable {
        let index: LogIndex
        let term: Term
        let bytes: [UInt8]
        let checksum: Int64

        /// Takes the present row of a statement. Nil if a column has the wrong type.
        init?(_ row: SQLiteStatement) {
            guard let index = row.number(0), let term = row.number(1), let bytes = row.blob(2), let checksum = row.number(3) else {
                return nil
            }
            self.index = LogIndex(index)
            self.term = Term(term)
            self.bytes = bytes
            self.checksum = Int64(bitPattern: checksum)
        }

        /// Checks and decodes the row.
        ///
        /// - Throws: `.damaged` if the row differs from what was written. `.recordTooNew` if a newer agent wrote it.
        func entry(coding: any EntryCoding, path: String) throws(LogStoreError) -> RaftEntry {
            let row = StoredLog.row(index)
            guard StoredLog.checksum(index: index, term: term, bytes: bytes) == checksum else { throw .damaged(path: path, row: row) }
            do throws(EntryCodingError) {
                let entry = try coding.decode(bytes)
                if entry.index == index, entry.term == term { return entry }
            } catch {
                if case .newer(let cause) = error { throw .recordTooNew(path: path, row: row, cause: cause) }
            }
            throw .damaged(path: path, row: row)
        }
    }

    static func row(_ index: LogIndex) -> String { "log[\(index)]" }

    /// Computes the checksum of an entry's row. It covers the index, the term and the bytes.
    static func checksum(index: LogIndex, term: Term, bytes: some Collection<UInt8>) -> Int64 {
        var checksum = RecordChecksum()
        checksum.add(index.number)
        checksum.add(term.number)
        checksum.add(bytes)
        return checksum.value
    }

    /// Gives every entry after the snapshot to `reader`, up to the last one in `record`.
    ///
    /// - Throws: `.damaged` with the first row that is missing, out of order or changed (hazard B16). `.recordTooNew` with the first row
    ///   that a newer agent wrote.
    static func fetch(
        from database: SQLiteDatabase, record: StateRecord, stateSnapshotTerm: Term, coding: any EntryCoding, path: String,
        into reader: inout some StoredStateReader
    ) throws {
        let base = record.stateSnapshotIndex ?? .zero
        var next = base.next
        var term = stateSnapshotTerm
        do {
            let rows = try rows(after: base, from: database)
            defer { rows.reset() }
            while try rows.next() {
                guard let raw = Raw(rows), raw.index == next, raw.term >= term, raw.index <= record.lastIndex else {
                    throw LogStoreError.damaged(path: path, row: Self.row(next))
                }
                let entry = try raw.entry(coding: coding, path: path)
                reader.read(entry)
                term = entry.term
                next = next.next
            }
        } catch let error as SQLiteError {
            throw LogStoreError(error, path: path, row: row(next))
        }
        guard next == record.lastIndex.next else { throw LogStoreError.damaged(path: path, row: row(next)) }
    }

    /// Whether the entry at `index` has a row.
    static func holds(_ index: LogIndex, in database: SQLiteDatabase) throws -> Bool {
        let select = try database.statement("SELECT 1 FROM log WHERE log_index = ?")
        defer { select.reset() }
        try select.begin(with: index.number)
        return try select.next()
    }

    /// Reads the next rows after `base`, up to `last`. Returns one piece with at least one row.
    static func piece(after base: LogIndex, through last: LogIndex, from database: SQLiteDatabase, path: String) throws -> [Raw] {
        var piece: [Raw] = []
        var bytes = 0
        do {
            let rows = try rows(after: base, from: database)
            defer { rows.reset() }
            while piece.count < PastLimits.entriesInPiece, bytes < PastLimits.bytesInPiece, base.advanced(by: piece.count) < last {
                let next = base.advanced(by: piece.count + 1)
                guard try rows.next(), let raw = Raw(rows), raw.index == next else {
                    throw LogStoreError.damaged(path: path, row: Self.row(next))
                }
                piece.append(raw)
                bytes += raw.bytes.count
            }
        } catch let error as SQLiteError {
            throw LogStoreError(error, path: path, row: row(base.advanced(by: piece.count + 1)))
        }
        return piece
    }

    private static func rows(after base: LogIndex, from database: SQLiteDatabase) throws -> SQLiteStatement {
        let select = try database.statement(
            "SELECT log_index, term, bytes, checksum FROM log WHERE log_index > ? ORDER BY log_index")
        try select.begin(with: base.number)
        return select
    }
}

/// The limits for one read of the log or the history. Waiting writes are performed between two pieces.
private enum PastLimits {
    static let entriesInPiece = 512
    static let bytesInPiece = 1_048_576
}
