import DequeModule
import PoolModel

/// The writes and messages that wait for the disk: the write of the present step, the writes under way, and the messages that may leave
/// only after them.
struct StorageQueue: Sendable {
    private struct Outstanding: Sendable {
        let sequence: UInt64
        /// The last entry that is durable after this write and is still in the log.
        var lastIndex: LogIndex
        let issuedAt: MonotonicInstant
        /// Whether its time counts for `averageTime`. Snapshots take longer than a vote, and waiting is no work of the disk.
        let isTimed: Bool
    }

    struct Envelope: Sendable {
        let message: RaftMessage
        let receiver: ServerID
    }

    private struct Held: Sendable {
        let sequence: UInt64
        let envelope: Envelope
    }

    /// The last entry that is durable on this server and is still in the log.
    private(set) var durableIndex: LogIndex
    /// The sequence of the last requested write.
    private(set) var lastSequence: UInt64 = 0
    private(set) var completedSequence: UInt64 = 0
    /// The moving average of the time that the disk needs for a write. It follows the last eight or so.
    private(set) var averageTime: Duration = .zero
    private var outstanding: Deque<Outstanding> = []
    private var held: Deque<Held> = []

    private var isHardStateStaged = false
    /// The sequence of the last write with a term and a vote.
    private var hardStateSequence: UInt64 = 0
    private var stagedStateSnapshot: StateSnapshot?
    private var stagedStateSnapshotReplacesLog = false
    private var stagedTruncation: LogIndex?
    private var stagedEntries: [RaftEntry] = []
    private var stagedEnvelopes: [Envelope] = []

    init(durableIndex: LogIndex) { self.durableIndex = durableIndex }

    /// The sequence of this step's write, if the step has one.
    var nextSequence: UInt64 { lastSequence + 1 }
    /// The time at which the oldest unfinished write was requested.
    var oldestIssue: MonotonicInstant? { outstanding.first?.issuedAt }
    var oldestSequence: UInt64? { outstanding.first?.sequence }

    private var hasStagedWrite: Bool {
        isHardStateStaged || stagedStateSnapshot != nil || stagedTruncation != nil || !stagedEntries.isEmpty
    }

    /// Whether the present term and vote are durable.
    var isHardStateDurable: Bool { !isHardStateStaged && hardStateSequence <= completedSequence }

    mutating func stageHardState() { isHardStateStaged = true }
    mutating func stage(_ entry: RaftEntry) { stagedEntries.append(entry) }

    /// Sends the message after all writes up to the end of this step are durable (hazards B5, B6).
    mutating func sendWhenDurable(_ message: RaftMessage, to receiver: ServerID) {
        stagedEnvelopes.append(Envelope(message: message, receiver: receiver))
    }

    /// Removes the entry at `index` and all later ones. Writes under way must not acknowledge these entries, even if the same entries come
    /// back later (hazard B7).
    mutating func stageTruncation(from index: LogIndex) {
        stagedTruncation = min(stagedTruncation ?? index, index)
        stagedEntries.removeAll { $0.index >= index }
        forgetDurability(from: index)
    }

    /// Adds a snapshot to this step's write.
    ///
    /// - Parameter replacesLog: whether the entries after the snapshot are removed too, because they do not continue it.
    mutating func stage(_ stateSnapshot: StateSnapshot, replacesLog: Bool, committed: LogIndex) {
        stagedStateSnapshot = stateSnapshot
        stagedStateSnapshotReplacesLog = replacesLog
        if replacesLog { forgetDurability(from: committed.next) }
    }

    private mutating func forgetDurability(from index: LogIndex) {
        durableIndex = min(durableIndex, index.previous)
        for position in outstanding.indices {
            outstanding[position].lastIndex = min(outstanding[position].lastIndex, index.previous)
        }
    }

