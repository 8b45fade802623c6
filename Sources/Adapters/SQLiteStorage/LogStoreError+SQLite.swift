internal import AgentPorts
import CSQLite
import Glibc

extension LogStoreError {
    /// Converts an error of SQLite. `row` is the row that was read or written.
    init(_ error: SQLiteError, path: String, row: String) {
        switch error.code & 0xFF {
        case SQLITE_FULL: self = .diskFull(path: path)
        case SQLITE_BUSY, SQLITE_LOCKED: self = .inUse(path: path)
        case SQLITE_CORRUPT, SQLITE_NOTADB: self = .damaged(path: path, row: row)
        case SQLITE_CANTOPEN, SQLITE_PERM, SQLITE_READONLY, SQLITE_AUTH:
            self = .cannotOpen(path: path, reason: "SQLite reported: \(error.message). Check the path and its permissions.")
        default: self = .inputOutput(path: path, code: error.code)
        }
    }

    /// Whether the disk refused an operation. Other errors come from SQLite itself.
    var isRefusalOfDisk: Bool {
        guard case .inputOutput(_, let code) = self else { return false }
        // If the sync of a folder failed, `code` is an error number of the system.
        return code & 0xFF == SQLITE_IOERR || code == EIO
    }

    /// Runs `body` and converts its errors to `LogStoreError`.
    static func translating<Result>(path: String, row: String, _ body: () throws -> Result) throws(LogStoreError) -> Result {
        do {
            return try body()
        } catch let error as LogStoreError {
            throw error
        } catch let error as SQLiteError {
            throw LogStoreError(error, path: path, row: row)
        } catch {
            // Nothing throws another error here. If later code does, the error must still end the storage.
            throw .inputOutput(path: path, code: SQLITE_ERROR)
        }
    }
}
