import PoolModel

/// libFuzzer's own mutation of `size` bytes, in a buffer of `limit` bytes. Returns the new size.
@_silgen_name("LLVMFuzzerMutate")
private func mutateBytes(_ bytes: UnsafeMutablePointer<UInt8>, _ size: Int, _ limit: Int) -> Int

/// Changes one field of a message of Protocol Buffers, and keeps the lengths right. A change of raw bytes would almost always break one.
package struct ProtobufMutator {
    private enum Value {
        case number(UInt64)
        case fixed([UInt8])
        case bytes([UInt8])
    }

    private typealias Field = (tag: UInt64, value: Value)

    /// The powers of two around which sums and products overflow.
    private static let exponents: [UInt64] = [0, 1, 8, 16, 20, 26, 31, 32, 40, 43, 44, 48, 53, 60, 62, 63, 64]

    private var random: SplitMix64

    /// The custom mutator of `LogFuzzer`'s inputs. It keeps the position in the log.
    package static func mutate(_ start: UnsafeMutablePointer<UInt8>, _ size: Int, _ limit: Int, seed: UInt32) -> Int {
        var mutator = ProtobufMutator(random: SplitMix64(seed: UInt64(seed)))
        let input = Array(UnsafeBufferPointer(start: start, count: size))
        let output = input.prefix(2) + mutator.mutated(Array(input.dropFirst(2)), prefersFirst: true)
        guard output.count <= limit else { return size }
        for (index, byte) in output.enumerated() { start[index] = byte }
        return output.count
    }

    private mutating func below(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }

    /// - Parameter prefersFirst: the first field of an entry is its command.
    private mutating func mutated(_ bytes: [UInt8], prefersFirst: Bool = false) -> [UInt8] {
        guard var fields = Self.fields(in: bytes[...]), !fields.isEmpty else { return raw(bytes) }
        let index = prefersFirst && below(10) > 0 ? 0 : below(fields.count)
        switch (below(24), fields[index].value) {
        case (0, _): fields.remove(at: index)
        case (1, _): fields += repeatElement(fields[index], count: 1 + below(4))
        // A field with its default value has no bytes.
        case (2, _): fields.append((UInt64(1 + below(16)) << 3, .number(boundary())))
        case (3, _): fields[index].tag = UInt64(1 + below(40)) << 3 | fields[index].tag & 7
        case (_, .number(let number)): fields[index].value = .number(below(4) == 0 ? number &+ UInt64(below(5)) &- 2 : boundary())
        case (_, .fixed(let former)): fields[index].value = .fixed(former.map { _ in below(2) == 0 ? 0 : 0xFF })
        case (_, .bytes(let inner)): fields[index].value = .bytes(mutated(inner))
        }
        return fields.flatMap { tag, value -> [UInt8] in
            switch value {
            case .number(let number): Self.varint(tag) + Self.varint(number)
            case .fixed(let bytes): Self.varint(tag) + bytes
            case .bytes(let bytes): Self.varint(tag) + Self.varint(UInt64(bytes.count)) + bytes
            }
        }
    }

    private mutating func boundary() -> UInt64 { (UInt64(1) << Self.exponents[below(Self.exponents.count)]) &+ UInt64(below(3)) &- 1 }

    private func raw(_ bytes: [UInt8]) -> [UInt8] {
        var buffer = bytes + repeatElement(0, count: 64)
        let limit = buffer.count
        let size = mutateBytes(&buffer, bytes.count, limit)
        return Array(buffer.prefix(size))
    }

    /// Nil if the bytes are no message.
    private static func fields(in bytes: ArraySlice<UInt8>) -> [Field]? {
        var rest = bytes
        var fields: [Field] = []
        while !rest.isEmpty {
            guard let tag = takeVarint(&rest), tag >= 8 else { return nil }
            let kind = tag & 7
            guard let number = kind == 1 ? 8 : kind == 0 || kind == 2 ? takeVarint(&rest) : nil else { return nil }
            guard kind != 0 else {
                fields.append((tag, .number(number)))
                continue
            }
            guard number <= rest.count else { return nil }
            let content = Array(rest.prefix(Int(number)))
            fields.append((tag, kind == 1 ? .fixed(content) : .bytes(content)))
            rest = rest.dropFirst(content.count)
        }
        return fields
    }

    private static func takeVarint(_ bytes: inout ArraySlice<UInt8>) -> UInt64? {
        var number: UInt64 = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            guard let byte = bytes.popFirst() else { return nil }
            number |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return number }
        }
        return nil
    }

    private static func varint(_ number: UInt64) -> [UInt8] {
        number < 0x80 ? [UInt8(number)] : [UInt8(number & 0x7F) | 0x80] + varint(number >> 7)
    }
}
