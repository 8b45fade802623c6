import PoolModel

// MARK: - The leader sends

extension RaftNode {
    /// Sends new entries to all peers whose window has room.
    mutating func replicateToAll() {
        var batch = RecentBatch()
        for position in leading.peers.indices { replicate(to: position, batch: &batch) }
    }

    mutating func replicate(to position: Int) {
        var batch = RecentBatch()
        replicate(to: position, batch: &batch)
    }

    /// Sends new entries to one peer: one message in the state `probe`, and as many as the window allows in the state `replicate`.
    ///
    /// If the next entries are only on the disk, they are requested. They are sent when they arrive.
    mutating func replicate(to position: Int, batch: inout RecentBatch) {
        switch leading.peers[position].state {
        case .stateSnapshot: sendStateSnapshotParts(to: position)
        case .probe:
            guard !leading.peers[position].isProbePaused else { return }
            sendAppend(to: position, batch: &batch)
        case .replicate:
            while leading.peers[position].state == .replicate, leading.peers[position].nextIndex <= log.lastIndex,
                leading.peers[position].inflight.count < settings.inflightMessages
            {
                let next = leading.peers[position].nextIndex
                if log.isOnlyOnDisk(next), !batch.hasEntries(from: next) {
                    if leading.peers[position].inflight.count < RaftBounds.storedMessagesInFlight { readEntries(from: next) }
                    return
                }
                sendAppend(to: position, batch: &batch)
            }
        }
    }

    /// Sends one message with the entries from the peer's next index on. The message is empty if there are none in memory (Raft §5.3).
    private mutating func sendAppend(to position: Int, batch: inout RecentBatch) {
        let next = leading.peers[position].nextIndex
        guard let previousTerm = log.term(at: next.previous) else { return beginStateSnapshot(to: position) }
        if !batch.hasEntries(from: next) {
            let entries = log.batch(from: next, maximumBytes: settings.messageBytes, maximumCount: settings.messageEntries)
            batch = RecentBatch(first: next, entries: entries)
        }
        leading.peers[position].sentCommit = commitIndex
        if leading.peers[position].state == .probe {
            leading.peers[position].isProbePaused = true
        } else if let last = batch.entries.last {
            leading.peers[position].inflight.append(last.index)
            leading.peers[position].nextIndex = last.index.next
        }
        emit(
            .append(previousIndex: next.previous, previousTerm: previousTerm, entries: batch.entries, commit: commitIndex),
            to: leading.peers[position].server)
    }

    /// Handles an acknowledgement: all entries up to `matchIndex` are durable on the peer.
    mutating func receiveAppendAccepted(matchIndex: LogIndex, from sender: ServerID) {
        guard let position = hearPeer(sender) else { return }
        guard matchIndex <= log.lastIndex else {
            return effects.append(.peerNotice(sender, "confirmed log entry \(matchIndex), which does not exist. The message was ignored."))
        }
        let isNew = matchIndex > leading.peers[position].matchIndex
        if isNew {
            leading.peers[position].match(matchIndex, in: leading.round)
            leading.peers[position].nextIndex = max(leading.peers[position].nextIndex, matchIndex.next)
        }
        switch leading.peers[position].state {
        case .probe: if matchIndex >= leading.peers[position].matchIndex { leading.peers[position].replicate() }
        case .replicate: leading.peers[position].freeInflight(through: matchIndex)
        case .stateSnapshot: if hasNoUseForStateSnapshot(leading.peers[position]) { leading.peers[position].replicate() }
        }
        if isNew { advanceCommit() }
        // The commit may have ended this leadership, or removed the peer.
        guard let position = hearPeer(sender) else { return }
        replicate(to: position)
        sendTimeoutNowIfCaughtUp(sender)
    }

