package import PoolModel

/// The outcomes of a member's forwarded writes in its current session. Each is kept until the member has received it (dissertation §6.3).
package struct RequestHistory: Hashable, Sendable {
    package var firstOutstanding: UInt64
    package var outcomes: [UInt64: CommandOutcome]

    package init(firstOutstanding: UInt64 = 1, outcomes: [UInt64: CommandOutcome] = [:]) {
        self.firstOutstanding = firstOutstanding
        self.outcomes = outcomes
    }

    /// Deletes the outcomes that the member has received.
    mutating func forget(below first: UInt64) {
        guard first > firstOutstanding else { return }
        // A normal step is short. For a long step it is cheaper to go through the stored outcomes.
        if first - firstOutstanding <= UInt64(outcomes.count) {
            for sequence in firstOutstanding..<first { outcomes[sequence] = nil }
        } else {
            outcomes = outcomes.filter { $0.key >= first }
        }
        firstOutstanding = first
    }
}

/// A stored idempotency key with the outcome of its request.
package struct KeptIdempotencyKey: Hashable, Sendable {
    package let principal: Principal
    package let key: UniqueIdentifier
    package let request: SHA256Digest
    package let outcome: CommandOutcome
    package let expiresAt: PoolTime

    package init(principal: Principal, key: UniqueIdentifier, request: SHA256Digest, outcome: CommandOutcome, expiresAt: PoolTime) {
        self.principal = principal
        self.key = key
        self.request = request
        self.outcome = outcome
        self.expiresAt = expiresAt
    }

    var slot: IdempotencySlot { IdempotencySlot(principal: principal, key: key) }
}

/// The key of one principal. The same UUID from another principal is another key.
struct IdempotencySlot: Hashable, Sendable {
    let principal: Principal
    let key: UniqueIdentifier
}
