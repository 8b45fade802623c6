package import PoolModel

/// The layout of the file or device with the slots: a label, then a slot, an order block and an appeal block for each server.
package enum SlotLayout {
    package static let blockSize = 4_096
    /// The size of the whole area in bytes.
    package static let size = blockSize * (1 + 3 * PoolLimits.servers)

    /// - Parameter slot: `ServerLease.slot`, below `PoolLimits.servers`.
    package static func offset(ofSlot slot: Int) -> Int { blockSize * (1 + 3 * slot) }
    package static func offset(ofOrder slot: Int) -> Int { offset(ofSlot: slot) + blockSize }
    package static func offset(ofAppeal slot: Int) -> Int { offset(ofOrder: slot) + blockSize }

    /// Storage that crashes loses the writes of up to 10 s. A slot that lacks more beats counts as a copy.
    package static let mostLostBeats: UInt64 = 10

    /// A hash of the fields of any block. It tells whether the block has changed.
    package static func mark(of block: ArraySlice<UInt8>) -> UInt64 { WordWriter.checksum(block.prefix(signedSize)) }

    /// The first block. It tells an operator and other pools who uses the area.
    package static func label(of pool: PoolID) -> [UInt8] { block(kind: .label) { $0.add(pool) } }

    /// The pool whose label this block is.
    package static func pool(ofLabel bytes: ArraySlice<UInt8>) -> PoolID? { value(of: bytes, kind: .label) { $0.identifier() } }

    /// Each block begins with eight letters that name its kind.
    enum Kind: String {
        case label = "OVMLEASE"
        case beat = "OVM-BEAT"
        case order = "OVMORDER"
    }

    /// The fields, their checksum and their signature are in the first sector, which a disk writes as a whole. The rest is zero.
    private static let usedSize = 248
    /// The bytes that a signature covers. It follows them. LeaseDevices signs and verifies, because Core has no cryptography.
    package static let signedSize = usedSize + 8

    static func block(kind: Kind, _ write: (inout WordWriter) -> Void) -> [UInt8] {
        var fields = WordWriter()
        write(&fields)
        var bytes = Array(kind.rawValue.utf8) + fields.bytes
        bytes += repeatElement(0, count: usedSize - bytes.count)
        var checksum = WordWriter()
        checksum.add(WordWriter.checksum(bytes))
        return bytes + checksum.bytes + [UInt8](repeating: 0, count: blockSize - usedSize - 8)
    }

    static func value<Value>(of bytes: ArraySlice<UInt8>, kind: Kind, _ read: (inout WordReader) -> Value) -> Value? {
        guard bytes.count == blockSize, bytes.starts(with: kind.rawValue.utf8) else { return nil }
        var checksum = WordReader(bytes.dropFirst(usedSize))
        guard checksum.word() == WordWriter.checksum(bytes.prefix(usedSize)) else { return nil }
        var fields = WordReader(bytes.prefix(usedSize).dropFirst(8))
        let value = read(&fields)
        return fields.isSound ? value : nil
    }
}

/// The server that a slot or an order belongs to.
package struct SlotOwner: Hashable, Sendable {
    package let pool: PoolID
    package let generation: PoolGeneration
    package let server: ServerID

    package init(pool: PoolID, generation: PoolGeneration, server: ServerID) {
        self.pool = pool
        self.generation = generation
        self.server = server
    }
}

