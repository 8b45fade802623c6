import AgentCore
import DequeModule
import PoolModel
import RaftCore

/// One server's disk, with its durable data and its pending writes.
struct SimulatedDisk {
    private(set) var hardState = RaftHardState.initial
    private(set) var stateSnapshot: StateSnapshot?
    /// All entries on the disk. The first ones may be older than the snapshot.
    private(set) var entries: [RaftEntry] = []
    private(set) var pending: Deque<RaftWrite> = []
    /// The run counter in the data directory. A restored copy has the counter from the time of the copy.
    var runs = 0
    /// A planted bug: term and vote are never written to the disk.
    var forgetsHardState = false

    init(_ stored: RaftStoredState) {
        hardState = stored.hardState
        stateSnapshot = stored.stateSnapshot
        entries = stored.entries
    }

    var stored: RaftStoredState { RaftStoredState(hardState: hardState, stateSnapshot: stateSnapshot, entries: log) }
    /// The entries after the snapshot.
    private var log: [RaftEntry] { Array(entries.drop { entry in stateSnapshot.map { entry.index <= $0.index } ?? false }) }
    var lastIndex: LogIndex { entries.last?.index ?? stateSnapshot?.index ?? .zero }

    /// A copy of the data directory without pending writes, such as an operator may make.
    var copy: SimulatedDisk {
        var copy = self
        copy.pending.removeAll()
        return copy
    }

    mutating func ask(_ write: RaftWrite) { pending.append(write) }

    /// Makes the oldest write durable.
    ///
    /// - Returns: the sequence number of the write; nil if no write is pending.
    mutating func completeFirst() -> UInt64? {
        guard let write = pending.popFirst() else { return nil }
        perform(write)
        return write.sequence
    }

    /// Simulates a crash or power cut: only the first `survivors` pending writes reach the disk, each of them complete. Storage puts each
    /// write, or several in a row, into one transaction. SQLite rolls back an incomplete transaction when the database is opened again.
    mutating func crash(survivors: Int) {
        for _ in 0..<survivors { _ = completeFirst() }
        pending.removeAll()
    }

    /// Whether this entry, or a snapshot that includes it, is durable.
    func holds(_ index: LogIndex, _ term: Term) -> Bool {
        if let stateSnapshot, index <= stateSnapshot.index { return true }
        return entry(at: index)?.term == term
    }

    /// The entries from `first` through `last`, but at most as many as one read returns. Empty if the first one is not on the disk.
    func read(from first: LogIndex, through last: LogIndex) -> [RaftEntry] {
        var read: [RaftEntry] = []
        while read.count < 16, first.advanced(by: read.count) <= last, let entry = entry(at: first.advanced(by: read.count)) {
            read.append(entry)
        }
        return read
    }

    /// The entry at this index; nil if it was deleted after a snapshot or was never written.
    func entry(at index: LogIndex) -> RaftEntry? {
        guard let first = entries.first, index >= first.index, index.number - first.index.number < UInt64(entries.count) else { return nil }
        return entries[Int(index.number - first.index.number)]
    }

    /// A planted bug: removes the newest entries.
    mutating func cut(_ count: Int) { entries.removeLast(min(count, log.count)) }

    private mutating func perform(_ write: RaftWrite) {
        if let hardState = write.hardState, !forgetsHardState { self.hardState = hardState }
        if let stateSnapshot = write.stateSnapshot {
            self.stateSnapshot = stateSnapshot
            let last = write.keptAfter ?? stateSnapshot.index
            entries.removeAll { write.stateSnapshotReplacesLog || $0.index <= last }
        }
        if let index = write.truncateFrom { entries.removeAll { $0.index >= index } }
        for entry in write.entries {
            precondition(entry.index == lastIndex.next, "entry \(entry.index) was stored after \(lastIndex)")
            entries.append(entry)
        }
    }
}
