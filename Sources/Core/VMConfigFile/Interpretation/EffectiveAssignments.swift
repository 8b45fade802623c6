/// The final value of each key: the last `=` and every `+=` after it.
struct EffectiveAssignments {
    /// One key's final value.
    struct Entry {
        let key: String
        /// The position of the last `=` for the key.
        let position: SourcePosition
        let value: ConfigurationValue
    }

    /// In the order in which the keys first appear.
    let entries: [Entry]

    /// Reads every assignment once, and joins lists once per key. So the time stays linear for a text that has only `+=`.
    init(
        _ assignments: [ConfigurationAssignment], file: String, warnings: inout WarningCollector
    ) throws(DomainConfigurationError) {
        var order: [String] = []
        var partsByKey: [String: [ConfigurationAssignment]] = [:]
        for assignment in assignments {
            let earlier = partsByKey[assignment.key]?.last
            if earlier == nil { order.append(assignment.key) }
            if assignment.operation == .append, earlier != nil {
                partsByKey[assignment.key]?.append(assignment)
                continue
            }
            if let earlier {
                warnings.add(
                    "The key `\(assignment.key)` is set again. This value replaces the one in line \(earlier.position.line).",
                    at: assignment.position)
            }
            partsByKey[assignment.key] = [assignment]
        }
        var entries: [Entry] = []
        for key in order {
            guard let parts = partsByKey[key], let first = parts.first else { continue }
            let value = parts.count == 1 ? first.value : try Self.join(parts, startingWith: first.value, file: file)
            entries.append(Entry(key: key, position: first.position, value: value))
        }
        self.entries = entries
    }

    private static func join(
        _ parts: [ConfigurationAssignment], startingWith first: ConfigurationValue, file: String
    ) throws(DomainConfigurationError) -> ConfigurationValue {
        var elements: [ConfigurationValue] = []
        var text = ""
        // If `+=` follows a number, the second part is the mistake. So the first part is not checked here.
        for (index, part) in parts.enumerated() {
            switch (first.content, part.value.content) {
            case (.list, .list(let more)): elements += more
            case (.text, .text(let more)): text += more
            case _ where index == 0: continue
            default:
                throw DomainConfigurationError(
                    file: file, at: part.value.position, cause: "This value cannot be appended to `\(part.key)`.",
                    remedy: "Use += only between two lists or two strings.")
            }
            guard elements.count <= ConfigurationLimits.listElements, text.utf8.count <= ConfigurationLimits.stringBytes else {
                let cause =
                    elements.isEmpty
                    ? "This line makes the value of `\(part.key)` longer than \(ConfigurationLimits.stringBytes) bytes."
                    : "With this line, the list `\(part.key)` has more than \(ConfigurationLimits.listElements) entries."
                throw DomainConfigurationError(file: file, at: part.position, cause: cause, remedy: "Shorten it.")
            }
        }
        if case .list = first.content { return ConfigurationValue(.list(elements), at: first.position) }
        return ConfigurationValue(.text(text), at: first.position)
    }
}
