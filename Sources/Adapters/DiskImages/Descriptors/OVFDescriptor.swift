import AgentPorts
import PoolModel

/// Reads an OVF descriptor (DMTF DSP0243, versions 0.9 to 2), with the extensions of VMware, VirtualBox, XenCenter and oVirt.
struct OVFDescriptor {
    private static let advice = "Export the machine again, or import only its disk images."
    private static let mostItems = 2_000
    /// Sections that the import carries out, or that mean nothing for one machine.
    private static let known: Set<String> = [
        "Info", "Name", "References", "Strings", "DiskSection", "NetworkSection", "DeploymentOptionSection", "VirtualSystem",
        "VirtualSystemCollection", "VirtualHardwareSection", "OperatingSystemSection", "AnnotationSection", "ProductSection", "EulaSection",
        "BootOrderSection", "StartupSection", "Machine", "Description", "BiosType",
    ]
    private static let knownHardware =
        OVFItem.elements + ["Info", "System", "Config", "ExtraConfig", "XenGuest", XenCenterSettings.element]
    /// VMware's settings that matter to a guest if they are on.
    private static let features = ["nestedHVEnabled", "flags.vbsEnabled", "flags.vvtdEnabled", "vPMCEnabled", "sevEnabled"]

    private let folder: PackageFolder
    /// The envelope, the collections around the machine, and the machine.
    private let levels: [XMLElement]
    private let system: XMLElement
    /// Whether the package has no other machine.
    private let isAlone: Bool
    private let hardware: XMLElement
    private let xenCenter: XenCenterSettings?
    private let files: [String: XMLElement]
    private let disks: [XMLElement]
    private let properties: [String: XMLElement]

    static func read(_ folder: PackageFolder) throws(VolumeError) -> DescribedPackage {
        let envelope = try XMLReader.read(folder.descriptor)
        guard envelope.name == "Envelope" else { throw folder.descriptor.refusal("is not an OVF document", advice) }
        let systems = systems(in: envelope)
        guard !systems.isEmpty else { throw folder.descriptor.refusal("describes no virtual machine", advice) }
        let options = envelope.sections("DeploymentOptionSection").flatMap { $0.children("Configuration") }
        let sizes = (options.filter { $0.isOn("default") } + options.filter { !$0.isOn("default") }).compactMap { $0.attributes["id"] }
        var package = DescribedPackage(of: folder.descriptor)
        var used: Set<String> = []
        for (place, levels) in systems.enumerated() {
            let reader = try OVFDescriptor(levels, isAlone: systems.count == 1, folder)
            var machine = reader.commonParts()
            // A request chooses a machine by its name.
            machine.name = PlainText.stored(machine.name, bytes: 200)
            if package.machines.contains(where: { $0.name == machine.name }) { machine.name += "-\(place + 1)" }
            for size in sizes.isEmpty ? [""] : sizes {
                machine.size = size
                used.formUnion(try reader.add(machine, to: &package))
            }
        }
        package.omit(try remainder(of: envelope, beside: used, folder))
        return package
    }

    /// The disks and the files that no machine has in any size.
    ///
    /// - Parameter used: the results of `key(of:)`.
    private static func remainder(of envelope: XMLElement, beside used: Set<String>, _ folder: PackageFolder) throws(VolumeError)
        -> [ImportOmission]
    {
        let disks = withFileIdentifiers(envelope.descendants("Disk"), in: envelope).filter { !used.contains(key(of: $0)) }
        var found = disks.filter { $0.attributes["fileRef"] ?? "" == "" }.map { ImportOmission(.accessory, key(of: $0)) }
        let ofDisks = Set(disks.compactMap { $0.attributes["fileRef"] })
        // Only the dialog of an importer shows translations and icons.
        let shown = Set((envelope.children("Strings") + envelope.descendants("Icon")).compactMap { $0.attributes["fileRef"] })
        for entry in envelope.child("References")?.children("File") ?? [] {
            let identifier = entry.attributes["id"] ?? ""
            let path = entry.attributes["href"] ?? identifier
            guard !used.contains("file \(identifier)"), !path.hasSuffix(".nvram") else { continue }
            // After this lookup, the archive does not report the file a second time.
            _ = try folder.joinedFile(path)
            guard ofDisks.contains(identifier) || !shown.contains(identifier) else { continue }
            // oVirt writes no drive for a LUN, although the machine uses it.
            let kind: ImportOmission.Kind = entry.attributes["disk_storage_type"] == "LUN" ? .disk : .unusedDisk
            found.append(ImportOmission(ofDisks.contains(identifier) ? kind : .file, path))
        }
        return found
    }

