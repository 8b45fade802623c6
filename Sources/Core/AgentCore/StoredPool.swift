import PoolModel
package import PoolStateMachine
package import RaftCore

/// The stored data of an agent. It is read entry by entry at the start, so that a long log is never in memory as a whole.
package struct StoredPool: StoredStateReader, Sendable {
    private let decoder: any PoolStateDecoding
    private let entriesInMemory: Int
    private(set) var raft = RaftStoredState.empty
    /// The state in the snapshot.
    private(set) var state = PoolState()
    /// The state after the whole log. Its last entries may never be committed.
    package private(set) var preview = PoolState()
    /// The reason why the snapshot cannot be read.
    private(set) var failure: PoolStateDecodingError?

    /// - Parameters:
    ///   - stored: what was read already.
    ///   - entriesInMemory: the number of the newest entries that stay in memory.
    package init(_ stored: RaftStoredState = .empty, decoder: any PoolStateDecoding, entriesInMemory: Int) {
        self.decoder = decoder
        self.entriesInMemory = entriesInMemory
        begin(stored.hardState, stored.stateSnapshot)
        for entry in stored.entries { read(entry) }
    }

    package mutating func begin(_ hardState: RaftHardState, _ stateSnapshot: StateSnapshot?) {
        raft.begin(hardState, stateSnapshot)
        state = PoolState()
        failure = nil
        if let stateSnapshot {
            do throws(PoolStateDecodingError) { state = try decoder.decode(stateSnapshot.data) } catch {
                failure = error.ofStoredStateSnapshot
            }
        }
        preview = state
    }

    package mutating func read(_ entry: RaftEntry) {
        raft.read(entry)
        raft.release(keeping: entriesInMemory)
        preview.preview(entry)
    }
}
