import DequeModule
import PoolModel
import PoolStateMachine
import RaftCore

// Agents that have applied the same entries must have the same state. An agent whose state differs must end (hazard B20).
extension Agent {
    /// The number of digests of other servers that this run of the agent has compared with its own.
    package var comparedDigests: Int { digests.compared }

    /// Stores this server's digest at each multiple of the interval, and compares it with the digests that arrived earlier. A voter also
    /// sends its digest to all peers, because a majority of the voters decides which state is right.
    mutating func compareOwnDigest(_ effects: inout [AgentEffect]) {
        let index = state.appliedIndex
        guard index.number % settings.digestInterval == 0, index.number > 0 else { return }
        let digest = state.digest(inRound: index.number / settings.digestInterval)
        digests.keepOwn(digest, at: index)
        if raft.committedConfiguration.voters.contains(identity.server) {
            for peer in peers { effects.append(.send(.stateDigest(index: index, digest: digest), to: peer.server)) }
        }
        judgeDigests(at: index, &effects)
    }

    /// Stores a digest of another server until this server has applied the same entries. The master's digest arrives before the entries are
    /// committed here.
    mutating func heardDigest(_ digest: UInt64, at index: LogIndex, of sender: ServerID, _ effects: inout [AgentEffect]) {
        digests.hear(digest, at: index, of: sender)
        judgeDigests(at: index, &effects)
    }

    /// Decides the differences that have waited for other digests for too long.
    mutating func keepDigests(_ effects: inout [AgentEffect]) {
        for doubt in digests.doubts where now.monotonic - doubt.since >= settings.digestTimeout {
            goByMaster(at: doubt.index, &effects)
            if isHalted { return }
        }
    }

    private mutating func judgeDigests(at index: LogIndex, _ effects: inout [AgentEffect]) {
        guard !isHalted, let own = digests.ownDigest(at: index) else { return }
        let voters = raft.committedConfiguration.voters.sorted()
        var sayers: [UInt64: [ServerID]] = [:]
        for voter in voters {
            let digest = voter == identity.server ? own : digests.digest(of: voter, at: index)
            if let digest { sayers[digest, default: []].append(voter) }
        }
        let others = voters.filter { voter in sayers.contains { $0.key != own && $0.value.contains(voter) } }
        guard !others.isEmpty else { return }
        let majority = voters.count / 2 + 1
        if let most = sayers.first(where: { $0.value.count >= majority }) {
            digests.decided(index)
            return most.key == own ? noticeDifferences(of: others, at: index, &effects) : haltBefore(most.value, at: index, &effects)
        }
        let silent = voters.count - sayers.values.reduce(0) { $0 + $1.count }
        let largest = sayers.values.map(\.count).max() ?? 0
        if largest + silent < majority { goByMaster(at: index, &effects) } else { digests.doubt(index, since: now.monotonic) }
    }

    /// Decides by the master's state, because there is no majority. A follower with another state halts, and the master continues. A server
    /// that does not know the master's digest also continues. A later comparison finds the difference again.
    private mutating func goByMaster(at index: LogIndex, _ effects: inout [AgentEffect]) {
        digests.decided(index)
        guard let own = digests.ownDigest(at: index) else { return }
        let leader = raft.status.leader
        if let leader, leader != identity.server, let digest = digests.digest(of: leader, at: index), digest != own {
            let name = serverName(identity.server)
            return halt(
                """
                The pool data on this server (\(name)) differs from the data on the master (server \(serverName(leader))), at log entry \
                \(index). The pool cannot tell which data is correct. Save a copy of each server's data directory for analysis. To \
                continue with the master's data, run `ovm server remove \(name)` on another server. Then, on \(name), rename the data \
                directory and run `ovm pool join`.
                """, &effects)
        }
        let others = raft.committedConfiguration.voters.sorted().filter { voter in
            digests.digest(of: voter, at: index).map { $0 != own } ?? false
        }
        noticeDifferences(of: others, at: index, &effects)
    }

    private mutating func haltBefore(_ majority: [ServerID], at index: LogIndex, _ effects: inout [AgentEffect]) {
        let names = majority.map { serverName($0) }.joined(separator: ", ")
        let name = serverName(identity.server)
        halt(
            """
            This server (\(name)) has pool data that differs from the data of the majority (\(names)). The difference was found at log \
            entry \(index). Copy this server's data directory for analysis. Then run `ovm server remove \(name)` on another server. Then, \
            on \(name), rename the data directory and run `ovm pool join`.
            """, &effects)
    }

    private mutating func noticeDifferences(of servers: [ServerID], at index: LogIndex, _ effects: inout [AgentEffect]) {
        for server in servers where digests.notice(server, at: index) {
            let name = serverName(server)
            effects.append(
                .notice(
                    .error,
                    """
                    Server \(name) and this server have different pool data at log entry \(index). Check `journalctl -u ovm-agent` on both \
                    servers. The pool keeps the data of the majority. In a tie, it keeps the master's data. The agent of a server with \
                    other data stops. That agent's journal then tells you how to repair the server.
                    """))
        }
    }
}