    /// In a storage domain of oVirt, `fileRef` has the path of a file instead of its identifier.
    private static func withFileIdentifiers(_ disks: [XMLElement], in envelope: XMLElement) -> [XMLElement] {
        var identifiers: [String: String] = [:]
        for key in ["href", "id"] {
            for file in envelope.child("References")?.children("File") ?? [] {
                if let name = file.attributes[key], !name.isEmpty { identifiers[name] = file.attributes["id"] }
            }
        }
        return disks.map { (disk) -> XMLElement in
            var attributes = disk.attributes
            if let identifier = identifiers[attributes["fileRef"] ?? ""] { attributes["fileRef"] = identifier }
            return XMLElement(name: disk.name, attributes: attributes)
        }
    }

    /// Identifies the content of a disk.
    private static func key(of disk: XMLElement) -> String {
        let file = disk.attributes["fileRef"] ?? ""
        return file.isEmpty ? "empty disk \(disk.attributes["diskId"] ?? "")" : "file \(file)"
    }

    private init(_ levels: [XMLElement], isAlone: Bool, _ folder: PackageFolder) throws(VolumeError) {
        self.folder = folder
        self.levels = levels
        self.isAlone = isAlone
        system = levels[levels.count - 1]
        let sections = system.sections("VirtualHardwareSection")
        let forXen = sections.first { $0.child("System")?.value("VirtualSystemType")?.lowercased().contains("xen") == true }
        hardware = forXen ?? sections.first ?? XMLElement(name: "", attributes: [:])
        xenCenter = XenCenterSettings(of: hardware)
        let listed = levels[0].child("References")?.children("File") ?? []
        files = Dictionary(listed.map { ($0.attributes["id"] ?? "", $0) }) { first, _ in first }
        let described = levels.flatMap { $0.sections("DiskSection") }.flatMap { $0.children("Disk") }
        disks = Self.withFileIdentifiers(described, in: levels[0])
        let declared = levels.flatMap { $0.sections("ProductSection") }.flatMap { $0.children("Property") }
        properties = Dictionary(declared.map { ($0.attributes["key"] ?? "", $0) }) { _, inner in inner }
        guard max(hardware.children.count, disks.count) <= Self.mostItems else {
            throw folder.descriptor.refusal("has more than \(Self.mostItems) devices", Self.advice)
        }
        guard files.count == listed.count, Set(disks.map { $0.attributes["diskId"] }).count == disks.count else {
            throw folder.descriptor.refusal("gives two files or two disks the same identifier", Self.advice)
        }
    }

    /// Each machine, behind the elements around it.
    private static func systems(in element: XMLElement) -> [[XMLElement]] {
        element.children.flatMap { child in
            child.sectionName == "VirtualSystem" ? [[child]] : child.sectionName == "VirtualSystemCollection" ? systems(in: child) : []
        }.map { [element] + $0 }
    }

    /// Adds the machine in its size. Returns the keys of its disks and CDs.
    private func add(_ common: PackagedMachine, to package: inout DescribedPackage) throws(VolumeError) -> [String] {
        var machine = common
        let items = OVFItem.all(in: hardware, size: machine.size)
        try addProcessorsAndMemory(items, to: &machine)
        machine.omissions += items.compactMap(\.omission)
        addInterfaces(items.filter { $0.kind == .network }, to: &machine)
        let drives = items.filter { $0.kind == .cd || $0.kind == .dvd }.prefix(PackagedMachine.mostElements + 1)
        var media: [ForeignBytes?] = []
        for drive in drives { media.append(try medium(in: drive, &machine)) }
        let attached = try attachedDisks(items, &machine)
        VirtualBoxSection(of: system)?.addOmissions(to: &machine, disks: attached.count)
        let exported = hardware.child("XenGuest")?.attributes["devices"]?.split(separator: " ").map(String.init) ?? []
        if exported.count == attached.count {
            machine.keepDevices(exported)
        } else if attached.contains(where: { $0.device != nil }) {
            machine.keepDevices(attached.map { $0.device ?? "" })
        }
        try package.add(machine, disks: attached.map(\.image), drives: media)
        return (attached.compactMap(\.disk) + drives.compactMap(disk(in:))).map(Self.key(of:))
    }

