import DequeModule
import PoolModel

// MARK: - Elections

/// The votes of one election, or of the pre-vote before it.
struct Ballot: Sendable {
    /// The order of this dictionary is never used.
    var votes: [ServerID: Bool] = [:]
    /// The write that makes this node's own vote durable. Nil in a pre-vote, and after the vote was counted.
    var ownVoteWrite: UInt64?
    /// The former leader, if its connection has closed. It will probably not vote.
    var lostLeader: ServerID?
}

extension RaftNode {
    /// Whether this node may start an election. It may not if it knows no configuration, if it installs a snapshot, or if its disk is slow.
    /// With a slow disk it would enter a new term, and then be unable to vote for itself (hazard L4).
    var isElectable: Bool {
        isNeededInElections && restoring == nil && !isDiskBehind(by: settings.electionTimeoutLeast)
            && term.number + 1 < RaftBounds.greatestNumber
    }

    /// Whether an election may need this node.
    ///
    /// A server that is being removed must start elections until its removal is committed. The other servers may lack the entry that
    /// removes it, and then need its vote. It cannot vote for them, because its own log is longer (dissertation §4.2.2).
    var isNeededInElections: Bool { configurations.isVoter(id, since: commitIndex) }

    /// Whether the last message of a leader is so recent that no other server can have won an election since (dissertation §4.2.3, §9.6).
    var hearsLeader: Bool {
        if role == .leader { return true }
        return leader != nil && now - lastLeaderContact < settings.electionTimeoutLeast
    }

    /// Whether a candidate's log is at least as up to date as this one. The term of the last entry decides, and the length only if the
    /// terms are equal (Raft §5.4.1; hazard B9).
    func isUpToDate(lastIndex: LogIndex, lastTerm: Term) -> Bool {
        lastTerm > log.lastTerm || (lastTerm == log.lastTerm && lastIndex >= log.lastIndex)
    }

    /// Handles an election timeout: no leader has sent a message, or an election has no result.
    mutating func electionTimeoutPassed() {
        pace.electionEnded(longestFactor: settings.longestElectionFactor)
        drawElectionDeadline()
        preVoteDeadline = nil
        lostLeader = nil
        guard isElectable else { return follow(nil, in: term) }
        startPreVote()
    }

    /// Asks the voters whether this node could win an election. The question disturbs no leader (dissertation §9.6).
    mutating func startPreVote() {
        loseLeader()
        role = .preCandidate
        ballot = Ballot(votes: [id: true])
        if configuration.tally(ballot.votes) == .won { return campaign(isTransfer: false) }
        let request = RaftMessage(
            term: term.next, body: .preVoteRequest(lastIndex: log.lastIndex, lastTerm: log.lastTerm))
        for voter in configuration.allVoters where voter != id { effects.append(.send(request, to: voter)) }
    }

    /// Starts an election in the next term (Raft §5.2).
    ///
    /// The requests for votes leave after the new term, the own vote and the whole log are durable. If a crash could erase these, the
    /// candidate might ask twice in one term, with different logs (hazards B5, B6). The own vote also counts only then (hazard B14).
    mutating func campaign(isTransfer: Bool) {
        loseLeader()
        counts.electionsBegun += 1
        enter(term.next)
        role = .candidate
        votedFor = id
        pace.voted()
        storage.stageHardState()
        preVoteDeadline = nil
        drawElectionDeadline()
        ballot = Ballot(votes: [:], ownVoteWrite: storage.nextSequence, lostLeader: lostLeader.take())
        for voter in configuration.allVoters where voter != id {
            sendWhenDurable(
                .voteRequest(lastIndex: log.lastIndex, lastTerm: log.lastTerm, isTransfer: isTransfer), to: voter)
        }
    }

    mutating func countOwnVoteIfDurable() {
        guard role == .candidate, let write = ballot.ownVoteWrite, write <= storage.completedSequence else { return }
        ballot.ownVoteWrite = nil
        ballot.votes[id] = true
        endElectionIfDecided()
    }

    mutating func endElectionIfDecided() {
        switch (configuration.tally(ballot.votes), role) {
        case (.won, .preCandidate): campaign(isTransfer: false)
        // A leader needs a durable term. The term is durable together with the own vote.
        case (.won, .candidate) where ballot.ownVoteWrite == nil: becomeLeader()
        case (.lost, .preCandidate), (.lost, .candidate): role = .follower
        case (.pending, .candidate): repeatIfSplit()
        default: break
        }
    }

