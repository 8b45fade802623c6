/// An operator's change of one device in a configuration.
package enum DeviceEdit: Hashable, Sendable {
    /// Adds a disk, given as an element of `disk`.
    case attachDisk(String)
    /// Removes the disk with this virtual device.
    case detachDisk(String)
    /// Inserts a file or device of the server into a CD drive.
    case insertMedium(target: String, drive: String)
    /// Empties a CD drive.
    case ejectMedium(drive: String)
    /// Adds an interface, given as an element of `vif`.
    case attachInterface(String)
    /// Removes the interface with this MAC address, or with this position in the list, counted from 0.
    case detachInterface(String)
}

/// A configuration with one device changed.
package struct EditedConfiguration: Hashable, Sendable {
    /// The canonical text.
    package let text: String
    package let settings: DomainSettings
    /// The virtual device of the disk, or the MAC address of the interface. It is `new` if the pool has yet to give out that address.
    package let device: String
    /// The changed element in canonical form. For a removed device, the element before the change.
    package let element: String
}

/// The reason why a device cannot be changed.
package struct DeviceEditRefusal: Error, Hashable, Sendable {
    /// The kind of the mistake.
    package enum Kind: Hashable, Sendable {
        /// The given text cannot be read.
        case malformed
        /// The device already exists.
        case taken
        /// The device does not exist.
        case absent
    }

    package let kind: Kind
    /// The cause, as a sentence.
    package let cause: String
    /// The remedy, as a sentence.
    package let remedy: String

    package init(kind: Kind, cause: String, remedy: String) {
        self.kind = kind
        self.cause = cause
        self.remedy = remedy
    }
}

/// Single elements of the lists `disk` and `vif`.
package enum DeviceElement {
    private static let start = SourcePosition(line: 1, column: 1)

    /// - Throws: the first mistake.
    package static func disk(_ text: String) throws(DomainConfigurationError) -> DiskConfiguration {
        var reader = DiskSpecificationReader(file: "disk", position: start)
        try reader.read(text)
        return reader.disk
    }

    /// - Throws: the first mistake.
    package static func interface(_ text: String) throws(DomainConfigurationError) -> InterfaceConfiguration {
        var reader = InterfaceSpecificationReader(file: "vif", position: start)
        try reader.read(text)
        return reader.interface
    }
}

extension DomainConfiguration {
    /// Returns the configuration with one device changed. All other settings stay the same.
    ///
    /// Comments are lost, as in every canonical text. If the interfaces change, the MAC address and the number of each interface are
    /// written out. Otherwise both would change with the interface's position in the list.
    ///
    /// - Parameter addresses: the MAC addresses that the pool keeps for the present interfaces, by position.
    package func edited(by edit: DeviceEdit, addresses: [UInt64?]) throws(DeviceEditRefusal) -> EditedConfiguration {
        var settings = settings
        let device: String
        let element: String
        switch edit {
        case .attachDisk(let text): (device, element) = try settings.attachDisk(text)
        case .detachDisk(let name): (device, element) = try settings.detachDisk(name)
        case .insertMedium(let target, let drive): (device, element) = try settings.changeMedium(of: drive, to: target)
        case .ejectMedium(let drive): (device, element) = try settings.changeMedium(of: drive, to: "")
        case .attachInterface(let text): (device, element) = try settings.attachInterface(text, addresses)
        case .detachInterface(let name): (device, element) = try settings.detachInterface(name, addresses)
        }
        let text = settings.canonicalText()
        try Self.prove(text, settings)
        return EditedConfiguration(text: text, settings: settings, device: device, element: element)
    }

    /// Reads the new text back, to check that it has the intended meaning.
    private static func prove(_ text: String, _ settings: DomainSettings) throws(DeviceEditRefusal) {
        let limit = ConfigurationLimits.listElements
        guard settings.disks.count <= limit, settings.interfaces.count <= limit else {
            let devices = settings.disks.count > limit ? "disks" : "interfaces"
            throw DeviceEditRefusal(
                kind: .malformed, cause: "The virtual machine already has the maximum of \(limit) \(devices).",
                remedy: "Detach one of them first.")
        }
        let again: DomainConfiguration
        do throws(DomainConfigurationError) {
            again = try DomainConfigurationText.parse(text, file: "vm.cfg")
        } catch {
            throw DeviceEditRefusal(
                kind: .malformed, cause: "This change would make the vm.cfg invalid. \(error.cause)", remedy: error.remedy)
        }
        // The first device of its kind adds a key to the order.
        var expected = settings
        expected.keyOrder = again.settings.keyOrder
        guard again.settings == expected, again.canonicalText() == text else {
            throw DeviceEditRefusal(
                kind: .malformed, cause: "The device's path or options contain characters that a vm.cfg cannot store.",
                remedy: "Remove quotes, commas and control characters from the values, then try again.")
        }
    }
}

extension DomainSettings {
    fileprivate mutating func attachDisk(_ text: String) throws(DeviceEditRefusal) -> (device: String, element: String) {
        let disk: DiskConfiguration
        do throws(DomainConfigurationError) { disk = try DeviceElement.disk(text) } catch { throw DeviceEditRefusal(error) }
        guard !disks.contains(where: { $0.virtualDevice == disk.virtualDevice }) else {
            throw DeviceEditRefusal(
                kind: .taken, cause: "Disk \(disk.virtualDevice) already exists.",
                remedy: "Choose another device name, or detach that disk first.")
        }
        disks.append(disk)
        return (disk.virtualDevice, disk.canonicalText(for: .pool))
    }

