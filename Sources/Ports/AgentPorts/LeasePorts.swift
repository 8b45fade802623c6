package import Leases
package import PoolModel

/// The connection to this server's lease holder.
package protocol HolderPort: Sendable {
    /// Sends a command, in order. Never blocks. Without a connection the command is dropped.
    func tell(_ command: HolderCommand)

    /// The holder's statuses, in order. The port connects again by itself, until the reader of the sequence is cancelled.
    func statuses() -> AsyncStream<HolderStatus>
}

/// The slots on the shared storage, read and written past all caches.
///
/// A call may take minutes, so it must not occupy a thread of the cooperative pool. It returns at once if its task is cancelled.
package protocol SlotPort: Sendable {
    /// Reads the first `count` slots. The read begins after the call.
    ///
    /// - Returns: the contents by the number of the slot. Nil if the storage has failed, or the area is missing or belongs to another pool.
    func read(_ place: SlotPlace, count: Int) async -> [SlotContent]?

    /// Writes an order beside a slot. Returns whether the storage has taken it.
    func write(_ order: SlotOrder, at place: SlotPlace, slot: Int) async -> Bool
}

/// The way of the holder's appeals through the bar.
package enum BarPass {
    /// The bar lets packets with this mark pass (SO_MARK). Only root can set a mark.
    package static let mark: UInt32 = 0x6F76_6D00
}
