package import PoolModel

/// The Raft state of one server (Ongaro's dissertation), as a pure value. Inputs go in, and an ordered list of effects comes out.
///
/// It has no clock, no I/O, and no random numbers except from its seed. The same inputs always give the same effects. The owner performs
/// the effects in their order, and reports the results.
///
/// At the start, the owner restores its own state from `stored.snapshot`. The node gives `.restore` only for later snapshots.
package struct RaftNode: Sendable {
    package let id: ServerID
    let settings: RaftSettings
    /// Whether the owner checks a leader's snapshot (`.checkStateSnapshot`).
    let checksStateSnapshots: Bool
    /// The time at which the next piece of committed entries is handed out. Nil if none waits.
    var nextHandOut: MonotonicInstant?
    var isSecondPause = false
    /// The owner's encoding of entries. Nil if the storage and the network encode each entry themselves.
    let encode: (@Sendable (RaftEntry) -> [UInt8])?
    var random: SplitMix64
    /// The time of the last input.
    var now: MonotonicInstant

    // Raft figure 2: persistent.
    package internal(set) var term: Term
    var votedFor: ServerID?
    var log: RaftLog
    /// The newest snapshot. Followers that are far behind receive it.
    var stateSnapshot: StateSnapshot?
    /// The size in bytes of the entries that stay in the log although the snapshot contains them.
    var trailingBytes = 0
    var configurations: ConfigurationHistory

    // Raft figure 2: volatile.
    package internal(set) var commitIndex: LogIndex
    /// The last index that the owner has reported as applied.
    package internal(set) var appliedIndex: LogIndex
    /// The last index that the owner has received, by `.apply` or `.restore`.
    var handedOutIndex: LogIndex
    /// The last index up to which this log is known to agree with the log of this term's leader (hazard B10).
    var verifiedIndex: LogIndex

    var role: RaftRole = .follower
    /// The leader that this node follows. Nil if the leader is silent for too long, or if its connection has closed.
    var leader: ServerID?
    /// The leader of this term, if it is known. It stays set when the leader is silent, because a term has at most one leader.
    var leaderOfTerm: ServerID?
    var lastLeaderContact: MonotonicInstant
    var electionDeadline: MonotonicInstant
    /// The time to ask for pre-votes before the election timeout, after a hint that the leader has died.
    var preVoteDeadline: MonotonicInstant?
    /// The leader whose connection has closed, if no leader has sent a message since. If the peers answer "leader alive", this node soon
    /// asks them again.
    var lostLeader: ServerID?
    var ballot = Ballot()
    var pace = ElectionPace()
    var watch = LeaderWatch()
    var leading: Leadership
    var storage: StorageQueue
    var arrivingStateSnapshot: StateSnapshotAssembly?
    /// The snapshot that is being written. No entry is applied before it is restored (hazard B12).
    var restoring: (sequence: UInt64, stateSnapshot: StateSnapshot)?
    var forwardedReads: ForwardedReads
    /// The first indices of the entries that are being read from the disk. Their order is never used.
    var requestedEntries: Set<LogIndex> = []
    /// Whether proposals are only appended to the log until `endGathering`.
    var isGathering = false

    /// The effects of the present step.
    var effects: [RaftEffect] = []
    var reportedStatus: RaftStatus
    /// Counters for the metrics. No decision depends on them.
    package internal(set) var counts = RaftCounts()

    /// - Parameters:
    ///   - stored: the contents of the storage: durable, checked and contiguous.
    ///   - seed: the source of the election timeouts. It differs between servers and between runs.
    ///   - checksStateSnapshots: whether the owner checks a leader's snapshot before it replaces anything.
    ///   - encode: encodes an entry of this leader. The disk and all peers then get the same bytes.
    package init(
        id: ServerID, settings: RaftSettings, stored: RaftStoredState, seed: UInt64, now: MonotonicInstant,
        checksStateSnapshots: Bool = false,
        encode: (@Sendable (RaftEntry) -> [UInt8])? = nil
    ) {
        precondition(settings.electionTimeoutLeast <= settings.electionTimeoutMost, "the election timeouts are reversed")
        self.id = id
        self.settings = settings
        self.checksStateSnapshots = checksStateSnapshots
        self.encode = encode
        self.now = now
        random = SplitMix64(seed: seed)
        let base = stored.stateSnapshot
        let baseIndex = base?.index ?? .zero
        log = RaftLog()
        log.reset(to: baseIndex, term: base?.term ?? .zero)
        configurations = ConfigurationHistory(index: baseIndex, configuration: base?.configuration ?? .empty)
        for head in stored.released { log.append(head) }
        for item in stored.releasedConfigurations { configurations.append(item.configuration, at: item.index) }
        for entry in stored.entries {
            log.append(entry)
            if case .configuration(let configuration) = entry.content { configurations.append(configuration, at: entry.index) }
        }
        stateSnapshot = base
        term = max(stored.hardState.term, log.lastTerm)
        votedFor = term == stored.hardState.term ? stored.hardState.votedFor : nil
        commitIndex = baseIndex
        appliedIndex = baseIndex
        handedOutIndex = baseIndex
        verifiedIndex = baseIndex
        lastLeaderContact = now
        leading = Leadership()
        storage = StorageQueue(durableIndex: log.lastIndex)
        forwardedReads = ForwardedReads(firstContext: random.next())
        reportedStatus = RaftStatus(role: .follower, term: term, leader: nil)
        electionDeadline = now
        electionDeadline = firstElectionDeadline()
    }

    /// Processes one input.
    ///
    /// - Returns: the effects, in the order in which the owner must perform them.
    package mutating func step(_ input: RaftInput, at now: MonotonicInstant) -> [RaftEffect] {
        precondition(!isGathering || input.canBeGathered, "only proposals and reads are gathered")
        self.now = max(self.now, now)
        switch input {
        case .timePassed:
            timePassed()
            if nextHandOut != nil { handOut() }
        case .stateSnapshotChecked(let index, let refusal): stateSnapshotChecked(index, refusal: refusal)
        case .received(let message, let sender): receive(message, from: sender)
        case .writeCompleted(let sequence): writeCompleted(through: sequence)
        case .entriesRead(let first, let entries): entriesRead(from: first, entries)
        case .applied(let index): applied(through: index)
        case .propose(let payload, let size, let token): propose(payload, size: size, token: token)
        case .changeConfiguration(let voters, let learners, let token):
            changeConfiguration(RaftConfiguration(voters: voters, learners: learners), token: token)
        case .tellCommitIndex(let members): tellCommitIndex(to: members)
        case .readIndex(let token): readIndex(token: token)
        case .compact(let index, let data): compact(through: index, data: data)
        case .transferLeadership(let target): transferLeadership(to: target)
        case .leaderConnectionClosed(let server): leaderConnectionClosed(server)
        case .peerUnreachable(let server): peerUnreachable(server)
        case .storageStalled: storageStalled()
        }
        return finishStep()
    }

    /// The time at which `.timePassed` is due. Nil if the node waits for no time.
    package var nextDeadline: MonotonicInstant? {
        let deadline = role == .leader ? leaderDeadline : followerDeadline
        return nextHandOut.map { min($0, deadline ?? $0) } ?? deadline
    }

    func send(_ body: RaftMessageBody, to receiver: ServerID) -> RaftEffect {
        .send(RaftMessage(term: term, body: body), to: receiver)
    }

    mutating func emit(_ body: RaftMessageBody, to receiver: ServerID) {
        effects.append(send(body, to: receiver))
    }
}

