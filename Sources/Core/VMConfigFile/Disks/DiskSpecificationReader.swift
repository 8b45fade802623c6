/// Reads one disk string: positional and named parameters, and the prefixes of xm (xl-disk-configuration(5)).
struct DiskSpecificationReader {
    let file: String
    let position: SourcePosition
    var disk = DiskConfiguration()
    private(set) var notes: [String] = []
    /// The parameters that have a value, given by position or by name.
    var given: Set<Parameter> = []
    /// The positions that are used up. An empty text between two commas uses one up too.
    private var placed: Set<Parameter> = []
    private var hasPrefix = false

    /// The parameters that may be given once, by position or by name.
    enum Parameter: Hashable {
        case target, format, virtualDevice, access, backend, backendType, script, specification, deviceType, discard, trust
    }

    init(file: String, position: SourcePosition) {
        self.file = file
        self.position = position
    }

    /// Reads the whole of `text`.
    mutating func read(_ text: String) throws(DomainConfigurationError) {
        var rest = text[...]
        while true {
            rest = rest.withoutLeadingSpaces
            if rest.isEmpty { break }
            if let target = rest.dropping(prefix: "target=") {
                try readRest(target)
                break
            }
            let end = rest.firstIndex(ofByte: ",") ?? rest.endIndex
            let parameter = rest[..<end].trimmed
            try readParameter(given.contains(.target) ? parameter : readPrefixes(parameter))
            rest = end == rest.endIndex ? rest[end...] : rest[rest.utf8.index(after: end)...]
        }
        try finish()
    }

    /// Reads a dictionary. Its keys are those of xl, or xend's `uname`, `dev` and `mode`.
    mutating func read(_ entries: [ConfigurationEntry]) throws(DomainConfigurationError) {
        for entry in entries {
            let value = String(SettingValue(entry.value).flatText[...].trimmed)
            let subject = "The disk parameter \(DisplayText.quoted(entry.key))"
            guard Self.isName(entry.key[...]) else {
                throw refusal(
                    cause: "\(DisplayText.quoted(entry.key)) is not the name of a disk parameter.",
                    remedy: "Use a name such as `vdev` or `access`.")
            }
            guard entry.key == "target" || entry.key == "uname" || !value.utf8.contains(UInt8(ascii: ",")) else {
                throw refusal(cause: "\(subject) cannot be \(DisplayText.quoted(value)).", remedy: "Write one value, without commas.")
            }
            if entry.key == "target" || entry.key == "uname" {
                try setTarget(entry.key == "uname" ? readPrefixes(value[...]) : value[...])
            } else {
                try readNamed(entry.key, value[...])
            }
        }
        try finish()
    }

    private mutating func readParameter(_ parameter: Substring) throws(DomainConfigurationError) {
        if let equals = parameter.firstIndex(ofByte: "="), Self.isName(parameter[..<equals]) {
            try readNamed(String(parameter[..<equals]), parameter[parameter.utf8.index(after: equals)...])
        } else if !readFlag(parameter) {
            try readPositional(parameter)
        }
    }

    private mutating func readFlag(_ parameter: Substring) -> Bool {
        switch parameter {
        case "cdrom": setCDROM(true)
        case "discard": setDiscard(true)
        case "no-discard": setDiscard(false)
        case "direct-io-safe": disk.isDirectIOSafe = true
        case "trusted": setTrust(true)
        case "untrusted": setTrust(false)
        case "colo", "no-colo": disk.others.append(DeviceParameter(key: String(parameter), value: nil))
        default: return false
        }
        return true
    }

    private mutating func readNamed(_ key: String, _ value: Substring) throws(DomainConfigurationError) {
        if value.isEmpty && Self.emptyMeansDefault.contains(key) {
            note("The disk parameter `\(key)` is empty, so the default is used.")
        }
        switch key {
        // After a prefix, a named target ends with its parameter.
        case "target": try setTarget(value)
        case "format": try setFormat(value)
        case "vdev", "dev": try setVirtualDevice(value)
        case "access", "mode": try setAccess(value)
        case "devtype": try setDeviceType(value)
        case "backend": disk.backendDomain = try once(.backend, disk.backendDomain, value)
        case "backendtype": try setBackendType(value)
        case "script": disk.script = try once(.script, disk.script, value)
        case "specification": try setSpecification(value)
        case "trusted" where value == "1" || value == "0": setTrust(value == "1")
        case "discard" where value == "1" || value == "0": setDiscard(value == "1")
        default:
            let isKnown = key.hasPrefix("colo-") || ["active-disk", "hidden-disk", "grant_usage"].contains(key)
            if !isKnown {
                note(
                    """
                    The disk parameter \(DisplayText.quoted(key)) is unknown, so ovm ignores it. If you also use this file with xl, xl may \
                    refuse it.
                    """
                )
            }
            disk.others.append(DeviceParameter(key: key, value: String(value)))
        }
    }

    private static let emptyMeansDefault: Set<String> = [
        "format", "vdev", "dev", "devtype", "backend", "backendtype", "script", "specification",
    ]

