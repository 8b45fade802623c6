/// A part of a configuration that was accepted, but that an operator should check.
package struct ConfigurationWarning: Hashable, Sendable {
    /// The line, counted from 1.
    package let line: Int
    /// The column, counted from 1 in Unicode scalars.
    package let column: Int
    /// The finding and its effect, in one or two sentences.
    package let message: String
    /// The key, if the warning reports that its value is not used as given. The parser and a hypervisor can both report this.
    package let unusedKey: String?

    package init(line: Int, column: Int, message: String, unusedKey: String? = nil) {
        self.line = line
        self.column = column
        self.message = message
        self.unusedKey = unusedKey
    }
}

/// Collects warnings up to a limit and counts the rest, because a hostile text could cause one for every other byte.
struct WarningCollector {
    private var warnings: [ConfigurationWarning] = []
    private var omitted = 0

    mutating func add(_ message: @autoclosure () -> String, at position: SourcePosition, unusedKey: String? = nil) {
        guard warnings.count < ConfigurationLimits.warnings else {
            omitted += 1
            return
        }
        warnings.append(
            ConfigurationWarning(line: position.line, column: position.column, message: message(), unusedKey: unusedKey))
    }

    /// Returns all warnings in the order of the text. Warnings about the same position keep the order in which they were found.
    func inOrder() -> [ConfigurationWarning] {
        guard !warnings.isEmpty else { return [] }
        // The index makes the order total, so the sort does not have to be stable.
        var sorted = warnings.enumerated().sorted { left, right in
            (left.element.line, left.element.column, left.offset) < (right.element.line, right.element.column, right.offset)
        }.map(\.element)
        if omitted > 0, let last = sorted.last {
            let message = "\(omitted) more warnings are not listed."
            sorted.append(ConfigurationWarning(line: last.line, column: last.column, message: message))
        }
        return sorted
    }
}
