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
            halt(.dataDiffersFromMaster(server: name, master: serverName(leader), index: index), &effects)
        }
    }

    private mutating func haltBefore(_ majority: [ServerID], at index: LogIndex, _ effects: inout [AgentEffect]) {
        let names = majority.map { serverName($0) }
        let name = serverName(identity.server)
        halt(.dataDiffersFromMajority(server: name, majority: names, index: index), &effects)
    }

    private mutating func noticeDifferences(of servers: [ServerID], at index: LogIndex, _ effects: inout [AgentEffect]) {
        for server in servers {
            let name = serverName(server)
            effects.append(
                .notice(
                    .error, .dataOfPeerDiffers(server: name, index: index)))
        }
    }
}
