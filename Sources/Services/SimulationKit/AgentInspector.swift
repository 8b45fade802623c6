import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore

/// Compares the agents of a simulation with the truth in `PoolChecks`.
struct AgentInspector {
    let pool: PoolSimulation

    // MARK: After each step of an agent

    func checkAfterStep(_ server: SimulatedServer) {
        guard let look = server.look() else { return }
        mixTrace(server, look)
        guard look != server.lastLook else { return }
        server.lastLook = look
        server.examine { check(server, $0) }
    }

    private func check(_ server: SimulatedServer, _ core: Agent) {
        checkRole(server, core)
        checkCommits(server, core)
        checkApplied(server, core)
        pool.report.counts.comparedDigests += max(0, core.comparedDigests - server.comparedDigests)
        server.comparedDigests = core.comparedDigests
        if server.configuration != core.raft.configuration { checkQuorums(server, core) }
        server.configuration = core.raft.configuration
    }

    private func mixTrace(_ server: SimulatedServer, _ look: AgentLook) {
        var mixed = pool.report.trace ^ UInt64(bitPattern: pool.now) ^ (server.id.number << 56)
        mixed ^= look.status.term.number << 40 ^ look.lastIndex.number << 20 ^ look.commitIndex.number
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        pool.report.trace = mixed ^ (mixed >> 27)
    }

    private func checkRole(_ server: SimulatedServer, _ core: Agent) {
        let status = core.raft.status
        let isLeading = status.role == .leader
        if isLeading {
            let (sentence, isNew) = pool.checks.leads(server.id, in: status.term)
            if let sentence { pool.violated(sentence) }
            if isNew {
                pool.report.counts.elections += 1
                if let sentence = pool.checks.elected(server.id, in: status.term) { pool.violated(sentence) }
                checkCompleteness(server, core)
            }
        } else if let leader = status.leader, leader != server.id, pool.checks.leaders[status.term] != leader {
            pool.violated("Server \(server.id) follows server \(leader) in term \(status.term), but that server was not elected.")
        }
        server.isLeading = isLeading
    }

    private func checkCompleteness(_ server: SimulatedServer, _ core: Agent) {
        guard let needed = pool.checks.lastEntry(committedBefore: core.raft.term), needed.index > core.raft.stateSnapshotIndex else {
            return
        }
        guard core.raft.term(at: needed.index) == needed.term || needed.index < core.raft.firstIndex else {
            return pool.violated("Server \(server.id) leads in term \(core.raft.term) without the committed entry \(needed.index).")
        }
    }

    private func checkCommits(_ server: SimulatedServer, _ core: Agent) {
        let last = core.raft.commitIndex
        guard last > server.checkedCommit else { return }
        for number in (server.checkedCommit.number + 1)...last.number {
            let index = LogIndex(number)
            guard let entry = server.entry(at: index, of: core.raft) else {
                if index > pool.checks.lastIndex { pool.violated("Server \(server.id) committed index \(index), which no server has.") }
                continue
            }
            let (sentence, isNew) = pool.checks.commit(entry, by: server.id, in: core.raft.term)
            if let sentence { pool.violated(sentence) }
            if isNew {
                pool.report.counts.committedEntries += 1
                checkCommand(in: entry)
                if pool.checks.isHandingOver(entry) { pool.report.counts.migrations += 1 }
                checkDurability(entry, server.configuration)
            }
        }
        server.checkedCommit = last
    }

    private func checkCommand(in entry: RaftEntry) {
        guard case .command(let command) = entry.content else { return }
        if let sentence = pool.checks.restoreBroken(by: command.command) { pool.violated(sentence) }
        pool.snapshots.committed(command.command)
        if let sentence = pool.checks.volumeBroken(by: command.command, pool.storage) { pool.violated(sentence) }
        if let sentence = RandomNetworks.addressGivenTwice(in: pool.checks.reference) { pool.violated(sentence) }
        pool.leases.committed(command.command)
    }

