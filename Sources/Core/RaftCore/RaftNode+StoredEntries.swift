import PoolModel

// Only the newest entries are in memory. The node requests older ones from its owner, and continues to work until they arrive. They are
// needed in two cases: a follower is far behind, or this server has started again and has to apply its log.
extension RaftNode {
    /// Removes old entries from memory that are on the disk, and that the owner has received.
    mutating func releaseEntries() {
        log.release(
            through: min(storage.durableIndex, handedOutIndex), keeping: settings.entriesInMemory,
            maximumBytes: settings.entryBytesInMemory)
    }

    /// Requests the entries from `first` on that are only on the disk. A request that is under way is not repeated.
    mutating func readEntries(from first: LogIndex, atMost count: Int? = nil) {
        guard requestedEntries.insert(first).inserted else { return }
        let last = log.firstIndexInMemory.previous
        effects.append(.readEntries(from: first, through: count.map { min(last, first.advanced(by: $0 - 1)) } ?? last))
    }

    /// Uses entries that were read from the disk.
    ///
    /// The log may have changed since the request. An entry with the same index and term is still the same one (Raft §5.3). All others are
    /// ignored. If that leaves none, the next answer of the follower causes a new request.
    mutating func entriesRead(from first: LogIndex, _ read: [RaftEntry]) {
        requestedEntries.remove(first)
        if read.isEmpty { return entriesAreGone(first) }
        var entries: [RaftEntry] = []
        for entry in read {
            guard entry.index == first.advanced(by: entries.count), log.term(at: entry.index) == entry.term else { break }
            entries.append(entry)
        }
        guard !entries.isEmpty else { return }
        handOut(stored: entries)
        sendStored(entries, from: first)
    }

    /// Drops entries that the disk does not have any more, because a snapshot has replaced them. Followers that need them get the snapshot.
    private mutating func entriesAreGone(_ first: LogIndex) {
        guard first <= stateSnapshotIndex else { return }
        dropTrailing(through: first)
        guard role == .leader else { return }
        for position in leading.peers.indices where leading.peers[position].nextIndex == first { replicate(to: position) }
    }

    /// Gives the owner the committed ones of these entries, if they are the next ones. Then continues with the entries after them.
    private mutating func handOut(stored entries: [RaftEntry]) {
        guard restoring == nil, entries.first?.index == handedOutIndex.next else { return }
        let committed = Array(entries.prefix { $0.index <= commitIndex }).piece(of: settings.applyEntries)
        guard let last = committed.last else { return }
        handedOutIndex = last.index
        effects.append(.apply(committed))
        handOut()
    }

    /// Sends these entries to the followers that need them next.
    private mutating func sendStored(_ entries: [RaftEntry], from first: LogIndex) {
        guard role == .leader else { return }
        let batch = RecentBatch(
            first: first, entries: entries.fitting(maximumBytes: settings.messageBytes, maximumCount: settings.messageEntries))
        for position in leading.peers.indices where leading.peers[position].nextIndex == first {
            var batch = batch
            replicate(to: position, batch: &batch)
        }
    }
}
