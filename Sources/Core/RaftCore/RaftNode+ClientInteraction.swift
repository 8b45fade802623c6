import DequeModule
package import PoolModel

// MARK: - Proposals

extension RaftNode {
    /// Appends the owner's command, or refuses it with a reason. After the commit the command comes back in `.apply`.
    mutating func propose(_ payload: PoolEntry, size: Int, token: RaftToken) {
        precondition((0...RaftBounds.entryBytes).contains(size), "a proposal of \(size) bytes")
        if let refusal = refusalOfProposal(size: size) {
            counts.proposalsRefused += 1
            return effects.append(.proposalRefused(token: token, refusal))
        }
        append(.command(payload), size: size)
        effects.append(.proposalAppended(token: token, index: log.lastIndex, term: term))
        if !isGathering { replicateToAll() }
    }

    /// Begins to gather proposals and reads. Proposals are appended to the log, but nothing is written or sent yet. Until `endGathering`
    /// the node takes nothing else.
    package mutating func beginGathering() { isGathering = true }

    /// Ends the gathering. One write to the disk and one message to each peer carry all gathered proposals. One round of heartbeats, or one
    /// request to the leader, serves all gathered reads.
    package mutating func endGathering(at now: MonotonicInstant) -> [RaftEffect] {
        self.now = max(self.now, now)
        isGathering = false
        if role == .leader {
            replicateToAll()
            beginRoundForReads()
        } else if forwardedReads.askedContext == nil {
            askForWaiting()
        }
        return finishStep()
    }

    private func refusalOfProposal(size: Int) -> RaftRefusal? {
        guard role == .leader else { return .notLeader(leader: leader) }
        if leading.transfer != nil { return .transferringLeadership }
        // A proposal that is larger than the limit is accepted if no other one waits. Otherwise it would never be accepted.
        let isOver = leading.uncommittedBytes > 0 && leading.uncommittedBytes + size > settings.uncommittedBytes
        return isOver ? .tooManyUncommittedBytes : nil
    }

    /// Appends an entry of the leader's own term. The leader writes it to its disk and sends it to the followers at the same time.
    mutating func append(_ content: RaftEntryContent, size: Int) {
        let entry = RaftEntry(index: log.lastIndex.next, term: term, content: content, size: size)
        leading.uncommittedBytes += size
        addToLog(encode.map { entry.encoded($0) } ?? entry)
    }

    /// Adds an entry to the log and to this step's write. A configuration is in force from now on.
    mutating func addToLog(_ entry: RaftEntry) {
        log.append(entry)
        storage.stage(entry)
        guard case .configuration(let configuration) = entry.content else { return }
        configurations.append(configuration, at: entry.index)
        effects.append(.configurationChanged(configuration, isCommitted: false))
    }
}

// MARK: - Reads

/// A read that waits until a majority has confirmed a round of heartbeats.
struct LeaderRead: Sendable {
    enum Origin: Sendable {
        case local(RaftToken)
        case peer(ServerID, context: UInt64)
    }
    let origin: Origin
    /// The commit index at the arrival of the read.
    let index: LogIndex
    var round: UInt64 = 0
}

/// The reads for which a follower asks its leader for an index. One request at a time serves all reads that wait.
struct ForwardedReads: Sendable {
    /// The number of the next request. The first one is random, so that an answer to an earlier run of this server is not accepted.
    var nextContext: UInt64
    var askedContext: UInt64?
    var askedAt: MonotonicInstant = .zero
    var asked: [RaftToken] = []
    var waiting: [RaftToken] = []

    init(firstContext: UInt64) { nextContext = firstContext }
}

extension RaftNode {
    /// Answers a linearizable read without a log entry (dissertation §6.4). The leader notes its commit index, and then proves that no
    /// other server has led in the meantime.
    mutating func readIndex(token: RaftToken) {
        if role == .leader { return read(LeaderRead(origin: .local(token), index: commitIndex)) }
        guard let leader else { return effects.append(.readRefused(token: token, .notLeader(leader: nil))) }
        forwardedReads.waiting.append(token)
        if !isGathering, forwardedReads.askedContext == nil { askLeader(leader) }
    }