    /// Ends a step.
    ///
    /// - Parameter logBase: the index before the first entry of the log. A snapshot leaves the entries after it on the disk.
    /// - Returns: the write to request, if there is one, and the messages that may leave at once.
    mutating func flush(hardState: RaftHardState, logBase: LogIndex, now: MonotonicInstant) -> (write: RaftWrite?, ready: [Envelope]) {
        var write: RaftWrite?
        if hasStagedWrite {
            lastSequence += 1
            if isHardStateStaged { hardStateSequence = lastSequence }
            write = RaftWrite(
                sequence: lastSequence, hardState: isHardStateStaged ? hardState : nil, stateSnapshot: stagedStateSnapshot,
                stateSnapshotReplacesLog: stagedStateSnapshotReplacesLog,
                keptAfter: stagedStateSnapshot == nil || stagedStateSnapshotReplacesLog ? nil : logBase, truncateFrom: stagedTruncation,
                entries: stagedEntries)
            let lastIndex = stagedEntries.last?.index ?? stagedStateSnapshot?.index ?? .zero
            let isTimed = outstanding.isEmpty && stagedStateSnapshot == nil
            outstanding.append(Outstanding(sequence: lastSequence, lastIndex: lastIndex, issuedAt: now, isTimed: isTimed))
            clearStagedWrite()
        }
        let envelopes = stagedEnvelopes
        stagedEnvelopes = []
        if completedSequence == lastSequence { return (write, envelopes) }
        for envelope in envelopes { held.append(Held(sequence: lastSequence, envelope: envelope)) }
        return (write, [])
    }

    private mutating func clearStagedWrite() {
        isHardStateStaged = false
        stagedStateSnapshot = nil
        stagedStateSnapshotReplacesLog = false
        stagedTruncation = nil
        stagedEntries = []
    }

    /// Notes that the writes up to `sequence` are durable.
    ///
    /// - Returns: the messages that waited for them, in order.
    mutating func complete(through sequence: UInt64, at now: MonotonicInstant) -> [Envelope] {
        precondition(sequence <= lastSequence, "write \(sequence) completed, but only \(lastSequence) were requested")
        completedSequence = max(completedSequence, sequence)
        while let first = outstanding.first, first.sequence <= sequence {
            durableIndex = max(durableIndex, first.lastIndex)
            if first.isTimed { averageTime += (now - first.issuedAt - averageTime) / 8 }
            outstanding.removeFirst()
        }
        var released: [Envelope] = []
        while let first = held.first, first.sequence <= sequence {
            released.append(first.envelope)
            held.removeFirst()
        }
        return released
    }
}

// MARK: - Persistence

extension RaftNode {
    /// Ends a step. The write is the first effect, so that the disk works while the messages travel (dissertation §10.2.1).
    mutating func finishStep() -> [RaftEffect] {
        guard !isGathering else { return takeEffects() }
        let hardState = RaftHardState(term: term, votedFor: votedFor)
        let (write, ready) = storage.flush(hardState: hardState, logBase: log.baseIndex, now: now)
        releaseEntries()
        for envelope in ready { effects.append(.send(envelope.message, to: envelope.receiver)) }
        if status != reportedStatus {
            reportedStatus = status
            effects.append(.statusChanged(status))
        }
        var result = takeEffects()
        if let write { result.insert(.write(write), at: 0) }
        return result
    }

    private mutating func takeEffects() -> [RaftEffect] {
        var result: [RaftEffect] = []
        swap(&result, &effects)
        return result
    }

    /// Sends a promise, for example a vote, after the promised state is durable (hazards B5, B6).
    mutating func sendWhenDurable(_ body: RaftMessageBody, to receiver: ServerID) {
        storage.sendWhenDurable(RaftMessage(term: term, body: body), to: receiver)
    }

    mutating func writeCompleted(through sequence: UInt64) {
        let released = storage.complete(through: sequence, at: now)
        if let restoring, restoring.sequence <= sequence { finishRestore(restoring.stateSnapshot) }
        release(released)
        countOwnVoteIfDurable()
        if role == .leader { advanceCommit() }
    }

    /// Sends messages that waited for the disk. Messages of an earlier term are dropped, because nobody needs them any more. An
    /// acknowledgement is dropped if the next message acknowledges at least as much to the same leader.
    private mutating func release(_ envelopes: [StorageQueue.Envelope]) {
        let current = envelopes.filter { $0.message.term == term }
        for (position, envelope) in current.enumerated() {
            let next = position + 1 < current.count ? current[position + 1] : nil
            if let next, next.receiver == envelope.receiver, let index = acknowledgedIndex(in: envelope),
                let later = acknowledgedIndex(in: next), later >= index
            {
                continue
            }
            effects.append(.send(envelope.message, to: envelope.receiver))
        }
    }

    private func acknowledgedIndex(in envelope: StorageQueue.Envelope) -> LogIndex? {
        if case .appendAccepted(let index) = envelope.message.body { return index }
        return nil
    }

    /// Whether a disk write has taken longer than `bound`.
    func isDiskBehind(by bound: Duration) -> Bool {
        guard let oldest = storage.oldestIssue else { return false }
        return now - oldest > bound
    }
}