    /// Handles a refusal: the peer's log differs at `previousIndex`. The hint names the place where the logs may agree, so that the leader
    /// need not try each entry (Raft §5.3; hazard L7).
    mutating func receiveAppendRefused(previousIndex: LogIndex, hintIndex: LogIndex, hintTerm: Term, from sender: ServerID) {
        guard let position = hearPeer(sender) else { return }
        let peer = leading.peers[position]
        guard previousIndex > peer.matchIndex, previousIndex < peer.nextIndex else { return }
        switch peer.state {
        case .stateSnapshot: return
        case .probe: guard previousIndex == peer.nextIndex.previous else { return }
        case .replicate: break
        }
        let limit = min(hintIndex, previousIndex.previous)
        // The log has no entries before `baseIndex`. There only a snapshot helps.
        let agreeable = limit < log.baseIndex ? limit : log.lastEntry(upTo: limit, withTermAtMost: hintTerm).index
        leading.peers[position].probe(from: max(agreeable, peer.matchIndex).next)
        replicate(to: position)
    }

    mutating func receiveHeartbeatAnswer(round: UInt64, lastIndex: LogIndex, from sender: ServerID) {
        guard let position = hearPeer(sender) else { return }
        guard round <= leading.round else {
            return effects.append(.peerNotice(sender, "sent a reply that matches none of this server's heartbeats. The reply was ignored."))
        }
        if leading.peers[position].hasLostEntries(lastIndex: lastIndex, round: round) { return reportLostEntries(to: position) }
        if round > leading.peers[position].confirmedRound {
            leading.peers[position].confirmedRound = round
            confirmRounds()
        }
        resumeAfterSilence(position, echo: round)
        sendTimeoutNowIfCaughtUp(sender)
    }

    /// Sends again what may have been lost, now that the peer answers. That is a probe, the new entries, or parts of a snapshot.
    private mutating func resumeAfterSilence(_ position: Int, echo round: UInt64) {
        switch leading.peers[position].state {
        case .probe:
            leading.peers[position].isProbePaused = false
            replicate(to: position)
        case .replicate where log.term(at: leading.peers[position].nextIndex.previous) == nil:
            // The last sent entry was dropped from the log, so no message can refer to it. Sending continues after the last acknowledged
            // entry.
            leading.peers[position].probe(from: leading.peers[position].matchIndex.next)
            replicate(to: position)
        case .replicate:
            replicate(to: position)
            guard leading.peers[position].matchIndex < log.lastIndex else { return }
            // An empty message follows the last sent entry. If the peer lacks an entry before it, the peer's answer reports that.
            sendCommit(to: position)
        case .stateSnapshot: rewindIfStuck(position, echo: round)
        }
    }

    /// Returns a message without entries. It carries the commit index, and shows whether the peer has the entries up to `previous`.
    func emptyAppend(after previous: LogIndex) -> RaftMessageBody? {
        guard let previousTerm = log.term(at: previous) else { return nil }
        return .append(previousIndex: previous, previousTerm: previousTerm, entries: [], commit: commitIndex)
    }

    mutating func sendCommit(to position: Int) {
        guard let body = emptyAppend(after: leading.peers[position].nextIndex.previous) else { return }
        leading.peers[position].sentCommit = commitIndex
        emit(body, to: leading.peers[position].server)
    }

    /// Notes that a message to the peer was lost.
    mutating func peerUnreachable(_ server: ServerID) {
        guard role == .leader, let position = leading.position(of: server) else { return }
        let peer = leading.peers[position]
        switch peer.state {
        case .replicate: leading.peers[position].probe(from: peer.matchIndex.next)
        case .probe: break
        case .stateSnapshot: rewind(position, to: peer.transfer?.acknowledged ?? 0)
        }
    }
}

/// The last batch of entries that was made. Peers with the same next index share it.
struct RecentBatch {
    var first: LogIndex?
    var entries: [RaftEntry] = []

    func hasEntries(from index: LogIndex) -> Bool { first == index && !entries.isEmpty }
}

// MARK: - The follower appends