    mutating func receiveReadIndexRequest(context: UInt64, from sender: ServerID) {
        guard hearPeer(sender) != nil else { return emit(.readIndexRefused(context: context), to: sender) }
        var count = 0
        for case .peer(sender, let waiting) in leading.reads.lazy.map(\.origin) {
            // The follower has repeated its request. One answer is enough.
            if waiting == context { return }
            count += 1
        }
        guard count < RaftBounds.readsPerPeer else { return emit(.readIndexRefused(context: context), to: sender) }
        read(LeaderRead(origin: .peer(sender, context: context), index: commitIndex))
    }

    /// Refuses the read if this leader has not committed an entry of its own term yet. Until then it does not know how far the log is
    /// committed (hazard B19).
    private mutating func read(_ read: LeaderRead) {
        guard commitIndex >= leading.firstIndex else { return refuse(read, .notReadyToRead) }
        leading.reads.append(read)
        if !isGathering { beginRoundForReads() }
    }

    /// Begins a round for the waiting reads, unless an earlier round is still open for others.
    private mutating func beginRoundForReads() {
        if leading.assignedReads == 0, !leading.reads.isEmpty { beginRound(toAll: false) }
    }

    /// Sends one round of heartbeats. A majority of answers confirms all reads that arrived before the round.
    ///
    /// - Parameter toAll: whether learners receive a heartbeat too. Their answers confirm nothing, so they need heartbeats less often.
    mutating func beginRound(toAll: Bool) {
        leading.round += 1
        leading.openRounds.append((leading.round, now))
        while leading.assignedReads < leading.reads.count {
            leading.reads[leading.assignedReads].round = leading.round
            leading.assignedReads += 1
        }
        let voters = configuration
        for peer in leading.peers where toAll || voters.isVoter(peer.server) {
            // The commit index is limited: the follower may have different entries after the last one that is known to match (hazard B10).
            emit(.heartbeat(commit: min(commitIndex, peer.matchIndex), round: leading.round), to: peer.server)
        }
        confirmRounds()
    }

    /// Answers the reads whose round a majority has confirmed. Begins the next round if more reads have arrived in the meantime.
    mutating func confirmRounds() {
        let confirmed = configuration.valueReachedByMajority { server in
            if server == id { return leading.round }
            return leading.position(of: server).map { leading.peers[$0].confirmedRound } ?? 0
        }
        guard confirmed > leading.confirmedRound else { return }
        leading.confirmedRound = confirmed
        while let first = leading.openRounds.first, first.number <= confirmed {
            leading.confirmedRoundStart = first.start
            leading.openRounds.removeFirst()
        }
        while leading.assignedReads > 0, let first = leading.reads.first, first.round <= confirmed {
            leading.reads.removeFirst()
            leading.assignedReads -= 1
            answer(first)
        }
        beginRoundForReads()
    }

    private mutating func answer(_ read: LeaderRead) {
        switch read.origin {
        case .local(let token): effects.append(.readReady(token: token, index: read.index))
        case .peer(let server, let context): emit(.readIndexAnswer(context: context, index: read.index), to: server)
        }
    }

    mutating func refuse(_ read: LeaderRead, _ refusal: RaftRefusal) {
        switch read.origin {
        case .local(let token): effects.append(.readRefused(token: token, refusal))
        case .peer(let server, let context): emit(.readIndexRefused(context: context), to: server)
        }
    }
}

// MARK: - Reads that a follower forwards

extension RaftNode {
    /// Asks the leader for an index, for all waiting reads.
    mutating func askLeader(_ leader: ServerID) {
        forwardedReads.asked = forwardedReads.waiting
        forwardedReads.waiting = []
        forwardedReads.askedContext = forwardedReads.nextContext
        forwardedReads.askedAt = now
        forwardedReads.nextContext &+= 1
        emit(.readIndexRequest(context: forwardedReads.nextContext &- 1), to: leader)
    }

