package import PoolModel

/// One entry of the replicated log (Raft §5.3).
package struct RaftEntry: Hashable, Sendable {
    package let index: LogIndex
    package let term: Term
    package let content: RaftEntryContent
    /// The encoded size in bytes, as the proposer gave it. It counts against the limits on bytes.
    package let size: Int
    /// The entry in the encoding of the disk and the network. Nil if nobody has encoded it yet. The core never reads these bytes.
    ///
    /// They belong to this value and never change. So they cannot be used for another entry that takes its index in a later term.
    package let bytes: [UInt8]?

    package init(index: LogIndex, term: Term, content: RaftEntryContent, size: Int, bytes: [UInt8]? = nil) {
        self.index = index
        self.term = term
        self.content = content
        self.size = size
        self.bytes = bytes
    }

    /// Returns the same entry with its bytes.
    func encoded(_ encode: @Sendable (RaftEntry) -> [UInt8]) -> RaftEntry {
        RaftEntry(index: index, term: term, content: content, size: size, bytes: encode(self))
    }

    // The bytes only repeat the other properties, so they make no difference.
    package static func == (left: RaftEntry, right: RaftEntry) -> Bool {
        left.index == right.index && left.term == right.term && left.size == right.size && left.content == right.content
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(index)
        hasher.combine(term)
    }
}

/// The content of an entry.
package enum RaftEntryContent: Hashable, Sendable {
    /// The leader's first entry of its term. Entries of earlier terms are committed together with it (Raft §5.4.2).
    case noOperation
    /// The members from this entry on. They count as soon as the entry is in the log (dissertation §4.1, §4.3).
    case configuration(RaftConfiguration)
    /// The owner's command.
    case command(PoolEntry)
}

/// The members: voters, and learners that only receive entries (dissertation chapter 4).
package struct RaftConfiguration: Hashable, Sendable {
    /// The voters. In a joint configuration these are the new voters. Sorted, without duplicates.
    package let voters: [ServerID]
    /// The old voters of a joint configuration (C_old,new). Empty in any other one. Sorted, without duplicates.
    package let outgoingVoters: [ServerID]
    /// The members that receive entries and have no vote. Sorted, and none of them is in `voters`.
    package let learners: [ServerID]

    package init(voters: [ServerID], outgoingVoters: [ServerID] = [], learners: [ServerID] = []) {
        self.voters = Array(Set(voters)).sorted()
        self.outgoingVoters = Array(Set(outgoingVoters)).sorted()
        self.learners = Array(Set(learners).subtracting(voters)).sorted()
    }

    /// Whether each decision needs a majority of the old voters and one of the new voters.
    package var isJoint: Bool { !outgoingVoters.isEmpty }
    /// All members that receive entries, sorted.
    package var members: [ServerID] { Array(Set(voters + outgoingVoters + learners)).sorted() }
    package static let empty = RaftConfiguration(voters: [])
}

/// A snapshot of the owner's state. It contains the effect of all entries up to `index`.
package struct StateSnapshot: Hashable, Sendable {
    package let index: LogIndex
    package let term: Term
    /// The configuration that was *committed* at `index`.
    package let configuration: RaftConfiguration
    /// The owner's encoding of its state.
    package let data: [UInt8]

    package init(index: LogIndex, term: Term, configuration: RaftConfiguration, data: [UInt8]) {
        self.index = index
        self.term = term
        self.configuration = configuration
        self.data = data
    }
}

/// The state that must survive a crash, in addition to the log (Raft figure 2).
package struct RaftHardState: Hashable, Sendable {
    package let term: Term
    package let votedFor: ServerID?

    package init(term: Term, votedFor: ServerID?) {
        self.term = term
        self.votedFor = votedFor
    }

    package static let initial = RaftHardState(term: .zero, votedFor: nil)
}

