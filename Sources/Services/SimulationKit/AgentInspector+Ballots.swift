import AgentCore
import PoolModel
import RaftCore

// Checks of votes and voters.
extension AgentInspector {
    /// Records the end of the log when a vote or candidacy is written to disk, since the vote itself may be sent later.
    func noteBallot(of write: RaftWrite, _ server: SimulatedServer) {
        guard let state = write.hardState, state.votedFor != nil, let log = server.lastEntry else { return }
        pool.checks.noteLog(log, of: server.id, in: state.term)
    }

    /// Records a granted vote that reaches the candidate.
    func noteGrant(_ message: PeerMessage, from sender: ServerID, to receiver: ServerID) {
        guard case .raft(let raft) = message, case .voteAnswer(isGranted: true) = raft.body else { return }
        pool.checks.granted(by: sender, to: receiver, in: raft.term)
    }

    /// Checks a server's new configuration. Each of its quorums must share a server with each quorum of every other configuration that a
    /// voter may use.
    func checkQuorums(_ server: SimulatedServer, _ core: Agent) {
        guard mayElect(core) else { return }
        let own = core.raft.configuration
        // Before the first commit there is no other configuration.
        guard pool.checks.configuration.voters.isEmpty || own.sharesEveryQuorum(with: pool.checks.configuration) else {
            return pool.violated("A quorum of server \(server.id)'s configuration meets none of the committed configuration's quorums.")
        }
        for other in pool.serversInOrder where other.id != server.id {
            var isAlone = false
            other.examine { isAlone = mayElect($0) && !own.sharesEveryQuorum(with: $0.raft.configuration) }
            if isAlone { pool.violated("A quorum of server \(server.id)'s configuration meets none of server \(other.id)'s.") }
        }
    }

    /// Whether the server can take part in an election of a leader. A server without the newest committed configuration cannot win, because
    /// the servers that committed it have newer logs. Its configuration does not matter.
    private func mayElect(_ core: Agent) -> Bool {
        guard !core.raft.configuration.voters.isEmpty else { return false }
        let (index, term) = pool.checks.configurationEntry
        return core.raft.stateSnapshotIndex >= index || core.raft.term(at: index) == term
    }
}

extension SimulatedServer {
    /// The position of the last entry in the agent's log; nil while the agent does not run.
    var lastEntry: LogPosition? {
        core.map { LogPosition(term: $0.raft.term(at: $0.raft.lastIndex) ?? .zero, index: $0.raft.lastIndex) }
    }
}

/// The position of a log's last entry. Positions are ordered by how up to date the logs are: by term, then by length (Raft §5.4.1).
struct LogPosition: Hashable, Comparable {
    let term: Term
    let index: LogIndex

    static func < (left: LogPosition, right: LogPosition) -> Bool { (left.term, left.index) < (right.term, right.index) }
}

extension RaftConfiguration {
    /// Whether each quorum of this configuration shares a server with each quorum of the other. The function tries all sets of voters.
    func sharesEveryQuorum(with other: RaftConfiguration) -> Bool {
        if self == other { return true }
        let everyone = Array(Set(voters + outgoingVoters + other.voters + other.outgoingVoters)).sorted()
        precondition(everyone.count < 24, "\(everyone.count) voters are too many to try all their sets")
        func bits(_ group: [ServerID]) -> UInt32 { everyone.indices.reduce(0) { group.contains(everyone[$1]) ? $0 | 1 << UInt32($1) : $0 } }
        func halves(_ configuration: RaftConfiguration) -> [UInt32] {
            [configuration.voters, configuration.outgoingVoters].filter { !$0.isEmpty }.map(bits)
        }
        func isQuorum(_ set: UInt32, of halves: [UInt32]) -> Bool {
            halves.allSatisfy { 2 * (set & $0).nonzeroBitCount > $0.nonzeroBitCount }
        }
        let mine = halves(self)
        let theirs = halves(other)
        let all = UInt32(1) << UInt32(everyone.count) - 1
        return !(0...all).contains { isQuorum($0, of: mine) && isQuorum(all & ~$0, of: theirs) }
    }
}
