import PoolModel
import PoolStateMachine
import RaftCore

extension Agent {
    // MARK: Writes

    mutating func submit(
        _ client: ClientRequestID, _ command: PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?,
        expected: LogIndex?, _ effects: inout [AgentEffect]
    ) {
        guard requests.writes.count + requests.unnamed.count < settings.pendingRequests else {
            effects.append(
                .answerWrite(
                    client, .notTaken(cause: .tooManyChangesWaiting(limit: settings.pendingRequests))))
            return
        }
        let proposed = PoolEntry(
            command: command, principal: principal, proposedAt: now.wall, reason: reason, idempotency: idempotency, expected: expected)
        let deadline = now.monotonic + settings.writeTimeout
        let write = PendingWrite(client: client, entry: proposed, deadline: deadline)
        requests.schedule(deadline)
        if requests.unnamed.isEmpty, let session = sessionForWrites { return name(write, in: session, &effects) }
        requests.unnamed.append(write)
        nameWaitingWrites(&effects)
    }

    private var sessionForWrites: SessionNumber? { session.isReleasing ? nil : session.number }

    /// Numbers the waiting writes when the session is open, and sends them.
    mutating func nameWaitingWrites(_ effects: inout [AgentEffect]) {
        guard !requests.unnamed.isEmpty, let session = sessionForWrites else { return }
        let waiting = requests.unnamed
        requests.unnamed = []
        for write in waiting { name(write, in: session, &effects) }
    }

    private mutating func name(_ write: PendingWrite, in session: SessionNumber, _ effects: inout [AgentEffect]) {
        let sequence = requests.nextSequence
        let request = RequestIdentity(
            member: identity.server, session: session, sequence: sequence, firstOutstanding: requests.firstOutstanding)
        var write = write
        write.entry = coder.encoded(
            PoolEntry(
                command: write.entry.command, principal: write.entry.principal, proposedAt: now.wall, reason: write.entry.reason,
                request: request, idempotency: write.entry.idempotency, expected: write.entry.expected))
        if let refusal = refusal(ofFormat: write.entry.command) ?? write.entry.refusal(ofSize: coder.size(of: write.entry)) {
            return effects.append(.answerWrite(write.client, .outcome(.refused(refusal), index: state.appliedIndex)))
        }
        requests.nextSequence += 1
        requests.writes[sequence] = write
        dispatchWrite(sequence, &effects)
    }

    /// The format never falls. So a command that passes this check is also safe at its later place in the log.
    private func refusal(ofFormat command: PoolCommand) -> PoolRefusal? { state.refusal(ofFormat: coder.minimumFormat(of: command)) }

    private func mustWait(_ entry: PoolEntry) -> Bool {
        duties.postpones(entry.command, state, as: identity.server, settings.raft, at: now.monotonic)
    }

    /// Makes Raft's input for an entry that this master received from `server`.
    private mutating func proposal(_ entry: PoolEntry, from server: ServerID, token: RaftToken, _ effects: inout [AgentEffect]) -> RaftInput
    {
        leases.proposing(entry.command, at: now.monotonic)
        let timed = timed(witnessed(entry), from: server, &effects)
        let encoded = coder.encoded(timed)
        return .propose(encoded, size: coder.size(of: encoded), token: token)
    }

    /// Sends a write to the leader. Without a leader, the write waits.
    private mutating func dispatchWrite(_ sequence: UInt64, _ effects: inout [AgentEffect]) {
        guard let entry = requests.writes[sequence]?.entry else { return }
        requests.writes[sequence]?.retryAt = nil
        let status = raft.status
        if status.role == .leader, mustWait(entry) {
            let retry = now.monotonic + settings.requestRetry
            requests.writes[sequence]?.retryAt = retry
            requests.schedule(retry)
        } else if status.role == .leader {
            requests.writes[sequence]?.wasSent = true
            let token = requests.makeToken()
            requests.proposals[token] = sequence
            drive(proposal(entry, from: identity.server, token: token, &effects), &effects)
            requests.proposals[token] = nil
        } else if let leader = status.leader {
            requests.writes[sequence]?.wasSent = true
            let retry = now.monotonic + settings.proposalRetry
            requests.writes[sequence]?.retryAt = retry
            requests.schedule(retry)
            effects.append(.send(.forward(entry), to: leader))
        }
    }

    mutating func proposalRefused(_ token: RaftToken, _ refusal: RaftRefusal) {
        guard let sequence = requests.proposals[token] else { return }
        switch refusal {
        // The write is sent again when there is a new leader.
        case .notLeader: break
        case .tooManyUncommittedBytes, .transferringLeadership, .configurationChangeInProgress, .invalidConfiguration, .notReadyToRead:
            let retry = now.monotonic + settings.requestRetry
            requests.writes[sequence]?.retryAt = retry
            requests.schedule(retry)
        }
    }

