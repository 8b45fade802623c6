package import PoolModel

/// Identifies a proposal or a read. The answer has the same token.
package struct RaftToken: Hashable, Sendable {
    package let number: UInt64
    package init(_ number: UInt64) { self.number = number }
}

/// An input of a Raft node.
package enum RaftInput: Sendable {
    /// A deadline may have passed.
    case timePassed
    case received(RaftMessage, from: ServerID)
    /// The write with this sequence, and all earlier ones, are durable.
    case writeCompleted(sequence: UInt64)
    /// The answer to `.readEntries(from:through:)`: the first of these entries, without a gap. Empty if the disk has them no longer.
    case entriesRead(from: LogIndex, [RaftEntry])
    /// The owner has applied all entries up to this index.
    case applied(LogIndex)
    /// Proposes a command. The answer is `.proposalAppended` or `.proposalRefused`.
    case propose(PoolEntry, size: Int, token: RaftToken)
    /// Requests new voters and learners, by joint consensus. The answers are those of a proposal.
    case changeConfiguration(voters: [ServerID], learners: [ServerID], token: RaftToken)
    /// Sends the commit index to these members at once, without waiting for further entries. Their clients wait for entries that are
    /// committed now.
    case tellCommitIndex(to: [ServerID])
    /// Requests the index that a linearizable read must wait for.
    case readIndex(token: RaftToken)
    /// The owner's encoded state at `index`. The log may drop the entries up to there.
    case compact(index: LogIndex, data: [UInt8])
    /// Hands leadership to `target`. If that is nil, the best follower takes over.
    case transferLeadership(target: ServerID?)
    /// The connection that carried the leader's latest message closed without a GOODBYE. That is a hint that the leader has died.
    case leaderConnectionClosed(ServerID)
    /// The connection to the peer broke, or a message to it was dropped. The leader must find out again which entries the peer has.
    case peerUnreachable(ServerID)
    /// A write has taken longer than the owner allows: the disk hangs (hazard L4).
    case storageStalled
    /// The answer to `.checkStateSnapshot`: the reason why the snapshot is unusable, or nil.
    case stateSnapshotChecked(index: LogIndex, refusal: String?)
}

extension RaftInput {
    /// Whether the node takes the input between `beginGathering` and `endGathering`.
    var canBeGathered: Bool {
        switch self {
        case .propose, .readIndex: true
        default: false
        }
    }
}

/// A request of a Raft node to its owner. The owner performs the effects in their order.
package enum RaftEffect: Hashable, Sendable {
    /// Store this durably, then give `.writeCompleted(sequence)`. Messages that depend on the write become effects only after that.
    case write(RaftWrite)
    /// Read these entries from the disk, or the first ones of them. Then give `.entriesRead`. The node works on in the meantime.
    case readEntries(from: LogIndex, through: LogIndex)
    case send(RaftMessage, to: ServerID)
    /// Committed entries, in order and without a gap. Each entry is given once. Apply them, then give `.applied`.
    case apply([RaftEntry])
    /// A snapshot from the leader is durable. Replace the state with it, then give `.applied(snapshot.index)`.
    case restore(StateSnapshot)
    /// Check a leader's snapshot before it replaces anything, then give `.stateSnapshotChecked`. The node goes on working meanwhile.
    case checkStateSnapshot(StateSnapshot)
    case proposalAppended(token: RaftToken, index: LogIndex, term: Term)
    case proposalRefused(token: RaftToken, RaftRefusal)
    /// The read may be answered after all entries up to `index` are applied.
    case readReady(token: RaftToken, index: LogIndex)
    case readRefused(token: RaftToken, RaftRefusal)
    /// The role, the term or the known leader has changed.
    case statusChanged(RaftStatus)
    /// The configuration in force was appended, committed, truncated or restored.
    case configurationChanged(RaftConfiguration, isCommitted: Bool)
    /// This server's disk has lost entries. The leader knows that this server acknowledged all entries up to `acknowledged`, but the log
    /// ends before that one.
    ///
    /// The owner must end, and never start with this disk again. Otherwise it would vote and acknowledge as if it had promised nothing.
    case entriesLost(acknowledged: LogIndex)
    /// A message for the operators' log.
    case notice(String)
    /// A message about another server. The text follows the server's name, which only the owner knows.
    case peerNotice(ServerID, String)
}

