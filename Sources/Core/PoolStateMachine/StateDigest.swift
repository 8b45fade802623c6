package import PoolModel

/// A 64-bit digest that is the same in every process: FNV-1a over the bytes of the values, then the final mixing of SplitMix64.
///
/// It detects states that differ because of an error. It does not protect against deliberate changes.
package struct StateDigest: Sendable {
    private var value: UInt64 = 0xCBF2_9CE4_8422_2325

    package init() {}

    package mutating func add(_ number: UInt64) {
        var rest = number
        for _ in 0..<8 {
            add(byte: UInt8(truncatingIfNeeded: rest))
            rest >>= 8
        }
    }

    package mutating func add(_ number: Int) { add(UInt64(bitPattern: Int64(number))) }
    package mutating func add(_ flag: Bool) { add(byte: flag ? 1 : 0) }

    /// The length comes first, so that "ab","c" and "a","bc" have different digests.
    package mutating func add(_ text: String) {
        add(text.utf8.count)
        let isContiguous: Void? = text.utf8.withContiguousStorageIfAvailable { bytes in
            for byte in bytes { add(byte: byte) }
        }
        if isContiguous == nil { for byte in text.utf8 { add(byte: byte) } }
    }

    package mutating func add(_ message: Message) {
        add(message.code)
        add(message.arguments.count)
        for argument in message.arguments {
            add(argument.name)
            add(argument.value)
        }
    }

    private mutating func add(_ value: MessageValue) {
        switch value {
        case .text(let text): add(text)
        case .number(let number): add(UInt64(bitPattern: number))
        case .flag: add(true)
        case .mebibytes(let size): add(size.count)
        case .rate(let rate): add(rate.count)
        case .message(let message): add(message)
        case .list(let values):
            add(values.count)
            for value in values { add(value) }
        }
    }

    package mutating func add(_ bytes: [UInt8]) { add(bytes[...]) }

    package mutating func add(_ bytes: ArraySlice<UInt8>) {
        add(bytes.count)
        for byte in bytes { add(byte: byte) }
    }

    package mutating func add(_ identifier: UniqueIdentifier) {
        add(identifier.high)
        add(identifier.low)
    }

    private mutating func add(byte: UInt8) { value = (value ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }

    package var result: UInt64 {
        var mixed = value
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }
}
