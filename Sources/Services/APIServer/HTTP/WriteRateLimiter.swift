import APIDocuments
import PoolModel
import PoolRequests
import Synchronization

/// Keeps accounts below the role manager from filling the log. The history and the events have only its newest part.
final class WriteRateLimiter: Sendable {
    private struct Counts {
        var changes = TokenBuckets<Caller.Payer>(rate: APILimits.changesPerSecond, burst: APILimits.changeBurst, capacity: APILimits.payers)
        /// The time until which the writes of an account are tried on a copy first.
        var doubted: [Caller.Payer: MonotonicInstant] = [:]
    }

    private let counts = Mutex(Counts())

    /// Whether a write must be tried on a copy of the state, so that a refusal costs no entry. A rehearsal costs a round of messages and a
    /// copy, so the small writes of a user without recent refusals need none.
    func needsRehearsal(size: Int, by caller: Caller, at now: MonotonicInstant) -> Bool {
        caller.role < .user || size > APILimits.changeCostBytes
            || counts.withLock { $0.doubted[caller.payer].map { now < $0 } ?? false }
    }

    func noteRefusal(of caller: Caller, at now: MonotonicInstant) {
        counts.withLock { counts in
            if counts.doubted[caller.payer] == nil { counts.doubted = counts.doubted.filter { now < $0.value } }
            counts.doubted[caller.payer] = now + APILimits.rehearsalTime
        }
    }

    /// Counts a change. Returns how long to wait if there are too many, otherwise nil.
    func admit(_ command: PoolCommand, size: Int, by caller: Caller, at now: MonotonicInstant) -> Duration? {
        guard !command.writesTag else { return nil }
        let cost = min(APILimits.changeBurst, 1 + size / APILimits.changeCostBytes)
        return counts.withLock { $0.changes.take(caller.payer, cost, at: now) }
    }
}
