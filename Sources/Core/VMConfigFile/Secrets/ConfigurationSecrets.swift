/// A part of the text of a vm.cfg that opens something: a password, or a key in the address of a disk.
package struct ConfigurationSecret: Hashable, Sendable {
    package enum Place: Hashable, Sendable {
        /// Between the quotes of a string. The range splits no escape sequence.
        case string
        /// A whole number without quotes, as in `vncpasswd = 1234`. Another text in its place needs quotes.
        case number
        case comment
    }

    /// Offsets into the UTF-8 bytes of the text. Never empty.
    package let range: Range<Int>
    package let place: Place
    /// The key whose value has the secret. Empty for a comment.
    package fileprivate(set) var key: String = ""

    /// The keys that have the passwords of VNC and SPICE.
    package static let displayKeys: Set<String> = ["vncpasswd", "spicepasswd", "vfb"]

    package var isOfDisplay: Bool { Self.displayKeys.contains(key) }
}

extension DomainConfigurationText {
    /// Returns the secrets in the order of the text, in time proportional to its length. No two overlap.
    ///
    /// Comments and replaced assignments count too, and the text may have mistakes. A secret that is written in several strings has
    /// several ranges. A word that begins with a letter can take the place of each range, and changes no other setting.
    package static func secrets(in text: String) -> [ConfigurationSecret] {
        var finder = SecretFinder(Array(text.utf8))
        return finder.find()
    }
}

/// Decodes the values of a text, and remembers where each decoded byte was written.
private struct SecretFinder {
    /// The decoded value of one key. A zero byte separates its elements, and a dictionary reads `key=value`.
    private struct Value {
        var bytes: [UInt8] = []
        /// For each byte. Nil for a separator.
        var origins: [ConfigurationSecret?] = []
    }

    private var parser: ConfigurationParser
    private var key = ""
    /// A value stays open, because `+=` can continue it.
    private var values: [String: Value] = [:]
    private var found: [ConfigurationSecret] = []

    init(_ bytes: [UInt8]) {
        parser = ConfigurationParser(bytes, file: "")
    }

