package import PoolModel
package import RaftCore

/// The history in this server's storage: a snapshot, or the empty state at index 0, and every entry after it.
///
/// Reads wait behind writes, happen in pieces, and never block the agent.
package protocol PastPort: Sendable {
    /// Finds the start of a replay up to `index`: the newest stored snapshot at or before that index.
    ///
    /// - Throws: `.notKept` if the stored history begins later.
    func pastBeginning(before index: LogIndex) async throws(PastError) -> PastBeginning

    /// Returns the next entries after `base`, up to `last`. Each call returns one piece, with at least one entry.
    func pastEntries(after base: LogIndex, through last: LogIndex) async throws(PastError) -> [RaftEntry]
}

/// The start of a replay.
package struct PastBeginning: Hashable, Sendable {
    /// Nil for the start of the log, before its first entry.
    package let stateSnapshot: StateSnapshot?
    /// The first index whose state can still be restored.
    package let first: LogIndex

    package init(stateSnapshot: StateSnapshot?, first: LogIndex) {
        self.stateSnapshot = stateSnapshot
        self.first = first
    }
}

/// The reason why the history cannot be read. Such an error never ends an agent, because no decision depends on the history.
package enum PastError: Error, Hashable, Sendable {
    /// The index is before `first`, the first index whose state can still be restored.
    case notKept(first: LogIndex)
    /// The log is not stored up to this index yet. It ends at `last`.
    case notStored(last: LogIndex)
    /// The storage failed, or holds a damaged row.
    case failed(LogStoreError)
}
