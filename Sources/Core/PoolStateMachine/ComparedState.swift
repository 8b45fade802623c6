package import PoolModel

/// The part of a state that agents compare at one index (hazard B20). Making it costs the same in a pool of any size.
///
/// Tags, events and idempotency keys change with most writes. They count by their running digests, so that no write has to copy them.
package struct ComparedState: Sendable {
    private var state: PoolState
    private let keyDigest: UInt64
    private let slice: StateSlice

    /// - Parameter round: the number of the comparison. Each round covers other objects of the large tables. Nil covers all objects.
    package init(_ whole: PoolState, round: UInt64? = nil) {
        state = whole
        state.context.dropEvents()
        state.ledger.dropKeys()
        keyDigest = whole.ledger.idempotency.digest
        slice = StateSlice(round: round)
    }

    package var index: LogIndex { state.appliedIndex }

    /// Computes the digest. That takes about a millisecond, so it belongs outside the event loop.
    ///
    /// The digest also covers private keys and password hashes. Send it only to other agents, and never show it.
    ///
    /// - Parameter encode: returns equal bytes for equal parts.
    package func digest(by encode: (PoolStateParts) -> [UInt8]) -> UInt64 {
        var digest = StateDigest()
        var parts = state.parts(in: slice)
        for position in parts.machines.indices {
            digest.add(parts.machines[position].tagDigest)
            parts.machines[position].tags = [:]
        }
        digest.add(keyDigest)
        digest.add(encode(parts))
        return digest.result
    }
}

/// Chooses the objects of a table for a state snapshot, or for one round of the comparison.
struct StateSlice: Sendable {
    /// Nil for all objects.
    let round: UInt64?

    /// The objects of one table in one round, roughly. A digest of all 10,000 machines made writes a fifth slower.
    private static let size = 250

    /// The chosen keys, sorted.
    func of<Key: Numbered>(keys: some Collection<Key>) -> [Key] {
        guard let round else { return keys.sorted() }
        let rounds = UInt64(max(1, (keys.count + Self.size - 1) / Self.size))
        return keys.filter { $0.number % rounds == round % rounds }.sorted()
    }

    /// The chosen objects, sorted by number.
    func of<Key: Numbered, Value>(_ table: [Key: Value]) -> [Value] { of(keys: table.keys).compactMap { table[$0] } }
}