    // MARK: The machine

    /// The values that are the same in all sizes.
    private func commonParts() -> PackagedMachine {
        let virtualBox = system.child("Machine")
        var machine = PackagedMachine(name: system.value("Name") ?? system.attributes["id"] ?? "")
        machine.summary = levels.reversed().lazy.compactMap { $0.sections("AnnotationSection").first?.value("Annotation") }.first ?? ""
        if machine.summary.isEmpty { machine.summary = system.value("Description") ?? "" }
        machine.uuid = (setting("uuid") ?? virtualBox?.attributes["uuid"] ?? system.attributes["id"]).flatMap(
            UniqueIdentifier.init(loosely:))
        machine.useFirmware(named: setting("firmware") ?? virtualBox?.child("Hardware")?.child("Firmware")?.attributes["type"])
        // oVirt: 2 is UEFI, and 3 is UEFI with Secure Boot.
        if let type = system.value("BiosType"), type == "2" || type == "3" { machine.firmware = .uefi }
        if system.value("BiosType") == "3" { machine.omit(.secureBoot) }
        machine.system = system.sections("OperatingSystemSection").first.flatMap(Self.system)
        if setting("bootOptions.efiSecureBootEnabled")?.lowercased() == "true" { machine.omit(.secureBoot) }
        xenCenter?.apply(to: &machine)
        if let type = hardware.child("XenGuest")?.attributes["type"], type != "hvm" { machine.domainType = .init(rawValue: type) }
        for element in hardware.children where !Self.knownHardware.contains(element.name) {
            machine.omit(element.attributes["required"] == "false" ? .setting : .device, element.name)
        }
        if let stored = files.values.compactMap({ $0.attributes["href"] }).filter({ $0.hasSuffix(".nvram") }).min() {
            machine.omit(.variables, stored)
        }
        for key in Self.features where setting(key)?.lowercased() == "true" { machine.omit(.setting, key) }
        let advanced = hardware.children("ExtraConfig").compactMap { $0.attributes["key"] }.filter { $0 != "nvram" && $0 != "firmware" }
        if !advanced.isEmpty { machine.omit(.setting, "ExtraConfig") }
        if system.sections("VirtualHardwareSection").count > 1 { machine.omit(.setting, "a further VirtualHardwareSection") }
        if !properties.isEmpty { machine.omit(.properties, "\(properties.count)") }
        for section in levels.flatMap(\.children) {
            if section.sectionName == "EulaSection" { machine.omit(.licence) }
            if !Self.known.contains(section.sectionName) { machine.omit(.setting, section.sectionName) }
        }
        return machine
    }

    private func setting(_ key: String) -> String? {
        (hardware.children("Config") + hardware.children("ExtraConfig")).first { $0.attributes["key"] == key }?.attributes["value"]
    }

    private static func system(of section: XMLElement) -> GuestSystem? {
        let words = [section.attributes["osType"], section.value("OSType"), section.value("Description")].compactMap { $0 }
        if let named = words.lazy.compactMap(GuestSystem.init(describedAs:)).first { return named }
        // CIM_OperatingSystem.OsType
        return switch section.attributes["id"].flatMap({ Int($0) }) ?? 0 {
        case 15...19, 58, 63, 67, 69...77, 103, 105, 111...117, 120...122: .windows
        case 36, 79, 80, 82...101, 106...109: .linux
        default: nil
        }
    }

    private func addProcessorsAndMemory(_ items: [OVFItem], to machine: inout PackagedMachine) throws(VolumeError) {
        for kind in [OVFItem.Kind.processor, .memory] {
            let stated = items.filter { $0.kind == kind && $0.statesQuantity }
            guard let item = stated.last(where: \.isOfSize) ?? stated.first else { continue }
            let unit = item["AllocationUnits"] ?? item["VirtualQuantityUnits"] ?? "megabytes"
            guard let amount = kind == .memory ? OVFItem.bytes(item.quantity, unit: unit) : item.quantity, amount >= 0 else {
                throw folder.descriptor.refusal(
                    "states an amount of \(kind == .memory ? "memory" : "CPUs") that is no number, or has an unknown unit", Self.advice)
            }
            if kind == .memory { machine.memory = Mebibytes(roundingUp: amount) } else { machine.virtualCPUs = Int(amount) }
            for other in stated where other.identifier != item.identifier && other.isOfSize == item.isOfSize {
                machine.omit(.device, other.label)
            }
            // XenCenter writes a `Limit` that is none.
            for field in ["Reservation", "Limit"] where xenCenter == nil && item.number(field) ?? 0 > 0 {
                machine.omit(.setting, "\(field) of \(kind == .memory ? "memory" : "CPUs")")
            }
            if kind == .processor, item.number("CoresPerSocket") ?? 1 > 1 { machine.omit(.setting, "CoresPerSocket") }
        }
    }