    /// Sends all waiting writes and reads again, because the leader has changed or was unreachable.
    mutating func dispatchOutstanding(_ effects: inout [AgentEffect]) {
        nameWaitingWrites(&effects)
        for sequence in requests.writes.keys.sorted() { dispatchWrite(sequence, &effects) }
        for token in requests.reads.keys.sorted(by: { $0.number < $1.number }) {
            guard let read = requests.reads[token], read.index == nil, read.retryAt != nil else { continue }
            askAgain(token, &effects)
        }
    }

    /// Handles a command that another member has forwarded. This agent proposes it, if it leads.
    mutating func forwarded(_ entry: PoolEntry, from sender: ServerID, _ effects: inout [AgentEffect]) {
        // A new leader may not have applied the entry that raised the format yet. The sender tries again.
        guard raft.status.role == .leader, refusal(ofFormat: entry.command) == nil, !mustWait(entry) else {
            effects.append(.send(.forwardRefused(entry.request, leader: raft.status.leader), to: sender))
            return
        }
        guard mayForward(entry, sender) else {
            let name = serverName(sender)
            let requester =
                if case .server(let id) = entry.principal { "\(PrincipalKind.server.rawValue) \(serverName(id))" } else {
                    entry.principal.description
                }
            let text = Message.requestInOtherName(server: name, requester: requester)
            effects.append(.notice(.warning, text))
            return
        }
        let size = coder.size(of: entry)
        if size > PoolLimits.entryBytes {
            // The sender checks the size too, before it forwards a command.
            effects.append(.notice(.warning, .forwardedRequestTooLarge(server: serverName(sender), excess: PoolEntry.excess(of: size))))
            return
        }
        let input = proposal(entry, from: sender, token: requests.makeToken(), &effects)
        let refusals = raft.step(input, at: now.monotonic)
        let isRefused = refusals.contains { if case .proposalRefused = $0 { true } else { false } }
        carry(refusals, &effects)
        if isRefused { effects.append(.send(.forwardRefused(entry.request, leader: raft.status.leader), to: sender)) }
    }

    /// Whether the sender may forward this entry. A server sends only its own reports, and only the master itself acts as the master.
    private func mayForward(_ entry: PoolEntry, _ sender: ServerID) -> Bool {
        if let request = entry.request, request.member != sender { return false }
        switch entry.principal {
        case .server(let server): return server == sender
        case .master: return false
        case .operator, .root, .joiner: return entry.request != nil
        }
    }

    mutating func forwardRefused(_ request: RequestIdentity?) {
        guard let request, request.member == identity.server, requests.writes[request.sequence] != nil else { return }
        let retry = now.monotonic + settings.requestRetry
        requests.writes[request.sequence]?.retryAt = retry
        requests.schedule(retry)
    }

    /// Proposes a report of this server, or sends it to the leader. The report is repeated until it is applied. That is safe, because the
    /// second one changes nothing.
    mutating func say(_ command: PoolCommand, as principal: Principal, _ effects: inout [AgentEffect]) {
        guard refusal(ofFormat: command) == nil else { return }
        let entry = coder.encoded(PoolEntry(command: command, principal: principal, proposedAt: now.wall))
        let size = coder.size(of: entry)
        if size > PoolLimits.entryBytes {
            let text = Message.reportTooLarge(excess: PoolEntry.excess(of: size))
            if !duties.wasWarnedOfSize { effects.append(.notice(.error, text)) }
            duties.wasWarnedOfSize = true
            return
        }
        let status = raft.status
        if status.role == .leader {
            drive(proposal(entry, from: identity.server, token: requests.makeToken(), &effects), &effects)
        } else if let leader = status.leader {
            effects.append(.send(.forward(entry), to: leader))
        }
    }

    // MARK: Reads

    mutating func read(_ client: ClientRequestID, _ consistency: ReadConsistency, _ effects: inout [AgentEffect]) {
        switch consistency {
        case .stale:
            effects.append(.answerRead(client, .ready(age: stateAge(at: now))))
        case .linearizable:
            guard requests.reads.count < settings.pendingRequests else {
                effects.append(
                    .answerRead(client, .refused(cause: .tooManyQueriesWaiting(limit: settings.pendingRequests))))
                return
            }
            requestReadIndex(for: client, &effects)
        }
    }

