extension DomainInterpreter {
    mutating func readDisks() throws(DomainConfigurationError) -> [DiskConfiguration] {
        var disks: [DiskConfiguration] = []
        var devices: Set<String> = []
        for element in try elements("disk") {
            var reader = DiskSpecificationReader(file: file, position: element.position)
            switch element.content {
            case .text(let text): try reader.read(text)
            case .dictionary(let entries): try reader.read(entries)
            default: throw refuseElement(element, of: "disk", example: "'TARGET,FORMAT,VDEV,ACCESS'")
            }
            for note in reader.notes { warnings.add(note, at: element.position) }
            guard devices.insert(reader.disk.virtualDevice).inserted else {
                throw refusal(
                    at: element.position, cause: "Two disks use the virtual device \(DisplayText.quoted(reader.disk.virtualDevice)).",
                    remedy: "Give each disk its own virtual device.")
            }
            disks.append(reader.disk)
        }
        return disks
    }

    mutating func readInterfaces() throws(DomainConfigurationError) -> [InterfaceConfiguration] {
        var interfaces: [InterfaceConfiguration] = []
        var addresses: Set<MACAddress> = []
        for element in try elements("vif") {
            var reader = InterfaceSpecificationReader(file: file, position: element.position)
            switch element.content {
            case .text(let text): try reader.read(text)
            case .dictionary(let entries): try reader.read(entries)
            default: throw refuseElement(element, of: "vif", example: "'mac=..,bridge=..'")
            }
            for note in reader.notes { warnings.add(note, at: element.position) }
            if let mac = reader.interface.mac, !addresses.insert(mac).inserted {
                warnings.add("Two network interfaces have the same MAC address, \(mac).", at: element.position)
            }
            interfaces.append(reader.interface)
        }
        return interfaces
    }

    /// Returns the elements of the list of `key`. A single value is read as a list with one element.
    private mutating func elements(_ key: String) throws(DomainConfigurationError) -> [ConfigurationValue] {
        guard let entry = take(key) else { return [] }
        switch entry.value.content {
        case .list(let elements): return elements
        case .text(let text) where text.isEmpty:
            warnings.add("The value of `\(key)` is an empty string, not a list. Write \(key) = [].", at: entry.value.position)
            return []
        case .text, .dictionary:
            warnings.add("The value of `\(key)` has no square brackets. ovm reads it as a list with one element.", at: entry.value.position)
            return [entry.value]
        case .number, .numeral, .boolean, .nothing:
            throw refusal(
                at: entry.value.position, cause: "The value of `\(key)` must be a list, not \(Self.shape(of: entry.value)).",
                remedy: "Write \(key) = [ '...', '...' ].")
        }
    }

    private func refuseElement(_ element: ConfigurationValue, of key: String, example: String) -> DomainConfigurationError {
        refusal(
            at: element.position, cause: "Each entry of `\(key)` must be a string, not \(Self.shape(of: element)).",
            remedy: "Write the entry as \(example).")
    }
}
