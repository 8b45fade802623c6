import PoolModel

/// The holder's knowledge of its blocks on the storage. It decides whether a beat or an appeal renews the lease (fencing: appeal).
struct SlotMemory: Hashable, Sendable {
    /// The blocks as the last beat under a valid lease found them. The master writes its intent only after the end of that lease.
    private struct Baseline: Hashable, Sendable {
        let slot: Int
        let orderMark: UInt64
    }

    /// The last beat on slots that the holder has trusted.
    private struct Origin: Hashable, Sendable {
        let file: UInt64
        let counter: UInt64

        func matches(_ found: SlotFindings) -> Bool {
            guard found.file == file, let former: UInt64 = found.formerCounter else { return false }
            return former >= counter || counter - former <= SlotLayout.mostLostBeats
        }
    }

    private var baseline: Baseline?
    /// The highest counter that a baseline's order block has had.
    private(set) var orderCounter: UInt64 = 0
    private var origin: Origin?
    /// Whether the replaced slots are the trusted file, and lack at most its last beats.
    private(set) var isSameFile: Bool = false
    private var file: UInt64 = 0
    /// The counter of the last beat that has reached the storage, or 0.
    private(set) var lastCounter: UInt64 = 0
    /// The time at which the slots turned out to be a copy or a new file. Nil again when the agent has checked them.
    private var replacedAt: LeaseTime?
    /// Whether the order block has changed since the end of the lease.
    private(set) var hasSeenFence = false

    init() {}

    /// The slot for an appeal. Nil if no appeal can succeed.
    var appealSlot: Int? { hasSeenFence ? nil : baseline?.slot }

    /// Whether the master may read other slots than these, and not know it. No beat renews the lease then.
    var isReplaced: Bool { replacedAt != nil }

    /// Notes a beat that has reached the storage.
    mutating func wrote(_ beat: Beat, _ found: SlotFindings, at now: LeaseTime) {
        if lastCounter > 0, !isOriginal(found) {
            if !isReplaced { origin = Origin(file: file, counter: lastCounter) }
            isSameFile = origin?.matches(found) ?? false
            replacedAt = now
            baseline = nil
        }
        file = found.file
        lastCounter = beat.counter
    }

    /// Notes a beat that has renewed a valid lease. An older order block has come back once, so it could also come back after an intent.
    mutating func renewed(in slot: Int, _ found: SlotFindings) {
        baseline = found.orderCounter < orderCounter ? nil : Baseline(slot: slot, orderMark: found.orderMark)
        orderCounter = max(orderCounter, found.orderCounter)
        hasSeenFence = false
    }

    /// Notes an answer of the master. Any intent before it is void.
    mutating func answered() {
        if hasSeenFence { baseline = nil }
        hasSeenFence = false
    }

    /// Notes that the agent has checked the slots since this stamp.
    mutating func trust(since stamp: LeaseTime) {
        if let time = replacedAt, time.remaining(until: stamp) >= .zero { replacedAt = nil }
    }

    mutating func endAppeals() { baseline = nil }

    /// Whether these findings prove that no master has fenced the server, and that each one will see the write before it does.
    mutating func provesNoFence(_ found: SlotFindings) -> Bool {
        guard let baseline, !hasSeenFence, isOriginal(found) else {
            baseline = nil
            return false
        }
        hasSeenFence = found.orderMark != baseline.orderMark
        return !hasSeenFence
    }

    private func isOriginal(_ found: SlotFindings) -> Bool { found.file == file && found.formerCounter.map { $0 >= lastCounter } == true }

    // MARK: Bytes

    init(from reader: inout WordReader) {
        baseline = reader.optional { Baseline(slot: $0.number(upTo: PoolLimits.servers - 1), orderMark: $0.word()) }
        file = reader.word()
        lastCounter = reader.word()
        replacedAt = reader.optional { $0.time() }
        hasSeenFence = reader.flag()
    }

    func write(to writer: inout WordWriter) {
        writer.add(optional: baseline) {
            $0.add($1.slot)
            $0.add($1.orderMark)
        }
        writer.add(file)
        writer.add(lastCounter)
        writer.add(optional: replacedAt) { $0.add($1) }
        writer.add(hasSeenFence)
    }

    /// Reads the fields that the memory of release 0.1.0 lacks.
    mutating func readAdditions(from reader: inout WordReader) {
        guard !reader.isAtEnd else { return }
        orderCounter = reader.word()
        origin = reader.optional { Origin(file: $0.word(), counter: $0.word()) }
        isSameFile = reader.flag()
    }

    func writeAdditions(to writer: inout WordWriter) {
        writer.add(orderCounter)
        writer.add(optional: origin) {
            $0.add($1.file)
            $0.add($1.counter)
        }
        writer.add(isSameFile)
    }
}