    /// Repeats an election soon if only the lost leader could still decide it.
    ///
    /// Several followers see at the same moment that the leader's connection closes. If one of them is slow, two become candidates and
    /// split the votes. Without this, the pool would wait for a whole election timeout. The candidates begin again by rank, far enough
    /// apart for a disk write.
    private mutating func repeatIfSplit() {
        guard let lost = ballot.lostLeader else { return }
        let others = configuration.allVoters.filter { $0 != lost }
        let isSplit = others.allSatisfy { ballot.votes[$0] != nil } && others.contains { ballot.votes[$0] == false }
        guard isSplit, let rank = others.firstIndex(of: id) else { return }
        ballot.lostLeader = nil
        lostLeader = lost
        preVoteDeadline = now + settings.closedConnectionStep + settings.leaderAliveRetry * rank
    }

    /// Enters a later term, in which this node has not voted and knows no leader.
    mutating func enter(_ newTerm: Term) {
        precondition(newTerm > term, "term \(newTerm) does not follow \(term)")
        pace.electionEnded(longestFactor: settings.longestElectionFactor)
        term = newTerm
        votedFor = nil
        leaderOfTerm = nil
        verifiedIndex = commitIndex
        arrivingStateSnapshot = nil
        storage.stageHardState()
    }

    /// Becomes a follower in this term or a later one. `newLeader` is nil if the leader is not known yet.
    mutating func follow(_ newLeader: ServerID?, in newTerm: Term) {
        let oldRole = role
        role = .follower
        if oldRole == .leader { endLeadership() }
        if leader != newLeader { loseLeader() }
        if newTerm > term { enter(newTerm) }
        // A former leader or candidate draws a new timeout, so that it does not start another election at once.
        if oldRole == .leader || oldRole == .candidate { drawElectionDeadline() }
        guard let newLeader else { return }
        if leaderOfTerm != newLeader { counts.leaderChanges += 1 }
        leader = newLeader
        leaderOfTerm = newLeader
    }

    /// Forgets the leader. Reads that wait for the leader are refused, so that the owner can ask again.
    mutating func loseLeader() {
        (leader, watch) = (nil, LeaderWatch())
        pace.leaderIsLost()
        refuseForwardedReads()
    }
}

// MARK: - Votes

extension RaftNode {
    /// Answers whether the sender could win an election in `candidateTerm`. The answer is no promise (dissertation §9.6).
    ///
    /// A refusal carries this server's term, so that a candidate of an earlier term learns the later one (hazard L2).
    mutating func receivePreVoteRequest(for candidateTerm: Term, lastIndex: LogIndex, lastTerm: Term, from sender: ServerID) {
        let isGranted = candidateTerm > term && !hearsLeader && isUpToDate(lastIndex: lastIndex, lastTerm: lastTerm)
        let answer = RaftMessage(
            term: isGranted ? candidateTerm : term,
            body: .preVoteAnswer(isGranted: isGranted, isLeaderAlive: !isGranted && hearsLeader))
        effects.append(.send(answer, to: sender))
    }

    mutating func receivePreVoteAnswer(term answerTerm: Term, isGranted: Bool, isLeaderAlive: Bool, from sender: ServerID) {
        if !isGranted, answerTerm > term {
            let wasAsking = role == .preCandidate
            follow(nil, in: answerTerm)
            // The refusal was about the term. In the next term the answer may differ.
            if wasAsking { preVoteDeadline = now + settings.leaderAliveRetry }
            return
        }
        guard role == .preCandidate, !isGranted || answerTerm == term.next else { return }
        if isLeaderAlive, lostLeader != nil, preVoteDeadline == nil { preVoteDeadline = now + settings.leaderAliveRetry }
        ballot.votes[sender] = isGranted
        endElectionIfDecided()
    }

    /// Answers a request for a vote (Raft §5.2, §5.4.1). The vote is durable before the answer leaves. Otherwise a server could forget its
    /// vote in a crash, and vote twice in one term (hazard B5).
    mutating func receiveVoteRequest(lastIndex: LogIndex, lastTerm: Term, from sender: ServerID) {
        let isFree = votedFor == sender || (votedFor == nil && leaderOfTerm == nil)
        guard isFree, role == .follower || role == .preCandidate, isUpToDate(lastIndex: lastIndex, lastTerm: lastTerm) else {
            return emit(.voteAnswer(isGranted: false), to: sender)
        }
        if votedFor != sender {
            votedFor = sender
            storage.stageHardState()
        }
        pace.voted()
        role = .follower
        preVoteDeadline = nil
        drawElectionDeadline()
        sendWhenDurable(.voteAnswer(isGranted: true), to: sender)
    }