    /// Asks the leader for the index that a linearizable read must wait for.
    ///
    /// - Parameter client: nil if the agent itself asks.
    mutating func requestReadIndex(for client: ClientRequestID?, _ effects: inout [AgentEffect]) {
        let token = requests.makeToken()
        // A client of a pool without a master learns soon that it can only get an older state.
        let isIsolated = now.monotonic - isolation.lastLed >= settings.readTimeout
        let deadline = now.monotonic + (isIsolated ? settings.isolatedReadTimeout : settings.readTimeout)
        requests.reads[token] = PendingRead(client: client, deadline: deadline, askedAt: now.monotonic)
        requests.schedule(deadline)
        drive(.readIndex(token: token), &effects)
    }

    mutating func readReady(_ token: RaftToken, index: LogIndex, _ effects: inout [AgentEffect]) {
        if startIndexAnswered(token, index) || leases.grants.roundEnded(token, isConfirmed: true) { return }
        guard requests.reads[token] != nil else { return }
        requests.reads[token]?.index = index
        if state.appliedIndex >= index { answerRead(token, &effects) }
    }

    mutating func readRefused(_ token: RaftToken, _ effects: inout [AgentEffect]) {
        if startIndexAnswered(token, nil) || leases.grants.roundEnded(token, isConfirmed: false) { return }
        guard let read = requests.reads[token] else { return }
        guard read.client != nil else {
            // The agent repeats its own question when it is due.
            requests.reads[token] = nil
            return
        }
        let retry = now.monotonic + settings.requestRetry
        requests.reads[token]?.retryAt = retry
        requests.schedule(retry)
    }

    /// Answers the reads whose read index has been applied.
    mutating func answerReads(_ effects: inout [AgentEffect]) {
        guard !requests.reads.isEmpty else { return }
        let ready = requests.reads.filter { $0.value.index.map { $0 <= state.appliedIndex } ?? false }.keys
        for token in ready.sorted(by: { $0.number < $1.number }) { answerRead(token, &effects) }
    }

    private mutating func answerRead(_ token: RaftToken, _ effects: inout [AgentEffect]) {
        guard let read = requests.reads.removeValue(forKey: token) else { return }
        freshSince = max(freshSince ?? read.askedAt, read.askedAt)
        if let client = read.client { effects.append(.answerRead(client, .ready(age: nil))) }
    }

    private mutating func askAgain(_ token: RaftToken, _ effects: inout [AgentEffect]) {
        guard let read = requests.reads.removeValue(forKey: token) else { return }
        let renewed = requests.makeToken()
        var again = read
        again.retryAt = nil
        again.askedAt = now.monotonic
        requests.reads[renewed] = again
        drive(.readIndex(token: renewed), &effects)
    }

    // MARK: Time

    mutating func retryRequests(_ effects: inout [AgentEffect]) {
        guard let due = requests.nextRetry, now.monotonic >= due else { return }
        requests.nextRetry = nil
        retryWrites(&effects)
        retryReads(&effects)
    }

    private mutating func retryWrites(_ effects: inout [AgentEffect]) {
        for write in requests.unnamed where now.monotonic >= write.deadline {
            effects.append(.answerWrite(write.client, .notTaken(cause: noSessionCause)))
        }
        requests.unnamed.removeAll { now.monotonic >= $0.deadline }
        requests.unnamed.forEach { requests.schedule($0.deadline) }
        for sequence in requests.writes.keys.sorted() {
            guard let write = requests.writes[sequence] else { continue }
            if now.monotonic >= write.deadline {
                requests.writes[sequence] = nil
                let answer: WriteAnswer = write.wasSent ? .unknown(cause: unknownCause) : .notTaken(cause: noMasterCause)
                effects.append(.answerWrite(write.client, answer))
            } else if let retry = write.retryAt, now.monotonic >= retry {
                dispatchWrite(sequence, &effects)
                requests.schedule(write.deadline)
            } else {
                requests.schedule(min(write.deadline, write.retryAt ?? write.deadline))
            }
        }
    }

    private mutating func retryReads(_ effects: inout [AgentEffect]) {
        for token in requests.reads.keys.sorted(by: { $0.number < $1.number }) {
            guard let read = requests.reads[token] else { continue }
            if now.monotonic >= read.deadline {
                requests.reads[token] = nil
                if let client = read.client { effects.append(.answerRead(client, .refused(cause: noMasterCause))) }
            } else if let retry = read.retryAt, now.monotonic >= retry {
                askAgain(token, &effects)
                requests.schedule(read.deadline)
            } else {
                requests.schedule(min(read.deadline, read.retryAt ?? read.deadline))
            }
        }
    }

    private var noMasterCause: Message { .masterNotFoundInTime }
    private var noSessionCause: Message { session.loggedBlockedReason ?? noMasterCause }
    private var unknownCause: Message { .changeNotConfirmed }
}