/// One atomic write to the storage. Writes are performed in the order of their sequence.
package struct RaftWrite: Hashable, Sendable {
    /// The number of the write, from 1 in each run. `.writeCompleted` has the same number.
    package let sequence: UInt64
    /// Nil if it has not changed.
    package let hardState: RaftHardState?
    /// Replaces all entries up to its index. Later entries stay, unless `stateSnapshotReplacesLog` or `truncateFrom` removes them.
    package let stateSnapshot: StateSnapshot?
    /// Whether the entries after `snapshot` are removed too, because they do not continue it. Always false without a snapshot.
    package let stateSnapshotReplacesLog: Bool
    /// The first entry to remove. It and all later ones are removed before `entries` are appended.
    package let truncateFrom: LogIndex?
    /// The entries after this index must stay readable, although `snapshot` has replaced them: followers may need them. Nil if there are
    /// none.
    package let keptAfter: LogIndex?
    /// The entries to append, in order.
    package let entries: [RaftEntry]

    package init(
        sequence: UInt64, hardState: RaftHardState? = nil, stateSnapshot: StateSnapshot? = nil, stateSnapshotReplacesLog: Bool = false,
        keptAfter: LogIndex? = nil, truncateFrom: LogIndex? = nil, entries: [RaftEntry] = []
    ) {
        self.sequence = sequence
        self.hardState = hardState
        self.stateSnapshot = stateSnapshot
        self.stateSnapshotReplacesLog = stateSnapshotReplacesLog
        self.keptAfter = keptAfter
        self.truncateFrom = truncateFrom
        self.entries = entries
    }
}

/// Receives the contents of the storage at the start, in order.
package protocol StoredStateReader {
    /// Comes first.
    mutating func begin(_ hardState: RaftHardState, _ stateSnapshot: StateSnapshot?)
    /// Receives each entry after the snapshot, without a gap.
    mutating func read(_ entry: RaftEntry)
}

/// The contents of the storage at the start: durable, checked and contiguous.
package struct RaftStoredState: StoredStateReader, Sendable {
    package private(set) var hardState: RaftHardState
    package private(set) var stateSnapshot: StateSnapshot?
    /// The entries, without a gap. The first one follows the snapshot. Without a snapshot it has index 1.
    ///
    /// After `release`, these are only the newest ones.
    package private(set) var entries: [RaftEntry]
    /// The entries before `entries`. They are only on the disk.
    private(set) var released: [RaftLog.Head] = []
    /// The configurations in these entries.
    private(set) var releasedConfigurations: [ConfigurationHistory.Item] = []

    package init(hardState: RaftHardState, stateSnapshot: StateSnapshot?, entries: [RaftEntry]) {
        self.hardState = hardState
        self.stateSnapshot = stateSnapshot
        self.entries = entries
    }

    package static var empty: RaftStoredState { RaftStoredState(hardState: .initial, stateSnapshot: nil, entries: []) }

    package mutating func begin(_ hardState: RaftHardState, _ stateSnapshot: StateSnapshot?) {
        self = RaftStoredState(hardState: hardState, stateSnapshot: stateSnapshot, entries: [])
    }

    package mutating func read(_ entry: RaftEntry) { entries.append(entry) }

    /// Removes the oldest entries from memory. At least `count` entries stay, and fewer than twice as many.
    package mutating func release(keeping count: Int) {
        let count = max(1, count)
        guard entries.count >= 2 * count else { return }
        for entry in entries.dropLast(count) {
            released.append(RaftLog.Head(term: entry.term, size: entry.size))
            guard case .configuration(let configuration) = entry.content else { continue }
            releasedConfigurations.append(ConfigurationHistory.Item(index: entry.index, configuration: configuration))
        }
        entries.removeFirst(entries.count - count)
    }
}

extension RaftStoredState {
    /// The log of the first servers of a pool: one entry that names them. All founding voters store the same log.
    package static func founding(_ configuration: RaftConfiguration) -> RaftStoredState {
        let entry = RaftEntry(index: LogIndex(1), term: Term(1), content: .configuration(configuration), size: 0)
        return RaftStoredState(hardState: RaftHardState(term: Term(1), votedFor: nil), stateSnapshot: nil, entries: [entry])
    }
}
