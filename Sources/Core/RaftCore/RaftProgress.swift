import DequeModule
package import PoolModel

/// The progress of another member, as the leader knows it.
package struct RaftProgress: Hashable, Sendable {
    /// The way in which the leader sends entries to the member.
    package enum State: String, Hashable, Sendable {
        /// The leader does not know up to where the logs agree. It sends one message at a time to find out.
        case probe
        /// The logs agree. The leader sends messages without waiting for the answers, up to a window.
        case replicate
        /// The member is so far behind that it receives a snapshot, in parts.
        case stateSnapshot
    }

    /// The last entry that is known to be durable on the member and equal to the leader's.
    package let matchIndex: LogIndex
    /// The next entry to send.
    package let nextIndex: LogIndex
    package let state: State
    /// Whether the member has answered within the longest election timeout.
    package let isRecentlyActive: Bool
    /// The time of the member's last message in this term. Without one, it is the time at which the leader began to send to the member.
    package let lastContact: MonotonicInstant

    package init(
        matchIndex: LogIndex, nextIndex: LogIndex, state: State, isRecentlyActive: Bool, lastContact: MonotonicInstant
    ) {
        self.matchIndex = matchIndex
        self.nextIndex = nextIndex
        self.state = state
        self.isRecentlyActive = isRecentlyActive
        self.lastContact = lastContact
    }
}

/// The transfer of a snapshot to one follower.
///
/// A transfer keeps its snapshot. A compaction in the meantime must not restart it (hazard L7).
struct StateSnapshotTransfer: Sendable {
    let stateSnapshot: StateSnapshot
    /// The number of bytes that the follower has received in order.
    var acknowledged = 0
    /// The number of bytes that were sent.
    var sent = 0
    /// Whether a part, even an empty one, was sent since the last rewind.
    var hasSent = false
    /// Whether sending has gone back to `acknowledged` since the last progress. Several answers about one gap then cause only one rewind.
    var hasRewound = false
    /// The newest round of heartbeats when a part was last sent. If the follower answers a later round but not the part, something was
    /// lost.
    var sentInRound: UInt64 = 0
}

/// The leader's state for one other member.
struct PeerProgress: Sendable {
    let server: ServerID
    private(set) var matchIndex: LogIndex = .zero
    /// The newest round of heartbeats when `matchIndex` grew. A heartbeat of a later round left after that acknowledgement had arrived.
    private(set) var matchRound: UInt64 = 0
    var nextIndex: LogIndex
    var state: RaftProgress.State = .probe
    /// Whether the leader waits for the answer to a probe or to a heartbeat. Only for the state `probe`.
    var isProbePaused = false
    /// The last index of each unanswered message with entries, in ascending order.
    var inflight: Deque<LogIndex> = []
    /// The last commit index that was sent.
    var sentCommit: LogIndex = .zero
    var transfer: StateSnapshotTransfer?
    var lastContact: MonotonicInstant
    /// The newest round of heartbeats that the member has answered in this term.
    var confirmedRound: UInt64 = 0

    init(server: ServerID, nextIndex: LogIndex, now: MonotonicInstant) {
        self.server = server
        self.nextIndex = nextIndex
        lastContact = now
    }

    /// Notes that the peer has acknowledged all entries up to `index`.
    mutating func match(_ index: LogIndex, in round: UInt64) {
        guard index > matchIndex else { return }
        matchIndex = index
        matchRound = round
    }

    /// Whether the peer has lost entries that it had acknowledged.
    ///
    /// - Parameters:
    ///   - lastIndex: the end of the peer's log when it answered the heartbeat.
    ///   - round: the round of that heartbeat.
    func hasLostEntries(lastIndex: LogIndex, round: UInt64) -> Bool { round > matchRound && lastIndex < matchIndex }

    mutating func probe(from next: LogIndex) {
        state = .probe
        nextIndex = next
        isProbePaused = false
        inflight.removeAll()
        transfer = nil
    }

    mutating func replicate() {
        state = .replicate
        nextIndex = matchIndex.next
        isProbePaused = false
        inflight.removeAll()
        transfer = nil
    }

    mutating func freeInflight(through index: LogIndex) {
        while let first = inflight.first, first <= index { inflight.removeFirst() }
    }
}