    /// Repeats the request if its answer is late. The leader is alive, because it has just sent a heartbeat.
    mutating func askLeaderAgainIfLost() {
        guard let leader, let context = forwardedReads.askedContext, now - forwardedReads.askedAt >= settings.heartbeatInterval * 2 else {
            return
        }
        forwardedReads.askedAt = now
        emit(.readIndexRequest(context: context), to: leader)
    }

    mutating func receiveReadIndexAnswer(context: UInt64, index: LogIndex, from sender: ServerID) {
        guard let tokens = takeAsked(context, from: sender) else { return }
        for token in tokens { effects.append(.readReady(token: token, index: index)) }
        askForWaiting()
    }

    mutating func receiveReadIndexRefused(context: UInt64, from sender: ServerID) {
        guard let tokens = takeAsked(context, from: sender) else { return }
        for token in tokens { effects.append(.readRefused(token: token, .notReadyToRead)) }
        askForWaiting()
    }

    /// Refuses all reads that wait for the leader, because the leader is unknown or has changed.
    mutating func refuseForwardedReads() {
        let tokens = forwardedReads.asked + forwardedReads.waiting
        forwardedReads.asked = []
        forwardedReads.waiting = []
        forwardedReads.askedContext = nil
        for token in tokens { effects.append(.readRefused(token: token, .notLeader(leader: nil))) }
    }

    private mutating func takeAsked(_ context: UInt64, from sender: ServerID) -> [RaftToken]? {
        guard sender == leader, forwardedReads.askedContext == context else { return nil }
        let tokens = forwardedReads.asked
        forwardedReads.asked = []
        forwardedReads.askedContext = nil
        return tokens
    }

    private mutating func askForWaiting() {
        if let leader, !forwardedReads.waiting.isEmpty { askLeader(leader) }
    }
}

// MARK: - Status

extension RaftNode {
    package var status: RaftStatus { RaftStatus(role: role, term: term, leader: leader) }
    package var lastIndex: LogIndex { log.lastIndex }
    /// The first entry of the log. Earlier entries were dropped, and a snapshot contains them.
    package var firstIndex: LogIndex { log.firstIndex }
    /// The last entry that is on this server's disk and still in the log.
    package var durableIndex: LogIndex { storage.durableIndex }
    /// The average time that this server's disk needs for a write, such as a vote.
    package var averageWriteTime: Duration { storage.averageTime }
    /// The index of the newest snapshot, or 0 without one.
    package var stateSnapshotIndex: LogIndex { stateSnapshot?.index ?? .zero }
    /// The configuration in force. It is the newest one in the log, committed or not (dissertation §4.1).
    package var configuration: RaftConfiguration { configurations.latest.configuration }
    /// The newest committed configuration.
    package var committedConfiguration: RaftConfiguration { configurations.item(asOf: commitIndex).configuration }

    /// Whether this node leads and has applied the first entry of its term. It is then the Server Pool Master.
    package var isReadyMaster: Bool { role == .leader && appliedIndex >= leading.firstIndex }

    /// The size of the entries after the snapshot, in bytes. A compaction can free that much.
    package var logBytes: Int { log.bytes - trailingBytes }
    /// The number of entries after the snapshot.
    package var logCount: Int { Int(lastIndex.number - max(stateSnapshotIndex, log.baseIndex).number) }
    /// The size of the leader's uncommitted entries, in bytes. 0 on all other nodes.
    package var uncommittedBytes: Int { role == .leader ? leading.uncommittedBytes : 0 }

    /// The entry at `index`. Nil if it is only on the disk, if a snapshot has replaced it, or if it does not exist yet.
    package func entry(at index: LogIndex) -> RaftEntry? { log.entry(at: index) }
    /// The term of the entry at `index`. Nil if the entry does not exist yet. The term of the last dropped entry is known too.
    package func term(at index: LogIndex) -> Term? { log.term(at: index) }