    private func addInterfaces(_ items: [OVFItem], to machine: inout PackagedMachine) {
        let described = items.map { item in
            // XenCenter's `Connection` is the UUID of the network. oVirt's `Address` is the PCI slot.
            let connection = item["Connection"] ?? ""
            let name = xenCenter != nil && UniqueIdentifier(loosely: connection) != nil ? item["ElementName"] : nil
            return DescribedInterface(
                network: name ?? connection, identity: connection, address: item["MACAddress"] ?? item["Address"],
                isConnected: ["AutomaticAllocation", "Linked", "IsPlugged"].allSatisfy { item[$0]?.lowercased() != "false" })
        }
        var adapters = VirtualBoxSection(of: system)?.interfaces ?? []
        for (index, item) in zip(adapters.indices, described) where item.address != nil { adapters[index].address = item.address }
        machine.addInterfaces(adapters + described.dropFirst(adapters.count))
        if xenCenter != nil, items.count > 1 { machine.omit(.setting, "order of the interfaces") }
    }

    // MARK: Disks

    private func medium(in drive: OVFItem, _ machine: inout PackagedMachine) throws(VolumeError) -> ForeignBytes? {
        guard let entry = disk(in: drive)?.attributes["fileRef"].flatMap({ files[$0] }) else {
            if let resource = drive["HostResource"] { machine.omit(.medium, resource) }
            return nil
        }
        let found = try file(entry)
        if found == nil { machine.omit(.disk, entry.attributes["href"] ?? "") }
        return found
    }

    /// The description of the content of a drive. Old versions of XenCenter connect the two only by the same identifier.
    private func disk(in drive: OVFItem) -> XMLElement? {
        guard let resource = drive["HostResource"] ?? (drive.kind == .storageExtent ? drive.identifier : nil) else { return nil }
        let name = resource.firstRange(of: "/disk/").map { String(resource[$0.upperBound...]) } ?? PackageFolder.lastPart(of: resource)
        // A drive may also name a file, with or without a description of its disk.
        let described = disks.first { $0.attributes["diskId"] == name } ?? disks.first { $0.attributes["fileRef"] == name }
        return described ?? files[name].map { _ in XMLElement(name: "Disk", attributes: ["diskId": name, "fileRef": name]) }
    }

    private struct AttachedDisk {
        /// Nil for an empty disk that only its drive describes.
        let disk: XMLElement?
        let image: PackageImage
        var device: String?
    }