// MARK: - Messages

extension RaftNode {
    /// Checks a message for faults, then checks its term (Raft §5.1), then handles it. No message of a peer may stop this server.
    mutating func receive(_ message: RaftMessage, from sender: ServerID) {
        guard sender != id else { return }
        if let fault = fault(in: message) {
            effects.append(.peerNotice(sender, "sent an invalid message (\(fault)). The message was ignored."))
            return
        }
        // A pre-vote has a term that no server has entered yet, so the checks of the term below do not apply to it.
        switch message.body {
        case .preVoteRequest(let lastIndex, let lastTerm):
            receivePreVoteRequest(for: message.term, lastIndex: lastIndex, lastTerm: lastTerm, from: sender)
            return
        case .preVoteAnswer(let isGranted, let isLeaderAlive):
            receivePreVoteAnswer(term: message.term, isGranted: isGranted, isLeaderAlive: isLeaderAlive, from: sender)
            return
        default: break
        }
        if message.term < term { return answerEarlierTerm(message.body, from: sender) }
        if message.term > term {
            guard !refusesDisruption(by: message.body) else { return }
            follow(nil, in: message.term)
        }
        dispatch(message.body, from: sender)
    }

    private mutating func dispatch(_ body: RaftMessageBody, from sender: ServerID) {
        switch body {
        case .preVoteRequest, .preVoteAnswer: break
        case .voteRequest(let lastIndex, let lastTerm, _):
            receiveVoteRequest(lastIndex: lastIndex, lastTerm: lastTerm, from: sender)
        case .voteAnswer(let isGranted): receiveVoteAnswer(isGranted: isGranted, from: sender)
        case .append(let previousIndex, let previousTerm, let entries, let commit):
            receiveAppend(
                previousIndex: previousIndex, previousTerm: previousTerm, entries: entries, commit: commit, from: sender)
        case .appendAccepted(let matchIndex): receiveAppendAccepted(matchIndex: matchIndex, from: sender)
        case .appendRefused(let previousIndex, let hintIndex, let hintTerm):
            receiveAppendRefused(previousIndex: previousIndex, hintIndex: hintIndex, hintTerm: hintTerm, from: sender)
        case .heartbeat(let commit, let round): receiveHeartbeat(commit: commit, round: round, from: sender)
        case .heartbeatAnswer(let round, let lastIndex):
            receiveHeartbeatAnswer(round: round, lastIndex: lastIndex, from: sender)
        case .stateSnapshotPart(let index, let term, let configuration, let offset, let totalSize, let data):
            let part = StateSnapshotPart(
                index: index, term: term, configuration: configuration, offset: offset, totalSize: totalSize, data: data)
            receiveStateSnapshotPart(part, from: sender)
        case .stateSnapshotAnswer(let index, let received): receiveStateSnapshotAnswer(index: index, received: received, from: sender)
        case .timeoutNow: receiveTimeoutNow(from: sender)
        case .readIndexRequest(let context): receiveReadIndexRequest(context: context, from: sender)
        case .readIndexAnswer(let context, let index): receiveReadIndexAnswer(context: context, index: index, from: sender)
        case .readIndexRefused(let context): receiveReadIndexRefused(context: context, from: sender)
        case .entriesLost(let matchIndex): receiveEntriesLost(matchIndex: matchIndex, from: sender)
        }
    }

