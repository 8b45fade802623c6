import PoolModel

/// The outcomes of requests that may arrive again: forwarded writes, and requests with an idempotency key. Each is applied once.
struct RequestLedger: Sendable {
    private(set) var requests: [ServerID: RequestHistory] = [:]
    private(set) var idempotency = IdempotencyTable()

    init() {}

    init(restoring parts: PoolStateParts) {
        requests = parts.requests
        for key in parts.idempotencyKeys { idempotency.keep(key) }
    }

    /// Returns a ledger with only the record of this entry's idempotency key.
    func keeping(keyOf entry: PoolEntry?) -> RequestLedger {
        var ledger = RequestLedger()
        let slot = entry.flatMap { entry in entry.idempotency.map { IdempotencySlot(principal: entry.principal.withoutToken, key: $0.key) }
        }
        if let kept = slot.flatMap({ idempotency[$0] }) { ledger.idempotency.keep(kept) }
        return ledger
    }

    mutating func dropKeys() { idempotency = IdempotencyTable() }
    mutating func beginSession(of server: ServerID) { requests[server] = RequestHistory() }
    mutating func forget(_ server: ServerID) { requests[server] = nil }

    /// Lets the lifetimes of the keys begin again, after the pool's time was set back.
    mutating func limitExpiry(at time: PoolTime) {
        idempotency.limitExpiry(to: time + .milliseconds(PoolLimits.idempotencyLifetimeMilliseconds))
    }

    /// Returns the outcome of a forwarded write that was applied before, or that must not be applied any more.
    mutating func answeredRequest(_ entry: PoolEntry, _ servers: ServerTable) -> CommandOutcome? {
        guard let request = entry.request else { return nil }
        guard let server = servers[request.member], !server.isRemoved, server.isSessionOpen, server.session == request.session else {
            return .refused(
                PoolRefusal(
                    .staleSession, .requestOfEndedSession))
        }
        var history = requests[request.member] ?? RequestHistory()
        if request.sequence < history.firstOutstanding {
            return .refused(
                PoolRefusal(
                    .alreadyAnswered, .resultForgotten))
        }
        // Limits the step, so that one entry cannot use up the numbers of a member.
        guard request.sequence - history.firstOutstanding < PoolLimits.requestStep else {
            return .refused(
                PoolRefusal(
                    .tooManyRequests, .requestNumberInvalid))
        }
        if let outcome = history.outcomes[request.sequence] { return outcome }
        // Removes the history from the dictionary first. Otherwise `forget` would change a copy.
        requests[request.member] = nil
        history.forget(below: min(request.firstOutstanding, request.sequence))
        requests[request.member] = history
        // Only the entry's own numbers count here. If the stored outcomes counted, an entry could be refused now and applied when it is
        // repeated.
        guard request.sequence >= request.firstOutstanding,
            request.sequence - request.firstOutstanding >= UInt64(PoolLimits.requestsPerMember)
        else { return nil }
        return .refused(
            PoolRefusal(.tooManyRequests, .serverTooBusy))
    }

    /// Returns the outcome of an earlier client request with the same key.
    mutating func answeredKey(_ entry: PoolEntry, at poolTime: PoolTime) -> CommandOutcome? {
        guard let idempotency = entry.idempotency else { return nil }
        self.idempotency.expire(at: poolTime)
        let slot = IdempotencySlot(principal: entry.principal.withoutToken, key: idempotency.key)
        if let kept = self.idempotency[slot] {
            if kept.request == idempotency.request { return kept.outcome }
            return .refused(
                PoolRefusal(
                    .idempotencyKeyReused, .keyUsedForOtherRequest))
        }
        // After a clock was ahead, pool time stands still, and all later keys seem new.
        let isStandingStill = poolTime.milliseconds - PoolLimits.leastIdempotencyMilliseconds > entry.proposedAt.milliseconds
        guard self.idempotency.makeRoom(for: slot.principal, at: poolTime, isStandingStill: isStandingStill) else {
            return .refused(
                PoolRefusal(
                    .tooManyRequests, .tooManyKeys(limit: PoolLimits.idempotencyKeys)))
        }
        return nil
    }

    mutating func keep(_ outcome: CommandOutcome, of entry: PoolEntry, _ servers: ServerTable, at poolTime: PoolTime) {
        if let request = entry.request, servers[request.member]?.isRemoved == false {
            requests[request.member, default: RequestHistory()].outcomes[request.sequence] = outcome
        }
        guard let key = entry.idempotency else { return }

        if case .refused(let refusal) = outcome {
            // Up to 100,000 answers are stored, so each must be short.

            switch refusal.type {
            // A client that is not allowed to write must not fill the table for the others.
            case .idempotencyKeyReused, .tooManyRequests, .notAllowed, .noPool: return
            // The writer may read the object again, and retry with the same key. An old version never matches later.
            case .changedMeanwhile where entry.expected != nil: return
            default: break
            }
        }
        let kept = KeptIdempotencyKey(
            principal: entry.principal.withoutToken, key: key.key, request: key.request, outcome: outcome,
            expiresAt: PoolTime(milliseconds: poolTime.milliseconds + PoolLimits.idempotencyLifetimeMilliseconds))
        idempotency.keep(kept)
    }
}
