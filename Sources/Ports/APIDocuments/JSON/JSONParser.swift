/// Reads JSON in UTF-8 (RFC 8259). If an object has a key twice, the first value counts.
///
/// Some files are written by people. So a byte order mark is allowed, and a comma after the last element.
struct JSONParser {
    private let bytes: UnsafeRawBufferPointer
    /// Whether each `APIJSON.Fault` is an error.
    private let isStrict: Bool
    private var position = 0

    static func parse(_ bytes: UnsafeRawBufferPointer, isStrict: Bool = false) throws(DecodingError) -> JSONValue {
        var parser = JSONParser(bytes: bytes, isStrict: isStrict)
        guard bytes.count <= APIJSON.byteLimit else { throw parser.failure("the text is too long") }
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { parser.position = 3 }
        let value = try parser.value(depth: 0)
        guard parser.peek() == nil else { throw parser.failure("more text follows the value") }
        return value
    }

    private mutating func value(depth: Int) throws(DecodingError) -> JSONValue {
        switch peek() {
        case UInt8(ascii: "\""): return .text(try text())
        case UInt8(ascii: "{"):
            var members: [String: JSONValue] = [:]
            try open(depth)
            repeat {
                if peek() == UInt8(ascii: "}") { break }
                let key = try text()
                guard takeSign(":") else { throw failure("a colon is missing") }
                if let first = members.updateValue(try value(depth: depth + 1), forKey: key) {
                    guard !isStrict else { throw failure("a key is repeated", .repeatedKey(key)) }
                    members[key] = first
                }
            } while takeSign(",")
            guard takeSign("}") else { throw failure("an object does not end") }
            return .object(members)
        case UInt8(ascii: "["):
            var elements: [JSONValue] = []
            try open(depth)
            repeat {
                if peek() == UInt8(ascii: "]") { break }
                elements.append(try value(depth: depth + 1))
            } while takeSign(",")
            guard takeSign("]") else { throw failure("a list does not end") }
            return .list(elements)
        case UInt8(ascii: "t") where takeWord("true"): return .boolean(true)
        case UInt8(ascii: "f") where takeWord("false"): return .boolean(false)
        case UInt8(ascii: "n") where takeWord("null"): return .null
        default: return try number()
        }
    }

    private mutating func open(_ depth: Int) throws(DecodingError) {
        guard depth < APIJSON.depthLimit else { throw failure("the value is too deep") }
        position += 1
    }

    // MARK: Numbers

    private mutating func number() throws(DecodingError) -> JSONValue {
        let start = position
        _ = take("-")
        var isValid = take("0") || takeDigits()
        let wholeEnd = position
        if isValid, take(".") { isValid = takeDigits() }
        if isValid, take("e") || take("E") {
            _ = take("+") || take("-")
            isValid = takeDigits()
        }
        guard isValid else { throw failure("a value is invalid") }
        let text = String(decoding: UnsafeRawBufferPointer(rebasing: bytes[start..<position]), as: UTF8.self)
        if position == wholeEnd, let whole = Int64(text).map(JSONValue.integer) ?? UInt64(text).map(JSONValue.natural) { return whole }
        guard let number = Double(text), number.isFinite else { throw failure("a number is too large") }
        // From 2^53 on, a `Double` may be another integer than the text.
        if abs(number) < 0x1p53, let whole = Int64(exactly: number) { return .integer(whole) }
        return .number(number)
    }

    private mutating func takeDigits() -> Bool {
        let start = position
        while position < bytes.count, bytes[position] &- UInt8(ascii: "0") < 10 { position += 1 }
        return position > start
    }

    // MARK: Texts

    private mutating func text() throws(DecodingError) -> String {
        guard takeSign("\"") else { throw failure("a text is missing") }
        var unescaped: [UInt8] = []
        while true {
            let start = position
            while position < bytes.count, !bytes[position].needsJSONEscape { position += 1 }
            let plain = UnsafeRawBufferPointer(rebasing: bytes[start..<position])
            if take("\"") {
                let text =
                    unescaped.isEmpty ? String(validating: plain, as: UTF8.self) : String(validating: unescaped + plain, as: UTF8.self)
                guard let text else { throw failure("a text is not UTF-8") }
                guard !isStrict || APIJSON.hasFewMarks(text) else { throw failure("a letter has too many marks", .tooManyMarks) }
                return text
            }
            guard take("\\"), let scalar = escape() else { throw failure("a text is invalid") }
            unescaped += plain
            unescaped += scalar.utf8
        }
    }

    /// Reads the part after a backslash.
    private mutating func escape() -> Unicode.Scalar? {
        guard position < bytes.count else { return nil }
        let letter = Unicode.Scalar(bytes[position])
        position += 1
        switch letter {
        case "\"", "\\", "/": return letter
        case "b": return "\u{8}"
        case "f": return "\u{C}"
        case "n": return "\n"
        case "r": return "\r"
        case "t": return "\t"
        case "u":
            guard let unit = codeUnit() else { return nil }
            guard (0xD800..<0xDC00).contains(unit) else { return Unicode.Scalar(unit) }
            guard takeWord("\\u"), let low = codeUnit(), (0xDC00..<0xE000).contains(low) else { return nil }
            return Unicode.Scalar(0x10000 + (unit - 0xD800) << 10 + low - 0xDC00)
        default: return nil
        }
    }

    private mutating func codeUnit() -> UInt32? {
        guard bytes.count - position >= 4 else { return nil }
        var unit: UInt32 = 0
        for byte in bytes[position..<position + 4] {
            guard let digit = Character(Unicode.Scalar(byte)).hexDigitValue else { return nil }
            unit = unit << 4 | UInt32(digit)
        }
        position += 4
        return unit
    }

    // MARK: Bytes

    /// Skips white space, and returns the byte after it.
    private mutating func peek() -> UInt8? {
        while position < bytes.count {
            let byte = bytes[position]
            guard byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 else { return byte }
            position += 1
        }
        return nil
    }

    private mutating func take(_ sign: Unicode.Scalar) -> Bool {
        guard position < bytes.count, bytes[position] == UInt8(ascii: sign) else { return false }
        position += 1
        return true
    }

    private mutating func takeSign(_ sign: Unicode.Scalar) -> Bool { peek() != nil && take(sign) }

    private mutating func takeWord(_ word: String) -> Bool {
        guard bytes[position...].starts(with: word.utf8) else { return false }
        position += word.utf8.count
        return true
    }

    private func failure(_ cause: String, _ fault: APIJSON.Fault? = nil) -> DecodingError {
        let description = "not JSON at byte \(position): \(cause)"
        return .dataCorrupted(DecodingError.Context(codingPath: [], debugDescription: description, underlyingError: fault))
    }
}

extension UInt8 {
    /// Whether this byte cannot stand for itself in a text of JSON.
    var needsJSONEscape: Bool { self < 0x20 || self == UInt8(ascii: "\"") || self == UInt8(ascii: "\\") }
}
