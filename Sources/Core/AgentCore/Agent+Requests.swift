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
                    client, .notTaken(cause: "too many changes are waiting on this server (limit \(settings.pendingRequests))")))
            return
        }
        let proposed = PoolEntry(
            command: command, principal: principal, proposedAt: now.wall, reason: reason, idempotency: idempotency, expected: expected)
        if let refusal = proposed.refusalOfSize {
            effects.append(.answerWrite(client, .outcome(.refused(refusal), index: state.appliedIndex)))
            return
        }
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
        let firstOutstanding = requests.firstOutstanding
        let sequence = requests.nextSequence
        requests.nextSequence += 1
        var write = write
        write.entry = PoolEntry(
            command: write.entry.command, principal: write.entry.principal, proposedAt: now.wall, reason: write.entry.reason,
            request: RequestIdentity(
                member: identity.server, session: session, sequence: sequence, firstOutstanding: firstOutstanding),
            idempotency: write.entry.idempotency, expected: write.entry.expected)
        requests.writes[sequence] = write
        dispatchWrite(sequence, &effects)
    }

    /// Sends a write to the leader. Without a leader, the write waits.
    private mutating func dispatchWrite(_ sequence: UInt64, _ effects: inout [AgentEffect]) {
        guard let entry = requests.writes[sequence]?.entry else { return }
        requests.writes[sequence]?.retryAt = nil
        let status = raft.status
        if status.role == .leader {
            requests.writes[sequence]?.wasSent = true
            let token = requests.makeToken()
            requests.proposals[token] = sequence
            let entry = timed(witnessed(entry), from: identity.server, &effects)
            drive(.propose(entry, size: entry.approximateSize, token: token), &effects)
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
        guard raft.status.role == .leader else {
            effects.append(.send(.forwardRefused(entry.request, leader: raft.status.leader), to: sender))
            return
        }
        guard mayForward(entry, sender) else {
            let name = serverName(sender)
            let requester = if case .server(let id) = entry.principal { "server \(serverName(id))" } else { entry.principal.description }
            let text = "Server \(name) sent a request in the name of \(requester). This is not allowed, so the request was refused."
            effects.append(.notice(.warning, text))
            return
        }
        if entry.refusalOfSize != nil {
            // The sender checks the size too, before it forwards a command.
            let cause = "A request from server \(serverName(sender)) was refused, because the request is too large."
            effects.append(.notice(.warning, "\(cause) \(entry.excessOfSize) Report this as a bug in ovm."))
            return
        }
        let token = requests.makeToken()
        let entry = timed(witnessed(entry), from: sender, &effects)
        let refusals = raft.step(.propose(entry, size: entry.approximateSize, token: token), at: now.monotonic)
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
        let entry = PoolEntry(command: command, principal: principal, proposedAt: now.wall)
        if entry.refusalOfSize != nil {
            let text = "This server cannot send a report to the pool, because the report is too large. \(entry.excessOfSize)"
            if !duties.wasWarnedOfSize { effects.append(.notice(.error, text)) }
            duties.wasWarnedOfSize = true
            return
        }
        let status = raft.status
        if status.role == .leader {
            let entry = timed(entry, from: identity.server, &effects)
            drive(.propose(entry, size: entry.approximateSize, token: requests.makeToken()), &effects)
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
                    .answerRead(client, .refused(cause: "too many queries are waiting on this server (limit \(settings.pendingRequests))")))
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
        if startIndexAnswered(token, index) { return }
        guard requests.reads[token] != nil else { return }
        requests.reads[token]?.index = index
        if state.appliedIndex >= index { answerRead(token, &effects) }
    }

    mutating func readRefused(_ token: RaftToken, _ effects: inout [AgentEffect]) {
        if startIndexAnswered(token, nil) { return }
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

    private var noMasterCause: String { "the agent could not find a Server Pool Master in time" }
    private var noSessionCause: String { session.loggedBlockedReason ?? noMasterCause }
    private var unknownCause: String { "the Server Pool Master did not confirm the change in time, but may still apply it" }
}
