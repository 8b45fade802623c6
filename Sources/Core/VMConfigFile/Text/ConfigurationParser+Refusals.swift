extension ConfigurationParser {
    func refusal(at position: SourcePosition, cause: String, remedy: String) -> DomainConfigurationError {
        DomainConfigurationError(file: file, at: position, cause: cause, remedy: remedy)
    }

    /// Refuses the text at the scanner's position, which the grammar does not allow there.
    func refuseUnexpected(remedy: String) -> DomainConfigurationError {
        let cause: String
        switch scanner.current {
        case nil: cause = "The file ends too early."
        case UInt8(ascii: "\n"): cause = "The line ends too early."
        default: cause = "The character \(DisplayText.quoted(characterHere())) is not allowed here."
        }
        return refusal(at: scanner.position, cause: cause, remedy: remedy)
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
            return refusal(at: position, cause: "The value \(shown) is not in quotes.", remedy: "If it is text, put quotes around it.")
        }
        if name == "lambda" || name == "not" {
            return refuse(code: "the Python keyword `\(shown)`", at: position)
        }
        return refusal(at: position, cause: "The word \(shown) is not in quotes.", remedy: "Put quotes around it.")
    }

    static let literalRemedy = "The value must be a number, a list or a quoted string."
    private static let statementRemedy = "Write only lines of the form KEY = value."

    private func refuse(
        code: String, at position: SourcePosition, remedy: String = ConfigurationParser.literalRemedy
    ) -> DomainConfigurationError {
        refusal(at: position, cause: "A vm.cfg cannot contain code, such as \(code).", remedy: remedy)
    }

    /// Refuses a statement that assigns nothing.
    func refuseStatement(startingWith word: String, at start: TextScanner) -> DomainConfigurationError {
        let shown = String(word.prefix(ConfigurationLimits.quotedScalars))
        if Self.statementWords.contains(word) && !scanner.isAt("=") && !scanner.isAt("+") {
            return refuse(code: "the Python statement `\(shown)`", at: start.position, remedy: Self.statementRemedy)
        }
        switch scanner.current {
        case UInt8(ascii: "("), UInt8(ascii: "."), UInt8(ascii: "["):
            var code = self
            code.scanner = start
            let refused = code.refuseCode(isValue: false)
            return refusal(at: start.position, cause: refused.cause, remedy: Self.statementRemedy)
        case UInt8(ascii: "="):
            return refusal(at: scanner.position, cause: "The key `\(shown)` is followed by \"==\".", remedy: "Write only one \"=\".")
        default:
            return refusal(at: scanner.position, cause: "The \"=\" after the key `\(shown)` is missing.", remedy: "Write KEY = value.")
        }
    }

    private static let statementWords: Set<String> = [
        "import", "from", "def", "class", "if", "elif", "else", "for", "while", "try", "except", "finally", "with", "return", "del",
        "global", "assert", "raise", "print", "exec", "pass",
    ]

    /// Refuses the text after a complete value: an operator of an expression, or a typing mistake.
    func refuseAfterValue(remedy: String) -> DomainConfigurationError {
        guard let byte = scanner.current else { return refuseUnexpected(remedy: remedy) }
        if Self.operators.contains(byte) {
            return refuse(code: "the operator \(DisplayText.quoted(characterHere()))", at: scanner.position)
        }
        guard TextScanner.isWordStart(byte) else { return refuseUnexpected(remedy: remedy) }
        var copy = scanner
        let word = copy.take(while: TextScanner.isWordPart)
        let shown = String(word.prefix(ConfigurationLimits.quotedScalars))
        if ["if", "for", "and", "or", "in", "is", "not"].contains(word) {
            return refuse(code: "the Python keyword `\(shown)`", at: scanner.position)
        }
        return refusal(at: scanner.position, cause: "The word \"\(shown)\" is unexpected here.", remedy: remedy)
    }

    private static let operators = Set("+-*/%.([<>&|^@?!~".utf8)
}
