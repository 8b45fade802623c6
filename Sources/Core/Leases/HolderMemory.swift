import PoolModel

/// The state that a holder leaves to the next one of the same boot.
package struct HolderMemory: Hashable, Sendable {
    /// The pauses that the holder has added to one domain.
    struct Pauses: Hashable, Sendable {
        let domain: UInt32
        var count: Int
    }

    var configuration: HolderConfiguration?
    /// Nil if the lease has ended.
    var leaseEnd: LeaseTime?
    /// Whether the lease may still rest on former terms, or on RELEASED.
    var hasOldLease = false
    /// No answer renews the lease for this session or an earlier one.
    var ended: SessionNumber?
    var isReleased = false
    var mustReboot = false
    var isArmed = false
    /// The timer to set next, 0 or 1. The other one is right.
    var nextTimer = 0
    var isFrozen = false
    var freezeCount: UInt64 = 0
    var pauses: [Pauses] = []
    /// The domains that could run until this freeze. Each of their pauses is taken for the holder's.
    var stoppedDomains: [UInt32] = []
    /// Whether the bar may be in place.
    var mayBeBarred = false
    /// Whether this freeze has stopped a domain or a job, and Domain-0 may still hold its writes.
    var mayHoldWrites = false
    var beatCounter: UInt64 = 0
    var slots = SlotMemory()
    /// True from the end of the lease until a beat or the master renews it. Beats may hang long after the storage is back.
    var isAppealing = false
    /// The holder renews the lease by itself, until the master or the storage has decided.
    var isThawedByHand = false

    /// The state at a boot.
    package init() {}

    package var bytes: [UInt8] {
        var writer = WordWriter()
        writer.add(optional: configuration) { $0.add($1) }
        writer.add(optional: leaseEnd) { $0.add($1) }
        writer.add(optional: ended) { $0.add($1) }
        for flag in [hasOldLease, isReleased, mustReboot, isArmed, isFrozen, mayBeBarred, mayHoldWrites] { writer.add(flag) }
        writer.add(nextTimer)
        writer.add(freezeCount)
        writer.add(beatCounter)
        writer.add(pauses.count)
        for entry in pauses {
            writer.add(UInt64(entry.domain))
            writer.add(entry.count)
        }
        writer.add(stoppedDomains.count)
        for domain in stoppedDomains { writer.add(UInt64(domain)) }
        slots.write(to: &writer)
        writer.add(isAppealing)
        writer.add(isThawedByHand)
        slots.writeAdditions(to: &writer)
        return writer.bytes
    }

    /// Nil for bytes that no holder wrote.
    package init?(bytes: [UInt8]) {
        var reader = WordReader(bytes[...])
        configuration = reader.optional { $0.configuration() }
        leaseEnd = reader.optional { $0.time() }
        ended = reader.optional { $0.session() }
        hasOldLease = reader.flag()
        isReleased = reader.flag()
        mustReboot = reader.flag()
        isArmed = reader.flag()
        isFrozen = reader.flag()
        mayBeBarred = reader.flag()
        mayHoldWrites = reader.flag()
        nextTimer = reader.number(upTo: 1)
        freezeCount = reader.word()
        beatCounter = reader.word()
        pauses = reader.list { Pauses(domain: UInt32($0.number(upTo: Int(UInt32.max))), count: $0.number(upTo: 255)) }
        stoppedDomains = reader.list { UInt32($0.number(upTo: Int(UInt32.max))) }
        slots = SlotMemory(from: &reader)
        isAppealing = reader.flag()
        isThawedByHand = reader.flag()
        slots.readAdditions(from: &reader)
        guard reader.isSound else { return nil }
    }
}
