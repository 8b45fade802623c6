import AgentPorts
import PoolModel

/// Reads an OVF descriptor (DMTF DSP0243, versions 0.9 to 2), with the extensions of VMware and VirtualBox.
struct OVFDescriptor {
    private static let advice = "Export the machine again, or import only its disk images."
    private static let mostItems = 2_000
    /// Sections that the import carries out, or that mean nothing for one machine.
    private static let known: Set<String> = [
        "Info", "Name", "References", "Strings", "DiskSection", "NetworkSection", "DeploymentOptionSection", "VirtualSystem",
        "VirtualSystemCollection", "VirtualHardwareSection", "OperatingSystemSection", "AnnotationSection", "ProductSection", "EulaSection",
        "BootOrderSection", "StartupSection", "Machine", "Description", "BiosType",
    ]
    /// VMware's settings that matter to a guest if they are on.
    private static let features = ["nestedHVEnabled", "flags.vbsEnabled", "flags.vvtdEnabled", "vPMCEnabled", "sevEnabled"]

    private let folder: PackageFolder
    /// The envelope, the collections around the machine, and the machine.
    private let levels: [XMLElement]
    private let system: XMLElement
    /// Whether the package has no other machine.
    private let isAlone: Bool
    private let hardware: XMLElement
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
        var unused = envelope.sections("DiskSection").flatMap { $0.children("Disk") }.compactMap { $0.attributes["diskId"] }
        for (place, levels) in systems.enumerated() {
            let reader = try OVFDescriptor(levels, isAlone: systems.count == 1, folder)
            var machine = reader.commonParts()
            // A request chooses a machine by its name.
            machine.name = PlainText.stored(machine.name, bytes: 200)
            if package.machines.contains(where: { $0.name == machine.name }) { machine.name += "-\(place + 1)" }
            for size in sizes.isEmpty ? [""] : sizes {
                machine.size = size
                unused.removeAll(where: Set(try reader.add(machine, to: &package)).contains)
            }
        }
        package.omit(unused.map { ImportOmission(.unusedDisk, $0) })
        return package
    }

    private init(_ levels: [XMLElement], isAlone: Bool, _ folder: PackageFolder) throws(VolumeError) {
        self.folder = folder
        self.levels = levels
        self.isAlone = isAlone
        system = levels[levels.count - 1]
        let sections = system.sections("VirtualHardwareSection")
        let forXen = sections.first { $0.child("System")?.value("VirtualSystemType")?.lowercased().contains("xen") == true }
        hardware = forXen ?? sections.first ?? XMLElement(name: "", attributes: [:])
        let listed = levels[0].child("References")?.children("File") ?? []
        files = Dictionary(listed.map { ($0.attributes["id"] ?? "", $0) }) { first, _ in first }
        disks = levels.flatMap { $0.sections("DiskSection") }.flatMap { $0.children("Disk") }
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

    /// Adds the machine in its size. Returns the identifiers of its disks.
    private func add(_ common: PackagedMachine, to package: inout DescribedPackage) throws(VolumeError) -> [String] {
        var machine = common
        let items = OVFItem.all(in: hardware, size: machine.size)
        try addProcessorsAndMemory(items, to: &machine)
        let drives = try addDevices(items, to: &machine)
        let attached = try attachedDisks(items, &machine)
        try package.add(machine, disks: attached.map(\.image), drives: drives)
        return attached.compactMap(\.identifier)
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
        if virtualBox?.child("Hardware")?.child("TrustedPlatformModule") != nil { machine.omit(.tpm) }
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
            let stated = items.filter { $0.kind == kind && $0["VirtualQuantity"] != nil }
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
            for field in ["Reservation", "Limit"] where item.number(field) ?? 0 > 0 {
                machine.omit(.setting, "\(field) of \(kind == .memory ? "memory" : "CPUs")")
            }
            if kind == .processor, item.number("CoresPerSocket") ?? 1 > 1 { machine.omit(.setting, "CoresPerSocket") }
        }
    }

    /// Adds the interfaces, and names the devices that are left out. Returns the CD drives.
    private func addDevices(_ items: [OVFItem], to machine: inout PackagedMachine) throws(VolumeError) -> [ForeignBytes?] {
        var drives: [ForeignBytes?] = []
        let adapters = system.child("Machine")?.child("Hardware")?.child("Network")?.children("Adapter").filter { $0.isOn("enabled") } ?? []
        for item in items {
            switch item.kind {
            case .network:
                machine.addInterface(
                    in: item["Connection"] ?? "",
                    address: item["Address"] ?? item["MACAddress"]
                        ?? adapters.dropFirst(machine.interfaces.count).first?.attributes["MACAddress"],
                    isConnected: item["AutomaticAllocation"] != "false")
            case .cd, .dvd:
                // The package is refused for so many drives.
                guard drives.count <= PackagedMachine.mostElements else { continue }
                let resource = item["HostResource"]
                let identifier = resource.map(PackageFolder.lastPart)
                let entry = identifier.flatMap { name in files[disk(name)?.attributes["fileRef"] ?? name] }
                let medium = try entry.flatMap { (entry) throws(VolumeError) in try file(entry) }
                if let resource, medium == nil { machine.omit(.medium, entry?.attributes["href"] ?? resource) }
                drives.append(medium)
            case .other where item.subtype.contains("tpm"): machine.omit(.tpm)
            case .storageController where item.subtype.contains("nvdimm"): machine.omit(.device, item.label)
            // Xen has its own controllers and its own display, and VMCI is only for VMware's tools.
            case .processor, .memory, .diskDrive, .logicalDisk, .ideController, .scsiController, .storageController, .display: break
            case .other where item.subtype == "vmware.vmci": break
            case .other, nil: machine.omit(.device, item.label)
            }
        }
        return drives
    }

    // MARK: Disks

    private func disk(_ identifier: String) -> XMLElement? { disks.first { $0.attributes["diskId"] == identifier } }

    /// If the hardware names no disk in any size, a single machine has all disks of the package.
    private func attachedDisks(
        _ items: [OVFItem], _ machine: inout PackagedMachine
    ) throws(VolumeError) -> [(identifier: String?, image: PackageImage)] {
        let first = system.sections("BootOrderSection").filter { $0.attributes["type"] == "disk" }.compactMap {
            $0.attributes["instanceId"]
        }
        let ordered = OVFItem.disks(among: items)
        // oVirt marks the boot disk in its item, or in the list of disks.
        let bootable = Set(disks.filter { $0.isOn("boot") }.compactMap { $0.attributes["diskId"] })
        let marked = ordered.filter { $0["BootOrder"] == "1" || bootable.contains(PackageFolder.lastPart(of: $0["HostResource"] ?? "")) }
        let drives = PackagedMachine.inBootOrder(ordered, first: Array((first + marked.map(\.identifier)).prefix(64)), by: \.identifier)
        var found: [(identifier: String?, image: PackageImage)] = []
        guard hardware.children.contains(where: { $0.value("HostResource") != nil }) || !drives.isEmpty || !isAlone else {
            for disk in disks { found.append((disk.attributes["diskId"], try image(of: disk, &machine))) }
            return found
        }
        for drive in drives.prefix(PackagedMachine.mostElements + 1) {
            guard let resource = drive["HostResource"] else {
                let size = OVFItem.bytes(drive.quantity, unit: drive["VirtualQuantityUnits"] ?? drive["AllocationUnits"] ?? "byte") ?? 0
                if size > 0 { found.append((nil, PackageImage(emptyOf: size))) } else { machine.omit(.disk, drive.label) }
                continue
            }
            let identifier =
                resource.firstRange(of: "/disk/").map { String(resource[$0.upperBound...]) } ?? PackageFolder.lastPart(of: resource)
            // A drive may also name a file without a description of its disk.
            let direct = files[identifier].map { _ in XMLElement(name: "Disk", attributes: ["diskId": identifier, "fileRef": identifier]) }
            guard let disk = disk(identifier) ?? direct else {
                throw refusal("uses the disk \(PlainText.shown(resource)), but does not describe it")
            }
            if found.contains(where: { $0.identifier == identifier }) {
                machine.omit(.device, drive.label)
            } else {
                found.append((identifier, try image(of: disk, &machine)))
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

extension XMLElement {
    fileprivate func isOn(_ attribute: String) -> Bool { ["true", "1"].contains(attributes[attribute] ?? "") }
}
