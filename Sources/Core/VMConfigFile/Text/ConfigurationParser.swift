/// Converts a text to its assignments. It reads the grammar of xl.cfg and the Python literals of xm, and never evaluates code.
struct ConfigurationParser {
    let file: String
    var scanner: TextScanner
    var warnings = WarningCollector()
    /// The bytes of each assignment that was read, from the start of its key to the end of its value.
    private(set) var ranges: [Range<Int>] = []

    init(_ bytes: [UInt8], file: String) {
        self.file = file
        self.scanner = TextScanner(bytes)
    }

    /// Reads the whole text.
    mutating func parseAssignments() throws(DomainConfigurationError) -> [ConfigurationAssignment] {
        var assignments: [ConfigurationAssignment] = []
        while true {
            scanner.skipBlanks(acrossLines: true)
            if scanner.skip(";") { continue }
            if scanner.current == nil { return assignments }
            guard assignments.count < ConfigurationLimits.assignments else {
                throw refusal(
                    at: scanner.position, cause: "The file has more than \(ConfigurationLimits.assignments) settings.",
                    remedy: "Check that it defines only one virtual machine and does not repeat keys.")
            }
            assignments.append(try parseAssignment())
        }
    }

    private mutating func parseAssignment() throws(DomainConfigurationError) -> ConfigurationAssignment {
        let start = scanner
        guard let first = scanner.current, TextScanner.isWordStart(first) else {
            throw refuseUnexpected(remedy: "Write KEY = value. A key can have letters, digits and underscores.")
        }
        let key = scanner.take(while: TextScanner.isWordPart)
        guard key.utf8.count <= ConfigurationLimits.nameBytes else {
            throw refusal(
                at: start.position, cause: "The key is longer than \(ConfigurationLimits.nameBytes) characters.", remedy: "Shorten it.")
        }
        scanner.skipBlanks(acrossLines: false)
        let operation: ConfigurationAssignment.Operation
        if scanner.isAt("+") && scanner.peek(1) == UInt8(ascii: "=") {
            operation = .append
            scanner.advance(2)
        } else if scanner.isAt("=") && scanner.peek(1) != UInt8(ascii: "=") {
            operation = .set
            scanner.advance()
        } else {
            throw refuseStatement(startingWith: key, at: start)
        }
        scanner.skipBlanks(acrossLines: false)
        let value = try parseValue(depth: 0, isBracketed: false)
        ranges.append(start.index..<scanner.index)
        try expectEndOfStatement()
        return ConfigurationAssignment(key: key, operation: operation, value: value, at: start.position)
    }

    private mutating func expectEndOfStatement() throws(DomainConfigurationError) {
        scanner.skipBlanks(acrossLines: false)
        guard let byte = scanner.current, byte != UInt8(ascii: "\n") else { return }
        if scanner.skip(";") { return }
        throw refuseAfterValue(
            remedy: """
                If a second setting begins here, move it to its own line. If the value is a number, write digits only, such as `memory = \
                2048` for 2 GiB.
                """)
    }

    /// Reads one literal.
    ///
    /// - Parameters:
    ///   - depth: the number of open lists, dictionaries and parentheses around the literal.
    ///   - isBracketed: whether a line end inside the literal counts as a space.
    mutating func parseValue(depth: Int, isBracketed: Bool) throws(DomainConfigurationError) -> ConfigurationValue {
        let position = scanner.position
        guard let byte = scanner.current, byte != UInt8(ascii: "\n") else {
            throw refuseUnexpected(remedy: "Add the missing value: a number, a list or a quoted string.")
        }
        if stringPrefixLength() != nil { return try parseStrings(isBracketed: isBracketed) }
        switch byte {
        case UInt8(ascii: "["), UInt8(ascii: "{"), UInt8(ascii: "("):
            guard depth < ConfigurationLimits.nestingDepth else {
                throw refusal(
                    at: position, cause: "The brackets are nested more than \(ConfigurationLimits.nestingDepth) levels deep.",
                    remedy: "Use fewer nested lists.")
            }
            if byte == UInt8(ascii: "[") { return try parseList(depth: depth + 1) }
            return byte == UInt8(ascii: "{") ? try parseDictionary(depth: depth + 1) : try parseParentheses(depth: depth + 1)
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "+"): return try parseNumber()
        default:
            guard TextScanner.isWordStart(byte) else {
                throw refuseUnexpected(remedy: Self.literalRemedy)
            }
            return try parseWord()
        }
    }

    private mutating func parseWord() throws(DomainConfigurationError) -> ConfigurationValue {
        let start = scanner
        let content: ConfigurationValue.Content
        switch scanner.take(while: TextScanner.isWordPart) {
        case "True": content = .boolean(true)
        case "False": content = .boolean(false)
        case "None": content = .nothing
        default:
            scanner.rewind(to: start)
            throw refuseCode()
        }
        guard !scanner.isAt("."), !scanner.isAt("("), !scanner.isAt("[") else {
            scanner.rewind(to: start)
            throw refuseCode()
        }
        return ConfigurationValue(content, at: start.position)
    }

    private mutating func parseNumber() throws(DomainConfigurationError) -> ConfigurationValue {
        let position = scanner.position
        let start = scanner.index
        scanner.advance()
        _ = scanner.take { TextScanner.isWordPart($0) || $0 == UInt8(ascii: ".") }
        let literal = String(decoding: scanner.bytes[start..<scanner.index], as: UTF8.self)
        guard literal.utf8.count <= ConfigurationLimits.nameBytes else {
            throw refusal(
                at: position, cause: "The number is longer than \(ConfigurationLimits.nameBytes) characters.", remedy: "Shorten it.")
        }
        switch Numeral(literal) {
        case .integer(let value, let isOctal):
            if isOctal {
                warnings.add(
                    "The number \(DisplayText.quoted(literal)) has a leading zero, so it is octal and means \(value).", at: position)
            }
            return ConfigurationValue(.number(value), at: position)
        case .kept: return ConfigurationValue(.numeral(literal), at: position)
        case .malformed:
            let unit = literal.drop { $0.isNumber || $0 == "." }.lowercased()
            let hasUnit = ["k", "m", "g", "t"].contains { [$0, "\($0)b", "\($0)ib"].contains(unit) }
            throw refusal(
                at: position, cause: "The value \(DisplayText.quoted(literal)) is not a valid number.",
                remedy: hasUnit
                    ? "Write the number without a unit. Memory is in MiB, such as 4096."
                    : "If the value is text, put it in quotes. If it is a number, write only digits, without leading zeros.")
        }
    }
}
