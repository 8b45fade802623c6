import PoolModel
import VMConfigFile

/// Gives each part of the plan its configuration keys, and warns about unused ones. It covers the keys without a field in `DomainSettings`.
struct ConfigurationKeys {
    let domainType: PoolModel.DomainType
    private let configuration: DomainConfiguration
    private let values: [String: SettingValue]
    /// The effective assignments of each key: the last `=` and every `+=` after it.
    private let assignments: [String: [ConfigurationAssignment]]
    private var taken: Set<String> = []
    private var warnings: [XenWarning] = []

    init(_ configuration: DomainConfiguration, type: PoolModel.DomainType) {
        self.configuration = configuration
        domainType = type
        values = Dictionary(configuration.settings.others.map { ($0.key, $0.value) }, uniquingKeysWith: { $1 })
        var assignments: [String: [ConfigurationAssignment]] = [:]
        for assignment in configuration.assignments {
            if assignment.operation == .set { assignments[assignment.key] = [] }
            assignments[assignment.key, default: []].append(assignment)
        }
        self.assignments = assignments
    }

    /// Whether the configuration contains `key`, even with an empty value. This does not mark the key as used.
    func has(_ key: String) -> Bool { values[key] != nil }

    /// Returns the value of `key` and marks the key as used.
    mutating func take(_ key: String) -> SettingValue? {
        guard let value = values[key] else { return nil }
        taken.insert(key)
        return value
    }

    /// Returns a string. A number becomes its digits, and an empty string becomes nil.
    mutating func text(_ key: String) -> String? {
        switch take(key) {
        case nil: return nil
        case .text(let text): return text.isEmpty ? nil : text
        case .number(let number): return String(number)
        case .list:
            warnShape(key, "a string")
            return nil
        }
    }

    /// Returns true for 1 and false for 0.
    mutating func flag(_ key: String) -> Bool? {
        number(key, 0...1).map { $0 == 1 }
    }

    /// Returns a whole number within `range`.
    mutating func number(_ key: String, _ range: ClosedRange<Int>) -> Int? {
        let number: Int?
        switch take(key) {
        case nil, .text(""): return nil
        case .number(let value): number = value
        case .text(let text): number = Int(text)
        case .list: number = nil
        }
        guard let number, range.contains(number) else {
            warnShape(key, range == 0...1 ? "0 or 1" : "a number from \(range.lowerBound) to \(range.upperBound)")
            return nil
        }
        return number
    }

    /// Returns the elements of a list, or a single string as a list. Empty strings are left out.
    mutating func texts(_ key: String) -> [String] {
        switch take(key) {
        case nil: []
        case .list(let elements): elements.map(\.flatText).filter { !$0.isEmpty }
        case .some(let value): value.flatText.isEmpty ? [] : [value.flatText]
        }
    }

    /// Returns a value of an enumeration, given by name or by its position in the declaration.
    mutating func choice<Choice: RawRepresentable & CaseIterable>(_ key: String, of: Choice.Type) -> Choice?
    where Choice.RawValue == String {
        guard let text = text(key) else { return nil }
        let all = Array(Choice.allCases)
        if let choice = Choice(rawValue: text) { return choice }
        if let number = Int(text), all.indices.contains(number) { return all[number] }
        warnShape(key, "one of " + all.map(\.rawValue).joined(separator: ", "))
        return nil
    }

    /// Adds a warning at the position of a key, or of one element in its list.
    ///
    /// - Parameter isUnused: whether the whole key is ignored.
    mutating func warn(_ key: String, element: Int? = nil, isUnused: Bool = false, _ sentence: String) {
        let position = element.flatMap { place(of: key, element: $0) } ?? place(of: key)
        warnings.append(
            XenWarning(key: key, line: position.line, column: position.column, sentence: sentence, isKeyUnused: isUnused))
    }

    /// Whether the text assigns this key.
    func isSet(_ key: String) -> Bool { configuration.assignments.contains { $0.key == key } }

    mutating func warnShape(_ key: String, _ expected: String) {
        warn(key, isUnused: true, "The key `\(key)` is ignored, because its value is invalid. Use \(expected).")
    }

    /// Returns all warnings in the order of the text, including those about unused keys.
    mutating func finish() -> [XenWarning] {
        for setting in configuration.settings.others where !taken.contains(setting.key) {
            // Old files name the usual device model, which libxl chooses by itself.
            if setting.key == "device_model", setting.value.flatText.hasSuffix("/qemu-dm") { continue }
            warn(setting.key, isUnused: true, KeyReason.sentence(for: setting.key, domainType))
        }
        return warnings.enumerated().sorted { left, right in
            (left.element.line, left.element.column, left.offset) < (right.element.line, right.element.column, right.offset)
        }.map(\.element)
    }
}

extension ConfigurationKeys {
    private func place(of key: String) -> SourcePosition {
        assignments[key]?.first?.position ?? SourcePosition(line: 1, column: 1)
    }

    private func place(of key: String, element: Int) -> SourcePosition? {
        let elements = (assignments[key] ?? []).flatMap { assignment -> [ConfigurationValue] in
            if case .list(let elements) = assignment.value.content { return elements }
            return [assignment.value]
        }
        return elements.indices.contains(element) ? elements[element].position : nil
    }
}

/// The reason why a key is ignored.
enum KeyReason {
    /// The keys that xl reads for hvm domains only.
    static let hardwareOnly: Set<String> = [
        "apic", "pae", "nx", "hpet", "vpt_align", "viridian", "xen_platform_pci", "acpi_s3", "acpi_s4", "acpi_laptop_slate", "bios",
        "bios_path_override", "firmware_override", "smbios_firmware", "acpi_firmware", "vga", "stdvga", "serial", "usb", "usbdevice",
        "usbversion", "hdtype", "soundhw", "vkb_device", "ms_vm_genid", "mmio_hole", "videoram", "boot", "nographic",
    ]

    static func sentence(for key: String, _ type: PoolModel.DomainType) -> String {
        switch key {
        case "device_model":
            return "The key `device_model` is ignored, as in xl. Use `device_model_override` to choose another device model."
        case "pci", "usbdev":
            return "The key `\(key)` is ignored. Give the device a name (`ovm device add`), and list that name in `pool_devices`."
        case _ where hardwareOnly.contains(key) && type != .hvm:
            return "The key `\(key)` is ignored. It applies to hvm machines only, and this machine is \(type.rawValue)."
        case "timer_mode" where type == .pv: return "The key `timer_mode` is ignored, because Xen has no timer modes for pv machines."
        case "e820_host": return "The key `e820_host` is ignored. It applies to pv machines only, and this machine is \(type.rawValue)."
        case _ where key.hasPrefix("pvshim"):
            return "The key `\(key)` is ignored. It applies to pvh machines only, and this machine is \(type.rawValue)."
        default:
            return
                "The key `\(ForeignText.shown(key, longest: 80))` is ignored, because ovm does not support it. It stays in the vm.cfg."
        }
    }
}