extension RaftNode {
    /// Handles entries of the leader (Raft figure 2, AppendEntries). An entry is removed only if the leader has another one in its place,
    /// and never if it is committed (hazard B8).
    mutating func receiveAppend(
        previousIndex: LogIndex, previousTerm: Term, entries: [RaftEntry], commit: LogIndex, from sender: ServerID
    ) {
        guard hearLeader(sender) else { return }
        guard !contradictsCommitted(previousIndex, previousTerm, entries) else {
            return effects.append(
                .peerNotice(
                    sender, "sent changes that contradict this server's pool database. The changes were ignored. [Raft term \(term)]"))
        }
        // Every later leader has the entries that are committed here (leader completeness, Raft §5.4.3).
        guard previousIndex <= commitIndex || log.term(at: previousIndex) == previousTerm else {
            let hint = log.lastEntry(upTo: previousIndex, withTermAtMost: previousTerm)
            return emit(
                .appendRefused(previousIndex: previousIndex, hintIndex: max(hint.index, commitIndex), hintTerm: hintTerm(hint)),
                to: sender)
        }
        for entry in entries where entry.index > commitIndex { accept(entry) }
        let last = previousIndex.advanced(by: entries.count)
        verifiedIndex = max(verifiedIndex, last)
        commitAsFollower(through: commit)
        acknowledge(last, to: sender)
    }

    private func hintTerm(_ hint: (index: LogIndex, term: Term)) -> Term {
        hint.index >= commitIndex ? hint.term : log.term(at: commitIndex) ?? hint.term
    }

    private func contradictsCommitted(_ previousIndex: LogIndex, _ previousTerm: Term, _ entries: [RaftEntry]) -> Bool {
        if previousIndex <= commitIndex, let own = log.term(at: previousIndex), own != previousTerm { return true }
        for entry in entries.prefix(while: { $0.index <= commitIndex }) {
            if let own = log.term(at: entry.index), own != entry.term { return true }
        }
        return false
    }

    private mutating func accept(_ entry: RaftEntry) {
        if let own = log.term(at: entry.index) {
            if own == entry.term { return }
            truncate(from: entry.index)
        }
        addToLog(entry)
    }

    /// Removes entries that the present leader does not have. If a configuration is among them, the former one is in force again
    /// (hazard B11).
    private mutating func truncate(from index: LogIndex) {
        precondition(index > commitIndex, "committed entry \(index) would be truncated")
        log.truncate(from: index)
        storage.stageTruncation(from: index)
        if configurations.truncate(from: index) {
            let latest = configurations.latest
            effects.append(.configurationChanged(latest.configuration, isCommitted: latest.index <= commitIndex))
        }
    }

    /// Acknowledges the entries up to `index`, after they and the present term are durable (Raft figure 2; hazard B5).
    private mutating func acknowledge(_ index: LogIndex, to sender: ServerID) {
        if index > storage.durableIndex || !storage.isHardStateDurable {
            sendWhenDurable(.appendAccepted(matchIndex: index), to: sender)
        } else {
            emit(.appendAccepted(matchIndex: index), to: sender)
        }
    }

    mutating func receiveHeartbeat(commit: LogIndex, round: UInt64, from sender: ServerID) {
        guard hearLeader(sender) else { return }
        // Only this leader makes entries of this term, so the logs agree up to such an entry (log matching, Raft §5.3). A follower that has
        // restarted with the whole log needs that: it gets no entries to compare.
        if log.term(at: log.lastIndex) == term { verifiedIndex = max(verifiedIndex, log.lastIndex) }
        commitAsFollower(through: commit)
        emit(.heartbeatAnswer(round: round, lastIndex: log.lastIndex), to: sender)
        askLeaderAgainIfLost()
    }

    /// Commits up to the leader's commit index, but only entries that are known to agree with the leader's log (Raft figure 2; hazard B10).
    mutating func commitAsFollower(through leaderCommit: LogIndex) {
        let index = min(leaderCommit, verifiedIndex)
        if index > commitIndex { commit(through: index) }
    }
}

// MARK: - Commitment

extension RaftNode {
    /// The last entry that is known to be durable on a voter. This server's own entries also count only when they are on its disk
    /// (hazards B5, B14).
    private func acknowledgedIndex(of server: ServerID) -> UInt64 {
        if server == id { return storage.durableIndex.number }
        return leading.position(of: server).map { leading.peers[$0].matchIndex.number } ?? 0
    }

