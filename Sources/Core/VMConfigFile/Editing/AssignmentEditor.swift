/// Replaces assignments by the byte ranges that the parser found.
///
/// Only the parser knows where a string or a comment ends. An editor of lines can move the end of a string, so that a comment of a user
/// becomes settings that nobody has reviewed.
struct AssignmentEditor {
    private static let file = "vm.cfg"

    private let bytes: [UInt8]
    private let assignments: [ConfigurationAssignment]
    private let ranges: [Range<Int>]

    init(_ configuration: DomainConfiguration) {
        bytes = Array(configuration.text.utf8)
        assignments = configuration.assignments
        ranges = configuration.ranges
    }

    /// Returns the edited text. Of several edits of one key, the last one counts.
    ///
    /// - Parameter removed: the keys that lose all their assignments.
    func applying(_ edits: [ValueEdit], removing removed: Set<String> = []) throws(DomainConfigurationError) -> String {
        var pending = Dictionary(edits.map { ($0.key, $0) }) { $1 }
        let last = Dictionary(assignments.enumerated().map { ($1.key, $0) }) { $1 }
        var expected = assignments
        var result: [UInt8] = []
        var copied = 0
        for (index, assignment) in assignments.enumerated() {
            if removed.contains(assignment.key) {
                result += bytes[copied..<ranges[index].lowerBound]
                copied = end(ofRemoved: ranges[index], isFirstInLine: result.isEmpty || result.last == UInt8(ascii: "\n"))
                continue
            }
            guard last[assignment.key] == index, assignment.operation == .set, let edit = pending.removeValue(forKey: assignment.key)
            else { continue }
            result += bytes[copied..<ranges[index].lowerBound]
            result += edit.text.utf8
            copied = ranges[index].upperBound
            expected[index] = edit.assignment
        }
        result += bytes[copied...]
        expected.removeAll { removed.contains($0.key) }
        for key in edits.map(\.key) {
            guard let edit = pending.removeValue(forKey: key) else { continue }
            Self.endLine(&result)
            result += "\(edit.text)\n".utf8
            expected.append(edit.assignment)
        }
        try Self.check(result, has: expected)
        return String(decoding: result, as: UTF8.self)
    }

    /// The position after an assignment and its semicolon. An assignment that is alone in its line takes the line end along.
    private func end(ofRemoved range: Range<Int>, isFirstInLine: Bool) -> Int {
        let rest = bytes[range.upperBound...].drop { " \t;".utf8.contains($0) }
        let lineEnd = ["\n", "\r\n"].first { isFirstInLine && rest.starts(with: $0.utf8) }
        return rest.startIndex + (lineEnd?.utf8.count ?? 0)
    }

    private static func endLine(_ bytes: inout [UInt8]) {
        // A backslash before the last line end would join the next line to the last one.
        let isContinued = bytes.suffix(2).elementsEqual("\\\n".utf8) || bytes.suffix(3).elementsEqual("\\\r\n".utf8)
        if bytes.last != UInt8(ascii: "\n") || isContinued { bytes.append(UInt8(ascii: "\n")) }
    }

    /// Reads the new text back. The settings follow from the assignments alone, so equal assignments prove that nothing else has changed.
    private static func check(_ text: [UInt8], has expected: [ConfigurationAssignment]) throws(DomainConfigurationError) {
        var parser = ConfigurationParser(text, file: file)
        let isSame = try parser.parseAssignments().elementsEqual(expected) {
            $0.key == $1.key && $0.operation == $1.operation && $0.value.isSame(as: $1.value)
        }
        guard !isSame else { return }
        throw DomainConfigurationError(
            file: file, at: .start, cause: "The edit was refused, because it would also change other settings.",
            remedy: "Report this as a bug in ovm.")
    }
}

extension SourcePosition {
    fileprivate static let start = SourcePosition(line: 1, column: 1)
}

extension ValueEdit {
    fileprivate var text: String { "\(key) = \(value.canonicalText(for: .pool, indent: nil))" }

    fileprivate var assignment: ConfigurationAssignment {
        ConfigurationAssignment(key: key, operation: .set, value: ConfigurationValue(value), at: .start)
    }
}

extension ConfigurationValue {
    fileprivate init(_ value: SettingValue) {
        switch value {
        case .text(let text): self.init(.text(text), at: .start)
        case .number(let number): self.init(.number(number), at: .start)
        case .list(let elements): self.init(.list(elements.map { ConfigurationValue($0) }), at: .start)
        }
    }

    /// Whether both are the same literal, wherever they are in their texts.
    fileprivate func isSame(as other: ConfigurationValue) -> Bool {
        switch (content, other.content) {
        case (.list(let left), .list(let right)): left.elementsEqual(right) { $0.isSame(as: $1) }
        case (.dictionary(let left), .dictionary(let right)):
            left.elementsEqual(right) { $0.key == $1.key && $0.value.isSame(as: $1.value) }
        default: content == other.content
        }
    }
}
