extension DiskSpecificationReader {
    /// Reads a `target=`, which takes everything up to the end. Only one last comma is dropped, as in xl.
    mutating func readRest(_ text: Substring) throws(DomainConfigurationError) {
        let target = text.utf8.last == UInt8(ascii: ",") ? Substring(text.utf8.dropLast()) : text
        try setTarget(target)
    }

    mutating func setTarget(_ value: Substring) throws(DomainConfigurationError) {
        // A named target may follow an empty one.
        if given.contains(.target) && !disk.target.isEmpty && disk.target != value { throw refuseSecond("target path", value) }
        given.insert(.target)
        disk.target = String(value)
    }

    mutating func setFormat(_ value: Substring) throws(DomainConfigurationError) {
        let format: DiskConfiguration.Format
        if let known = DiskConfiguration.Format(rawValue: String(value)) {
            format = known
        } else if value.isEmpty {
            return
        } else if value == "empty" {
            format = .raw
        } else {
            throw refusal(
                cause: "The disk format \(DisplayText.quoted(value)) is unknown.",
                remedy:
                    "Use raw, qcow, qcow2, vhd or qed. Also check the order of the disk's fields: TARGET,FORMAT,VDEV,ACCESS."
            )
        }
        if given.contains(.format) && disk.format != format { throw refuseSecond("format", value) }
        given.insert(.format)
        disk.format = format
    }

    /// Reads `xvda`, and xm's `hdc:cdrom` and `ioemu:hda`.
    mutating func setVirtualDevice(_ value: Substring) throws(DomainConfigurationError) {
        var device = value
        if let rest = device.dropping(prefix: "ioemu:") { device = rest }
        if let colon = device.lastIndex(ofByte: ":") {
            let type = device[device.utf8.index(after: colon)...]
            device = device[..<colon]
            try setDeviceType(type)
        }
        guard !device.isEmpty else { return }
        guard Self.isPlain(device), device.utf8.count <= ConfigurationLimits.virtualDeviceBytes else {
            throw refusal(
                cause: "The virtual device \(DisplayText.quoted(device)) is not valid.",
                remedy: "Write a name such as xvda, hdc, sda1 or d0p1.")
        }
        if !Self.looksLikeDevice(device) {
            note("The device name \(DisplayText.quoted(device)) is not standard. Write a name such as xvda, hdc, sda1 or d0p1.")
        }
        if given.contains(.virtualDevice) && disk.virtualDevice != device { throw refuseSecond("virtual device", device) }
        given.insert(.virtualDevice)
        disk.virtualDevice = String(device)
    }

    mutating func setDeviceType(_ value: Substring) throws(DomainConfigurationError) {
        switch value {
        case "cdrom": setCDROM(true)
        case "disk": setCDROM(false)
        case "": return
        default:
            throw refusal(
                cause: "The device type \(DisplayText.quoted(value)) is unknown.",
                remedy: "Write devtype=cdrom for a CD drive, or omit `devtype` for a disk.")
        }
    }

    mutating func setCDROM(_ isCDROM: Bool) {
        noteSecond(.deviceType, "devtype", isChanged: disk.isCDROM != isCDROM)
        disk.isCDROM = isCDROM
    }

    mutating func setDiscard(_ discards: Bool) {
        noteSecond(.discard, "discard", isChanged: disk.discards != discards)
        disk.discards = discards
    }

    mutating func setTrust(_ isTrusted: Bool) {
        noteSecond(.trust, "trusted", isChanged: disk.isTrusted != isTrusted)
        disk.isTrusted = isTrusted
    }

    /// If two values contradict each other, the last one counts, as in xl.
    private mutating func noteSecond(_ parameter: Parameter, _ name: String, isChanged: Bool) {
        guard !given.insert(parameter).inserted, isChanged else { return }
        note("The disk parameter `\(name)` is set twice. The last value is used.")
    }

    mutating func setAccess(_ value: Substring) throws(DomainConfigurationError) {
        let access: DiskConfiguration.Access
        switch value {
        case "r", "ro": access = .read
        case "w", "rw", "": access = .write
        case "w!", "rw!": access = .sharedWrite
        case "r!", "ro!": access = .sharedRead
        default:
            throw refusal(
                cause: "The access mode \(DisplayText.quoted(value)) is unknown.",
                remedy: "Use ro (read-only), rw (writable) or w! (shared).")
        }
        if given.contains(.access) && disk.access != access { note("The disk parameter `access` is set twice. The last value is used.") }
        if !value.isEmpty { given.insert(.access) }
        disk.access = access
    }

    mutating func setBackendType(_ value: Substring) throws(DomainConfigurationError) {
        guard let type = DiskConfiguration.BackendType(rawValue: String(value)) else {
            if value.isEmpty { return }
            throw refusal(
                cause: "The disk parameter `backendtype` cannot be \(DisplayText.quoted(value)).",
                remedy: "Write phy, qdisk, standalone or tap.")
        }
        if given.contains(.backendType) && disk.backendType != type { throw refuseSecond("backendtype", value) }
        given.insert(.backendType)
        disk.backendType = type
    }

    mutating func setSpecification(_ value: Substring) throws(DomainConfigurationError) {
        guard value == "xen" || value == "virtio" else {
            if value.isEmpty { return }
            throw refusal(cause: "The value of `specification` cannot be \(DisplayText.quoted(value)).", remedy: "Write xen or virtio.")
        }
        disk.specification = try once(.specification, disk.specification, value)
    }

    /// Returns the value of a parameter that may be given only once. An empty value keeps the default.
    mutating func once(
        _ parameter: Parameter, _ earlier: String?, _ value: Substring
    ) throws(DomainConfigurationError) -> String? {
        if value.isEmpty { return earlier }
        if let earlier, earlier != value { throw refuseSecond("\(parameter)", value) }
        given.insert(parameter)
        return String(value)
    }

    private func refuseSecond(_ what: String, _ value: Substring) -> DomainConfigurationError {
        refusal(
            cause: "This disk entry sets the \(what) a second time, to \(DisplayText.quoted(value)).", remedy: "Set the \(what) only once.")
    }

    private static func isPlain(_ device: Substring) -> Bool {
        device.utf8.allSatisfy {
            TextScanner.isWordPart($0) || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: ".")
        }
    }

    /// Whether `device` has one of the forms of xen-vbd-interface(7).
    static func looksLikeDevice(_ device: Substring) -> Bool {
        if case .integer(let number, _) = Numeral(device) { return number >= 0 }
        let bytes = Array(device.utf8)
        for prefix in ["xvd", "hd", "sd", "vd", "fd"] where device.hasPrefix(prefix) {
            let letters = bytes.dropFirst(prefix.utf8.count).prefix { $0 >= UInt8(ascii: "a") && $0 <= UInt8(ascii: "z") }
            let digits = bytes.dropFirst(prefix.utf8.count + letters.count)
            if (1...3).contains(letters.count) && digits.count <= 5 && digits.allSatisfy(TextScanner.isDigit) { return true }
        }
        guard bytes.first == UInt8(ascii: "d"), bytes.count > 1 else { return false }
        let parts = bytes.dropFirst().split(separator: UInt8(ascii: "p"), maxSplits: 1, omittingEmptySubsequences: false)
        return parts.allSatisfy { !$0.isEmpty && $0.allSatisfy(TextScanner.isDigit) }
    }
}