    mutating func find() -> [ConfigurationSecret] {
        while let byte = parser.scanner.current {
            if let prefixLength = parser.stringPrefixLength() {
                readString(prefixLength: prefixLength)
            } else if byte == UInt8(ascii: "#") {
                readComment()
            } else if TextScanner.isWordStart(byte) {
                readWord()
            } else if TextScanner.isDigit(byte) || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "+") {
                readNumber()
            } else {
                if byte == UInt8(ascii: ",") || byte == UInt8(ascii: "]") { append([0], from: nil) }
                if byte == UInt8(ascii: ":") { append([UInt8(ascii: "=")], from: nil) }
                parser.scanner.advance()
            }
        }
        for open in Array(values.keys) { close(open) }
        return found.sorted { $0.range.lowerBound < $1.range.lowerBound }
    }

    private mutating func readWord() {
        let word = parser.scanner.take(while: TextScanner.isWordPart)
        // The scanner would skip a comment too.
        while parser.scanner.current.map({ " \t\r\n\\\u{C}".utf8.contains($0) }) == true { parser.scanner.advance() }
        if parser.scanner.skip("=") {
            close(word)
            key = word
        } else if parser.scanner.isAt("+"), parser.scanner.peek(1) == UInt8(ascii: "=") {
            parser.scanner.advance(2)
            key = word
        }
    }

    private mutating func readNumber() {
        let start = parser.scanner.index
        parser.scanner.advance()
        _ = parser.scanner.take { TextScanner.isWordPart($0) || $0 == UInt8(ascii: ".") }
        let range = start..<parser.scanner.index
        append(Array(parser.scanner.bytes[range]), from: ConfigurationSecret(range: range, place: .number))
    }

    private mutating func readComment() {
        let start = parser.scanner.index
        _ = parser.scanner.take { $0 != UInt8(ascii: "\n") }
        for range in SecretPatterns.ranges(inComment: Array(parser.scanner.bytes[start..<parser.scanner.index])) {
            found.append(ConfigurationSecret(range: (start + range.lowerBound)..<(start + range.upperBound), place: .comment))
        }
    }

    private mutating func readString(prefixLength: Int) {
        let prefix = (0..<prefixLength).map { (parser.scanner.peek($0) ?? 0) | 0x20 }
        parser.scanner.advance(prefixLength)
        let quote = parser.scanner.current
        let quotes = parser.scanner.peek(1) == quote && parser.scanner.peek(2) == quote ? 3 : 1
        parser.scanner.advance(quotes)
        while let byte = parser.scanner.current, quotes == 3 || byte != UInt8(ascii: "\n") {
            if byte == quote, quotes == 1 || (parser.scanner.peek(1) == quote && parser.scanner.peek(2) == quote) {
                parser.scanner.advance(quotes)
                return
            }
            guard byte == UInt8(ascii: "\\") else {
                readPlainBytes(before: quote)
                continue
            }
            let start = parser.scanner.index
            var decoded: [UInt8] = []
            do throws(DomainConfigurationError) {
                try parser.parseEscape(
                    isRaw: prefix.contains(UInt8(ascii: "r")), isUnicode: prefix.contains(UInt8(ascii: "u")), into: &decoded)
            } catch {
                // An escape with a mistake can still be a part of a password.
                decoded = [byte]
            }
            append(decoded, from: ConfigurationSecret(range: start..<parser.scanner.index, place: .string))
        }
    }

    /// Reads one byte of a string, and all that follow up to a quote, an escape or the end of the line.
    private mutating func readPlainBytes(before quote: UInt8?) {
        let start: Int = parser.scanner.index
        parser.scanner.advance()
        while let byte = parser.scanner.current, byte != quote, byte != UInt8(ascii: "\\"), byte != UInt8(ascii: "\n") {
            parser.scanner.advance()
        }
        let range: Range<Int> = start..<parser.scanner.index
        let origins: [ConfigurationSecret?] = range.map { ConfigurationSecret(range: $0..<$0 + 1, place: .string) }
        values[key, default: Value()].bytes += parser.scanner.bytes[range]
        values[key, default: Value()].origins += origins
    }

    private mutating func append(_ bytes: [UInt8], from origin: ConfigurationSecret?) {
        values[key, default: Value()].bytes += bytes
        values[key, default: Value()].origins += repeatElement(origin, count: bytes.count)
    }

    private mutating func close(_ closed: String) {
        guard let value = values.removeValue(forKey: closed) else { return }
        var joined: [ConfigurationSecret] = []
        for range in SecretPatterns.ranges(in: value.bytes, ofKey: closed) {
            for case let origin? in value.origins[range] {
                if let last = joined.last, last.place == origin.place, last.range.upperBound >= origin.range.lowerBound {
                    let both = last.range.lowerBound..<origin.range.upperBound
                    joined[joined.count - 1] = ConfigurationSecret(range: both, place: last.place)
                } else {
                    joined.append(origin)
                }
            }
        }
        found += joined.map { ConfigurationSecret(range: $0.range, place: $0.place, key: closed) }
    }
}

/// Finds the secrets in one decoded text, such as the string of a disk.
///
/// The forms are those of xl.cfg(5) (`vncpasswd=`), of QEMU's block drivers (`rbd:POOL/IMAGE:key=KEY`, `iscsi://USER%PASSWORD@HOST`,
/// `https://USER:PASSWORD@HOST/FILE?SIGNATURE`, `json:{…}`), and of its option `-object secret,data=`.
struct SecretPatterns {
    private enum Syntax {
        /// `NAME=VALUE,NAME=VALUE`.
        case parameters
        /// A comma ends a value, except after `target=`.
        case disk
        /// Blanks separate the words.
        case commandLine
    }

    /// In lower case.
    private let bytes: [UInt8]
    private let syntax: Syntax
    /// From here on, a comma can belong to a value.
    private let restStart: Int
    private var isSecret: [Bool]

