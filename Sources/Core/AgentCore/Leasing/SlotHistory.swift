import Leases
import PoolModel

/// Remembers what the slots had before they were replaced. It tells storage that has lost its last writes from a copy (fencing: FENCED).
struct SlotHistory: Sendable {
    /// A slot as it was when most servers had gone over to a copy.
    private struct Copied: Sendable {
        let content: SlotContent
        let since: MonotonicInstant
    }

    /// The beat with the highest counter that a read has found, for the last boot of each server.
    private var newest: [ServerID: Beat] = [:]
    /// The slots without a beat in the copy. Their servers may live by the original.
    private var copied: [Int: Copied] = [:]

    mutating func take(_ contents: [SlotContent]) {
        for (slot, content) in contents.enumerated() {
            guard case .beat(let beat) = content else { continue }
            if Self.follows(beat, newest[beat.owner.server].map(SlotContent.beat)) { newest[beat.owner.server] = beat }
            if let former: Copied = copied[slot], Self.follows(beat, former.content) { copied[slot] = nil }
        }
    }

    private static func follows(_ beat: Beat, _ former: SlotContent?) -> Bool {
        former.flatMap(beat.ownCounter(in:)).map { beat.counter > $0 } ?? true
    }

    /// Notes that the slots are a copy from now on, to which these servers have written.
    mutating func adoptCopy(_ contents: [SlotContent], writers: Set<ServerID>, at now: MonotonicInstant) {
        for (slot, content) in contents.enumerated() where content != .empty {
            if case .beat(let beat) = content, writers.contains(beat.owner.server) { continue }
            copied[slot] = Copied(content: content, since: now)
        }
    }

    /// Whether a read has found the reported beat before, and the slot has only gone back by a few beats to `present`.
    func hasLost(beat reported: UInt64, beside present: Beat) -> Bool {
        guard let found: Beat = newest[present.owner.server], found.boot == present.boot, found.counter >= reported else { return false }
        return found.counter - min(found.counter, present.counter) <= SlotLayout.mostLostBeats
    }

    /// The time at which most servers went over to a copy. Nil if this slot has had a beat since.
    func leftBehindSince(_ slot: Int?) -> MonotonicInstant? { slot.flatMap { copied[$0]?.since } }

    /// The slots for a master that may not know of the copy. An empty slot proves no silence.
    func provable(_ contents: [SlotContent]) -> [SlotContent] { contents.enumerated().map { copied[$0] == nil ? $1 : .empty } }
}