    /// Whether this server ignores a request for votes, because it receives heartbeats of a leader. A server that was removed or cut off
    /// must not depose that leader (dissertation §4.2.3; hazard L1).
    private func refusesDisruption(by body: RaftMessageBody) -> Bool {
        guard case .voteRequest(_, _, let isTransfer) = body else { return false }
        return !isTransfer && hearsLeader
    }

    /// Sends this server's term to a leader or a candidate of an earlier term. That leader must step down. This server ignores its
    /// heartbeats, and could otherwise neither follow nor win an election (hazard L2).
    private mutating func answerEarlierTerm(_ body: RaftMessageBody, from sender: ServerID) {
        switch body {
        case .voteRequest: emit(.voteAnswer(isGranted: false), to: sender)
        case .append(let previousIndex, _, _, _):
            emit(.appendRefused(previousIndex: previousIndex, hintIndex: .zero, hintTerm: .zero), to: sender)
        case .heartbeat(_, let round): emit(.heartbeatAnswer(round: round, lastIndex: log.lastIndex), to: sender)
        case .stateSnapshotPart(let index, _, _, _, _, _): emit(.stateSnapshotAnswer(index: index, received: 0), to: sender)
        default: break
        }
    }
}

// MARK: - Faults in messages

extension RaftNode {
    /// Returns the fault of a message. Nil if the message can overflow no number and break no order.
    func fault(in message: RaftMessage) -> String? {
        guard isWithinBounds(message.term) else { return "its Raft term, \(message.term), is out of range" }
        guard isWithinReach(message.term) else {
            return """
                the count of master elections jumps from \(term) to \(message.term), but the limit for one jump is \(RaftBounds.termStep)
                """
        }
        switch message.body {
        case .preVoteRequest(let lastIndex, let lastTerm), .voteRequest(let lastIndex, let lastTerm, _):
            return isWithinBounds(lastIndex) && lastTerm < message.term ? nil : "the sender's log position is out of range"
        case .append(let previousIndex, let previousTerm, let entries, let commit):
            guard isWithinBounds(previousIndex), isWithinBounds(commit) else {
                return "the message refers to a log entry that cannot exist"
            }
            return faultInEntries(entries, after: previousIndex, previousTerm, leaderTerm: message.term)
        case .appendAccepted(let matchIndex):
            return isWithinBounds(matchIndex) ? nil : "the message refers to a log entry that cannot exist"
        case .appendRefused(let previousIndex, let hintIndex, _):
            return isWithinBounds(previousIndex) && isWithinBounds(hintIndex) ? nil : "the message refers to a log entry that cannot exist"
        case .heartbeat(let commit, _): return isWithinBounds(commit) ? nil : "the message confirms a log entry that cannot exist"
        case .stateSnapshotPart(let index, let stateSnapshotTerm, let configuration, let offset, let totalSize, let data):
            guard index > .zero, isWithinReach(index), stateSnapshotTerm <= message.term else {
                return "the pool data in the message refers to a log entry that cannot exist"
            }
            guard !configuration.voters.isEmpty else { return "it contains pool data that lists no voting server" }
            return faultInPart(offset: offset, totalSize: totalSize, count: data.count)
        case .entriesLost(let matchIndex): return isWithinBounds(matchIndex) ? nil : "the message refers to a log entry that cannot exist"
        case .readIndexAnswer(_, let index): return isWithinBounds(index) ? nil : "the message refers to a log entry that cannot exist"
        case .preVoteAnswer, .voteAnswer, .heartbeatAnswer, .stateSnapshotAnswer, .timeoutNow, .readIndexRequest, .readIndexRefused:
            return nil
        }
    }

