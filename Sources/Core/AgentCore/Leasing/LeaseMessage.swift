package import Leases
package import PoolModel

/// A message about leases between a server and the master. It may be lost, late or repeated.
package enum LeaseMessage: Hashable, Sendable {
    case request(LeaseRequest)
    /// Grants the request with this number. A request that is not granted gets no answer.
    case answer(number: UInt64)
    /// The master cannot read the slots. The receiver writes the orders, and reads the slots for it. `terms` is `LeaseTerms.since`.
    case slotsWanted(number: UInt64, terms: LogIndex, orders: [PlacedOrder])
    /// The slots by their numbers, from a read that began after `slotsWanted` came.
    case slotsRead(number: UInt64, [SlotContent])
}

/// Asks the master for a lease. All of it comes from the holder, so an agent needs no log to ask.
package struct LeaseRequest: Hashable, Sendable {
    /// Each run of an agent begins with a random number.
    package let number: UInt64
    package let session: SessionNumber
    package let boot: UniqueIdentifier
    /// `LeaseTerms.digest`. A server with other terms or constants gets no answer.
    package let terms: UInt64
    /// The holder has ended the session. The server then asks for FENCED, and not for a lease.
    package let isEnded: Bool
    /// `HolderStatus.lastBeat`. If the slot lacks this beat, the server writes to other storage than the receiver reads.
    package let lastBeat: UInt64

    package init(number: UInt64, session: SessionNumber, boot: UniqueIdentifier, terms: UInt64, isEnded: Bool = false, lastBeat: UInt64 = 0)
    {
        self.number = number
        self.session = session
        self.boot = boot
        self.terms = terms
        self.isEnded = isEnded
        self.lastBeat = lastBeat
    }
}

/// An order, and the slot beside which it belongs.
package struct PlacedOrder: Hashable, Sendable {
    /// Below `PoolLimits.servers`.
    package let slot: Int
    package internal(set) var order: SlotOrder

    package init(slot: Int, order: SlotOrder) {
        self.slot = slot
        self.order = order
    }
}

/// One visit of the slots: write the orders, then read the slots. The visit fails if an intent cannot be written.
package struct SlotRead: Hashable, Sendable {
    package let number: UInt64
    package let place: SlotPlace
    /// How many slots to read, from slot 0. The others belong to no server, and count as empty.
    package let count: Int
    package let orders: [PlacedOrder]
}