    /// The progress of another member. Nil if this node does not lead, or does not know the server.
    package func progress(of server: ServerID) -> RaftProgress? {
        guard let position = leading.position(of: server) else { return nil }
        let peer = leading.peers[position]
        return RaftProgress(
            matchIndex: peer.matchIndex, nextIndex: peer.nextIndex, state: peer.state, isRecentlyActive: isRecentlyActive(peer),
            lastContact: peer.lastContact)
    }

    /// Whether a member is so close to the leader that the pool would not wait for its vote.
    package func isCaughtUp(_ learner: ServerID) -> Bool {
        guard let position = leading.position(of: learner) else { return false }
        let peer = leading.peers[position]
        let isNear = peer.matchIndex.number + UInt64(RaftBounds.caughtUpLag) >= commitIndex.number
        return peer.state == .replicate && isRecentlyActive(peer) && isNear && commitIndex >= leading.firstIndex
    }

    /// The number of the newest round of heartbeats. Each term counts from 1.
    package var currentRound: UInt64 { leading.round }
    /// The newest round that a majority has confirmed. None of these servers knew a later term when it answered.
    package var lastConfirmedRound: UInt64 { leading.confirmedRound }
    /// The start of the newest confirmed round. Nil if no round is confirmed in this term, or if this node does not lead.
    package var confirmedRoundStart: MonotonicInstant? { role == .leader ? leading.confirmedRoundStart : nil }
    /// The last time at which a majority was known to work, or nil. For a leader this is the start of its newest confirmed round. For a
    /// follower it is the last message of its leader.
    package var lastMajorityContact: MonotonicInstant? {
        role == .leader ? leading.confirmedRoundStart : leader == nil ? nil : lastLeaderContact
    }
}

/// Counters of a node since its start.
package struct RaftCounts: Hashable, Sendable {
    /// The elections in which this node was a candidate. Pre-votes do not count.
    package internal(set) var electionsBegun: UInt64 = 0
    package internal(set) var electionsWon: UInt64 = 0
    /// The number of terms whose leader this node has learned.
    package internal(set) var leaderChanges: UInt64 = 0
    package internal(set) var proposalsRefused: UInt64 = 0
    /// The snapshots that this node has taken itself. Snapshots from a leader do not count.
    package internal(set) var compactions: UInt64 = 0

    package init() {}
}

/// Limits that no healthy pool reaches. They keep the numbers of a faulty peer from overflowing, and its requests from piling up.
enum RaftBounds {
    /// The limit of terms and indices. Below it, an addition never overflows, and the storage can keep the number as a signed one.
    static let greatestNumber: UInt64 = 1 << 62
    /// How far the term of a message may be above this server's term.
    static let termStep: UInt64 = 1_000_000
    /// How far the index of a snapshot may be above the end of this log. That is three years with 10,000 writes a second.
    static let indexStep: UInt64 = 1 << 40
    /// The maximum size of one entry, in bytes.
    static let entryBytes = 1 << 30
    /// A member counts as caught up if it lacks at most this many committed entries.
    static let caughtUpLag = 100
    /// The maximum number of unanswered parts of a snapshot to one follower.
    static let stateSnapshotPartsInFlight = 4
    /// The rounds of heartbeats in which a follower must write a snapshot. After that, the end of the snapshot is sent again.
    static let roundsToInstall: UInt64 = 10
    /// The maximum number of unanswered messages to one follower with entries from the disk. More of them would fill the memory.
    static let storedMessagesInFlight = 4
    /// The maximum number of waiting requests from one follower. A correct follower has one.
    static let readsPerPeer = 8
    /// The maximum size of the entries that stay in the log although a snapshot contains them. The unit is `RaftSettings.messageBytes`.
    static let trailingMessages = 16
}