/// The reason why a proposal or a read was refused.
package enum RaftRefusal: Hashable, Sendable {
    /// This node is not the leader. `leader` is the leader that it knows, if any.
    case notLeader(leader: ServerID?)
    /// Too many bytes are not committed yet. Try again.
    case tooManyUncommittedBytes
    /// Leadership is being handed over. Try again.
    case transferringLeadership
    /// Another configuration change is not finished, or the leader has not committed an entry of its own term yet (hazard B1).
    case configurationChangeInProgress
    /// The requested configuration has no voter, or is already in force.
    case invalidConfiguration
    /// The leader has not committed an entry of its own term yet.
    case notReadyToRead
}

/// A server's role in its term (Raft §5.1).
package enum RaftRole: String, Hashable, Sendable {
    case follower
    case preCandidate
    case candidate
    case leader
}

/// The role, the term and the leader, as this node knows them.
package struct RaftStatus: Hashable, Sendable {
    package let role: RaftRole
    package let term: Term
    package let leader: ServerID?

    package init(role: RaftRole, term: Term, leader: ServerID?) {
        self.role = role
        self.term = term
        self.leader = leader
    }
}

/// The times and limits of a Raft node.
package struct RaftSettings: Hashable, Sendable {
    /// The most entries that the owner applies in one piece, and the pause before the next piece. Messages are read during the pause.
    /// A piece has fewer entries if they are costly.
    package var applyEntries = 128
    package var applyPause: Duration = .microseconds(500)
    /// The time between two heartbeats of a leader.
    package var heartbeatInterval: Duration = .milliseconds(50)
    /// The shortest election timeout. Each timeout is drawn evenly between this one and `electionTimeoutMost`.
    package var electionTimeoutLeast: Duration = .milliseconds(250)
    package var electionTimeoutMost: Duration = .milliseconds(500)
    /// Each failed election doubles the election timeouts, at most up to this factor. With 8, a pool elects a leader although each
    /// disk write takes a second.
    package var longestElectionFactor = 8
    /// The time with a known leader after which the election timeouts are normal again. It is also the time for which a leader must
    /// be punctual before its followers react sooner to its silence.
    package var calmLeadership: Duration = .seconds(10)
    /// The time that the first follower waits after its leader's connection closed, before it asks for pre-votes. Each further follower
    /// waits one such step longer.
    package var closedConnectionStep: Duration = .milliseconds(4)
    /// The time after which a pre-candidate asks again, if a peer answered "leader alive".
    package var leaderAliveRetry: Duration = .milliseconds(20)
    /// The time that a leader waits for new entries to carry a new commit index to the followers. After that it sends the index alone.
    package var commitNoticeDelay: Duration = .milliseconds(2)
    /// The maximum size of the entries in one message, in bytes.
    package var messageBytes = 512 * 1024
    /// The maximum number of entries in one message.
    package var messageEntries = 1_024
    /// The maximum number of unanswered messages with entries to one follower.
    package var inflightMessages = 64
    /// The maximum size of the entries that are appended and not committed, in bytes.
    package var uncommittedBytes = 64 * 1024 * 1024
    /// The size of one part of a snapshot, in bytes.
    package var stateSnapshotPartBytes = 256 * 1024
    /// The time after which a disk write counts as hanging. A leader then hands leadership over, or steps down (hazard L4).
    package var diskStall: Duration = .seconds(2)
    /// The maximum size of a snapshot from a peer, in bytes. SQLite stores at most 10^9 bytes in one row (sqlite.org/limits.html).
    package var stateSnapshotBytes = 900 * 1024 * 1024
    /// The number of entries that the leader can send although a snapshot contains them. With these, a follower that is a little behind
    /// needs no snapshot. The storage decides by itself which further history stays on the disk.
    package var trailingEntries = 5_000
    /// The number of the newest entries that stay in memory. Older ones are read from the disk if a follower needs them.
    package var entriesInMemory = 8_192
    /// The maximum size of these entries, in bytes.
    package var entryBytesInMemory = 8 * 1024 * 1024

    package init() {}
}
