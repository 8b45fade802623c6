import Leases
package import PoolModel
package import PoolStateMachine
package import RaftCore

/// One agent as a value: Raft, the pool's state, the session and the reconciliation. Inputs go in, and ordered effects come out.
///
/// The agent has no clock, no I/O, and no random numbers except from its seed. The same inputs always give the same effects.
package struct Agent: Sendable {
    package let identity: AgentIdentity
    package let settings: AgentSettings
    /// The pool's state as far as this agent has applied the log.
    package internal(set) var state: PoolState
    package internal(set) var raft: RaftNode

    var now: AgentTime
    package let coder: any PoolCoding
    var requests = RequestTable()
    var session = SessionKeeper()
    var reconciler = DomainReconciler()
    var storage = StorageReconciler()
    var leases: LeaseKeeper
    /// The repositories that the runtime looks for.
    var repositories: [RepositoryPlace] = []
    var outbox = ReportOutbox()
    /// Whether the log or the hypervisor may have changed since the agent last looked for missing reports.
    var isReportDue = true
    /// The unmanaged domains that this run has logged.
    var loggedDomains: Set<UInt32> = []
    var duties: MasterDuties
    var stateSnapshots = StateSnapshotKeeper()
    var digests = DigestComparison()
    var progress = ProgressKeeper()
    var disk = DiskWatch()
    var power = PowerKeeper()
    var clocks = MemberClocks()
    var relays = RelayTable()
    var unreadable: UnreadableEntry?
    /// The servers that wait for a committed entry that is being read from the disk. Each of them waits for one entry.
    var entryAskers: [ServerID: LogIndex] = [:]
    var stopping: StopProgress? { didSet { isStopping = stopping != nil } }
    /// Whether the agent has been asked to stop. It then finishes its work and accepts nothing new.
    ///
    /// This is a stored property, because it is read for each request. A computed property would copy the whole agent when another module
    /// reads it.
    package private(set) var isStopping = false
    /// This server's state reflects every write that was acknowledged before this instant. Nil if that is unknown.
    var freshSince: MonotonicInstant?
    /// The state after all entries that were on the disk at the start. Nil as soon as this run has applied what is committed.
    var storedState: PoolState?
    /// The state that clients see while there is no leader.
    var leaderlessState: LeaderlessState?
    var peers: PeerList
    /// This server, as the whole stored log describes it.
    let storedServer: Server?
    var isolation: IsolationNotice
    /// The certificate authority that this run uses.
    var usedAuthority: SHA256Digest?
    var usedCertificate: WebCertificate?
    /// The member that has reported that this server is out of the pool.
    var dismissedBy: ServerID?
    /// The Server Pool Master, as last announced.
    package internal(set) var mastershipStatus: MastershipStatus
    var nextDuty: MonotonicInstant
    /// The time at which `.timePassed` is due.
    package private(set) var nextDeadline: MonotonicInstant
    /// Whether the agent has halted. It then ignores all inputs.
    package internal(set) var isHalted = false

    /// - Parameters:
    ///   - stored: everything that the storage has.
    ///   - initialPeers: the members to connect to until the pool's state names them.
    ///   - facts: this server's facts, for its HELLO.
    ///   - restorer: the service that would start domains without the pool.
    /// - Throws: an error if the stored snapshot cannot be read.
    package init(
        identity: AgentIdentity, settings: AgentSettings, stored: StoredPool, coder: any PoolCoding,
        initialPeers: [PeerDescription], facts: ServerFacts,
        restorer: DomainRestorer? = nil, seed: UInt64, now: AgentTime
    ) throws(PoolStateDecodingError) {
        self.identity = identity
        self.settings = settings
        self.coder = coder
        self.now = now
        if let failure = stored.failure { throw failure }
        state = stored.state
        raft = RaftNode(
            id: identity.server, settings: settings.raft, stored: stored.raft, seed: seed, now: now.monotonic,
            checksStateSnapshots: true, encode: { coder.bytes(of: $0) })
        duties = MasterDuties()
        leases = LeaseKeeper(identity, at: now.monotonic)
        peers = PeerList(of: identity.server, initial: initialPeers, preview: stored.preview)
        storedServer = stored.preview.servers[identity.server]
        storedState = stored.raft.entries.isEmpty ? nil : stored.preview
        isolation = IsolationNotice(lastLed: now.monotonic)
        mastershipStatus = MastershipStatus(raft.status, isReady: false)
        nextDuty = now.monotonic
        nextDeadline = now.monotonic
        session.facts = facts
        session.restorer = restorer
    }

    /// Gives the pool's state to `body`. The function is mutating although it changes nothing, because then nothing copies the agent.
    package mutating func look<Value>(_ body: (PoolState) -> Value) -> Value { body(state) }

    /// Returns the first effects: the servers to connect to, and a request to list the domains.
    package mutating func start() -> [AgentEffect] {
        var effects: [AgentEffect] = []
        // This check comes before the first vote and the first acknowledgement. If the disk is a copy, the server with the original may
        // have sent these already.
        if let known = storedServer, !known.mayRun(on: identity.hardware) {
            halt(known.refusal(ofHardware: identity.hardware), &effects)
            return effects
        }
        checkFormat(&effects)
        guard !isHalted else { return effects }
        refreshPeers(&effects)
        if !effects.contains(where: { if case .peersChanged = $0 { true } else { false } }) { effects.append(.peersChanged(peers.all)) }
        // Browsers must also trust a server that finds no master.
        useCertificate(of: storedState ?? state, &effects)
        hideFormerDomains()
        reconciler.requestListing(&effects)
        setDeadline()
        return effects
    }

    private mutating func setDeadline() {
        nextDeadline = min(nextDuty, raft.nextDeadline ?? nextDuty, requests.nextRetry ?? nextDuty, leases.nextDeadline ?? nextDuty)
    }

    /// Processes one input.
    ///
    /// - Returns: the effects, in the order in which the runtime must perform them.
    package mutating func step(_ input: AgentInput, at time: AgentTime) -> [AgentEffect] {
        now = time
        var effects: [AgentEffect] = []
        guard !isHalted else { return effects }
        dispatch(input, &effects)
        keepLeases(&effects)
        report(&effects)
        redirect(&effects)
        setDeadline()
        return effects
    }

    private mutating func dispatch(_ input: AgentInput, _ effects: inout [AgentEffect]) {
        switch input {
        case .timePassed: timePassed(&effects)
        case .dismissed(let member): dismiss(by: member, &effects)
        case .received where dismissedBy != nil: break
        case .stateSnapshotDecoded(let index, let result): stateSnapshotDecoded(index: index, result, &effects)
        case .received(let message, let sender):
            relays.heard(sender, at: now.monotonic)
            receive(message, from: sender, &effects)
        case .peerConnected(let peer): peerConnected(peer, &effects)
        case .peerUnreachable(let peer):
            relays.lost(peer, at: now.monotonic)
            drive(.peerUnreachable(peer), &effects)
        case .peerConnectionClosed(let peer): drive(.leaderConnectionClosed(peer), &effects)
        case .writeCompleted(let sequence): drive(.writeCompleted(sequence: sequence), &effects)
        case .entriesRead(let first, let entries): entriesRead(from: first, entries, &effects)
        case .stateSnapshotEncoded(let index, let data): stateSnapshotEncoded(index: index, data: data, &effects)
        case .digestComputed(let index, let digest): digestComputed(digest, at: index, &effects)
        case .submit(let request, let command, let principal, let reason, let idempotency, let expected):
            submit(request, command, principal: principal, reason: reason, idempotency: idempotency, expected: expected, &effects)
        case .together(let requests): take(requests, &effects)
        case .read(let request, let consistency): read(request, consistency, &effects)
        case .readProgress(let reader): progress.read(reader, state, progressPass, settings, &effects)
        case .abandoned(let request): requests.abandon(request)
        case .domainsListed(let domains, let number):
            if reconciler.listed(domains, number: number, at: now.monotonic, &effects) { isReportDue = true }
        case .domainsChanged: reconciler.requestListing(&effects)
        case .operationEnded(let operation, let result):
            reconciler.ended(operation, result, state, at: now.monotonic, &effects)
            isReportDue = true
        case .operationProgressed(let operation, let mebibytes): reconciler.progressed(operation, mebibytes: mebibytes)
        case .guestReceived(let operation, let pause): reconciler.received(by: operation, after: pause, at: now.monotonic)
        case .storageEnded(let attempt, let result):
            storage.ended(attempt, result, &effects)
            isReportDue = true
        case .storageProgressed(let attempt, let permille): storage.progressed(attempt, permille: permille, at: now.monotonic)
        case .factsRead(let facts): factsRead(facts)
        case .domainRestorerRead(let restorer): domainRestorerRead(restorer, &effects)
        case .holderReported(let status): holderReported(status, &effects)
        case .slotsRead(let number, let contents):
            leases.slotsRead(number, contents, at: now.monotonic, &effects)
            if let contents { lookForSuccessor(in: contents, &effects) }
        case .authorityMade(let authority): authorityMade(authority, &effects)
        case .transferMastership(let target): drive(.transferLeadership(target: target), &effects)
        case .power(let input): takePower(input, &effects)
        case .stop: beginStop(&effects)
        }
    }

    private mutating func take(_ requests: [AgentInput], _ effects: inout [AgentEffect]) {
        precondition(requests.allSatisfy(\.isRequest), "only requests are taken together")
        raft.beginGathering()
        for request in requests { dispatch(request, &effects) }
        carry(raft.endGathering(at: now.monotonic), &effects)
    }

    private mutating func timePassed(_ effects: inout [AgentEffect]) {
        drive(.timePassed, &effects)
        retryRequests(&effects)
        guard now.monotonic >= nextDuty else { return }
        nextDuty = now.monotonic + settings.dutyInterval
        performDuties(&effects)
    }

    /// Performs the duties that have no deadline of their own.
    mutating func performDuties(_ effects: inout [AgentEffect]) {
        refreshMastership(&effects)
        keepMasterDuties(&effects)
        keepStarts()
        reconciler.keepListing(at: now.monotonic, every: settings.listInterval, &effects)
        keepPower(&effects)
        keepStopping(&effects)
        if peers.dropOldLists(state, leader: raft.status.leader, at: now.monotonic) { refreshPeers(&effects) }
        askForMembers(&effects)
        reportIsolation(&effects)
        keepLeaderlessState()
        keepDigests(&effects)
        keepProgress(&effects)
        watchDisk(&effects)
        reportClock(&effects)
        reportSession(&effects)
        keepFreshness(&effects)
        useAuthority(&effects)
        leases.isDue = true
        isReportDue = true
    }

    /// Proposes the reports that the log lacks, and closes the difference between the log and the hypervisor.
    private mutating func report(_ effects: inout [AgentEffect]) {
        guard isReportDue, !isHalted else { return }
        isReportDue = false
        let missing = missingReports(&effects)
        guard !isHalted, raft.status.leader != nil else { return }
        for report in outbox.due(missing, at: now.monotonic, every: settings.proposalRetry) {
            say(report.command, as: report.principal, &effects)
        }
    }

    private mutating func missingReports(_ effects: inout [AgentEffect]) -> [MissingReport] {
        guard dismissedBy == nil else {
            leavePool(&effects)
            return []
        }
        destroyGivenAway(&effects)
        var missing = sessionReports(mayOpen: clearFence(&effects), &effects)
        guard !isHalted else { return [] }
        missing += maintenanceReports() + overdueReports()
        missing += holderReports(&effects) + masterReports() + storageReports(&effects)
        guard let domains = reconciler.list.domains, let own = session.number, !session.isReleasing,
            state.servers[identity.server]?.session == own
        else { return missing }
        // Unmanaged domains come first. They forbid a start that was decided before they were known.
        let unmanagedDomains = unmanagedDomains(among: domains)
        log(unmanagedDomains, domains, &effects)
        if let report = unmanagedDomainReport(unmanagedDomains, session: own) { missing.append(report) }
        let pass = DomainReconciler.Pass(
            identity: identity, session: own, now: now.monotonic, isStopping: stopping != nil, limits: settings.operations,
            sightings: unmanagedDomains, checks: leases.holder.checks(at: now.monotonic), stoppedGuests: settings.stoppedGuests,
            isAlone: raft.status.leader == nil && now.monotonic - isolation.lastLed >= settings.unreachableAfter)
        // The listing shows frozen domains as paused.
        guard leases.holder.status(at: now.monotonic)?.isFrozen != true else { return missing }
        missing += reconciler.reconcile(state, pass, &effects)
        if reconciler.gate.needsCheck { leases.holder.tell(.check, &effects) }
        return missing
    }

    private mutating func receive(_ message: PeerMessage, from sender: ServerID, _ effects: inout [AgentEffect]) {
        // A halted agent asks for its lease too, and the pool must not take it for reachable.
        if !message.isAboutLease { duties.lastHeard[sender] = now.monotonic }
        switch message {
        case .lease(let lease):
            leases.receive(lease, from: sender, at: now.monotonic, &effects)
            if case .slotsRead(_, let contents) = lease { lookForSuccessor(in: contents, &effects) }
        case .raft(let raftMessage): drive(.received(raftMessage, from: sender), &effects)
        case .forward(let entry): forwarded(entry, from: sender, &effects)
        case .forwardRefused(let request, _): forwardRefused(request)
        case .stateDigest(let index, let digest): heardDigest(digest, at: index, of: sender, &effects)
        case .newerEntries(let readable, let cause): receiveNewerEntries(after: readable, cause, from: sender, &effects)
        case .entryWanted(let index): sendCommittedEntry(index, to: sender, &effects)
        case .committedEntry: break
        case .newerCommittedEntry(let index): receiveNewerCommittedEntry(index, from: sender, &effects)
        case .membersWanted(let lastIndex, let lastTerm): tellMembers(to: sender, lastIndex, lastTerm, &effects)
        case .progress(let session, let tasks): progress.receive(tasks, session: session, of: sender, state, progressPass)
        case .progressWanted: progress.answer(sender, state, progressPass, &effects)
        case .progressTold(let tasks): progress.receiveAnswer(tasks, from: sender, progressPass, &effects)
        case .clock(let wall): noteClock(wall, of: sender)
        case .session(let session): heardSession(session, of: sender)
        case .relay(let inner, let peer): passOn(inner, from: sender, to: peer, &effects)
        case .relayed(let inner, let origin):
            if accepts(inner, from: origin, through: sender) { receive(inner, from: origin, &effects) }
        case .members(let members, let index):
            if peers.take(members, index: index, from: sender, at: now.monotonic, lifetime: settings.membersTimeout) {
                refreshPeers(&effects)
            }
        }
    }

    private mutating func peerConnected(_ peer: ServerID, _ effects: inout [AgentEffect]) {
        relays.connected(peer)
        leases.connected(to: peer)
        // The clock is known there before this server's first vote.
        effects.append(.send(.clock(now.wall), to: peer))
        // Commands that were forwarded over the broken connection may be lost. They are sent again at once.
        if raft.status.leader == peer { dispatchOutstanding(&effects) }
    }

    /// Ends this agent's work. `sentence` has the cause, and what an operator must do.
    mutating func halt(_ message: Message, _ effects: inout [AgentEffect]) {
        isHalted = true
        effects.append(.halt(message))
    }
}
