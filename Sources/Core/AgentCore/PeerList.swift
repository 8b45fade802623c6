import PoolModel
import PoolStateMachine
import RaftCore

/// The servers that an agent connects to, with the key that each of them must show.
///
/// The applied state decides about all server numbers that it has assigned. A server that knows too few others can neither win an election
/// nor learn of one. So other sources add servers with later numbers: agent.json, the part of the stored log that is not applied yet, and
/// lists from trusted members. These sources never change a key that the applied state knows.
struct PeerList: Sendable {
    /// Sorted, without this server.
    private(set) var all: [PeerDescription]
    /// The servers that are out of the pool for good, sorted.
    private(set) var dismissed: [PeerDescription] = []

    private let own: ServerID
    /// The members in agent.json. They count until the applied state has assigned their numbers.
    private let initial: [PeerDescription]
    /// The members that the stored log names, but the applied state does not.
    private var stored: InterimPeers
    /// The newest member list from each other member.
    private var told: [ServerID: ToldPeers] = [:]

    /// - Parameter preview: the state after the whole stored log.
    init(of own: ServerID, initial: [PeerDescription], preview: PoolState) {
        self.own = own
        self.initial = initial.filter { $0.server != own }.sorted { $0.server < $1.server }
        stored = InterimPeers(preview)
        all = self.initial
    }

    func contains(_ server: ServerID) -> Bool { all.contains { $0.server == server } }

    /// Makes both lists again.
    ///
    /// Removed servers stay in the list while Raft's configuration has them. Their vote may be needed until then, and they must learn that
    /// they were removed.
    ///
    /// - Parameter storedState: the state after the log that was on the disk at the start, until this run has applied what is committed.
    mutating func update(_ state: PoolState, stored storedState: PoolState?, _ raft: RaftNode) {
        previewLog(after: state, stored: storedState, raft)
        // A server that `ovm pool recover` has left out never gets the log, so it cannot read there that it was declared dead.
        dismissed = state.servers.values.filter { server in
            server.mustJoinAgain && server.death != nil || server.isRemoved && !raft.committedConfiguration.members.contains(server.id)
        }.map { PeerDescription($0) }.sorted { $0.server < $1.server }
        var listed: [ServerID: PeerDescription] = [:]
        for peer in initial where peer.server.number >= state.nextServer { listed[peer.server] = peer }
        let lists = told.sorted { $0.key < $1.key }.map(\.value.list)
        for interim in [stored] + lists where state.appliedIndex < interim.index {
            for peer in interim.peers where peer.server.number >= state.nextServer { listed[peer.server] = peer }
        }
        let members = Set(raft.configuration.members + raft.committedConfiguration.members)
        for peer in stored.leaving where state.appliedIndex < stored.index && members.contains(peer.server) { listed[peer.server] = peer }
        for server in state.servers.values where !server.isRemoved || members.contains(server.id) {
            listed[server.id] = PeerDescription(server)
        }
        listed[own] = nil
        all = listed.values.sorted { $0.server < $1.server }
    }

    /// Reads the stored log again if Raft's configuration has an unknown member. The entry that joins this member is in the log, but is not
    /// applied yet. An election may need this member's vote.
    private mutating func previewLog(after state: PoolState, stored storedState: PoolState?, _ raft: RaftNode) {
        let isUnknown = raft.configuration.members.contains { member in
            member != own && member.number >= state.nextServer && !stored.peers.contains { $0.server == member }
        }
        guard isUnknown, state.appliedIndex < raft.lastIndex else { return }
        // After a start, the next entries may be only on the disk. The state after the stored log contains them.
        let isInMemory = raft.entry(at: state.appliedIndex.next) != nil
        let base = isInMemory ? state : storedState ?? state
        var entries: [RaftEntry] = []
        // A snapshot that is not restored yet leaves a gap. The list is made again after the restore.
        while let entry = raft.entry(at: base.appliedIndex.advanced(by: entries.count + 1)) { entries.append(entry) }
        guard !entries.isEmpty else { return }
        stored = InterimPeers(base.preview(of: entries))
    }

    /// Uses another member's list, with its keys, until this server's log has reached the index of the list. The sender is a member whose
    /// key this server knows.
    ///
    /// The list of one member never hides that of another. If this log never reaches the index, the list expires after `lifetime`.
    ///
    /// - Returns: whether `update` is due.
    mutating func take(
        _ members: [PeerDescription], index: LogIndex, from sender: ServerID, at now: MonotonicInstant, lifetime: Duration
    ) -> Bool {
        if let former = told[sender], now < former.until, index < former.list.index { return false }
        told[sender] = ToldPeers(list: InterimPeers(until: index, peers: members), until: now + lifetime)
        return true
    }

    /// Drops lists that expired, and those whose index this server's log has reached. A list that names the present leader stays until the
    /// log names the leader.
    ///
    /// - Returns: whether `update` is due.
    mutating func dropOldLists(_ state: PoolState, leader: ServerID?, at now: MonotonicInstant) -> Bool {
        let count = told.count
        let unknownLeader = leader.flatMap { state.servers[$0] == nil ? $0 : nil }
        told = told.filter { _, told in
            guard state.appliedIndex < told.list.index else { return false }
            return now < told.until || told.list.peers.contains { $0.server == unknownLeader }
        }
        return told.count < count
    }
}

/// Another member's list, and the time at which it expires.
private struct ToldPeers: Sendable {
    let list: InterimPeers
    let until: MonotonicInstant
}

/// Members that the applied state does not name yet, and the index up to which they count.
private struct InterimPeers: Sendable {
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

extension PeerDescription {
    init(_ server: Server) { self.init(server: server.id, name: server.name, address: server.peerAddress, key: server.key) }
}
