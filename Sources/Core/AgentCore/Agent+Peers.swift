package import PoolModel
import PoolStateMachine
import RaftCore

// The servers that this agent connects to.
extension Agent {
    /// Updates the list of servers to connect to. The list has the key that each server must show.
    ///
    /// The applied state decides about all server numbers that it has assigned. A server that knows too few others can neither win an
    /// election nor learn of one. So other sources add servers with later numbers: agent.json, the part of the stored log that is not
    /// applied yet, and lists from trusted members. These sources never change a key that the applied state knows.
    ///
    /// Removed servers stay in the list while Raft's configuration has them. Their vote may be needed until then, and they must learn that
    /// they were removed.
    mutating func refreshPeers(_ effects: inout [AgentEffect]) {
        previewStoredMembers()
        // A server that `ovm pool recover` has left out never gets the log, so it cannot read there that it was declared dead.
        let out = state.servers.values.filter { server in
            server.mustJoinAgain && server.death != nil || server.isRemoved && !raft.committedConfiguration.members.contains(server.id)
        }.map { PeerDescription($0) }.sorted { $0.server < $1.server }
        if out != dismissed { effects.append(.dismissedChanged(out)) }
        dismissed = out
        var listed: [ServerID: PeerDescription] = [:]
        for peer in initialPeers where peer.server.number >= state.nextServer { listed[peer.server] = peer }
        let told = toldPeers.sorted { $0.key < $1.key }.map(\.value.list)
        for interim in [storedPeers] + told where state.appliedIndex < interim.index {
            for peer in interim.peers where peer.server.number >= state.nextServer { listed[peer.server] = peer }
        }
        let members = Set(raft.configuration.members + raft.committedConfiguration.members)
        for peer in storedPeers.leaving where state.appliedIndex < storedPeers.index && members.contains(peer.server) {
            listed[peer.server] = peer
        }
        for server in state.servers.values where !server.isRemoved || members.contains(server.id) {
            listed[server.id] = PeerDescription(server)
        }
        listed[identity.server] = nil
        let sorted = listed.values.sorted { $0.server < $1.server }
        guard sorted != peers else { return }
        tellLeaving(peers.map(\.server).filter { $0 != identity.server && listed[$0] == nil }, &effects)
        peers = sorted
        digests.keepOnly(sorted.map(\.server))
        effects.append(.peersChanged(sorted))
    }

    /// Reads the stored log again if Raft's configuration has an unknown member. The entry that joins this member is in the log, but is not
    /// applied yet. An election may need this member's vote.
    private mutating func previewStoredMembers() {
        let isUnknown = raft.configuration.members.contains { member in
            member != identity.server && member.number >= state.nextServer && !storedPeers.peers.contains { $0.server == member }
        }
        guard isUnknown, state.appliedIndex < raft.lastIndex else { return }
        // After a start, the next entries may be only on the disk. The state after the stored log contains them.
        let isInMemory = raft.entry(at: state.appliedIndex.next) != nil
        let base = isInMemory ? state : storedState ?? state
        var entries: [RaftEntry] = []
        // A snapshot that is not restored yet leaves a gap. The list is made again after the restore.
        while let entry = raft.entry(at: base.appliedIndex.advanced(by: entries.count + 1)) { entries.append(entry) }
        guard !entries.isEmpty else { return }
        storedPeers = InterimPeers(base.preview(of: entries))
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
        for peer in peers { effects.append(.send(message, to: peer.server)) }
    }

    /// Reports once that this server has known no leader for a long time. Perhaps all members that it knew were replaced while it was down.
    /// Then nobody can prove to it who the new members are, and an operator must act.
    mutating func reportIsolation(_ effects: inout [AgentEffect]) {
        let name = (state.servers[identity.server] ?? storedServer)?.name.text ?? "NAME"
        guard isolation.isDue(hasLeader: raft.status.leader != nil, after: settings.isolationReport, at: now.monotonic) else { return }
        effects.append(
            .notice(
                .warning,
                """
                This server (\(name)) has found no Server Pool Master for \(settings.isolationReport.components.seconds) s. Check the \
                network between the servers. If the network works and the other servers have a master (`ovm server ls`), see "A server was \
                down for a long time" in docs/how-to/troubleshooting.md.
                """))
    }

    /// Sends the member list to a server that asks for it, if that server's log is behind.
    mutating func tellMembers(to asker: ServerID, _ lastIndex: LogIndex, _ lastTerm: Term, _ effects: inout [AgentEffect]) {
        let ownTerm = raft.term(at: raft.lastIndex) ?? .zero
        guard lastTerm < ownTerm || lastTerm == ownTerm && lastIndex < raft.lastIndex else { return }
        effects.append(.send(.members(peers, index: raft.lastIndex), to: asker))
    }

    /// Uses another member's list, with its keys, until this server's log has reached the index of the list. The sender is a member whose
    /// key this server knows.
    ///
    /// The list of one member never hides that of another. If this log never reaches the index, the list expires.
    mutating func toldMembers(
        _ members: [PeerDescription], index: LogIndex, by sender: ServerID, _ effects: inout [AgentEffect]
    ) {
        if let former = toldPeers[sender], now.monotonic < former.until, index < former.list.index { return }
        toldPeers[sender] = ToldPeers(list: InterimPeers(until: index, peers: members), until: now.monotonic + settings.membersTimeout)
        refreshPeers(&effects)
    }

    /// Drops lists that expired, and those whose index this server's log has reached. A list that names the present leader stays until the
    /// log names the leader.
    mutating func forgetToldMembers(_ effects: inout [AgentEffect]) {
        guard !toldPeers.isEmpty else { return }
        let leader = raft.status.leader.flatMap { state.servers[$0] == nil ? $0 : nil }
        let kept = toldPeers.filter { _, told in
            guard state.appliedIndex < told.list.index else { return false }
            return now.monotonic < told.until || told.list.peers.contains { $0.server == leader }
        }
        guard kept.count < toldPeers.count else { return }
        toldPeers = kept
        refreshPeers(&effects)
    }
}

/// Another member's list, and the time at which it expires.
struct ToldPeers: Sendable {
    let list: InterimPeers
    let until: MonotonicInstant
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

/// Members that the applied state does not name yet, and the index up to which they count.
struct InterimPeers: Sendable {
    /// The members count until this entry is applied. After that, the state itself has them.
    let index: LogIndex
    let peers: [PeerDescription]
    /// The members whose removal is in the stored log. That entry may never be committed.
    let leaving: [PeerDescription]

    init(until index: LogIndex, peers: [PeerDescription], leaving: [PeerDescription] = []) {
        self.index = index
        self.peers = peers
        self.leaving = leaving
    }

    /// - Parameter preview: the state after the whole stored log.
    init(_ preview: PoolState) {
        let servers = preview.servers.values.sorted { $0.id < $1.id }
        self.init(
            until: preview.appliedIndex, peers: servers.filter { !$0.isRemoved }.map { PeerDescription($0) },
            leaving: servers.filter(\.isRemoved).map { PeerDescription($0) })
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
            skip(to: entry.index)
        }
    }
}

extension PeerDescription {
    init(_ server: Server) { self.init(server: server.id, name: server.name, address: server.peerAddress, key: server.key) }
}

extension StoredPool {
    /// The names of the servers that the stored log has as members.
    package var servers: [Server] { preview.activeServers }
}
