package import PoolModel
package import RaftCore

/// A message between two agents, on an authenticated connection.
package enum PeerMessage: Hashable, Sendable {
    case raft(RaftMessage)
    /// A member sends a command to the Server Pool Master, and repeats that until it has applied the command. The repetition is safe:
    /// `PoolEntry.request` identifies the command, or the command changes nothing the second time.
    case forward(PoolEntry)
    /// The receiver of a forwarded command is not the master, or cannot take the command now. `leader` is the leader that it knows.
    case forwardRefused(RequestIdentity?, leader: ServerID?)
    /// A voter's state digest at this index. If the digests of two servers differ, one of the states is wrong (hazard B20).
    case stateDigest(index: LogIndex, digest: UInt64)
    /// The sender knows no leader, and asks for the member list. It refuses servers that joined while it was down, until it knows their
    /// keys. Its log ends with the entry of this index and term.
    case membersWanted(lastIndex: LogIndex, lastTerm: Term)
    /// The servers that the sender connects to: the answer to a server whose log is behind. The list counts until that server has applied
    /// the log up to `index`.
    case members([PeerDescription], index: LogIndex)
    /// The progress of the sender's own tasks, in its session. The master receives it after each change, and once a second during the
    /// tasks.
    case progress(session: SessionNumber, [TaskProgress])
    /// Asks the master for the progress of all tasks.
    case progressWanted
    /// The master's answer: the progress that all servers have reported.
    case progressTold([TaskProgress])
    /// The sender's wall clock.
    case clock(PoolTime)
    /// The session of the sender's present run. It reports that to the master while the log shows it as unreachable.
    case session(SessionNumber)
    indirect case lease(LeaseMessage)

    /// Asks the receiver to pass the message on, because the sender cannot reach the other server.
    indirect case relay(PeerMessage, to: ServerID)
    /// A message that the sender passes on for another server.
    indirect case relayed(PeerMessage, from: ServerID)

    /// Asks for the committed entry at this index.
    case entryWanted(LogIndex)
    /// The answer to `entryWanted`: an entry that is committed, as the sender knows.
    case committedEntry(RaftEntry)

    /// An append with an entry that a newer agent wrote. `readable` is the same message up to that entry, and `cause` names the unknown
    /// part. The receiver creates this case. It is never sent.
    case newerEntries(readable: RaftMessage, cause: String)
    /// A `committedEntry` that a newer agent wrote. The receiver creates this case. It is never sent.
    case newerCommittedEntry(LogIndex)

    /// Whether the message has log entries from the leader.
    package var hasEntries: Bool {
        guard case .raft(let message) = self, case .append(_, _, let entries, _) = message.body else { return false }
        return !entries.isEmpty
    }

    /// Whether this is a lease message, or its sender asks to pass one on.
    var isAboutLease: Bool {
        switch self {
        case .lease, .relay(.lease, _): true
        default: false
        }
    }

    /// Whether the message uses the connection for urgent messages. Large messages never delay that one.
    package var isUrgent: Bool {
        // A vote never overtakes the voter's clock.
        if case .clock = self { return true }
        if case .lease = self { return true }
        if case .relay(let message, _) = self { return message.isUrgent }
        if case .relayed(let message, _) = self { return message.isUrgent }
        guard case .raft(let message) = self else { return false }
        switch message.body {
        case .preVoteRequest, .preVoteAnswer, .voteRequest, .voteAnswer, .heartbeat, .heartbeatAnswer, .timeoutNow,
            .readIndexRequest, .readIndexAnswer, .readIndexRefused, .entriesLost:
            return true
        case .append, .appendAccepted, .appendRefused, .stateSnapshotPart, .stateSnapshotAnswer:
            return false
        }
    }
}
