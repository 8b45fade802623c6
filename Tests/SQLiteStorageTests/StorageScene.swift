import AgentCore
import AgentPorts
import Foundation
import PoolModel
import RaftCore
import SQLiteStorage
import Synchronization

/// A separate folder of mode 0700. It is deleted together with this object.
final class TemporaryFolder: Sendable {
    let path: String
    var database: String { path + "/pool.sqlite" }

    init() throws {
        // Use memory if possible. The disk is simulated, so the syncs of a real one would only cost time.
        let isMemoryThere = FileManager.default.isWritableFile(atPath: "/dev/shm")
        path = (isMemoryThere ? "/dev/shm/" : NSTemporaryDirectory()) + "ovm-storage-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    func create(_ initial: RaftStoredState = .empty) throws -> SQLitePoolStorage {
        try SQLitePoolStorage.create(path: database, coding: SimpleEntryCoding(), initial: initial)
    }

    func open(limits: StorageLimits = StorageLimits()) throws -> SQLitePoolStorage {
        try SQLitePoolStorage(path: database, coding: SimpleEntryCoding(), limits: limits)
    }

    /// Opens the database again and returns its content.
    func reopened() throws -> StoredContent {
        let storage = try open()
        defer { storage.close() }
        return StoredContent(try storage.load())
    }

    /// Deletes the mark, as an operator does after checking a disk that refused to store data.
    func removeRefusalMark() throws { try FileManager.default.removeItem(atPath: database + ".refused") }

    /// Returns the expected error for a database with the mark.
    func refusedBefore() -> LogStoreError { .refusedBefore(path: database, mark: database + ".refused") }

    /// Copies the files to a second folder, in the state that a killed process would leave.
    func copyAsIfKilled() throws -> TemporaryFolder {
        let copy = try TemporaryFolder()
        for name in try FileManager.default.contentsOfDirectory(atPath: path) {
            try FileManager.default.copyItem(atPath: path + "/" + name, toPath: copy.path + "/" + name)
        }
        return copy
    }
}

/// A `RaftStoredState` that supports comparison.
struct StoredContent: Hashable {
    var hardState = RaftHardState.initial
    var stateSnapshot: StateSnapshot?
    var entries: [RaftEntry] = []

    init() {}

    init(_ state: RaftStoredState) {
        hardState = state.hardState
        stateSnapshot = state.stateSnapshot
        entries = state.entries
    }
}

/// The results of writes, in the order of their completions.
final class Outcomes: Sendable {
    struct Outcome: Hashable {
        let sequence: UInt64
        let error: LogStoreError?
    }

    private let told = Mutex<[Outcome]>([])
    private let open = DispatchGroup()

    var all: [Outcome] { told.withLock { $0 } }
    var acknowledged: [UInt64] { all.filter { $0.error == nil }.map(\.sequence) }
    var errors: [LogStoreError] { all.compactMap(\.error) }

    func issue(_ write: RaftWrite, to storage: SQLitePoolStorage) {
        open.enter()
        storage.write(write) { error in
            self.told.withLock { $0.append(Outcome(sequence: write.sequence, error: error)) }
            self.open.leave()
        }
    }

    /// Waits until every write is complete.
    func wait() { open.wait() }
}

extension SQLitePoolStorage {
    /// Performs the writes one after the other and returns their results.
    func perform(_ writes: [RaftWrite]) -> Outcomes {
        let outcomes = Outcomes()
        for write in writes {
            outcomes.issue(write, to: self)
            outcomes.wait()
        }
        return outcomes
    }
}