/// The block that a holder writes into its slot. No two beats are equal.
package struct Beat: Hashable, Sendable {
    package let owner: SlotOwner
    /// The newest session that the holder knows. The pool may have a later one.
    package let session: SessionNumber
    package let boot: UniqueIdentifier
    /// Counts the beats of one boot.
    package let counter: UInt64
    /// `LeaseTerms.digest` of the terms under which the beat renews the lease.
    package let terms: UInt64
    /// An index that the server's log has reached.
    package let logIndex: LogIndex
    /// The server has frozen its machines, and never thaws them in `session` or an earlier one. No write of them can arrive any more.
    package let isEnded: Bool
    package let hasGuestNetwork: Bool
    /// The mark of the appeal block beside the slot. The reader adds it, so an appeal counts as a new beat.
    fileprivate var appeal: UInt64 = 0
    /// The holder refuses an order block with an older counter, so the writer of the beat must replace such a block. The slot lacks this.
    package var leastOrderCounter: UInt64 = 0

    package init(
        owner: SlotOwner, session: SessionNumber, boot: UniqueIdentifier, counter: UInt64, terms: UInt64, logIndex: LogIndex,
        isEnded: Bool = false, hasGuestNetwork: Bool = true
    ) {
        self.owner = owner
        self.session = session
        self.boot = boot
        self.counter = counter
        self.terms = terms
        self.logIndex = logIndex
        self.isEnded = isEnded
        self.hasGuestNetwork = hasGuestNetwork
    }

    /// The beat as it counts without a valid signature. It is still a sign of life, because its server may only have an older key. But it
    /// claims nothing that fences a server, gives it an order or keeps its agent from starting.
    package var withoutClaims: Beat { Beat(owner: owner, session: session, boot: boot, counter: counter, terms: terms, logIndex: .zero) }

    /// The counter of a beat that the same holder has written in the same boot. Nil for any other content.
    package func ownCounter(in content: SlotContent) -> UInt64? {
        guard case .beat(let found) = content, found.owner == owner, found.boot == boot else { return nil }
        return found.counter
    }

    /// The counter of an order block that has this beat or an earlier one of its holder. 0 for any other block.
    package func counter(ofOrderBlock block: ArraySlice<UInt8>) -> UInt64 {
        ownCounter(in: SlotContent(block: block)).flatMap { $0 <= counter ? $0 : nil } ?? 0
    }

    package var block: [UInt8] {
        SlotLayout.block(kind: .beat) {
            $0.add(owner)
            $0.add(session)
            $0.add(boot)
            $0.add(counter)
            $0.add(terms)
            $0.add(logIndex)
            $0.add(isEnded)
            $0.add(hasGuestNetwork)
            $0.add(appeal)
        }
    }
}

/// The result of reading one slot. Any change of it is a sign of life.
package enum SlotContent: Hashable, Sendable {
    /// No holder has written here. That is no silence: the server may write to other storage under the same path.
    case empty
    /// The beat can be of another pool, generation or server.
    case beat(Beat)
    /// Torn or foreign bytes, with their hash.
    case damaged(UInt64)

    package init(block bytes: ArraySlice<UInt8>) {
        let beat = SlotLayout.value(of: bytes, kind: .beat) {
            var beat = Beat(
                owner: $0.owner(), session: $0.session(), boot: $0.identifier(), counter: $0.word(), terms: $0.word(), logIndex: $0.index(),
                isEnded: $0.flag(), hasGuestNetwork: $0.flag())
            beat.appeal = $0.word()
            return beat
        }
        self = beat.map { .beat($0) } ?? (bytes.allSatisfy { $0 == 0 } ? .empty : .damaged(WordWriter.checksum(bytes)))
    }

    /// The content together with the appeal block beside it. A change of either block changes the result.
    package func including(appeal mark: UInt64) -> SlotContent {
        switch self {
        case .empty: return .empty
        case .damaged(let hash): return .damaged(hash ^ mark)
        case .beat(var beat):
            beat.appeal = mark
            return .beat(beat)
        }
    }
}

/// The master's order to a server to end a session, and all earlier ones.
package struct SlotOrder: Hashable, Sendable {
    package let owner: SlotOwner
    package let session: SessionNumber
    /// An operator has declared the server dead. All its machines may run elsewhere already, so it reboots at once.
    package let isDeclaredDead: Bool
    /// The master is about to fence the server by time. That ends no session, but no appeal succeeds after it.
    package let isIntent: Bool
    /// Differs in each write. So a late write cannot bring back the bytes that the holder has seen before an intent.
    package var serial: UInt64 = 0

    package init(owner: SlotOwner, session: SessionNumber, isDeclaredDead: Bool = false, isIntent: Bool = false) {
        self.owner = owner
        self.session = session
        self.isDeclaredDead = isDeclaredDead
        self.isIntent = isIntent
    }

    /// Nil for an empty, torn or foreign block. To miss an order is safe: the master then waits for the end of the lease.
    package init?(block bytes: ArraySlice<UInt8>) {
        let order = SlotLayout.value(of: bytes, kind: .order) {
            var order = SlotOrder(owner: $0.owner(), session: $0.session(), isDeclaredDead: $0.flag(), isIntent: $0.flag())
            order.serial = $0.word()
            return order
        }
        guard let order else { return nil }
        self = order
    }

    package var block: [UInt8] {
        SlotLayout.block(kind: .order) {
            $0.add(owner)
            $0.add(session)
            $0.add(isDeclaredDead)
            $0.add(isIntent)
            $0.add(serial)
        }
    }
}
