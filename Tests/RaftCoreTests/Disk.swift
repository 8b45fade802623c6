import PoolModel
import RaftCore

/// A disk that stores only synced writes. A crash drops all others.
struct Disk {
    private(set) var stored: Stored
    private(set) var pending: [RaftWrite] = []
    /// The entries that a snapshot has replaced, but that must stay readable.
    private var trailing: [Entry] = []
    /// The last entry on the disk. If a snapshot has replaced all entries, it is the index of the snapshot.
    var lastIndex: LogIndex { stored.entries.last?.index ?? stored.stateSnapshot?.index ?? .zero }

    init(_ stored: Stored) { self.stored = stored }

    mutating func write(_ write: RaftWrite) { pending.append(write) }
    mutating func crash() { pending = [] }

    /// Syncs the oldest `count` writes.
    ///
    /// - Returns: the sequence of the last one.
    mutating func sync(_ count: Int) -> UInt64? {
        var last: UInt64?
        for write in pending.prefix(count) {
            perform(write)
            last = write.sequence
        }
        pending.removeFirst(min(count, pending.count))
        return last
    }

    /// Reads at most three of these entries. Empty if the first one is not on the disk.
    func read(from first: LogIndex, through last: LogIndex) -> [Entry] {
        let found = (trailing + stored.entries).drop { $0.index < first }.prefix { $0.index <= last }.prefix(3)
        return found.first?.index == first ? Array(found) : []
    }

    func holds(_ index: LogIndex, _ term: Term) -> Bool {
        if let stateSnapshot = stored.stateSnapshot, stateSnapshot.index >= index { return true }
        return stored.entries.contains { $0.index == index && $0.term == term }
    }

    private mutating func perform(_ write: RaftWrite) {
        var entries = stored.entries
        if let stateSnapshot = write.stateSnapshot {
            let last = write.keptAfter ?? stateSnapshot.index
            trailing =
                write.stateSnapshotReplacesLog ? [] : (trailing + entries).filter { $0.index > last && $0.index <= stateSnapshot.index }
            entries = write.stateSnapshotReplacesLog ? [] : entries.filter { $0.index > stateSnapshot.index }
        }
        if let from = write.truncateFrom { entries.removeAll { $0.index >= from } }
        entries += write.entries
        stored = Stored(
            hardState: write.hardState ?? stored.hardState, stateSnapshot: write.stateSnapshot ?? stored.stateSnapshot, entries: entries)
        let base = stored.stateSnapshot?.index ?? .zero
        for (offset, entry) in entries.enumerated() {
            precondition(entry.index == base.advanced(by: offset + 1), "the disk's log has a gap at \(entry.index)")
        }
    }
}
