import Leases
import PoolModel
import PoolStateMachine
import RaftCore

// Connects the leases with Raft and with the session. The folder Leasing has the rules.
extension Agent {
    /// Runs after each input, so it does little unless something is due.
    mutating func keepLeases(_ effects: inout [AgentEffect]) {
        guard !isHalted, dismissedBy == nil else { return }
        let (own, now) = (identity.server, now.monotonic)
        leases.follow(raft.status, as: own, isReadyMaster: raft.isReadyMaster, settings.raft, at: now)
        let voters = raft.configuration.voters
        leases.ask(as: own, voters: voters, at: now, &effects)
        leases.answer(state, as: own, at: now, &effects)
        if leases.grants.needsRound, raft.isReadyMaster {
            let token = requests.makeToken()
            leases.grants.beginRound(token)
            drive(.readIndex(token: token), &effects)
            leases.answer(state, as: own, at: now, &effects)
        }
        guard leases.isDue || leases.nextDeadline.map({ now >= $0 }) == true else { return }
        let pass = LeaseKeeper.Pass(identity: identity, facts: session.facts, isVoter: raft.configuration.isVoter(own), now: now)
        let proposals = leases.look(state, pass, &effects)
        // FENCED is never forwarded or sent again. If Raft refuses it, the next look decides anew.
        for (server, command) in proposals.fences where raft.isReadyMaster {
            let former = raft.lastIndex
            say(command, as: .master(own), &effects)
            if raft.lastIndex > former { leases.fenceAppended(for: server, at: raft.lastIndex) }
        }
        for command in proposals.reports where raft.isReadyMaster { say(command, as: .master(own), &effects) }
    }

    mutating func holderReported(_ status: HolderStatus, _ effects: inout [AgentEffect]) {
        if leases.heard(status, at: now.monotonic) { reconciler.forgetListings(isFrozen: status.isFrozen, &effects) }
        isReportDue = true
    }

    /// Tells the holder what the log wants. An agent without a session may have an old state, so it tells only of FENCED.
    ///
    /// - Returns: the report about the holder, if the log lacks it.
    mutating func holderReports(_ effects: inout [AgentEffect]) -> [MissingReport] {
        guard let server = state.servers[identity.server], session.number == server.session || server.fence(in: identity.boot) != nil
        else { return [] }
        if leases.holder.wasHeard {
            let configuration = HolderConfiguration(
                for: server, identity, state, facts: session.facts, domains: reconciler.list.domains ?? [], isWorking: storage.isWorking,
                logIndex: min(state.appliedIndex, raft.durableIndex))
            leases.holder.configure(configuration, awaited: state.guardedLock(of: server.id), at: now.monotonic, &effects)
        }
        if server.lease.order != nil, leases.holder.status(at: now.monotonic)?.isEnded == false {
            leases.holder.insist(on: .end(server.session), at: now.monotonic, &effects)
        }
        guard let report = leases.holder.report(of: server, at: now.monotonic), let command = state.holderReport(of: server.id, report)
        else { return [] }
        return [MissingReport(subject: .holder, command: command, principal: .server(server.id))]
    }

    /// After FENCED in this boot: destroys the frozen domains, as soon as the holder finds no write of them left. Otherwise the holder
    /// reboots the server (fencing: freeze).
    ///
    /// - Returns: whether a new session may open. Its first answer thaws all domains that are left.
    mutating func clearFence(_ effects: inout [AgentEffect]) -> Bool {
        guard let fence = state.servers[identity.server]?.fence(in: identity.boot) else { return true }
        session.number = nil
        let status = leases.holder.status(at: now.monotonic)
        guard status?.mayDestroy ?? leases.holder.isMissing(at: now.monotonic), let domains = reconciler.list.domains else { return false }
        reconciler.destroy(fence.ended, of: identity.pool, wasFenced: true, at: now.monotonic, settings.operations, &effects)
        return !fence.isLeft(among: domains, of: identity.pool) && !storage.isWorking
            && !fence.ended.contains { reconciler.isBuilding($0.machine) }
    }

    /// After RELEASED in a pool without slots: lets the holder renew the lease by itself. The pool has taken the protection back.
    ///
    /// - Returns: whether the agent must wait for the holder.
    mutating func standsHolderDown(_ effects: inout [AgentEffect]) -> Bool {
        guard session.isReleasing, let server = state.servers[identity.server], server.session == session.number, !server.isSessionOpen,
            let terms = state.leaseTerms, terms.slots == nil, let status = leases.holder.status(at: now.monotonic), !status.isReleased,
            !status.isEnded
        else { return false }
        leases.holder.insist(on: .released(server.session), at: now.monotonic, &effects)
        return true
    }
}