    mutating func receiveVoteAnswer(isGranted: Bool, from sender: ServerID) {
        guard role == .candidate, ballot.votes[sender] == nil else { return }
        ballot.votes[sender] = isGranted
        endElectionIfDecided()
    }
}

// MARK: - Leading

/// A leader's state for its term. Empty on all other nodes.
struct Leadership: Sendable {
    /// The other members, sorted by their numbers.
    var peers: [PeerProgress] = []
    /// The first entry of the term. Until it is committed, the leader does not know how far the log is committed (Raft §5.4.2, §8).
    var firstIndex: LogIndex = .zero
    var uncommittedBytes = 0
    var heartbeatDeadline: MonotonicInstant = .zero
    /// The newest round of heartbeats.
    var round: UInt64 = 0
    var confirmedRound: UInt64 = 0
    var confirmedRoundStart: MonotonicInstant?
    /// The rounds that are not confirmed yet, with their start times, in ascending order.
    var openRounds: Deque<(number: UInt64, start: MonotonicInstant)> = []
    /// The reads in the order of their arrival. The first `assignedReads` of them wait for a round that has begun.
    var reads: Deque<LeaderRead> = []
    var assignedReads = 0
    var transfer: LeadershipTransfer?
    /// The time at which the leader sends its commit index alone, if no entries have carried it to the followers by then.
    var commitNotice: MonotonicInstant?
    /// The hanging write that this leader has already reacted to.
    var noticedStall: UInt64?

    func position(of server: ServerID) -> Int? {
        var low = 0
        var high = peers.count
        while low < high {
            let middle = (low + high) / 2
            if peers[middle].server < server { low = middle + 1 } else { high = middle }
        }
        return low < peers.count && peers[low].server == server ? low : nil
    }
}

extension RaftNode {
    /// Begins to lead, with an entry of the new term. All earlier entries are committed together with that entry (Raft §5.4.2, §8).
    mutating func becomeLeader() {
        counts.electionsWon += 1
        counts.leaderChanges += 1
        role = .leader
        leader = id
        leaderOfTerm = id
        preVoteDeadline = nil
        lostLeader = nil
        pace.leaderIsKnown(at: now, calmAfter: settings.calmLeadership)
        leading = Leadership()
        leading.firstIndex = log.lastIndex.next
        leading.uncommittedBytes = log.bytes(from: commitIndex.next, through: log.lastIndex)
        leading.heartbeatDeadline = now + settings.heartbeatInterval
        for member in configuration.members where member != id {
            leading.peers.append(PeerProgress(server: member, nextIndex: leading.firstIndex, now: now))
        }
        append(.noOperation, size: 0)
        replicateToAll()
    }

    /// Ends the leadership, and refuses the reads that wait for it.
    mutating func endLeadership() {
        leader = nil
        pace.leaderIsLost()
        let reads = leading.reads
        leading = Leadership()
        for read in reads { refuse(read, .notLeader(leader: nil)) }
    }

    /// Stops leading, but stays in the term. Its heartbeats would keep the followers from electing another leader (hazard L3).
    mutating func stepDown(because cause: String) {
        effects.append(.notice("This server has stepped down as master, because \(cause)."))
        follow(nil, in: term)
    }

    mutating func leaderTimePassed() {
        guard hearsMajority else { return stepDown(because: "it cannot reach a majority of the voting servers") }
        if let transfer = leading.transfer, now >= transfer.deadline { endTransfer(transfer) }
        if role == .leader, isDiskBehind(by: settings.diskStall) { storageStalled() }
        if role == .leader, let due = leading.commitNotice { sendCommitNotice(ifDue: due) }
        guard role == .leader, now >= leading.heartbeatDeadline else { return }
        pace.leaderIsKnown(at: now, calmAfter: settings.calmLeadership)
        leading.heartbeatDeadline = now + settings.heartbeatInterval
        beginRound(toAll: true)
    }

    var leaderDeadline: MonotonicInstant? {
        var deadline = leading.peers.isEmpty ? nil : Optional(leading.heartbeatDeadline)
        if let transfer = leading.transfer { deadline = min(deadline ?? transfer.deadline, transfer.deadline) }
        if let notice = leading.commitNotice { deadline = min(deadline ?? notice, notice) }
        if let oldest = storage.oldestIssue, storage.oldestSequence != leading.noticedStall {
            let stall = oldest + settings.diskStall + .nanoseconds(1)
            deadline = min(deadline ?? stall, stall)
        }
        return deadline
    }

