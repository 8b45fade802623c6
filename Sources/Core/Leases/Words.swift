import PoolModel

/// Writes the values of this module as 64-bit words, the lowest byte first.
///
/// An upgraded holder reads the state of the former one, and an upgraded agent may meet an old holder. So fields are only ever appended.
struct WordWriter {
    private(set) var bytes: [UInt8] = []

    /// FNV-1a. It finds torn and foreign bytes, not forged ones.
    static func checksum(_ bytes: some Sequence<UInt8>) -> UInt64 {
        bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    mutating func add(_ word: UInt64) {
        for shift in 0..<8 { bytes.append(UInt8(truncatingIfNeeded: word >> (8 * shift))) }
    }

    mutating func add(_ number: Int) { add(UInt64(truncatingIfNeeded: number)) }
    mutating func add(_ flag: Bool) { add(flag ? 1 : 0) }
    mutating func add(_ value: some Numbered) { add(value.number) }

    mutating func add(_ identifier: UniqueIdentifier) {
        add(identifier.high)
        add(identifier.low)
    }

    mutating func add(_ text: String) {
        add(text.utf8.count)
        bytes += text.utf8
    }

    mutating func add(_ time: LeaseTime) {
        add(UInt64(bitPattern: time.boot.nanoseconds))
        add(UInt64(bitPattern: time.raw.nanoseconds))
    }

    mutating func add(_ owner: SlotOwner) {
        add(owner.pool)
        add(owner.generation.number)
        add(owner.server)
    }

    mutating func add(_ terms: LeaseTerms) {
        add(terms.since)
        add(terms.leaseMilliseconds)
        switch terms.slots {
        case nil: add(0)
        case .repository(let place):
            add(1)
            add(place.kind.rawValue)
            add(place.location)
            add(place.identity)
        case .device(let path, let identity):
            add(2)
            add(path)
            add(identity)
        }
    }

    mutating func add<Value>(optional value: Value?, _ write: (inout WordWriter, Value) -> Void) {
        add(value != nil)
        if let value { write(&self, value) }
    }
}

/// Reads the bytes of a `WordWriter`. After bad or missing bytes it returns harmless values, and `isSound` is false.
struct WordReader {
    private var rest: ArraySlice<UInt8>
    private(set) var isSound = true

    init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

    /// Whether the bytes end here, as those of an earlier release may.
    var isAtEnd: Bool { rest.isEmpty }

    mutating func word() -> UInt64 {
        guard rest.count >= 8 else { return refuse(0) }
        defer { rest = rest.dropFirst(8) }
        return rest.prefix(8).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    mutating func number(upTo limit: Int) -> Int {
        let value = word()
        return value <= UInt64(limit) ? Int(value) : refuse(0)
    }

    mutating func flag() -> Bool { number(upTo: 1) == 1 }
    mutating func session() -> SessionNumber { SessionNumber(UInt64(number(upTo: 1 << 62))) }
    mutating func index() -> LogIndex { LogIndex(UInt64(number(upTo: 1 << 62))) }
    mutating func identifier() -> UniqueIdentifier { UniqueIdentifier(high: word(), low: word()) }
    mutating func time() -> LeaseTime { LeaseTime(boot: instant(), raw: instant()) }

    private mutating func instant() -> MonotonicInstant {
        let value = Int64(bitPattern: word())
        return value.magnitude < 1 << 61 ? MonotonicInstant(nanoseconds: value) : refuse(.zero)
    }

    mutating func text() -> String {
        let count = number(upTo: 4_096)
        guard rest.count >= count else { return refuse("") }
        defer { rest = rest.dropFirst(count) }
        return String(decoding: rest.prefix(count), as: UTF8.self)
    }

    mutating func owner() -> SlotOwner {
        let pool = identifier()
        let generation = PoolGeneration(word())
        let server = word()
        return SlotOwner(pool: pool, generation: generation, server: ServerID(server > 0 ? server : refuse(1)))
    }

    mutating func terms() -> LeaseTerms {
        let since = index()
        let length = number(upTo: LeaseProfile.range.upperBound)
        var slots: SlotPlace?
        switch number(upTo: 2) {
        case 1:
            let kind = RepositoryKind(rawValue: text()) ?? refuse(.folder)
            slots = .repository(RepositoryPlace(kind: kind, location: text(), identity: identifier()))
        case 2: slots = .device(path: text(), identity: text())
        default: break
        }
        return LeaseTerms(since: since, leaseMilliseconds: length, slots: slots)
    }

    mutating func optional<Value>(_ read: (inout WordReader) -> Value) -> Value? { flag() ? read(&self) : nil }

    mutating func list<Value>(_ read: (inout WordReader) -> Value) -> [Value] {
        (0..<number(upTo: rest.count / 8)).map { _ in read(&self) }
    }

    mutating func refuse<Value>(_ substitute: Value) -> Value {
        isSound = false
        return substitute
    }
}
