package import PoolModel
import PoolStateMachine
import RaftCore

// The servers that this agent connects to.
extension Agent {
    /// Gives the runtime the servers to connect to, and those that are out of the pool, if these lists have changed.
    mutating func refreshPeers(_ effects: inout [AgentEffect]) {
        let (former, dismissed) = (peers.all, peers.dismissed)
        peers.update(state, stored: storedState, raft)
        if peers.dismissed != dismissed { effects.append(.dismissedChanged(peers.dismissed)) }
        guard peers.all != former else { return }
        tellLeaving(former.map(\.server).filter { !peers.contains($0) }, &effects)
        digests.keepOnly(peers.all.map(\.server))
        effects.append(.peersChanged(peers.all))
    }

    /// Sends the commit index to servers that leave the pool. They learn that their removal is committed, and end. If such a server does
    /// not receive the message, it asks for pre-votes that nobody receives. That does no harm.
    private func tellLeaving(_ leaving: [ServerID], _ effects: inout [AgentEffect]) {
        guard raft.status.role == .leader, let term = raft.term(at: raft.commitIndex) else { return }
        let message = RaftMessage(
            term: raft.term,
            body: .append(previousIndex: raft.commitIndex, previousTerm: term, entries: [], commit: raft.commitIndex))
        for server in leaving { effects.append(.send(.raft(message), to: server)) }
    }

    /// Asks all peers for the member list while this server knows no leader. A server that joined in the meantime may lead now. This server
    /// refuses its connections until a trusted member has sent its key.
    ///
    /// Learners ask too, although they start no elections.
    mutating func askForMembers(_ effects: inout [AgentEffect]) {
        guard raft.status.leader == nil else { return }
        let message = PeerMessage.membersWanted(lastIndex: raft.lastIndex, lastTerm: raft.term(at: raft.lastIndex) ?? .zero)
        for peer in peers.all { effects.append(.send(message, to: peer.server)) }
    }

    /// Reports once that this server has known no leader for a long time. Perhaps all members that it knew were replaced while it was down.
    /// Then nobody can prove to it who the new members are, and an operator must act.
    mutating func reportIsolation(_ effects: inout [AgentEffect]) {
        let name = (state.servers[identity.server] ?? storedServer)?.name.text ?? "NAME"
        guard isolation.isDue(hasLeader: raft.status.leader != nil, after: settings.isolationReport, at: now.monotonic) else { return }
        effects.append(
            .notice(
                .warning, .noMasterFound(server: name, seconds: settings.isolationReport.components.seconds)))
    }

    /// Sends the member list to a server that asks for it, if that server's log is behind.
    mutating func tellMembers(to asker: ServerID, _ lastIndex: LogIndex, _ lastTerm: Term, _ effects: inout [AgentEffect]) {
        let ownTerm = raft.term(at: raft.lastIndex) ?? .zero
        guard lastTerm < ownTerm || lastTerm == ownTerm && lastIndex < raft.lastIndex else { return }
        effects.append(.send(.members(peers.all, index: raft.lastIndex), to: asker))
    }
}

/// The last time at which this server knew a leader, and whether a long time without one was reported.
struct IsolationNotice: Sendable {
    var lastLed: MonotonicInstant
    private var isReported = false

    init(lastLed: MonotonicInstant) { self.lastLed = lastLed }

    /// Whether to report the time without a leader now. Each such time is reported once.
    mutating func isDue(hasLeader: Bool, after timeout: Duration, at instant: MonotonicInstant) -> Bool {
        if hasLeader {
            lastLed = instant
            isReported = false
        }
        guard !isReported, instant - lastLed >= timeout else { return false }
        isReported = true
        return true
    }
}

extension PoolState {
    /// Returns the state after all entries of the stored log. An agent that has just started does not know how much of its log is
    /// committed. To learn that, it must reach the other servers, and this state has their addresses.
    func preview(of entries: [RaftEntry]) -> PoolState {
        var preview = self
        for entry in entries { preview.preview(entry) }
        return preview
    }

    /// Applies the next entry of the stored log.
    mutating func preview(_ entry: RaftEntry) {
        if case .command(let command) = entry.content {
            _ = apply(command, at: entry.index)
        } else {
            pass(entry)
        }
    }
}

extension StoredPool {
    /// The names of the servers that the stored log has as members.
    package var servers: [Server] { preview.activeServers }
}
