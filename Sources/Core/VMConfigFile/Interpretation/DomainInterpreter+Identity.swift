extension DomainInterpreter {
    mutating func readName() throws(DomainConfigurationError) -> String {
        guard let entry = take("name") else {
            throw refusal(
                at: end, cause: "The key `name` is missing.", remedy: "Add a line such as name = \"web01\".")
        }
        var remedy: String {
            """
            Use 1 to \(ConfigurationLimits.nameBytes) bytes, without slashes or control characters. The name must not begin or end with a \
            space.
            """
        }
        guard let name = try text("name") else { throw refusal(at: entry.value.position, cause: "The name is empty.", remedy: remedy) }
        let isOdd =
            name.value.unicodeScalars.contains { $0 == "/" || DisplayText.isUnprintable($0) }
            || name.value[...].trimmed.utf8.count != name.value.utf8.count || name.value == "." || name.value == ".."
        guard !isOdd, name.value.utf8.count <= ConfigurationLimits.nameBytes else {
            throw refusal(at: name.position, cause: "The name \(DisplayText.quoted(name.value)) is not valid.", remedy: remedy)
        }
        if name.value.utf8.allSatisfy(TextScanner.isDigit) {
            warnings.add("The name \(name.value) is a number. xl will mistake it for a domain ID.", at: name.position)
        }
        return name.value
    }

    mutating func readUUID() throws(DomainConfigurationError) -> String? {
        guard let given = try text("uuid") else { return nil }
        let (dash, dashPlaces) = (UInt8(ascii: "-"), [8, 13, 18, 23])
        var text = Array(given.value.utf8)
        if text.count == 32 { for place in dashPlaces { text.insert(dash, at: place) } }
        let isValid =
            text.count == 36 && text.indices.allSatisfy { dashPlaces.contains($0) ? text[$0] == dash : Numeral.digitValue(text[$0]) != nil }
        guard isValid else {
            throw refusal(
                at: given.position, cause: "The UUID \(DisplayText.quoted(given.value)) is not valid.",
                remedy: "Write 32 hexadecimal digits as 8-4-4-4-12, or omit `uuid` to get a new UUID.")
        }
        // This bit makes a letter lower case. Digits and the dash have it already.
        return String(decoding: text.map { $0 | 0x20 }, as: UTF8.self)
    }

    /// Reads `type`, or its deprecated form `builder` if there is no `type`.
    mutating func readDomainType() throws(DomainConfigurationError) -> DomainType {
        dropIfEmpty("builder")
        dropIfEmpty("type")
        let builder = try text("builder")
        let built: DomainType? =
            switch builder?.value {
            case "hvm": .hardwareVirtualized
            case "generic", "linux": .paravirtualized
            default: nil
            }
        if let builder, built == nil {
            throw refusal(
                at: builder.position, cause: "The key `builder` does not accept \(DisplayText.quoted(builder.value)).",
                remedy: "Use the key `type` instead, and set it to \"pv\", \"pvh\" or \"hvm\".")
        }
        guard let type = try text("type") else { return built ?? .paravirtualized }
        guard let domainType = DomainType(rawValue: type.value) else {
            throw refusal(
                at: type.position, cause: "The domain type \(DisplayText.quoted(type.value)) is unknown.",
                remedy: "Write type = \"pv\", \"pvh\" or \"hvm\"."
            )
        }
        if let builder, built != domainType {
            warnings.add(
                "The key `builder` is ignored, because it contradicts type = \"\(domainType.rawValue)\".", at: builder.position)
        }
        return domainType
    }

    /// Drops the key if it is empty. A domain always has a type, so an empty one cannot be kept beside it.
    private mutating func dropIfEmpty(_ key: String) {
        guard let position = emptyText(key) else { return }
        warnings.add("The key `\(key)` is ignored, because it is empty.", at: position)
        drop(key)
    }

    mutating func readOracle(_ domainType: DomainType) throws(DomainConfigurationError) -> OracleSettings {
        var oracle = OracleSettings()
        oracle.simpleName = try text("OVM_simple_name")?.value
        oracle.highAvailability = try readHighAvailability()
        let type = try text("OVM_domain_type")
        if let type, type.value.utf8.starts(with: "xen_hvm".utf8), domainType == .paravirtualized {
            warnings.add(
                """
                `OVM_domain_type` is \(DisplayText.quoted(type.value)), but this vm.cfg describes a PV guest. \
                For an HVM guest, write type = "hvm".
                """,
                at: type.position)
        }
        oracle.domainType = type?.value
        oracle.operatingSystem = try text("OVM_os_type")?.value
        oracle.summary = try text("OVM_description")?.value
        oracle.cpuCompatibilityGroup = try text("OVM_cpu_compat_group")?.value
        oracle.guestOperatingSystem = try text("guest_os_type")?.value
        return oracle
    }

    private mutating func readHighAvailability() throws(DomainConfigurationError) -> Bool? {
        guard let entry = take("OVM_high_availability") else { return nil }
        switch entry.value.content {
        case .boolean(let isTrue): return isTrue
        case .number(let number) where number == 0 || number == 1: return number == 1
        case .text(let text):
            switch text.lowercased() {
            case "": return nil
            case "true", "1", "yes", "on": return true
            case "false", "0", "no", "off": return false
            default: break
            }
        case .number, .numeral, .nothing, .list, .dictionary: break
        }
        throw refusal(
            at: entry.value.position, cause: "The value of `OVM_high_availability` cannot be \(Self.shown(entry.value)).",
            remedy: "Write True or False.")
    }
}