    /// Commits the entries that a majority has stored, if the last of them is of the leader's own term. Earlier entries are committed
    /// together with it. Copies of an entry of an earlier term prove nothing (Raft §5.4.2, figure 8; hazard B4).
    mutating func advanceCommit() {
        let index = LogIndex(configuration.valueReachedByMajority(acknowledgedIndex))
        guard index > commitIndex, log.term(at: index) == term else { return }
        leading.uncommittedBytes -= log.bytes(from: commitIndex.next, through: index)
        commit(through: index)
        // The next entries carry the commit index to the followers. If there are none soon, it is sent alone.
        let due = leading.commitNotice ?? now + settings.commitNoticeDelay
        leading.commitNotice = due
        sendCommitNotice(ifDue: due)
        continueConfigurationChange()
    }

    /// Sends the commit index to the followers that have not received it with new entries.
    mutating func sendCommitNotice(ifDue due: MonotonicInstant) {
        guard now >= due else { return }
        leading.commitNotice = nil
        for position in leading.peers.indices { sendCommitIfNew(to: position) }
    }

    mutating func tellCommitIndex(to members: [ServerID]) {
        guard role == .leader else { return }
        for member in members { if let position = leading.position(of: member) { sendCommitIfNew(to: position) } }
    }

    private mutating func sendCommitIfNew(to position: Int) {
        guard leading.peers[position].state == .replicate, leading.peers[position].sentCommit < commitIndex else { return }
        sendCommit(to: position)
    }

    mutating func commit(through index: LogIndex) {
        precondition(index <= log.lastIndex, "entry \(index) was committed, but the log ends at \(log.lastIndex)")
        let before = commitIndex
        commitIndex = index
        verifiedIndex = max(verifiedIndex, index)
        handOut()
        let latest = configurations.latest
        if latest.index > before, latest.index <= index {
            effects.append(.configurationChanged(latest.configuration, isCommitted: true))
        }
    }

    /// Gives each committed entry to the owner once. Entries wait while a snapshot is being written (hazard B12).
    mutating func handOut() {
        if let due = nextHandOut {
            guard now >= due else { return }
            // A slow piece has used up the first pause by itself. Only the second one surely lets the owner read messages.
            isSecondPause.toggle()
            nextHandOut = isSecondPause ? now + settings.applyPause : nil
            if isSecondPause { return }
        }
        guard restoring == nil, handedOutIndex < commitIndex else { return }
        guard !log.isOnlyOnDisk(handedOutIndex.next) else { return readEntries(from: handedOutIndex.next, atMost: settings.applyEntries) }
        let due = log.entries(from: handedOutIndex.next, through: min(commitIndex, handedOutIndex.advanced(by: settings.applyEntries)))
        let entries = due.piece(of: settings.applyEntries)
        handedOutIndex = handedOutIndex.advanced(by: entries.count)
        if handedOutIndex < commitIndex { nextHandOut = now + settings.applyPause }
        effects.append(.apply(entries))
    }

    mutating func applied(through index: LogIndex) {
        precondition(index <= handedOutIndex, "entry \(index) was applied, but only \(handedOutIndex) was handed out")
        appliedIndex = max(appliedIndex, index)
    }
}

// MARK: - Entries that a follower lost

// A disk that was restored from an old copy has forgotten what its server promised (hazard B15).
//
// In one term, the log of a follower never gets shorter than the entries that it has acknowledged. It acknowledges only durable entries,
// and it removes only entries that differ from the leader's log. So a follower with a shorter log has lost entries.
//
// An answer proves that only if its heartbeat left after the acknowledgement had arrived. Any other answer may be older than the
// acknowledgement.
//
// A later leader does not know which entries were acknowledged to the former one. The run counter of the data directory covers that case.
extension RaftNode {
    /// Reports to a follower that its disk has lost entries. The leader repeats the report at each answer of the follower, until the
    /// follower has ended.
    mutating func reportLostEntries(to position: Int) {
        let peer = leading.peers[position]
        let loss =
            "has lost pool data. The server had stored the pool's log up to entry \(peer.matchIndex), but the last entries are now missing."
        effects.append(.peerNotice(peer.server, loss))
        emit(.entriesLost(matchIndex: peer.matchIndex), to: peer.server)
    }

    mutating func receiveEntriesLost(matchIndex: LogIndex, from sender: ServerID) {
        guard hearLeader(sender), log.lastIndex < matchIndex else { return }
        effects.append(.entriesLost(acknowledged: matchIndex))
    }
}