    /// If the hardware names no disk in any size, a single machine has all disks of the package.
    private func attachedDisks(_ items: [OVFItem], _ machine: inout PackagedMachine) throws(VolumeError) -> [AttachedDisk] {
        let first = system.sections("BootOrderSection").filter { $0.attributes["type"] == "disk" }.compactMap {
            $0.attributes["instanceId"]
        }
        let ordered = OVFItem.disks(among: items)
        // oVirt marks the boot disk in its item, or in the list of disks.
        let mark = xenCenter != nil && machine.domainType != nil ? "isBootable" : "boot"
        let bootable = Set(disks.filter { $0.isOn(mark) }.compactMap { $0.attributes["diskId"] })
        let marked = ordered.filter { $0["BootOrder"] == "1" || bootable.contains(PackageFolder.lastPart(of: $0["HostResource"] ?? "")) }
        let drives = PackagedMachine.inBootOrder(ordered, first: Array((first + marked.map(\.identifier)).prefix(64)), by: \.identifier)
        var found: [AttachedDisk] = []
        guard hardware.children.contains(where: { $0.value("HostResource") != nil }) || !drives.isEmpty || !isAlone else {
            for disk in disks { found.append(AttachedDisk(disk: disk, image: try image(of: disk, &machine))) }
            return found
        }
        guard drives.count <= PackagedMachine.mostElements else { throw refusal("has more than \(PackagedMachine.mostElements) disks") }
        for drive in drives {
            guard let disk = disk(in: drive) else {
                if let resource = drive["HostResource"] {
                    throw refusal("uses the disk \(PlainText.shown(resource)), but does not describe it")
                }
                let size = OVFItem.bytes(drive.quantity, unit: drive["VirtualQuantityUnits"] ?? drive["AllocationUnits"] ?? "byte") ?? 0
                // The quantity 1 counts the drive, and is no size.
                if size > 1 {
                    found.append(AttachedDisk(disk: nil, image: PackageImage(emptyOf: size)))
                } else {
                    machine.omit(.disk, drive.label)
                }
                continue
            }
            let image = try image(of: disk, &machine)
            // An empty disk is a pattern: the vCenter appliance names `disk10GB` in each drive of that size.
            guard image.bytes == nil || !found.contains(where: { $0.disk == disk }) else {
                machine.omit(.device, drive.label)
                continue
            }
            let device = drive.xenDevice ?? (xenCenter != nil && drive["Parent"] == nil ? drive["AddressOnParent"] : nil)
            found.append(AttachedDisk(disk: disk, image: image, device: device))
            if disk.isOn("shareable") { machine.omit(.sharing, drive.label) }
            for (field, value) in [("IsPlugged", "false"), ("IsReadOnly", "true")] where drive[field]?.lowercased() == value {
                machine.omit(.setting, "\(field) of \(drive.label)")
            }
        }
        return found
    }

    private func image(of disk: XMLElement, _ machine: inout PackagedMachine) throws(VolumeError) -> PackageImage {
        let name = PlainText.shown(disk.attributes["diskId"] ?? "")
        // oVirt lists each file of a chain as a disk, and writes a folder before the identifier of the parent.
        let child = disks.first { other in
            guard let parent = other.attributes["parentRef"], !parent.isEmpty else { return false }
            return PackageFolder.lastPart(of: parent) == disk.attributes["diskId"]
        }
        guard child == nil, disk.attributes["parentRef"] ?? "" == "" else {
            let snapshot = PlainText.shown(child?.attributes["diskId"] ?? name)
            throw folder.descriptor.refusal(
                "lists the disk \(snapshot) as a snapshot of another disk", "Delete the machine's snapshots, then export the machine again."
            )
        }
        let capacity = OVFItem.bytes(
            disk.attributes["capacity"].flatMap { Int64(resolved($0, size: machine.size)) },
            unit: disk.attributes["capacityAllocationUnits"] ?? "byte")
        guard let reference = disk.attributes["fileRef"], !reference.isEmpty else {
            guard disk.attributes["disk_storage_type"] ?? "IMAGE" == "IMAGE" else { throw refusal("lacks the data of the LUN \(name)") }
            guard let capacity, capacity > 0 else { throw refusal("states no valid size for the empty disk \(name)") }
            return PackageImage(emptyOf: capacity)
        }
        guard let entry = files[reference] else { throw refusal("does not name the file of the disk \(name)") }
        guard let file = try file(entry) else { throw folder.lacks(entry.attributes["href"] ?? "") }
        guard try VMDKDescriptor.isDescriptor(file) else { return PackageImage(.image, file, statedSize: capacity) }
        guard let flat = try VMDKDescriptor.image(of: file, in: folder) else { throw folder.lacks(file.name) }
        return flat
    }

    /// Replaces `${key}` by the value of that property.
    private func resolved(_ text: String, size: String) -> String {
        guard text.hasPrefix("${"), text.hasSuffix("}") else { return text }
        let key = String(text.dropFirst(2).dropLast())
        let property = properties[key]
        return (property?.children.prefix(100).last { $0.name == "Value" && $0.applies(to: size) } ?? property)?.attributes["value"] ?? ""
    }

    private func file(_ entry: XMLElement) throws(VolumeError) -> ForeignBytes? {
        guard let file = try folder.joinedFile(entry.attributes["href"] ?? "") else { return nil }
        // Nothing else shows that the last chunks of raw data are missing.
        if entry.attributes["chunkSize"] != nil, let size = entry.attributes["size"].flatMap({ Int64($0) }), file.length < size {
            throw file.refusal("has only \(file.length) of its \(size) bytes", "Check that you have all its chunks.")
        }
        return file
    }

    private func refusal(_ cause: String) -> VolumeError { folder.descriptor.refusal(cause, Self.advice) }
}
