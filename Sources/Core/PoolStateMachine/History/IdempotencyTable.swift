import DequeModule
import PoolModel

/// The stored idempotency keys, with the outcomes of their requests.
struct IdempotencyTable: Hashable, Sendable {
    private var kept: [IdempotencySlot: KeptIdempotencyKey] = [:]
    /// In the order in which they expire. This is also the order of their arrival, because pool time goes back only with `limitExpiry`.
    private var order: Deque<IdempotencySlot> = []
    private var countOfPrincipal: [Principal: Int] = [:]
    /// The sum of the keys' digests, updated with each change. Otherwise each comparison of states would read many thousand keys.
    private(set) var digest: UInt64 = 0

    var count: Int { order.count }

    /// The keys in the order in which they expire.
    var keys: [KeptIdempotencyKey] { order.compactMap { kept[$0] } }

    subscript(slot: IdempotencySlot) -> KeptIdempotencyKey? { kept[slot] }

    mutating func keep(_ key: KeptIdempotencyKey) {
        if let former = kept.updateValue(key, forKey: key.slot) {
            digest &-= former.digest
        } else {
            order.append(key.slot)
            countOfPrincipal[key.principal, default: 0] += 1
        }
        digest &+= key.digest
    }

    /// Deletes the expired keys.
    mutating func expire(at time: PoolTime) {
        while let oldest = order.first, let key = kept[oldest], key.expiresAt <= time { forgetOldest() }
    }

    /// Lets no key expire after `latest`. The order stays the same.
    mutating func limitExpiry(to latest: PoolTime) {
        for slot in order {
            guard let key = kept[slot], key.expiresAt > latest else { continue }
            keep(
                KeptIdempotencyKey(
                    principal: key.principal, key: key.key, request: key.request, outcome: key.outcome, expiresAt: latest))
        }
    }

    /// Makes room for another key if the table is full. The oldest key is deleted, if it was kept for long enough.
    ///
    /// A client that lost an answer repeats its request within seconds. If each key were kept for a whole day, one script that writes
    /// without end would block everybody until then.
    ///
    /// - Parameter isStandingStill: whether pool time tells nothing about the age of a key.
    /// - Returns: false if there is no room.
    mutating func makeRoom(for principal: Principal, at time: PoolTime, isStandingStill: Bool) -> Bool {
        guard count >= PoolLimits.idempotencyKeys else { return true }
        let rest = PoolLimits.idempotencyLifetimeMilliseconds - PoolLimits.leastIdempotencyMilliseconds
        guard let oldest = order.first, let key = kept[oldest] else { return false }
        guard isStandingStill || key.expiresAt.milliseconds - time.milliseconds <= rest else {
            // The scripts of one account must not lock the others out.
            return countOfPrincipal[principal, default: 0] < PoolLimits.idempotencyKeysOfPrincipal
        }
        forgetOldest()
        return true
    }

    private mutating func forgetOldest() {
        guard let oldest = order.popFirst(), let key = kept.removeValue(forKey: oldest) else { return }
        digest &-= key.digest
        countOfPrincipal[key.principal] = countOfPrincipal[key.principal].flatMap { $0 > 1 ? $0 - 1 : nil }
    }
}

extension KeptIdempotencyKey {
    /// The digest of this key alone.
    fileprivate var digest: UInt64 {
        var digest = StateDigest()
        digest.add(principal.description)
        digest.add(key)
        digest.add(request.bytes)
        digest.add(UInt64(bitPattern: expiresAt.milliseconds))
        switch outcome {
        case .done(let result): digest.add(result.number)
        case .refused(let refusal): digest.add(refusal.type.rawValue)
        }
        return digest.result
    }
}

extension CommandResult {
    /// The number of the new object. The request decides its kind.
    fileprivate var number: UInt64 {
        switch self {
        case .none: 0
        case .server(let id): id.number
        case .machine(let id): id.number
        case .task(let id): id.number
        case .token(let id): id.number
        case .account(let id): id.number
        case .group(let id): id.number
        case .rule(let id): id.number
        }
    }
}
