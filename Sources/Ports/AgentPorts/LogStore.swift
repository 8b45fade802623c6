import AgentCore
package import PoolModel
package import RaftCore

/// The stable storage of one agent: Raft's log, hard state and snapshot.
package protocol LogStore: Sendable {
    /// Gives everything that was stored to `reader`, and makes it durable again first. Data that was only read may never have reached the
    /// disk.
    func load(into reader: inout some StoredStateReader) throws(LogStoreError)

    /// Queues a write. Writes happen in order. Writes that wait for a sync of the disk share the next sync (group commit).
    ///
    /// - Parameter completion: called once from the storage's own thread, after the write is durable or has failed. After a failure every
    ///   later write fails too, because a failed fsync is never repeated.
    func write(_ write: RaftWrite, completion: @escaping @Sendable (LogStoreError?) -> Void)

    /// Reads entries of the log that are durable. The result has the first ones of them, without a gap. It is empty if the storage has
    /// none of them any more.
    ///
    /// - Parameter completion: called once, from a thread of the storage.
    func read(
        from first: LogIndex, through last: LogIndex, completion: @escaping @Sendable (Result<[RaftEntry], LogStoreError>) -> Void)

    /// Waits for the queue to drain and closes the files.
    func close()
}

extension LogStore {
    /// Returns everything that was stored, with the whole log.
    package func load() throws(LogStoreError) -> RaftStoredState {
        var stored = RaftStoredState.empty
        try load(into: &stored)
        return stored
    }
}

/// Encodes entries for storage, and decodes them. WireFormat implements it.
package protocol EntryCoding: Sendable {
    func encode(_ entry: RaftEntry) -> [UInt8]
    /// Decodes an entry. The result may keep `bytes`, so that nobody encodes it again.
    func decode(_ bytes: [UInt8]) throws(EntryCodingError) -> RaftEntry
    func encode(_ configuration: RaftConfiguration) -> [UInt8]
    func decodeConfiguration(_ bytes: [UInt8]) -> RaftConfiguration?
}

extension EntryCoding {
    /// The entry's own bytes. Only an entry without bytes is encoded.
    package func bytes(of entry: RaftEntry) -> [UInt8] { entry.bytes ?? encode(entry) }
}

/// The reason why bytes cannot be decoded.
package enum EntryCodingError: Error, Hashable, Sendable {
    /// No agent wrote these bytes.
    case damaged
    /// A newer agent wrote these bytes. `cause` is a sentence.
    case newer(cause: String)
}

/// The errors of the storage. After each of them the agent ends, and stays down until an operator acts.
package enum LogStoreError: Error, Hashable, Sendable {
    /// The file system of `path` has no space left.
    case diskFull(path: String)
    /// The disk refused a write or a sync. `code` is SQLite's extended result code.
    case inputOutput(path: String, code: Int32)
    /// The disk refused a write or a sync in an earlier run. The file `mark` records that, and still exists.
    case refusedBefore(path: String, mark: String)
    /// A newer agent wrote the database with schema `found`. This agent reads schemas up to `supported`.
    case schemaTooNew(found: Int, supported: Int)
    /// A stored record is damaged. `row` names its table and key.
    case damaged(path: String, row: String)
    /// A newer agent wrote a stored record. `cause` names the part that this agent does not know.
    case recordTooNew(path: String, row: String, cause: String)
    /// Another process uses the database.
    case inUse(path: String)
    /// The file or its folder cannot be opened. `reason` consists of whole sentences.
    case cannotOpen(path: String, reason: String)

    /// One sentence with the cause, and one with the advice.
    package var message: String {
        switch self {
        case .diskFull(let path):
            "The pool database \(path) cannot grow, because its file system is full. Free some space, then restart the agent."
        case .inputOutput(let path, let code):
            """
            This server could not write to the pool database \(path) (SQLite code \(code)). \
            This server's copy of the database may be incomplete. Check the disk, then restart the agent.
            """
        case .refusedBefore(let path, let mark):
            """
            An earlier write to the pool database \(path) failed with a disk error, so recent changes may be missing. Check the disk.
              If the disk is faulty: replace it, remove this server from the pool, and join the server again.
              If the disk is healthy: first reboot this server, so that Linux rereads the database from the disk. \
            Then delete the marker file \(mark) and start the agent.
            """
        case .schemaTooNew(let found, let supported):
            """
            The pool database was written by a newer version of ovm (schema \(found), but this version supports up to \(supported)). \
            Servers of a pool cannot be downgraded. Go back to the newer version.
            """
        case .damaged(let path, let row):
            """
            The pool database \(path) is damaged (technical detail: \(row)). \
            Remove this server from the pool, then join it again with an empty data directory.
            """
        case .recordTooNew(let path, let row, let cause):
            """
            The pool database \(path) has a record (`\(row)`) that was written by a newer agent. \(cause) Install the newest agent \
            version on this server, then start the agent again.
            """
        case .inUse(let path):
            "The pool database \(path) is in use by another process. Stop the agent that already uses this data directory."
        case .cannotOpen(let path, let reason):
            "The pool database \(path) cannot be opened. \(reason)"
        }
    }
}