    /// Whether a term is at most 1,000,000 above this server's term. Otherwise one message could use up all terms, and no server could be
    /// elected again.
    ///
    /// Only elections increase terms, so a server that was down for years is still within the limit. A million terms are one election every
    /// two minutes for four years. A server that has just joined knows no term yet, and accepts any.
    private func isWithinReach(_ term: Term) -> Bool {
        self.term == .zero || term.number <= self.term.number + RaftBounds.termStep
    }

    /// Whether an index is at most 2^40 above the end of this log. Only writes increase indices. A snapshot is the only message that moves
    /// the end of the log by more than it carries.
    private func isWithinReach(_ index: LogIndex) -> Bool {
        isWithinBounds(index) && index.number <= log.lastIndex.number + RaftBounds.indexStep
    }

    private func isWithinBounds(_ index: LogIndex) -> Bool { index.number < RaftBounds.greatestNumber }
    private func isWithinBounds(_ term: Term) -> Bool { term.number < RaftBounds.greatestNumber }

    private func faultInEntries(
        _ entries: [RaftEntry], after previousIndex: LogIndex, _ previousTerm: Term, leaderTerm: Term
    ) -> String? {
        var index = previousIndex
        var last = previousTerm
        for entry in entries {
            guard entry.index == index.next else { return "the log entries have a gap after entry \(index)" }
            guard entry.term >= last else { return "log entry \(entry.index) has a lower Raft term than the previous entry" }
            guard (0...RaftBounds.entryBytes).contains(entry.size) else { return "log entry \(entry.index) has an impossible size" }
            if case .configuration(let configuration) = entry.content, configuration.voters.isEmpty {
                return "log entry \(entry.index) would leave the pool without a voting server"
            }
            index = entry.index
            last = entry.term
        }
        guard isWithinBounds(index) else { return "the log entries are out of range" }
        return last <= leaderTerm ? nil : "log entry \(index) claims to come from a master that has not been elected yet"
    }