    /// Returns the secrets in the value of `key`, in order. Zero bytes separate the elements of the value.
    static func ranges(in value: [UInt8], ofKey key: String) -> [Range<Int>] {
        if isSecretName(key.utf8.map(lowered)[...]) { return value.isEmpty ? [] : [value.indices] }
        guard mayHaveSecret(value) else { return [] }
        let syntax: Syntax
        switch key {
        case "name", "uuid", "OVM_simple_name", "OVM_description": return []
        case "disk": syntax = .disk
        case "extra", "cmdline", "root", "bootloader_args": syntax = .commandLine
        default: syntax = .parameters
        }
        return value.split(separator: 0).flatMap { element -> [Range<Int>] in
            var patterns = SecretPatterns(element, syntax: syntax)
            patterns.markAll()
            return patterns.ranges(from: element.startIndex)
        }
    }

    /// Returns the secrets in the address of a disk. The reader of disks may have taken its prefix `iscsi:`.
    static func ranges(inTarget target: [UInt8]) -> [Range<Int>] {
        let prefix: [UInt8] = Array("iscsi,target=".utf8)
        return ranges(in: prefix + target, ofKey: "disk").map { ($0.lowerBound - prefix.count)..<($0.upperBound - prefix.count) }
    }

    static func mentionsAddress(_ text: [UInt8]) -> Bool {
        let lower: [UInt8] = text.map(lowered)
        return ["rbd:", "://", "json:", "iqn=", "=//"].contains { position(of: $0, in: lower[...]) != nil }
    }

    /// A comment has no syntax, so everything after a word such as "password" counts.
    static func ranges(inComment comment: [UInt8]) -> [Range<Int>] {
        guard mayHaveSecret(comment) else { return [] }
        var patterns = SecretPatterns(comment[...], syntax: .parameters)
        patterns.markAll()
        if let word = position(of: "passw", in: patterns.bytes[...]) {
            let end = patterns.index(from: word) { !isNamePart($0) }
            patterns.mark(patterns.index(from: end) { !" \t=:".utf8.contains($0) }..<comment.count)
        }
        return patterns.ranges(from: 0)
    }

    /// Each pattern needs `passw`, `secret`, `rbd:` or `//`. Most texts have none, and one pass shows that.
    private static func mayHaveSecret(_ text: [UInt8]) -> Bool {
        var recent: UInt32 = 0
        var index: Int = 0
        let count: Int = text.count
        while index < count {
            // The last four bytes, with letters in lower case: "assw", "cret", "rbd:" and "//".
            recent = recent &<< 8 | UInt32(text[index] | 0x20)
            if recent == 0x6173_7377 || recent == 0x6372_6574 || recent == 0x7262_643A || recent & 0xFFFF == 0x2F2F { return true }
            index += 1
        }
        return false
    }

    private init(_ text: ArraySlice<UInt8>, syntax: Syntax) {
        let lower = text.map(Self.lowered)
        bytes = lower
        self.syntax = syntax
        restStart = syntax == .disk ? ["target=", "uname="].compactMap { Self.position(of: $0, in: lower[...]) }.min() ?? lower.count : 0
        isSecret = Array(repeating: false, count: lower.count)
    }

    private mutating func markAll() {
        markNamedValues()
        markAddresses()
    }

    private mutating func markNamedValues() {
        let isCeph = Self.position(of: "rbd:", in: bytes[...]) != nil
        let isObject = Self.position(of: "secret,", in: bytes[...]) != nil
        var next = 0
        while next < bytes.count {
            let start = index(from: next, where: Self.isNamePart)
            next = index(from: start) { !Self.isNamePart($0) }
            let name = bytes[start..<next]
            let isKey = (isCeph && name.elementsEqual("key".utf8)) || (isObject && name.elementsEqual("data".utf8))
            guard isKey || Self.isSecretName(name), !isAt(start - 1, "/") else { continue }
            let isJSON = isAt(next, "\"")
            let sign = index(from: isJSON ? next + 1 : next) { !Self.isBlank($0) }
            guard isAt(sign, isJSON ? ":" : "=") else { continue }
            let first = isJSON ? index(from: sign + 1) { !Self.isBlank($0) } : sign + 1
            let isQuoted = (isJSON || syntax == .commandLine) && isAt(first, "\"")
            let value = isQuoted ? first + 1 : first
            next = isQuoted ? unescaped("\"", from: value) : endOfValue(from: value, isCeph: isCeph && isKey)
            mark(value..<next)
        }
    }

