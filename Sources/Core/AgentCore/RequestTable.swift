import PoolModel
import PoolStateMachine
import RaftCore

/// A client's write that waits for its outcome.
struct PendingWrite: Sendable {
    let client: ClientRequestID
    /// The entry gets its request identity when the session is open, because the session is a part of that identity. The identity ensures
    /// that the entry is applied once.
    var entry: PoolEntry
    let deadline: MonotonicInstant
    /// Whether the write was ever sent to a leader. That leader may be this agent.
    var wasSent = false
    /// The time to send the write again. Nil if it is sent again only after a change of leader.
    var retryAt: MonotonicInstant?
}

/// A client's read that waits for its read index, or until this server has applied the log up to that index.
struct PendingRead: Sendable {
    /// Nil if no client reads, but the agent itself asks whether its state is the newest.
    let client: ClientRequestID?
    let deadline: MonotonicInstant
    /// The time of the present request for a read index.
    var askedAt: MonotonicInstant
    /// The read index. Nil until the leader has confirmed it.
    var index: LogIndex?
    /// The time to ask again after a refusal.
    var retryAt: MonotonicInstant?
}

/// The requests of this agent's clients that are not answered yet.
struct RequestTable: Sendable {
    /// The waiting writes, by their sequence numbers in the session.
    var writes: [UInt64: PendingWrite] = [:]
    var reads: [RaftToken: PendingRead] = [:]
    /// The writes that arrived before the session was open, in order.
    var unnamed: [PendingWrite] = []
    var nextSequence: UInt64 = 1
    var nextToken: UInt64 = 1
    /// The sequence numbers of the writes that are being proposed here, by token.
    var proposals: [RaftToken: UInt64] = [:]
    var nextRetry: MonotonicInstant?

    mutating func makeToken() -> RaftToken {
        defer { nextToken += 1 }
        return RaftToken(nextToken)
    }

    /// No write with a lower sequence number waits.
    private var lowest: UInt64 = 1

    /// The sequence number of the first waiting write. If none waits, it is the next number.
    var firstOutstanding: UInt64 {
        mutating get {
            if writes.isEmpty { lowest = nextSequence }
            while lowest < nextSequence, writes[lowest] == nil { lowest += 1 }
            return lowest
        }
    }

    mutating func schedule(_ instant: MonotonicInstant) {
        nextRetry = nextRetry.map { min($0, instant) } ?? instant
    }

    mutating func abandon(_ client: ClientRequestID) {
        unnamed.removeAll { $0.client == client }
        for (token, read) in reads where read.client == client { reads[token] = nil }
        // Writes stay in the table, because they may be committed already. Their outcome reaches nobody.
    }

    /// Answers the client that sent this write.
    mutating func applied(
        _ entry: PoolEntry, _ outcome: CommandOutcome, at index: LogIndex, by identity: AgentIdentity, _ effects: inout [AgentEffect]
    ) {
        guard let request = entry.request, request.member == identity.server else { return }
        guard let write = writes[request.sequence], write.entry.request?.session == request.session else { return }
        writes[request.sequence] = nil
        effects.append(.answerWrite(write.client, Self.answer(outcome, at: index)))
    }

    /// Makes the answer from an outcome. This run never reports that it has the answer to a waiting write. If the pool's state has the
    /// write as answered, another agent has written under this server's name. Then nobody knows whether this write was carried out.
    private static func answer(_ outcome: CommandOutcome, at index: LogIndex) -> WriteAnswer {
        guard case .refused(let refusal) = outcome, refusal.type == .alreadyAnswered else { return .outcome(outcome, index: index) }
        return .unknown(
            cause:
                .serverNameUsedTwice)
    }

    /// Gives later writes higher numbers than those that the pool's state has as answered.
    mutating func skip(to firstOutstanding: UInt64) { nextSequence = max(nextSequence, firstOutstanding) }

    /// Sends the waiting writes again after a snapshot. The snapshot may contain their entries, but not their outcomes as effects. For a
    /// write that was applied, the pool's state returns the stored outcome.
    mutating func missedOutcomes() {
        for sequence in writes.keys.sorted() { writes[sequence]?.retryAt = .zero }
        nextRetry = .zero
    }
}
