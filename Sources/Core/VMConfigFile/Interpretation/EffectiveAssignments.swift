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
    private(set) var entries: [Entry] = []
    /// The position of each key in `entries`.
    private(set) var indexByKey: [String: Int] = [:]

    /// Reads every assignment once, and joins lists once per key. So the time stays linear for a text that has only `+=`.
    init(
        _ assignments: [ConfigurationAssignment], file: String, warnings: inout WarningCollector
    ) throws(DomainConfigurationError) {
        entries.reserveCapacity(assignments.count)
        indexByKey.reserveCapacity(assignments.count)
        var appended: [Int: [ConfigurationAssignment]] = [:]
        for assignment in assignments {
            let entry = Entry(key: assignment.key, position: assignment.position, value: assignment.value)
            guard let index = indexByKey[assignment.key] else {
                indexByKey[assignment.key] = entries.count
                entries.append(entry)
                continue
            }
            if assignment.operation == .append {
                appended[index, default: []].append(assignment)
                continue
            }
            let earlier = appended.removeValue(forKey: index)?.last?.position ?? entries[index].position
            warnings.add(
                "The key `\(assignment.key)` is set again. This value replaces the one in line \(earlier.line).", at: assignment.position)
            entries[index] = entry
        }
        for (index, more) in appended.sorted(by: { $0.key < $1.key }) {
            let first = entries[index]
            let parts = [ConfigurationAssignment(key: first.key, operation: .set, value: first.value, at: first.position)] + more
            let value = try Self.join(parts, startingWith: first.value, file: file)
            entries[index] = Entry(key: first.key, position: first.position, value: value)
        }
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
