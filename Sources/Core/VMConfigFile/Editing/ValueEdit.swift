import PoolModel

/// A new value for one key of a configuration.
package struct ValueEdit: Hashable, Sendable {
    package let key: String
    package let value: SettingValue

    package init(_ key: String, _ value: SettingValue) {
        self.key = key
        self.value = value
    }
}

/// The values of a virtual machine that the pool keeps beside its configuration text. They count, whatever the text says.
package struct KeptValues: Hashable, Sendable {
    /// In the 8-4-4-4-12 form, in lower case. Nil leaves the UUID as the text has it.
    package let uuid: String?
    package let memoryMebibytes: Int
    package let maximumMemoryMebibytes: Int
    package let virtualCPUs: Int
    package let maximumVirtualCPUs: Int
    /// The MAC addresses of the interfaces, by position.
    package var addresses: [UInt64?] = []

    package init(uuid: String?, memoryMebibytes: Int, maximumMemoryMebibytes: Int, virtualCPUs: Int, maximumVirtualCPUs: Int) {
        self.uuid = uuid
        self.memoryMebibytes = memoryMebibytes
        self.maximumMemoryMebibytes = maximumMemoryMebibytes
        self.virtualCPUs = virtualCPUs
        self.maximumVirtualCPUs = maximumVirtualCPUs
    }
}

extension DomainConfiguration {
    /// Returns the text with other values for some keys. All other assignments and the comments between them stay.
    ///
    /// If the last assignment of a key is `=`, it gets the new value. Otherwise a line is added at the end, because the last assignment
    /// counts. The caller must still read the result, because a new value may not fit the others.
    ///
    /// - Throws: a refusal if the result would differ in anything but the edited keys.
    package func setting(_ edits: [ValueEdit], removing keys: Set<String> = []) throws(DomainConfigurationError) -> String {
        edits.isEmpty && keys.isEmpty ? text : try AssignmentEditor(self).applying(edits, removing: keys)
    }

    /// Returns the text with other settings. The assignments of all keys that keep their values stay, and so do the comments between them.
    package func text(with wanted: DomainSettings) throws(DomainConfigurationError) -> String {
        var former = Dictionary(settings.keyedValues(for: .pool).map { ($0.key, $0.value) }) { $1 }
        let edits = wanted.keyedValues(for: .pool).filter { former.removeValue(forKey: $0.key) != $0.value }
        return try AssignmentEditor(self).applying(edits.map { ValueEdit($0.key, $0.value) }, removing: Set(former.keys))
    }

    /// Returns the edits that write the values which the pool keeps beside the text. None if the text has them all.
    package func edits(for kept: KeptValues) -> [ValueEdit] {
        var edits: [ValueEdit] = []
        if let uuid = kept.uuid, settings.uuid != uuid { edits.append(ValueEdit("uuid", .text(uuid))) }
        let amounts = [
            (
                "memory", settings.memoryMebibytes, kept.memoryMebibytes, "maxmem", settings.maximumMemoryMebibytes,
                kept.maximumMemoryMebibytes
            ),
            ("vcpus", settings.virtualCPUs, kept.virtualCPUs, "maxvcpus", settings.maximumVirtualCPUs, kept.maximumVirtualCPUs),
        ]
        for (key, former, value, maximumKey, formerMaximum, maximum) in amounts {
            if former != value { edits.append(ValueEdit(key, .number(value))) }
            // Without its key, the maximum is the value at the start.
            let isNeeded = assignments.contains { $0.key == maximumKey } ? formerMaximum != maximum : maximum != value
            if isNeeded { edits.append(ValueEdit(maximumKey, .number(maximum))) }
        }
        var complete = settings
        complete.writeOutAddresses(kept.addresses)
        if complete.interfaces != settings.interfaces {
            edits.append(ValueEdit("vif", .list(complete.interfaces.map { .text($0.canonicalText) })))
        }
        return edits
    }
}

extension DomainConfigurationText {
    /// Returns the text with the values that the pool keeps beside it. A machine that is created from this text is the same one for its
    /// guest: the UUID and the MAC addresses stay.
    ///
    /// - Throws: the first mistake in `text`.
    package static func present(_ text: String, with kept: KeptValues) throws(DomainConfigurationError) -> String {
        let configuration = try parse(text, file: "vm.cfg")
        return try configuration.setting(configuration.edits(for: kept))
    }
}

extension DomainSettings {
    /// Whether a domain that runs with these settings needs no rebuild for the other ones: only the pool uses or applies what differs.
    package func buildsSameDomain(as other: DomainSettings) -> Bool { domainPart == other.domainPart }

    private var domainPart: DomainSettings {
        var part = self
        part.actions = DomainActions()
        part.oracle = OracleSettings()
        part.uuid = nil
        part.keyOrder = []
        part.others = others.filter { !$0.key.hasPrefix("OVM_") && LimitKind(rawValue: $0.key) == nil }
        return part
    }

    /// Whether the text asks for a display by VNC.
    package var asksForDisplay: Bool {
        framebuffers.contains { Self.hasDisplay($0.flatText) } || others.last { $0.key == "vnc" }?.value == .number(1)
    }

    /// The edits that switch the display by VNC on or off. None if it is already so.
    package func displayEdits(isOn: Bool) -> [ValueEdit] {
        guard !isOn else { return asksForDisplay ? [] : [ValueEdit("vnc", .number(1))] }
        return (framebuffers.isEmpty ? [] : [ValueEdit("vfb", .list([]))]) + [ValueEdit("vnc", .number(0))]
    }

    private var framebuffers: [SettingValue] {
        if case .list(let elements)? = others.last(where: { $0.key == "vfb" })?.value { elements } else { [] }
    }

    private static func hasDisplay(_ framebuffer: String) -> Bool {
        let words = framebuffer.split(separator: ",").map { $0.filter { $0 != " " } }
        return !words.contains("vnc=0") && !words.contains("type=sdl")
    }
}