    fileprivate mutating func detachDisk(_ name: String) throws(DeviceEditRefusal) -> (device: String, element: String) {
        guard let index = disks.firstIndex(where: { $0.virtualDevice == name }) else {
            throw .absent("disk", name, among: disks.map(\.virtualDevice))
        }
        return (name, disks.remove(at: index).canonicalText(for: .pool))
    }

    fileprivate mutating func changeMedium(
        of drive: String, to target: String
    ) throws(DeviceEditRefusal) -> (device: String, element: String) {
        guard let index = disks.firstIndex(where: { $0.virtualDevice == drive && $0.isCDROM }) else {
            throw .absent("CD drive", drive, among: disks.filter(\.isCDROM).map(\.virtualDevice))
        }
        guard target.isEmpty || target.hasPrefix("/"), !target.unicodeScalars.contains(where: { $0.value < 0x20 || $0.value == 0x7F })
        else {
            throw DeviceEditRefusal(
                kind: .malformed, cause: "The path \(DisplayText.quoted(target)) of the ISO file is not valid.",
                remedy: "Enter a path that begins with a slash.")
        }
        disks[index].target = target
        disks[index].format = .raw
        return (drive, disks[index].canonicalText(for: .pool))
    }

    fileprivate mutating func attachInterface(
        _ text: String, _ addresses: [UInt64?]
    ) throws(DeviceEditRefusal) -> (device: String, element: String) {
        let added: InterfaceConfiguration
        do throws(DomainConfigurationError) { added = try DeviceElement.interface(text) } catch {
            throw DeviceEditRefusal(error)
        }
        if let unknown = added.others.first {
            throw DeviceEditRefusal(
                kind: .malformed, cause: "The interface parameter \(DisplayText.quoted(unknown.key)) is unknown.",
                remedy: "Check the spelling. Usual parameters are `bridge=`, `mac=`, `model=` and `rate=`.")
        }
        writeOutIdentities(addresses)
        if let given = added.mac, interfaces.contains(where: { $0.mac == given }) {
            throw DeviceEditRefusal(
                kind: .taken, cause: "An interface with the MAC address \(given) already exists.",
                remedy: "Choose another MAC address, or omit the address.")
        }
        if let given = added.deviceID, interfaces.contains(where: { $0.deviceID == given }) {
            throw DeviceEditRefusal(
                kind: .taken, cause: "An interface with `devid` \(given) already exists.", remedy: "Choose another `devid`, or omit it.")
        }
        let next = interfaces.compactMap(\.deviceID).max().map { $0 + 1 } ?? 0
        interfaces.append(withCard(added))
        // An existing interface keeps its number, because the guest identifies the interface by it.
        if added.deviceID == nil { interfaces[interfaces.count - 1].deviceID = next }
        let interface = interfaces[interfaces.count - 1]
        return (interface.mac?.description ?? "new", interface.canonicalText)
    }

    fileprivate mutating func detachInterface(
        _ name: String, _ addresses: [UInt64?]
    ) throws(DeviceEditRefusal) -> (device: String, element: String) {
        writeOutIdentities(addresses)
        let address = MACAddress(name)
        // A MAC address without separators would also be a number, but no list is that long.
        let place = name.utf8.count < 6 ? Int(name) : nil
        guard let index = interfaces.indices.first(where: { $0 == place || address != nil && interfaces[$0].mac == address }) else {
            throw .absent("interface", name, among: interfaces.compactMap { $0.mac?.description })
        }
        let interface = interfaces.remove(at: index)
        return (interface.mac?.description ?? "", interface.canonicalText)
    }

    /// Writes out the MAC address and the number of each interface. Without this, both depend on the position in the list, which changes
    /// with the list. The guest must find the same values when another server builds a domain from the text.
    private mutating func writeOutIdentities(_ addresses: [UInt64?]) {
        writeOutAddresses(addresses)
        for index in interfaces.indices where interfaces[index].deviceID == nil { interfaces[index].deviceID = index }
    }

    /// Writes out the MAC address of each interface that has none in the text. `addresses` has those of the pool, by position.
    package mutating func writeOutAddresses(_ addresses: [UInt64?]) {
        let used = Set(interfaces.compactMap { $0.mac?.value })
        for (index, address) in zip(interfaces.indices, addresses) where interfaces[index].mac == nil {
            interfaces[index].mac = address.flatMap { used.contains($0) ? nil : MACAddress(value: $0) }
        }
    }

    /// Returns the devices with their elements in canonical form. A disk is identified by its virtual device, an interface by its MAC
    /// address.
    package func devices(_ addresses: [UInt64?]) -> [(device: String, element: String)] {
        var settings = self
        settings.writeOutAddresses(addresses)
        return settings.disks.map { ($0.virtualDevice, $0.canonicalText(for: .pool)) }
            + settings.interfaces.map { ($0.mac?.description ?? "", $0.canonicalText) }
    }

    /// A text that describes only the devices.
    package var deviceText: String {
        var settings = DomainSettings(name: name)
        settings.disks = disks
        settings.interfaces = interfaces
        return settings.canonicalText()
    }
}

extension DeviceEditRefusal {
    fileprivate init(_ error: DomainConfigurationError) {
        self.init(kind: .malformed, cause: error.cause, remedy: error.remedy)
    }

    fileprivate static func absent(_ what: String, _ name: String, among known: [String]) -> DeviceEditRefusal {
        let shown = known.prefix(16).joined(separator: ", ") + (known.count > 16 ? " and \(known.count - 16) more" : "")
        return DeviceEditRefusal(
            kind: .absent, cause: "The virtual machine has no \(what) \(DisplayText.quoted(name)).",
            remedy: known.isEmpty ? "It has no \(what)s at all." : "Choose one of these: \(shown).")
    }
}