    private func endOfValue(from start: Int, isCeph: Bool) -> Int {
        if isCeph { return index(from: start) { ":, '\"".utf8.contains($0) } }
        if syntax == .commandLine { return index(from: start, where: Self.isBlank) }
        var end = index(from: start) { $0 == UInt8(ascii: ",") }
        // A part without a name may be the rest of a password that has a comma.
        while start >= restStart, end + 1 < bytes.count {
            let following = index(from: end + 1) { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: "=") }
            if isAt(following, "=") { break }
            end = following
        }
        return end
    }

    private mutating func markAddresses() {
        let isISCSI = Self.position(of: "iscsi", in: bytes[...]) != nil || Self.position(of: "iser:", in: bytes[...]) != nil
        var isWeb = false
        var next = 0
        while next < bytes.count {
            let here = next
            next += 1
            if isWeb, isAt(here, "?") {
                next = endOfAddress(from: next, orAtSlash: false)
                mark((here + 1)..<next)
            }
            // The reader of disks takes `iscsi:` as a prefix, so a target can begin with the two slashes.
            guard isAt(here, "/"), isAt(here + 1, "/"), isAt(here - 1, ":") || (isISCSI && isAt(here - 1, "=")) else { continue }
            isWeb = ["http:", "https:", "ftp:", "ftps:"].contains { bytes[..<here].suffix($0.utf8.count).elementsEqual($0.utf8) }
            let start = here + 2
            // libiscsi looks for the `@` first, so its passwords can have slashes.
            next = endOfAddress(from: start, orAtSlash: isWeb || !isISCSI)
            guard let end = bytes[start..<next].lastIndex(of: UInt8(ascii: "@")) else { continue }
            if let sign = bytes[start..<end].firstIndex(where: { $0 == UInt8(ascii: ":") || $0 == UInt8(ascii: "%") }) {
                mark((sign + 1)..<end)
            } else if isWeb {
                mark(start..<end)
            }
        }
    }

    private func endOfAddress(from start: Int, orAtSlash: Bool) -> Int {
        index(from: start) { byte in
            if byte == UInt8(ascii: "/") { return orAtSlash }
            return byte == UInt8(ascii: ",") ? start < restStart : Self.isBlank(byte) && syntax != .disk
        }
    }

    private func unescaped(_ character: Unicode.Scalar, from start: Int) -> Int {
        var next = start
        while next < bytes.count, !isAt(next, character) { next += isAt(next, "\\") ? 2 : 1 }
        return min(next, bytes.count)
    }

    /// Returns the first index from `start` on with such a byte, or the end.
    private func index(from start: Int, where isWanted: (UInt8) -> Bool) -> Int {
        bytes[min(start, bytes.count)...].firstIndex(where: isWanted) ?? bytes.count
    }

    private func isAt(_ index: Int, _ character: Unicode.Scalar) -> Bool {
        bytes.indices.contains(index) && bytes[index] == UInt8(ascii: character)
    }

    private mutating func mark(_ range: Range<Int>) {
        for index in range { isSecret[index] = true }
    }

    private func ranges(from offset: Int) -> [Range<Int>] {
        isSecret.split(separator: false).map { (offset + $0.startIndex)..<(offset + $0.endIndex) }
    }

    private static func position(of word: String, in text: ArraySlice<UInt8>) -> Int? {
        let first = word.utf8.first
        return text.indices.first { text[$0] == first && text[$0...].starts(with: word.utf8) }
    }

    private static func isSecretName(_ name: ArraySlice<UInt8>) -> Bool {
        position(of: "passw", in: name) != nil || position(of: "secret", in: name) != nil
    }

    private static func isNamePart(_ byte: UInt8) -> Bool {
        TextScanner.isWordPart(byte) || byte == UInt8(ascii: "-") || byte == UInt8(ascii: ".")
    }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") }

    private static func lowered(_ byte: UInt8) -> UInt8 {
        byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z") ? byte | 0x20 : byte
    }
}