    /// Whether a majority has answered within the longest normal election timeout (CheckQuorum, dissertation §6.2). A shorter limit gains
    /// nothing: the leader would step down before any follower starts an election.
    private var hearsMajority: Bool {
        configuration.valueReachedByMajority { server in
            if server == id { return 1 }
            guard let position = leading.position(of: server) else { return 0 }
            return isRecentlyActive(leading.peers[position]) ? 1 : 0
        } == 1
    }

    func isRecentlyActive(_ peer: PeerProgress) -> Bool { now - peer.lastContact <= settings.electionTimeoutMost }

    /// Notes that a member has answered in this term.
    ///
    /// - Returns: the position of the member. Nil if the sender is no member, or if this node does not lead.
    mutating func hearPeer(_ sender: ServerID) -> Int? {
        guard role == .leader, let position = leading.position(of: sender) else { return nil }
        leading.peers[position].lastContact = now
        return position
    }
}

// MARK: - Handover of leadership

/// A handover of leadership that is under way.
struct LeadershipTransfer: Sendable {
    let target: ServerID
    /// The time at which the leader takes proposals again, if the target has not taken over.
    let deadline: MonotonicInstant
    /// Whether the leader steps down at the deadline instead, because its disk hangs.
    var stepsDown: Bool
}

extension RaftNode {
    /// Hands leadership over (dissertation §3.10). The target first receives the missing entries, and the leader refuses proposals
    /// meanwhile. Then the target starts an election at once.
    ///
    /// If the target has not taken over after one election timeout, the leader takes proposals again (hazard L8).
    mutating func transferLeadership(to wanted: ServerID?) {
        guard role == .leader else { return }
        guard let target = wanted ?? bestSuccessor, target != id, configuration.voters.contains(target) else {
            return effects.append(.notice("This server tried to hand over the master role, but no other server can take over."))
        }
        if let current = leading.transfer, wanted == nil || current.target == target { return }
        beginTransfer(to: target, stepsDown: leading.transfer?.stepsDown ?? false)
    }

    private mutating func beginTransfer(to target: ServerID, stepsDown: Bool) {
        leading.transfer = LeadershipTransfer(
            target: target, deadline: now + settings.electionTimeoutMost, stepsDown: stepsDown)
        sendTimeoutNowIfCaughtUp(target)
        if let position = leading.position(of: target) { replicate(to: position) }
    }

    /// The active voter that lacks the fewest entries. Of several equal ones, it is the one with the lowest number.
    var bestSuccessor: ServerID? {
        var best: PeerProgress?
        for peer in leading.peers where configuration.voters.contains(peer.server) && isRecentlyActive(peer) {
            if let known = best, known.matchIndex >= peer.matchIndex { continue }
            best = peer
        }
        return best?.server
    }

    /// Asks the target to start an election, if it has all entries. The leader repeats this at each answer of the target. If a request
    /// arrives twice, the target is already in a later term and ignores the second one.
    mutating func sendTimeoutNowIfCaughtUp(_ server: ServerID) {
        guard role == .leader, let transfer = leading.transfer, transfer.target == server,
            let position = leading.position(of: transfer.target)
        else { return }
        if leading.peers[position].matchIndex == log.lastIndex { emit(.timeoutNow, to: transfer.target) }
    }

    mutating func endTransfer(_ transfer: LeadershipTransfer) {
        leading.transfer = nil
        if transfer.stepsDown { return stepDown(because: "its local disk has stopped responding") }
        effects.append(.peerNotice(transfer.target, "was asked to become the master, but did not take over."))
    }

    mutating func receiveTimeoutNow(from sender: ServerID) {
        guard role == .follower, isElectable, leaderOfTerm == nil || leaderOfTerm == sender else { return }
        campaign(isTransfer: true)
    }

    /// Reacts to a hanging disk. The leader's heartbeats would keep the followers from electing another leader (hazard L4). So it hands
    /// leadership over, and steps down if that fails. A single voter stays leader, because no other server can take over.
    mutating func storageStalled() {
        guard role == .leader, let write = storage.oldestSequence, leading.noticedStall != write else { return }
        leading.noticedStall = write
        guard configuration.allVoters != [id] else {
            let fault = "This server cannot write to its data directory, because the disk does not respond."
            return effects.append(
                .notice("\(fault) This server remains the master, because no other server can take over. Check the disk."))
        }
        guard let target = leading.transfer?.target ?? bestSuccessor else {
            return stepDown(because: "its local disk has stopped responding")
        }
        beginTransfer(to: target, stepsDown: true)
    }
}
