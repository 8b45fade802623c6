import PoolModel
import PoolStateMachine
import RaftCore

// Agents that have applied the same entries must have the same state. An agent whose state differs must end (hazard B20).
extension Agent {
    /// The number of digests of other servers that this run of the agent has compared with its own.
    package var comparedDigests: Int { digests.compared }

    /// Asks the runtime for this server's digest at each multiple of the interval.
    mutating func requestDigest(_ effects: inout [AgentEffect]) {
        let (round, rest) = state.appliedIndex.number.quotientAndRemainder(dividingBy: settings.digestInterval)
        guard rest == 0, digests.beginComputing() else { return }
        effects.append(.computeDigest(ComparedState(state, round: round)))
    }

    /// Compares this server's digest with those that arrived earlier. A voter also sends it to all peers, because a majority of the voters
    /// decides which state is right.
    mutating func digestComputed(_ digest: UInt64, at index: LogIndex, _ effects: inout [AgentEffect]) {
        digests.keepOwn(digest, at: index)
        if raft.committedConfiguration.voters.contains(identity.server) {
            for peer in peers.all { effects.append(.send(.stateDigest(index: index, digest: digest), to: peer.server)) }
        }
        follow(digests.judge(index, among: digestVoters, at: now.monotonic), at: index, &effects)
    }

    /// Stores a digest of another server until this server has its own. The master's digest arrives before the entries are committed here.
    mutating func heardDigest(_ digest: UInt64, at index: LogIndex, of sender: ServerID, _ effects: inout [AgentEffect]) {
        digests.hear(digest, at: index, of: sender)
        follow(digests.judge(index, among: digestVoters, at: now.monotonic), at: index, &effects)
    }

    /// Decides the differences that have waited for other digests for too long.
    mutating func keepDigests(_ effects: inout [AgentEffect]) {
        for index in digests.undecided(for: settings.digestTimeout, at: now.monotonic) {
            follow(digests.judgeByMaster(index, among: digestVoters), at: index, &effects)
        }
    }

    private var digestVoters: DigestComparison.Voters {
        DigestComparison.Voters(all: raft.committedConfiguration.voters, own: identity.server, leader: raft.status.leader)
    }

    private mutating func follow(_ verdict: DigestComparison.Verdict?, at index: LogIndex, _ effects: inout [AgentEffect]) {
        guard let verdict, !isHalted else { return }
        switch verdict {
        case .othersDiffer(let servers): noticeDifferences(of: servers, at: index, &effects)
        case .differsFromMajority(let majority): haltBefore(majority, at: index, &effects)
        case .differsFromMaster(let leader):
            let name = serverName(identity.server)
            halt(
                """
                The pool data on this server (\(name)) differs from the data on the master (server \(serverName(leader))), at log entry \
                \(index). The pool cannot tell which data is correct. Save a copy of each server's data directory for analysis. To \
                continue with the master's data, run `ovm server remove \(name)` on another server. Then, on \(name), rename the data \
                directory and run `ovm pool join`.
                """, &effects)
        }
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
        for server in servers {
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
