import Leases
import PoolModel
import PoolStateMachine
import RaftCore

/// The session of this run. HELLO opens it, and RELEASED ends it (fencing: sessions).
struct SessionKeeper: Sendable {
    /// This server's newest facts.
    var facts: ServerFacts?
    /// The session of *this run*. Nil until its HELLO is applied. Without a session this agent starts, resumes and unpauses nothing.
    var number: SessionNumber?
    /// Whether this run's HELLO was ever applied. If another run opens a session after that, this run must end.
    var wasOpened = false
    var isReleasing = false
    /// The service that would start domains without the pool.
    var restorer: DomainRestorer?
    /// The last logged obstacle to HELLO.
    var loggedBlockedReason: Message?
    /// The commit index at the start of this run. Nil until the leader has answered the request `startIndexToken`.
    var startIndex: LogIndex?
    var startIndexToken: RaftToken?
}

extension Agent {
    /// Returns the report about this session that the log lacks. That is first HELLO, then changed facts, and at the end RELEASED.
    mutating func sessionReports(mayOpen: Bool, _ effects: inout [AgentEffect]) -> [MissingReport] {
        guard let server = state.servers[identity.server], checkMembership(server, &effects), mayOpen else { return [] }
        return sessionCommand(server, &effects).map { command in
            [MissingReport(subject: .session, command: command, principal: .server(identity.server))]
        } ?? []
    }

    private mutating func sessionCommand(_ server: Server, _ effects: inout [AgentEffect]) -> PoolCommand? {
        guard server.run == identity.run, server.isSessionOpen else { return session.isReleasing ? nil : hello(server, &effects) }
        if session.number != server.session {
            session.number = server.session
            effects.append(.notice(.information, .sessionOpen(server: server.name, session: server.session)))
            nameWaitingWrites(&effects)
        }
        // The agent ends after RELEASED. The clients of the writes that are under way would not learn their outcomes.
        if session.isReleasing { return requests.writes.isEmpty ? .released(server: identity.server, session: server.session) : nil }
        // An ended session never thaws, and a pool without leases commits no FENCED.
        if let holder = leases.holder.status(at: now.monotonic), holder.isEnded, holder.session == server.session, state.leaseTerms == nil {
            return hello(server, &effects)
        }
        guard let facts = factsToReport, facts != server.facts else { return nil }
        return .serverFacts(server: identity.server, session: server.session, facts)
    }

    /// Halts a server that was removed, replaced by another run, or has another data directory or mainboard than the pool knows.
    ///
    /// - Returns: whether the server may report to the pool.
    private mutating func checkMembership(_ server: Server, _ effects: inout [AgentEffect]) -> Bool {
        if server.isRemoved {
            // Its vote may be needed until Raft's configuration without it is committed. If one of two voters ended at once, the other one
            // would never have a majority again.
            guard !raft.committedConfiguration.members.contains(identity.server) else { return false }
            // The domains that this server lost must be destroyed first. The pool accepts no later run of a removed server.
            guard !hasGivenAway else { return false }
            halt(.thisServerRemoved(server: server.name), &effects)
            return false
        }
        if server.storage != identity.storage {
            halt(.wrongDataDirectory(server: server.name), &effects)
            return false
        }
        if !server.mayRun(on: identity.hardware) {
            halt(server.refusal(ofHardware: identity.hardware), &effects)
            return false
        }
        // The pool has accepted another run of this server after this one, and ignores what this run does.
        if session.wasOpened || session.number != nil, server.run != identity.run {
            halt(.otherAgentHasSameName(server: server.name), &effects)
            return false
        }
        return true
    }

    private mutating func hello(_ server: Server, _ effects: inout [AgentEffect]) -> PoolCommand? {
        guard var facts = session.facts, let domains = reconciler.list.domains, hasCaughtUp(&effects) else { return nil }
        if !state.recordsEncryption { facts.connections = facts.connections.inFormat1 }
        if !state.encryptsTunnels { facts.tunnelKey = [] }
        facts = state.accountingForOverhead(in: facts, of: identity.server)
        if let blockedReason = blockedReason(to: server, domains) { return report(blockedReason, server, &effects) }
        return .hello(
            ServerHello(
                server: identity.server, session: server.session.next, boot: identity.boot, run: identity.run, storage: identity.storage,
                hardware: identity.hardware, formatVersion: coder.newestFormat, agentVersion: identity.version, facts: facts,
                unmanagedDomains: unmanagedDomains(among: domains), addresses: settings.addresses))
    }