    /// Checks that a committed entry is on the disks of a majority, in both halves of a joint configuration.
    private func checkDurability(_ entry: RaftEntry, _ configuration: RaftConfiguration) {
        for voters in [configuration.voters, configuration.outgoingVoters] where !voters.isEmpty {
            let holders = voters.filter { pool.servers[$0]?.hasStored(entry.index, entry.term) ?? false }
            guard holders.count <= voters.count / 2 else { continue }
            pool.violated("Entry \(entry.index) was committed, but only \(holders.count) of \(voters.count) voters have it on their disks.")
        }
    }

    private func checkApplied(_ server: SimulatedServer, _ core: Agent) {
        let applied = core.state.appliedIndex
        guard applied != server.lastApplied else { return }
        if applied < server.lastApplied {
            pool.violated("Server \(server.id) went back from applied index \(server.lastApplied) to \(applied).")
        }
        if core.raft.stateSnapshotIndex > server.lastApplied { pool.report.counts.restores += 1 }
        server.lastApplied = applied
        if applied.number % PoolChecks.digestInterval == 0 { checkDigest(server, core) }
    }

    private func checkDigest(_ server: SimulatedServer, _ core: Agent) {
        // The agents themselves must find this bug by comparing their digests.
        guard pool.plantedBug != .appliesDifferently else { return }
        guard let expected = pool.checks.digest(at: core.state.appliedIndex), ComparedState(core.state).digestInProcess != expected else {
            return
        }
        pool.violated("The state of server \(server.id) at index \(core.state.appliedIndex) differs from the state of the committed log.")
    }

    /// Records votes when they are sent. A candidate's request is also its vote for itself.
    func noteVotes(_ message: PeerMessage, from server: SimulatedServer, to receiver: ServerID) {
        guard case .raft(let raft) = message else { return }
        let sentence: String? =
            switch raft.body {
            case .voteRequest: pool.checks.voted(server.id, for: server.id, in: raft.term)
            case .voteAnswer(let isGranted) where isGranted: pool.checks.voted(server.id, for: receiver, in: raft.term)
            default: nil
            }
        if let sentence { pool.violated(sentence) }
        // A rejection is checked against the current log. For a granted vote, the log at the time of the decision is already recorded.
        if case .voteAnswer = raft.body, let log = server.lastEntry { pool.checks.noteLog(log, of: server.id, in: raft.term) }
    }

    // MARK: Full checks

    func checkEverything() {
        let running = pool.serversInOrder.filter { $0.isRunning }
        for server in running { server.examine { checkDigest(server, $0) } }
        for (position, server) in running.enumerated() {
            for other in running[(position + 1)...] { checkLogsMatch(server, other) }
        }
        checkMajorityHoldsEverything()
        if let sentence = pool.checks.incompleteVolume(in: pool.storage) { pool.violated(sentence) }
        if let sentence = pool.checks.reference.inconsistency {
            pool.violated("The pool state is inconsistent, which is a bug in ovm. \(sentence)")
        }
    }

    /// Checks log matching: if two logs agree at an index, they agree at all earlier indexes (Raft figure 3).
    private func checkLogsMatch(_ server: SimulatedServer, _ other: SimulatedServer) {
        guard let one = server.core?.raft, let two = other.core?.raft else { return }
        let first = max(one.firstIndex, two.firstIndex).number
        var index = min(one.lastIndex, two.lastIndex).number
        while index >= first, index > 0, one.term(at: LogIndex(index)) != two.term(at: LogIndex(index)) { index -= 1 }
        while index >= first, index > 0 {
            guard server.entry(at: LogIndex(index), of: one) == other.entry(at: LogIndex(index), of: two) else {
                return pool.violated("The logs of servers \(server.id) and \(other.id) agree after index \(index), but not there.")
            }
            index -= 1
        }
    }

    private func checkMajorityHoldsEverything() {
        let voters = pool.checks.configuration.voters
        for entry in pool.checks.committed.suffix(100) {
            let holders = voters.filter { pool.servers[$0]?.hasStored(entry.index, entry.term) ?? false }
            if holders.count <= voters.count / 2 {
                return pool.violated(
                    "The committed entry \(entry.index) is on the disks of only \(holders.count) of \(voters.count) voters.")
            }
        }
    }
}
