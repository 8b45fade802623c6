/// Interprets assignments: it takes each key once, checks it and puts it into its field.
struct DomainInterpreter {
    let file: String
    /// The end of the text. A missing key is reported there.
    let end: SourcePosition
    var warnings: WarningCollector
    private var entries: [EffectiveAssignments.Entry] = []
    private var indexByKey: [String: Int] = [:]
    /// For each entry, whether a field has taken it.
    private var isTaken: [Bool] = []

    init(file: String, end: SourcePosition, warnings: WarningCollector) {
        self.file = file
        self.end = end
        self.warnings = warnings
    }

    /// Interprets all of a text's assignments.
    mutating func interpret(_ assignments: [ConfigurationAssignment]) throws(DomainConfigurationError) -> DomainSettings {
        let effective = try EffectiveAssignments(assignments, file: file, warnings: &warnings)
        (entries, indexByKey) = (effective.entries, effective.indexByKey)
        isTaken = Array(repeating: false, count: entries.count)
        var settings = DomainSettings(name: try readName())
        settings.uuid = try readUUID()
        settings.domainType = try readDomainType()
        let memory = try readMemory()
        settings.memoryMebibytes = memory.start
        settings.maximumMemoryMebibytes = memory.maximum
        let processors = try readVirtualCPUs(settings.domainType)
        settings.virtualCPUs = processors.start
        settings.maximumVirtualCPUs = processors.maximum
        settings.kernel = try text("kernel")?.value
        settings.ramdisk = try text("ramdisk")?.value
        try readCommandLine(into: &settings)
        settings.bootloader = try text("bootloader")?.value
        settings.boot = try readBoot(settings.domainType)
        settings.actions = try readActions()
        settings.disks = try readDisks()
        settings.interfaces = try readInterfaces()
        settings.oracle = try readOracle(settings.domainType)
        settings.others = readOthers()
        settings.keyOrder = keyOrder(of: settings)
        return settings
    }

    /// Returns the keys of the canonical text: the given ones that have a value, then those that each text has.
    private func keyOrder(of settings: DomainSettings) -> [String] {
        var keys: [String] = []
        keys.reserveCapacity(entries.count + 3)
        for entry in entries {
            switch entry.key {
            // A deprecated key keeps its position, but gets the name that replaced it.
            case "builder", "type": if !keys.contains("type") { keys.append("type") }
            // These keys have a default, so they have a value also after `None`.
            case "memory", "maxmem", "vcpus", "maxvcpus", "disk", "vif": keys.append(entry.key)
            case "OVM_high_availability": if settings.oracle.highAvailability != nil { keys.append(entry.key) }
            default: if entry.value.content != .nothing { keys.append(entry.key) }
            }
        }
        for key in ["type", "memory", "vcpus"] where !keys.contains(key) { keys.append(key) }
        return keys
    }

    /// The entries that no field took, in order.
    var untaken: [EffectiveAssignments.Entry] { entries.indices.filter { !isTaken[$0] }.map { entries[$0] } }

    /// Marks `key` as taken without reading its value.
    mutating func drop(_ key: String) { if let index = indexByKey[key] { isTaken[index] = true } }
}

extension DomainInterpreter {
    /// A value and its position.
    struct Located<Value> {
        let value: Value
        let position: SourcePosition
    }

    /// Returns the entry of `key`. Nil if the key is missing or `None`.
    ///
    /// An xm file is Python, where `None` means that a key is not given. xl has no such value, so every field treats the key as missing.
    /// The key is not marked as taken. So ``readOthers()`` finds it, leaves it out and adds a warning.
    mutating func take(_ key: String) -> EffectiveAssignments.Entry? {
        guard let index = indexByKey[key] else { return nil }
        if case .nothing = entries[index].value.content { return nil }
        isTaken[index] = true
        return entries[index]
    }

    /// Returns the string of `key`. A number gives its digits. An empty string counts as missing, and the key stays among those without a
    /// field.
    mutating func text(_ key: String) throws(DomainConfigurationError) -> Located<String>? {
        guard indexByKey[key] != nil, emptyText(key) == nil, let entry = take(key) else { return nil }
        switch entry.value.content {
        case .text(let text): return Located(value: text, position: entry.value.position)
        case .number(let number): return Located(value: String(number), position: entry.value.position)
        case .numeral(let digits): return Located(value: digits, position: entry.value.position)
        case .boolean, .nothing, .list, .dictionary:
            throw refusal(
                at: entry.value.position, cause: "The key `\(key)` cannot be \(Self.shape(of: entry.value)).",
                remedy: "Write a string in quotes.")
        }
    }

    /// Returns the position of the value of `key` if it is an empty string.
    func emptyText(_ key: String) -> SourcePosition? {
        guard let index = indexByKey[key], case .text("") = entries[index].value.content else { return nil }
        return entries[index].value.position
    }

    /// Returns the whole number of `key`, quoted or not.
    mutating func number(
        _ key: String, _ range: ClosedRange<Int>, unit: String
    ) throws(DomainConfigurationError) -> Located<Int>? {
        guard let entry = take(key) else { return nil }
        var remedy: String { "Write a whole number\(unit) from \(range.lowerBound) to \(range.upperBound)." }
        let position = entry.value.position
        switch Self.numeral(of: entry.value) {
        case .integer(let number, let isOctal):
            guard range.contains(number) else {
                throw refusal(at: position, cause: "The key `\(key)` cannot be \(number).", remedy: remedy)
            }
            if isOctal { warnings.add("The value of `\(key)` has a leading zero, so it is octal and means \(number).", at: position) }
            return Located(value: number, position: position)
        case .kept, .malformed:
            throw refusal(at: position, cause: "The key `\(key)` cannot be \(Self.shown(entry.value)).", remedy: remedy)
        }
    }

    static func numeral(of value: ConfigurationValue) -> Numeral {
        switch value.content {
        case .number(let number): .integer(number, isOctal: false)
        case .text(let text): Numeral(text[...].trimmed)
        case .numeral: .kept
        case .boolean, .nothing, .list, .dictionary: .malformed
        }
    }

    static func shape(of value: ConfigurationValue) -> String {
        switch value.content {
        case .text: "a string"
        case .number, .numeral: "a number"
        case .boolean: "True or False"
        case .nothing: "None"
        case .list: "a list"
        case .dictionary: "a dictionary"
        }
    }

    static func shown(_ value: ConfigurationValue) -> String {
        switch value.content {
        case .text(let text): DisplayText.quoted(text)
        case .number(let number): String(number)
        case .numeral(let digits): digits.utf8.count <= ConfigurationLimits.quotedScalars ? digits : "\(digits.prefix(20))..."
        case .boolean(let isTrue): isTrue ? "True" : "False"
        case .nothing, .list, .dictionary: shape(of: value)
        }
    }

    func refusal(at position: SourcePosition, cause: String, remedy: String) -> DomainConfigurationError {
        DomainConfigurationError(file: file, at: position, cause: cause, remedy: remedy)
    }
}
