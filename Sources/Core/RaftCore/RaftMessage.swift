package import PoolModel

/// A message between two servers. It carries the term of its sender (Raft §5.1).
package struct RaftMessage: Hashable, Sendable {
    package let term: Term
    package let body: RaftMessageBody

    package init(term: Term, body: RaftMessageBody) {
        self.term = term
        self.body = body
    }
}

/// The kinds of messages.
package enum RaftMessageBody: Hashable, Sendable {
    /// Asks whether the sender could win an election. It changes no server's term (dissertation §9.6). The message's `term` is the one in
    /// which the sender *would* be a candidate.
    case preVoteRequest(lastIndex: LogIndex, lastTerm: Term)
    /// `isLeaderAlive`: the sender refuses because it receives heartbeats of a leader. The candidate may soon ask again.
    case preVoteAnswer(isGranted: Bool, isLeaderAlive: Bool)
    /// Raft §5.2, §5.4.1. `isTransfer`: the leader has requested this election. So the receiver may vote although it receives heartbeats of
    /// that leader (dissertation §3.10).
    case voteRequest(lastIndex: LogIndex, lastTerm: Term, isTransfer: Bool)
    case voteAnswer(isGranted: Bool)
    /// Raft §5.3. Without entries it only checks whether the logs agree, and carries the commit index.
    case append(previousIndex: LogIndex, previousTerm: Term, entries: [RaftEntry], commit: LogIndex)
    /// `matchIndex`: the last entry that agrees with the leader's log and is *durable* on the sender's disk.
    case appendAccepted(matchIndex: LogIndex)
    /// The sender's log differs at `previousIndex`. `hintIndex` and `hintTerm` name its last entry that could match, so that the leader can
    /// skip the entries after it (fast back-up).
    case appendRefused(previousIndex: LogIndex, hintIndex: LogIndex, hintTerm: Term)
    /// Keeps followers from starting an election. It never carries entries. `commit` is at most the last entry that the receiver is known
    /// to match. The receiver returns `round`, and so confirms the leadership for ReadIndex.
    case heartbeat(commit: LogIndex, round: UInt64)
    /// `lastIndex`: the end of the sender's log. If the sender acknowledged a later entry in this term, its disk has lost that entry.
    case heartbeatAnswer(round: UInt64, lastIndex: LogIndex)
    /// One part of a snapshot, at `offset` of `totalSize` bytes.
    case stateSnapshotPart(
        index: LogIndex, term: Term, configuration: RaftConfiguration, offset: Int, totalSize: Int, data: ArraySlice<UInt8>)
    /// The sender has received the first `received` bytes of the snapshot at `index`. It reports the full size only after the snapshot is
    /// installed and durable.
    case stateSnapshotAnswer(index: LogIndex, received: Int)
    /// Asks a follower that has the whole log to start an election at once (dissertation §3.10).
    case timeoutNow
    /// A follower asks the leader for a read index. The leader answers after a confirmed round of heartbeats (dissertation §6.4).
    case readIndexRequest(context: UInt64)
    case readIndexAnswer(context: UInt64, index: LogIndex)
    /// The receiver of the request is not the leader, or cannot answer reads yet.
    case readIndexRefused(context: UInt64)
    /// The receiver acknowledged the entries up to `matchIndex` in this term, but its log ends before them. Its disk has lost them.
    case entriesLost(matchIndex: LogIndex)
}
