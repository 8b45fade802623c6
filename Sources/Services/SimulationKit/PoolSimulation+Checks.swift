import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore

extension PoolSimulation {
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
        report.counts.comparedDigests += max(0, core.comparedDigests - server.comparedDigests)
        server.comparedDigests = core.comparedDigests
        if server.configuration != core.raft.configuration { checkQuorums(server, core) }
        server.configuration = core.raft.configuration
    }

    private func mixTrace(_ server: SimulatedServer, _ look: AgentLook) {
        var mixed = report.trace ^ UInt64(bitPattern: now) ^ (server.id.number << 56)
        mixed ^= look.status.term.number << 40 ^ look.lastIndex.number << 20 ^ look.commitIndex.number
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        report.trace = mixed ^ (mixed >> 27)
    }

    private func checkRole(_ server: SimulatedServer, _ core: Agent) {
        let status = core.raft.status
        let isLeading = status.role == .leader
        if isLeading {
            let (sentence, isNew) = checks.leads(server.id, in: status.term)
            if let sentence { violated(sentence) }
            if isNew {
                report.counts.elections += 1
                if let sentence = checks.elected(server.id, in: status.term) { violated(sentence) }
                checkCompleteness(server, core)
            }
        } else if let leader = status.leader, leader != server.id, checks.leaders[status.term] != leader {
            violated("Server \(server.id) follows server \(leader) in term \(status.term), but that server was not elected.")
        }
        server.isLeading = isLeading
    }

    private func checkCompleteness(_ server: SimulatedServer, _ core: Agent) {
        guard let needed = checks.lastEntry(committedBefore: core.raft.term), needed.index > core.raft.stateSnapshotIndex else { return }
        guard core.raft.term(at: needed.index) == needed.term || needed.index < core.raft.firstIndex else {
            return violated("Server \(server.id) leads in term \(core.raft.term) without the committed entry \(needed.index).")
        }
    }

    private func checkCommits(_ server: SimulatedServer, _ core: Agent) {
        let last = core.raft.commitIndex
        guard last > server.checkedCommit else { return }
        for number in (server.checkedCommit.number + 1)...last.number {
            let index = LogIndex(number)
            guard let entry = server.entry(at: index, of: core.raft) else {
                if index > checks.lastIndex { violated("Server \(server.id) committed index \(index), which no server has.") }
                continue
            }
            let (sentence, isNew) = checks.commit(entry, by: server.id, in: core.raft.term)
            if let sentence { violated(sentence) }
            if isNew {
                report.counts.committedEntries += 1
                checkStorage(after: entry)
                if checks.isHandingOver(entry) { report.counts.migrations += 1 }
                checkDurability(entry, server.configuration)
            }
        }
        server.checkedCommit = last
    }

    private func checkStorage(after entry: RaftEntry) {
        guard case .command(let command) = entry.content else { return }
        if let sentence = checks.volumeBroken(by: command.command, storage) { violated(sentence) }
    }

    /// Checks that a committed entry is on the disks of a majority, in both halves of a joint configuration.
    private func checkDurability(_ entry: RaftEntry, _ configuration: RaftConfiguration) {
        for voters in [configuration.voters, configuration.outgoingVoters] where !voters.isEmpty {
            let holders = voters.filter { servers[$0]?.hasStored(entry.index, entry.term) ?? false }
            guard holders.count <= voters.count / 2 else { continue }
            violated("Entry \(entry.index) was committed, but only \(holders.count) of \(voters.count) voters have it on their disks.")
        }
    }

    private func checkApplied(_ server: SimulatedServer, _ core: Agent) {
        let applied = core.state.appliedIndex
        guard applied != server.lastApplied else { return }
        if applied < server.lastApplied {
            violated("Server \(server.id) went back from applied index \(server.lastApplied) to \(applied).")
        }
        if core.raft.stateSnapshotIndex > server.lastApplied { report.counts.restores += 1 }
        server.lastApplied = applied
        if applied.number % PoolChecks.digestInterval == 0 { checkDigest(server, core) }
    }

    private func checkDigest(_ server: SimulatedServer, _ core: Agent) {
        // The agents themselves must find this bug by comparing their digests.
        guard plantedBug != .appliesDifferently else { return }
        guard let expected = checks.digest(at: core.state.appliedIndex), ComparedState(core.state).digestInProcess != expected else {
            return
        }
        violated("The state of server \(server.id) at index \(core.state.appliedIndex) differs from the state of the committed log.")
    }

    /// Records votes when they are sent. A candidate's request is also its vote for itself.
    func noteVotes(_ message: PeerMessage, from server: SimulatedServer, to receiver: ServerID) {
        guard case .raft(let raft) = message else { return }
        let sentence: String? =
            switch raft.body {
            case .voteRequest: checks.voted(server.id, for: server.id, in: raft.term)
            case .voteAnswer(let isGranted) where isGranted: checks.voted(server.id, for: receiver, in: raft.term)
            default: nil
            }
        if let sentence { violated(sentence) }
        // A rejection is checked against the current log. For a granted vote, the log at the time of the decision is already recorded.
        if case .voteAnswer = raft.body, let log = server.lastEntry { checks.noteLog(log, of: server.id, in: raft.term) }
    }

    // MARK: Full checks

    func checkEverything() {
        let running = serversInOrder.filter { $0.isRunning }
        for server in running { server.examine { checkDigest(server, $0) } }
        for (position, server) in running.enumerated() {
            for other in running[(position + 1)...] { checkLogsMatch(server, other) }
        }
        checkMajorityHoldsEverything()
        if let sentence = checks.incompleteVolume(in: storage) { violated(sentence) }
        if let sentence = checks.reference.inconsistency { violated("The pool state is inconsistent, which is a bug in ovm. \(sentence)") }
    }

    /// Checks log matching: if two logs agree at an index, they agree at all earlier indexes (Raft figure 3).
    private func checkLogsMatch(_ server: SimulatedServer, _ other: SimulatedServer) {
        guard let one = server.core?.raft, let two = other.core?.raft else { return }
        let first = max(one.firstIndex, two.firstIndex).number
        var index = min(one.lastIndex, two.lastIndex).number
        while index >= first, index > 0, one.term(at: LogIndex(index)) != two.term(at: LogIndex(index)) { index -= 1 }
        while index >= first, index > 0 {
            guard server.entry(at: LogIndex(index), of: one) == other.entry(at: LogIndex(index), of: two) else {
                return violated("The logs of servers \(server.id) and \(other.id) agree after index \(index), but not there.")
            }
            index -= 1
        }
    }

    private func checkMajorityHoldsEverything() {
        let voters = checks.configuration.voters
        for entry in checks.committed.suffix(100) {
            let holders = voters.filter { servers[$0]?.hasStored(entry.index, entry.term) ?? false }
            if holders.count <= voters.count / 2 {
                return violated("The committed entry \(entry.index) is on the disks of only \(holders.count) of \(voters.count) voters.")
            }
        }
    }
}
