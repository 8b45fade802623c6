/// A growing buffer of bytes. An array would check for each short piece whether it is shared.
struct JSONBuffer: ~Copyable {
    private var storage = UnsafeMutableRawBufferPointer.allocate(byteCount: 1_000, alignment: 1)
    private(set) var count = 0

    deinit { storage.deallocate() }

    var bytes: [UInt8] { [UInt8](UnsafeRawBufferPointer(rebasing: storage[..<count])) }

    mutating func append(sign: Unicode.Scalar) { extend(by: 1)[0] = UInt8(ascii: sign) }
    mutating func append(_ word: StaticString) { append(UnsafeRawBufferPointer(start: word.utf8Start, count: word.utf8CodeUnitCount)) }

    mutating func append(plain text: String) {
        var text = text
        text.withUTF8 { append(UnsafeRawBufferPointer($0)) }
    }

    mutating func append(encoded json: [UInt8]) { json.withUnsafeBytes { append($0) } }

    mutating func append(digitsOf number: UInt64) {
        if number >= 10 { append(digitsOf: number / 10) }
        extend(by: 1)[0] = UInt8(ascii: "0") + UInt8(number % 10)
    }

    /// Adds a text of JSON, with its quotes.
    mutating func append(quoting text: String) {
        var text = text
        append(sign: "\"")
        text.withUTF8 { bytes in
            var start = 0
            for place in bytes.indices where bytes[place].needsJSONEscape {
                append(UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes[start..<place])))
                append(escaping: bytes[place])
                start = place + 1
            }
            append(UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes[start...])))
        }
        append(sign: "\"")
    }

    /// Adds a copy of earlier bytes.
    mutating func append(copyOf range: Range<Int>) {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "the bytes \(range) were copied from \(count)")
        let target = extend(by: range.count)
        target.copyMemory(from: UnsafeRawBufferPointer(rebasing: storage[range]))
    }

    mutating func removeLast() { remove(count - 1..<count) }

    mutating func remove(_ range: Range<Int>) {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "the bytes \(range) were removed from \(count)")
        let rest = UnsafeRawBufferPointer(rebasing: storage[range.upperBound..<count])
        UnsafeMutableRawBufferPointer(rebasing: storage[range.lowerBound...]).copyMemory(from: rest)
        count -= range.count
    }

    private mutating func append(escaping byte: UInt8) {
        switch Unicode.Scalar(byte) {
        case "\"": append("\\\"")
        case "\\": append("\\\\")
        case "\u{8}": append("\\b")
        case "\u{C}": append("\\f")
        case "\n": append("\\n")
        case "\r": append("\\r")
        case "\t": append("\\t")
        default: append(plain: (byte < 16 ? "\\u000" : "\\u00") + String(byte, radix: 16))
        }
    }

    private mutating func append(_ bytes: UnsafeRawBufferPointer) { extend(by: bytes.count).copyMemory(from: bytes) }

    /// Returns the added bytes, which the caller must set.
    private mutating func extend(by added: Int) -> UnsafeMutableRawBufferPointer {
        if count + added > storage.count { grow(to: 2 * (count + added)) }
        count += added
        return UnsafeMutableRawBufferPointer(rebasing: storage[count - added..<count])
    }

    @inline(never) private mutating func grow(to capacity: Int) {
        let larger = UnsafeMutableRawBufferPointer.allocate(byteCount: capacity, alignment: 1)
        larger.copyMemory(from: UnsafeRawBufferPointer(rebasing: storage[..<count]))
        storage.deallocate()
        storage = larger
    }
}
