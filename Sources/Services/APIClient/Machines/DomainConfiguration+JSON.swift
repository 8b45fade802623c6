package import APIDocuments
package import VMConfigFile

extension DomainConfiguration {
    /// The configuration as a JSON object with the keys of xl.cfg. `disk` and `vif` are arrays of objects, and `warnings` is an array of
    /// `{line, column, message}`. The keys `type`, `memory`, `maxmem`, `vcpus` and `maxvcpus` are always there, with their defaults if
    /// necessary.
    package var json: JSONValue {
        var members: [String: JSONValue] = [:]
        for (key, value) in settings.scalarValues { members[key] = value.json }
        for event in DomainEvent.allCases { members[event.key] = settings.actions[event: event].map { .text($0.rawValue) } }
        members["disk"] = .list(settings.disks.map(\.json))
        members["vif"] = .list(settings.interfaces.map(\.json))
        // An unknown key of this name must not hide the list of warnings.
        for setting in settings.others { members[setting.key == "warnings" ? "key:warnings" : setting.key] = setting.value.json }
        for (key, value) in settings.oracle.keyedValues {
            members[key] = key == "OVM_high_availability" ? .boolean(value == .number(1)) : value.json
        }
        members["warnings"] = .list(
            warnings.map {
                .object(["line": .integer(Int64($0.line)), "column": .integer(Int64($0.column)), "message": .text($0.message)])
            })
        return .object(members)
    }
}

extension SettingValue {
    fileprivate var json: JSONValue {
        switch self {
        case .text(let text): .text(text)
        case .number(let number): .integer(Int64(number))
        case .list(let elements): .list(elements.map(\.json))
        }
    }
}

extension DiskConfiguration {
    fileprivate var json: JSONValue {
        let texts: [String: String?] = [
            "target": target, "format": format.rawValue, "vdev": virtualDevice, "access": access.rawValue, "backend": backendDomain,
            "backendtype": backendType?.rawValue, "script": script, "specification": specification,
        ]
        let switches: [String: Bool?] = [
            "cdrom": isCDROM, "discard": discards, "direct-io-safe": isDirectIOSafe ? true : nil, "trusted": isTrusted,
        ]
        var members = texts.compactMapValues { $0.map(JSONValue.text) }
        for (key, isOn) in switches { members[key] = isOn.map(JSONValue.boolean) }
        return DeviceParameter.object(members, others)
    }
}

extension InterfaceConfiguration {
    fileprivate var json: JSONValue {
        var members: [String: JSONValue] = [:]
        for (key, value) in namedValues { members[key] = key == "trusted" ? .boolean(value == .number(1)) : value.json }
        members["rate_kilobits"] = rate.map { .integer(Int64($0.kilobitsPerSecond)) }
        return DeviceParameter.object(members, others)
    }
}

extension DeviceParameter {
    /// Adds the parameters without a field. The last of two with the same name counts.
    fileprivate static func object(_ members: [String: JSONValue], _ others: [DeviceParameter]) -> JSONValue {
        .object(members.merging(others.map { ($0.key, $0.value.map(JSONValue.text) ?? .boolean(true)) }) { $1 })
    }
}
