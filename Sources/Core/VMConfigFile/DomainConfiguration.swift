/// A domain's configuration: the assignments as given, their meaning, and warnings for the operator.
package struct DomainConfiguration: Hashable, Sendable {
    /// The file's name as the caller gave it.
    package let file: String
    /// The text that was read.
    package let text: String
    /// Every assignment in the order of the text, including those that a later one replaced.
    package let assignments: [ConfigurationAssignment]
    /// The bytes of each assignment in `text`, from the start of its key to the end of its value.
    let ranges: [Range<Int>]
    /// The meaning of the assignments.
    package let settings: DomainSettings
    /// Warnings about accepted parts that an operator should check, in the order of the text.
    package private(set) var warnings: [ConfigurationWarning]

    /// The keys that neither xl, xm nor Oracle's tools know, in the order of the text. They have no effect.
    package var unknownKeys: [String] { settings.others.map(\.key).filter { KnownKey.named($0) == nil } }

    /// The keys that an unknown one may have been meant to be.
    package var likelyKeys: Set<String> { Set(assignments.map(\.key)).subtracting(unknownKeys).union(KnownKey.names) }

    /// Returns the same configuration with more warnings, for example from a hypervisor. At most ``ConfigurationLimits/warnings`` of them
    /// are listed. The rest are counted.
    ///
    /// If both report the same unused key, only one of the two warnings is kept. The warning of the hypervisor is more exact. But only the
    /// parser knows the keys of other programs, so its warning is kept for them.
    package func adding(_ more: [ConfigurationWarning]) -> DomainConfiguration {
        let repeated = Set(warnings.compactMap(\.unusedKey)).intersection(more.compactMap(\.unusedKey))
        let foreign = repeated.filter { KnownKey.isForeign($0) }
        var collector = WarningCollector()
        for warning in more where !foreign.contains(warning.unusedKey ?? "") {
            collector.add(
                warning.message, at: SourcePosition(line: warning.line, column: warning.column), unusedKey: warning.unusedKey)
        }
        let known = repeated.subtracting(foreign)
        let own = warnings.filter { !known.contains($0.unusedKey ?? "") }
        let all = (own + collector.inOrder()).enumerated().sorted { left, right in
            (left.element.line, left.element.column, left.offset) < (right.element.line, right.element.column, right.offset)
        }
        var result = self
        result.warnings = all.map(\.element)
        return result
    }
}

/// Reads the text of a vm.cfg (xm, Oracle) or xl.cfg.
package enum DomainConfigurationText {
    /// Reads `text` in time proportional to its length.
    ///
    /// - Parameter file: the file's name in messages.
    /// - Throws: the first mistake, with its position.
    package static func parse(_ text: String, file: String) throws(DomainConfigurationError) -> DomainConfiguration {
        let isTooLong = text.utf8.count > ConfigurationLimits.textBytes
        return try parse(bytes: isTooLong ? Array(text.utf8.prefix(ConfigurationLimits.textBytes + 1)) : Array(text.utf8), file: file)
    }

    /// Reads the bytes of a file, which must be UTF-8.
    ///
    /// - Parameter file: the file's name in messages.
    /// - Throws: the first mistake, with its position.
    package static func parse(bytes: [UInt8], file: String) throws(DomainConfigurationError) -> DomainConfiguration {
        let start = SourcePosition(line: 1, column: 1)
        guard bytes.count <= ConfigurationLimits.textBytes else {
            throw DomainConfigurationError(
                file: file, at: start, cause: "The file is larger than \(ConfigurationLimits.textBytes >> 20) MiB.",
                remedy: "Check that you chose the right file, or shorten it.")
        }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw DomainConfigurationError(
                file: file, at: positionOfInvalidByte(in: bytes), cause: "The file is not in UTF-8.",
                remedy: "Convert it, for example with `iconv -f LATIN1 -t UTF-8`.")
        }
        var parser = ConfigurationParser(bytes, file: file)
        let assignments = try parser.parseAssignments()
        var interpreter = DomainInterpreter(file: file, end: parser.scanner.position, warnings: parser.warnings)
        let settings = try interpreter.interpret(assignments)
        return DomainConfiguration(
            file: file, text: text, assignments: assignments, ranges: parser.ranges, settings: settings,
            warnings: interpreter.warnings.inOrder())
    }

    /// Returns the number of steps over bytes that the grammar needs to read or refuse `bytes`. This cost is the same on every machine.
    package static func steps(toRead bytes: [UInt8]) -> Int {
        var parser = ConfigurationParser(bytes, file: "")
        do {
            _ = try parser.parseAssignments()
        } catch {
            // A refusal has a cost too.
            return parser.scanner.steps
        }
        return parser.scanner.steps
    }

    private static func positionOfInvalidByte(in bytes: [UInt8]) -> SourcePosition {
        var scanner = TextScanner(bytes)
        var parser = Unicode.UTF8.ForwardParser()
        var iterator = bytes[scanner.index...].makeIterator()
        while true {
            switch parser.parseScalar(from: &iterator) {
            case .valid(let scalar): scanner.advance(scalar.count)
            case .emptyInput, .error: return scanner.position
            }
        }
    }
}
