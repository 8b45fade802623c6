/// The words of one message, parsed. DESIGN.md describes the notation.
struct Template: Sendable {
    enum Test: Sendable {
        /// The argument is there, and is not zero.
        case isSet
        case equals(String)
        /// For a list, its length counts.
        case exceeds(Int64)
    }

    enum Part: Sendable {
        case words(String)
        case argument(String, [ArgumentFormat])
        case choice(String, Test, then: [Part], otherwise: [Part])
        case voices(commandLine: [Part], plain: [Part])
        case beginRemedy
        case action([Part], target: [Part])
    }

    let parts: [Part]

    /// - Precondition: the text follows the notation. The tests parse each template.
    init(_ text: String) {
        var parser = Parser(whole: text, rest: text.utf8[...])
        parts = parser.parts(until: "")
    }

    private struct Parser {
        let whole: String
        var rest: Substring.UTF8View

        mutating func parts(until ends: String) -> [Part] {
            var parts: [Part] = []
            while let next = rest.first, !ends.utf8.contains(next) {
                if take("=> ") {
                    parts.append(.beginRemedy)
                } else if take("{@") {
                    parts.append(.action(self.parts(until: " }"), target: take(" ") ? self.parts(until: "}") : []))
                    expect("}")
                } else if take("{") {
                    parts.append(argument())
                    expect("}")
                } else if take("[") {
                    parts.append(.voices(commandLine: self.parts(until: "|]"), plain: take("|") ? self.parts(until: "]") : []))
                    expect("]")
                } else {
                    parts.append(.words(take("=") ? "=" : text(until: "{[=" + ends)))
                }
            }
            return parts
        }

        private mutating func argument() -> Part {
            let name = text(until: ":?=>}")
            var formats: [ArgumentFormat] = []
            while take(":") {
                guard let format = ArgumentFormat(text(until: ":}")) else { preconditionFailure("unknown format in \(whole)") }
                formats.append(format)
            }
            var test = Test.isSet
            if take("=") { test = .equals(text(until: "?")) }
            if take(">") { test = .exceeds(Int64(text(until: "?")) ?? 0) }
            guard take("?") else { return .argument(name, formats) }
            return .choice(name, test, then: parts(until: "|}"), otherwise: take("|") ? parts(until: "}") : [])
        }

        private mutating func text(until ends: String) -> String {
            let found = rest.prefix { !ends.utf8.contains($0) }
            rest = rest[found.endIndex...]
            return String(decoding: found, as: UTF8.self)
        }

        private mutating func take(_ mark: String) -> Bool {
            guard rest.starts(with: mark.utf8) else { return false }
            rest = rest.dropFirst(mark.utf8.count)
            return true
        }

        private mutating func expect(_ mark: String) {
            guard take(mark) else { preconditionFailure("\(mark) is missing in \(whole)") }
        }
    }
}

extension Template {
    private static let opening = " (`ovm "
    private static let closing = "`)"

    /// The only notation of a foreign text is a command in parentheses. The remedy begins with the sentence of the first command.
    static func parts(ofForeign text: String) -> [Part] {
        guard let first = text.firstRange(of: opening), let start = text[..<first.lowerBound].ranges(of: ". ").last?.upperBound else {
            return [.words(text)]
        }
        return [.words(String(text[..<start]))] + parts(ofForeignRemedy: text[start...])
    }

    static func parts(ofForeignRemedy text: Substring) -> [Part] {
        var found: [Part] = [.beginRemedy]
        var rest = text
        while let begin = rest.firstRange(of: opening)?.lowerBound, let end = rest[begin...].firstRange(of: closing)?.upperBound {
            found.append(.words(String(rest[..<begin])))
            found.append(.voices(commandLine: [.words(String(rest[begin..<end]))], plain: []))
            rest = rest[end...]
        }
        return found + [.words(String(rest))]
    }
}
