import CSQLite

/// An error that SQLite reported.
struct SQLiteError: Error {
    /// The extended result code.
    let code: Int32
    let message: String
}

/// A connection to an SQLite database. One thread at a time uses it, and it has no lock of its own.
package final class SQLiteDatabase: @unchecked Sendable {
    let handle: OpaquePointer
    private var isOpen = true
    /// The statements that are used again and again, by their text.
    private var statements: [String: SQLiteStatement] = [:]

    /// Opens the database, or makes an empty one.
    package init(path: String) throws {
        var opened: OpaquePointer?
        let code = sqlite3_open_v2(path, &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nil)
        guard let opened else { throw SQLiteError(code: code, message: "SQLite ran out of memory") }
        handle = opened
        guard code == SQLITE_OK else { throw lastError(code) }
        sqlite3_extended_result_codes(handle, 1)
    }

    deinit { if isOpen { sqlite3_close_v2(handle) } }

    /// Closes the files. A second call does nothing.
    package func close() throws {
        guard isOpen else { return }
        isOpen = false
        statements = [:]
        try check(sqlite3_close_v2(handle))
    }

    /// Runs one or more statements without values.
    package func execute(_ sql: String) throws { try check(sqlite3_exec(handle, sql, nil, nil, nil)) }

    /// Returns the first column of all rows as texts.
    package func texts(_ sql: String) throws -> [String] {
        let statement = try SQLiteStatement(sql, in: self)
        var texts: [String] = []
        while try statement.next() { texts.append(statement.text(0)) }
        return texts
    }

    /// Returns a statement that stays prepared.
    func statement(_ sql: String) throws -> SQLiteStatement {
        if let known = statements[sql] { return known }
        let statement = try SQLiteStatement(sql, in: self)
        statements[sql] = statement
        return statement
    }

    /// Runs `body` in one transaction. Nothing is changed if it throws.
    func inTransaction(_ body: () throws -> Void) throws {
        try statement("BEGIN IMMEDIATE").run()
        do {
            try body()
            try statement("COMMIT").run()
        } catch {
            // After some errors, SQLite has ended the transaction by itself.
            if sqlite3_get_autocommit(handle) == 0 { sqlite3_exec(handle, "ROLLBACK", nil, nil, nil) }
            throw error
        }
    }

    /// Copies the write-ahead log into the database file.
    ///
    /// - Parameter isTruncating: whether the file of the log is also emptied.
    package func checkpoint(isTruncating: Bool) throws {
        let mode = isTruncating ? SQLITE_CHECKPOINT_TRUNCATE : SQLITE_CHECKPOINT_PASSIVE
        try check(sqlite3_wal_checkpoint_v2(handle, "main", mode, nil, nil))
    }

    /// Throws if `code` is an error.
    func check(_ code: Int32) throws { if code != SQLITE_OK { throw lastError(code) } }

    func lastError(_ code: Int32) -> SQLiteError { SQLiteError(code: code, message: String(cString: sqlite3_errmsg(handle))) }
}
