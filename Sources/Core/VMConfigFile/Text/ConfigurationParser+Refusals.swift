extension ConfigurationParser {
    func refusal(at position: SourcePosition, cause: String, cure: String) -> DomainConfigurationError {
        DomainConfigurationError(file: file, at: position, cause: cause, cure: cure)
    }

    /// Refuses the text at the scanner's position, which the grammar does not allow there.
    func refuseUnexpected(cure: String) -> DomainConfigurationError {
        let cause: String
        switch scanner.current {
        case nil: cause = "The file ends too early."
        case UInt8(ascii: "\n"): cause = "The line ends too early."
        default: cause = "The character \(DisplayText.quoted(characterHere())) is not allowed here."
        }
        return refusal(at: scanner.position, cause: cause, cure: cure)
    }

    private func characterHere() -> String {
        let end = min(scanner.index + 4, scanner.bytes.count)
        let text = String(decoding: scanner.bytes[scanner.index..<end], as: UTF8.self)
        return text.unicodeScalars.first.map { String(Character($0)) } ?? ""
    }

    /// Refuses a value that is a call, an attribute, a subscript or a name.
    mutating func refuseCode(isValue: Bool = true) -> DomainConfigurationError {
        let position = scanner.position
        if scanner.isAt("f") || scanner.isAt("F"), let quote = scanner.peek(1), quote == UInt8(ascii: "'") || quote == UInt8(ascii: "\"") {
            return refuse(code: "the formatted string f'...'", at: position)
        }
        let name = scanner.take { TextScanner.isWordPart($0) || $0 == UInt8(ascii: ".") }
        let shown = String(name.prefix(ConfigurationLimits.quotedScalars))
        scanner.skipBlanks(acrossLines: false)
        if scanner.isAt("(") { return refuse(code: "the call \(shown)(...)", at: position) }
        if scanner.isAt("[") { return refuse(code: "the expression \(shown)[...]", at: position) }
        if name.contains(".") {
            guard isValue else { return refuse(code: "the expression \(shown)", at: position) }
            return refusal(at: position, cause: "The value \(shown) is not in quotes.", cure: "If it is text, put quotes around it.")
        }
        if name == "lambda" || name == "not" {
            return refuse(code: "the Python keyword `\(shown)`", at: position)
        }
        return refusal(at: position, cause: "The word \(shown) is not in quotes.", cure: "Put quotes around it.")
    }

    static let literalCure = "The value must be a number, a list or a quoted string."
    private static let statementCure = "Write only lines of the form KEY = value."

    private func refuse(
        code: String, at position: SourcePosition, cure: String = ConfigurationParser.literalCure
    ) -> DomainConfigurationError {
        refusal(at: position, cause: "A vm.cfg cannot contain code, such as \(code).", cure: cure)
    }

    /// Refuses a statement that assigns nothing.
    func refuseStatement(startingWith word: String, at start: TextScanner) -> DomainConfigurationError {
        let shown = String(word.prefix(ConfigurationLimits.quotedScalars))
        if Self.statementWords.contains(word) && !scanner.isAt("=") && !scanner.isAt("+") {
            return refuse(code: "the Python statement `\(shown)`", at: start.position, cure: Self.statementCure)
        }
        switch scanner.current {
        case UInt8(ascii: "("), UInt8(ascii: "."), UInt8(ascii: "["):
            var code = self
            code.scanner = start
            let refused = code.refuseCode(isValue: false)
            return refusal(at: start.position, cause: refused.cause, cure: Self.statementCure)
        case UInt8(ascii: "="):
            return refusal(at: scanner.position, cause: "The key `\(shown)` is followed by \"==\".", cure: "Write only one \"=\".")
        default:
            return refusal(at: scanner.position, cause: "The \"=\" after the key `\(shown)` is missing.", cure: "Write KEY = value.")
        }
    }

    private static let statementWords: Set<String> = [
        "import", "from", "def", "class", "if", "elif", "else", "for", "while", "try", "except", "finally", "with", "return", "del",
        "global", "assert", "raise", "print", "exec", "pass",
    ]

    /// Refuses the text after a complete value: an operator of an expression, or a typing mistake.
    func refuseAfterValue(cure: String) -> DomainConfigurationError {
        guard let byte = scanner.current else { return refuseUnexpected(cure: cure) }
        if Self.operators.contains(byte) {
            return refuse(code: "the operator \(DisplayText.quoted(characterHere()))", at: scanner.position)
        }
        guard TextScanner.isWordStart(byte) else { return refuseUnexpected(cure: cure) }
        var copy = scanner
        let word = copy.take(while: TextScanner.isWordPart)
        let shown = String(word.prefix(ConfigurationLimits.quotedScalars))
        if ["if", "for", "and", "or", "in", "is", "not"].contains(word) {
            return refuse(code: "the Python keyword `\(shown)`", at: scanner.position)
        }
        return refusal(at: scanner.position, cause: "The word \"\(shown)\" is unexpected here.", cure: cure)
    }

    private static let operators = Set("+-*/%.([<>&|^@?!~".utf8)
}