    /// Reads a parameter without a name. It belongs to the first free position.
    private mutating func readPositional(_ value: Substring) throws(DomainConfigurationError) {
        if isFree(.target) {
            try setTarget(value)
        } else if isFree(.format) && !hasPrefix {
            placed.insert(.format)
            if value.firstIndex(ofByte: ":") != nil {
                // xend's `x,ioemu:hda,w` and its empty drive, `,hdc:cdrom,r`, have no format.
                placed.insert(.virtualDevice)
                try setVirtualDevice(value)
            } else if isFree(.virtualDevice) && Self.looksLikeDevice(value) {
                note(
                    """
                    The disk's format is not set, so ovm assumes `raw`. To use this vm.cfg with xl too, add the format, as in \
                    /OVS/a.img,raw,xvda,w.
                    """
                )
                placed.insert(.virtualDevice)
                try setVirtualDevice(value)
            } else {
                try setFormat(value)
            }
        } else if isFree(.virtualDevice) {
            let isFormat = value.isEmpty ? isFree(.format) : DiskConfiguration.Format(rawValue: String(value)) != nil
            if hasPrefix && isFormat {
                placed.insert(.format)
                try setFormat(value)
            } else {
                placed.insert(.virtualDevice)
                try setVirtualDevice(value)
            }
        } else if !placed.contains(.access) {
            placed.insert(.access)
            try setAccess(value)
        } else if hasPrefix && !given.contains(.backend) {
            note(
                """
                ovm reads \(DisplayText.quoted(value)) as the disk's backend domain, but xl does not. To make the file work with xl too, \
                write \(DisplayText.quoted("backend=\(value)")) instead.
                """)
            disk.backendDomain = try once(.backend, nil, value)
        } else {
            throw refusal(
                cause: "The disk has an extra parameter, \(DisplayText.quoted(value)).",
                remedy: """
                    Write the disk as PATH,FORMAT,VDEV,ACCESS. \
                    If the path contains a comma, write format=FORMAT,vdev=VDEV,access=ACCESS,target=PATH.
                    """)
        }
    }

    /// Whether a parameter without a name may still be this one.
    private func isFree(_ place: Parameter) -> Bool { !given.contains(place) && !placed.contains(place) }

    mutating func note(_ message: String) { notes.append(message) }

    func refusal(cause: String, remedy: String) -> DomainConfigurationError {
        DomainConfigurationError(file: file, at: position, cause: cause, remedy: remedy)
    }
}

extension DiskSpecificationReader {
    /// The prefixes of xm that name a driver. xl chooses the driver by itself.
    private static let ignoredPrefixes: Set<Substring> = ["file", "phy", "tap", "tap2", "aio", "tapdisk", "ioemu"]

    /// Removes prefixes such as `tap:aio:`, which may be chained, and applies their meaning.
    private mutating func readPrefixes(_ text: Substring) throws(DomainConfigurationError) -> Substring {
        var rest = text
        while let colon = rest.firstIndex(ofByte: ":") {
            let prefix = rest[..<colon]
            let after = rest[rest.utf8.index(after: colon)...]
            let isIgnored = Self.ignoredPrefixes.contains(prefix)
            if !isIgnored, let format = DiskConfiguration.Format(rawValue: String(prefix)), format != .qed {
                try setFormat(prefix)
            } else if !isIgnored, ["iscsi", "nbd", "enbd", "drbd"].contains(prefix) {
                disk.script = try once(.script, disk.script, "block-\(prefix)")
            } else if !isIgnored, Self.isName(prefix), after.utf8.first == UInt8(ascii: "/") {
                throw refusal(
                    cause: "The disk prefix \(DisplayText.quoted(prefix)) is unknown.",
                    remedy:
                        """
                        Write the disk as format=FORMAT,vdev=xvda,target=PATH. FORMAT is raw, qcow, qcow2, vhd or qed. If the disk image \
                        has another format, convert it first.
                        """
                )
            } else if !isIgnored {
                break
            }
            hasPrefix = true
            rest = after
        }
        return rest
    }

    private mutating func finish() throws(DomainConfigurationError) {
        guard !disk.virtualDevice.isEmpty else {
            throw refusal(
                cause: "The disk has no virtual device name.",
                remedy: "Add a free device name, such as xvdb: write \"PATH,raw,xvdb\" or \"vdev=xvdb,target=PATH\".")
        }
        guard !disk.target.unicodeScalars.contains(where: { $0.value < 0x20 || $0.value == 0x7F }) else {
            throw refusal(cause: "The disk's path contains a control character.", remedy: "Remove that character.")
        }
        if disk.target.isEmpty && !disk.isCDROM {
            let advice = "If that is right, write devtype=cdrom. Otherwise add target=PATH."
            note("The disk \(disk.virtualDevice) has no path, so ovm assumes an empty CD drive. \(advice)")
            disk.isCDROM = true
        }
        guard disk.isCDROM, disk.access != .read else { return }
        if given.contains(.access) {
            note("The access mode is ignored for \(disk.virtualDevice), because CD drives are always read-only.")
        }
        disk.access = .read
    }

    /// Whether `text` can be the name of a parameter. Otherwise the `=` after it belongs to a path.
    static func isName(_ text: Substring) -> Bool {
        guard let first = text.utf8.first, TextScanner.isWordStart(first) else { return false }
        return text.utf8.allSatisfy { TextScanner.isWordPart($0) || $0 == UInt8(ascii: "-") }
    }
}