    private func faultInPart(offset: Int, totalSize: Int, count: Int) -> String? {
        guard (0...settings.stateSnapshotBytes).contains(totalSize) else {
            return "the snapshot of the pool's state has the invalid size of \(totalSize) bytes"
        }
        guard offset >= 0 else { return "it has snapshot data at a negative offset" }
        guard offset <= totalSize, count <= totalSize - offset else {
            return "its data exceeds the announced size of \(totalSize) bytes"
        }
        return count > 0 || totalSize == 0 ? nil : "the message should contain pool data, but does not"
    }
}

// MARK: - Timers

extension RaftNode {
    mutating func timePassed() {
        if role == .leader { return leaderTimePassed() }
        if now >= electionDeadline, needsElectionTimer { return electionTimeoutPassed() }
        if watch.hasLostLeader(at: now, settings), isNeededInElections, let leader { return leaderConnectionClosed(leader) }
        guard let deadline = preVoteDeadline, now >= deadline else { return }
        preVoteDeadline = nil
        if isElectable, leader == nil { startPreVote() }
    }

    /// Whether the election timer runs. A learner, and a node without a configuration, need it only to notice that their leader is silent.
    private var needsElectionTimer: Bool { leader != nil || role != .follower || isNeededInElections }

    var followerDeadline: MonotonicInstant? {
        guard needsElectionTimer else { return nil }
        return min(electionDeadline, preVoteDeadline ?? watch.deadline ?? electionDeadline)
    }

    /// Draws a new timeout each time. Otherwise two candidates could split the votes for ever (Raft §5.2; hazard L6). After failed
    /// elections the timeout is longer, so that votes can reach slow disks (hazard L11).
    mutating func drawElectionDeadline() {
        electionDeadline =
            now + random.duration(from: settings.electionTimeoutLeast * pace.factor, to: settings.electionTimeoutMost * pace.factor)
    }

    /// Returns an early deadline for a node that has just started. Its pre-votes disturb no leader. After a power cut all servers would
    /// otherwise wait for a leader that does not exist (hazard L10).
    mutating func firstElectionDeadline() -> MonotonicInstant {
        if configuration.allVoters == [id] { return now }
        return now + random.duration(from: settings.heartbeatInterval, to: settings.electionTimeoutLeast)
    }

    /// Reacts when the connection that carried the leader's latest message closes without a GOODBYE. The leader's process has probably
    /// died, and the kernel reports that long before a timeout. The silence of a punctual leader has the same effect (`LeaderWatch`).
    ///
    /// The node forgets the leader, but keeps the term and the election timer. The followers ask for pre-votes one after the other, by
    /// rank, so that they do not split the votes.
    mutating func leaderConnectionClosed(_ server: ServerID) {
        guard role == .follower, leader == server else { return }
        loseLeader()
        let others = configuration.allVoters.filter { $0 != server }
        guard let rank = others.firstIndex(of: id) else { return }
        lostLeader = server
        preVoteDeadline = now + settings.closedConnectionStep * (rank + 1)
    }

    /// Notes a message from a server that claims to lead this term.
    ///
    /// - Returns: whether the sender is the leader of this term.
    mutating func hearLeader(_ sender: ServerID) -> Bool {
        guard role != .leader, leaderOfTerm == nil || leaderOfTerm == sender else {
            effects.append(
                .peerNotice(sender, "claims to be the master, but was not elected. Its message was ignored. [Raft term \(term)]"))
            return false
        }
        if role != .follower || leader != sender { follow(sender, in: term) }
        watch.heard(at: now, after: now - lastLeaderContact, settings)
        lastLeaderContact = now
        preVoteDeadline = nil
        lostLeader = nil
        pace.leaderIsKnown(at: now, calmAfter: settings.calmLeadership)
        drawElectionDeadline()
        return true
    }
}