    /// The reason why this run may not open a session yet, and what to do. Nil if it may.
    private func blockedReason(to server: Server, _ domains: [DomainReport]) -> Message? {
        if state.death(ofBoot: identity.boot) != nil { return server.refusalOfDeadBoot }
        if let restorer = session.restorer { return restorer.blockedReason(on: server.name) }
        // After a boot, the pool may have started the machines on other servers. So none of its domains may exist here.
        guard server.boot != nil, server.boot != identity.boot,
            let unmanagedDomain = domains.first(where: { $0.ownership?.pool == identity.pool })
        else { return nil }
        return .domainStartedAtBoot(server: server.name, domain: unmanagedDomain.domain, name: unmanagedDomain.name.prefix(80))
    }

    /// Logs an obstacle once, and reports it to the pool.
    private mutating func report(_ blockedReason: Message, _ server: Server, _ effects: inout [AgentEffect]) -> PoolCommand? {
        if session.loggedBlockedReason != blockedReason {
            session.loggedBlockedReason = blockedReason
            effects.append(.notice(.error, blockedReason))
        }
        guard server.isSessionOpen || server.blockedReason != blockedReason.bounded else { return nil }
        return .sessionBlocked(server: identity.server, session: server.session, blockedReason: blockedReason)
    }

    mutating func domainRestorerRead(_ restorer: DomainRestorer?, _ effects: inout [AgentEffect]) {
        guard restorer != session.restorer else { return }
        session.restorer = restorer
        isReportDue = true
        if let restorer, let command = restorer.switchOffCommand, session.number != nil {
            effects.append(
                .notice(
                    .warning, .restorerFound(service: restorer.name, command: command)))
        }
    }

    /// Whether this agent has applied all entries that were committed when it started. It asks the leader for that index.
    ///
    /// Until then, its state may be older than the server's last boot. In such a state, healthy domains of the present boot look like
    /// leftovers of a former one.
    private mutating func hasCaughtUp(_ effects: inout [AgentEffect]) -> Bool {
        if let index = session.startIndex { return state.appliedIndex >= index }
        if session.startIndexToken == nil, raft.status.leader != nil {
            let token = requests.makeToken()
            session.startIndexToken = token
            drive(.readIndex(token: token), &effects)
        }
        return false
    }

    /// Handles the answer to the request of `hasCaughtUp`. `index` is nil if the leader could not answer. The agent then asks again.
    ///
    /// - Returns: whether the answer belongs to that request.
    mutating func startIndexAnswered(_ token: RaftToken, _ index: LogIndex?) -> Bool {
        guard token == session.startIndexToken else { return false }
        session.startIndexToken = nil
        session.startIndex = index
        if index != nil { isReportDue = true }
        return true
    }

    mutating func factsRead(_ facts: ServerFacts) {
        guard facts != session.facts else { return }
        session.facts = facts
        isReportDue = true
    }

    // MARK: Graceful stop

    mutating func beginStop(_ effects: inout [AgentEffect]) {
        guard stopping == nil else { return }
        stopping = StopProgress(deadline: now.monotonic + settings.stopTimeout)
        if raft.status.role == .leader, raft.configuration.voters.count > 1 { drive(.transferLeadership(target: nil), &effects) }
        keepStopping(&effects)
    }

    /// Performs the steps of a graceful stop: hand leadership over, wait for migrations and storage operations, commit RELEASED, send
    /// GOODBYE. After the deadline the agent ends in any case.
    mutating func keepStopping(_ effects: inout [AgentEffect]) {
        guard let progress = stopping, !progress.isDone else { return }
        nextDuty = min(nextDuty, now.monotonic + settings.requestRetry)
        let isLeading = raft.status.role == .leader && raft.configuration.voters.count > 1
        let server = state.servers[identity.server]
        let isOpen = session.number != nil && server?.run == identity.run && (server?.isSessionOpen ?? false)
        if now.monotonic < progress.deadline {
            if isLeading { return }
            // When RELEASED is under way, that command ends the migrations. It also lets other servers take over the storage jobs.
            if isOpen, !session.isReleasing, isMoving || storage.isWorking {
                isReportDue = true
                return
            }
            if isOpen {
                session.isReleasing = true
                isReportDue = true
                return
            }
            if standsHolderDown(&effects) { return }
        }
        stopping?.isDone = true
        // These writes have not left this server, so their clients can safely send them to another one.
        effects += requests.unnamed.map { .answerWrite($0.client, .notTaken(cause: .agentIsStopping)) }
        requests.unnamed = []
        effects.append(.goodbye)
        effects.append(.stopped)
    }
}

extension Agent {
    /// Whether a migration is under way here. An agent that stops waits for its end, because the guest may be suspended.
    private var isMoving: Bool {
        if !state.machines(comingTo: identity.server).isEmpty { return true }
        return state.machines(on: identity.server).compactMap { state.machines[$0] }.contains { machine in
            machine.migration != nil || machine.status == .migrating
        }
    }
}

/// The progress of a graceful stop.
struct StopProgress: Sendable {
    let deadline: MonotonicInstant
    var isDone = false
}
