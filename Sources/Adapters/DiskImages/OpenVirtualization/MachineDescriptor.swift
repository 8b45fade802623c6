import PoolModel

/// The parts of an OVF descriptor that a new virtual machine needs (DMTF DSP0243, versions 1 and 2).
struct MachineDescriptor: Hashable {
    struct Mistake: Error, Hashable {
        /// The rest of a sentence, as in "The package …".
        let cause: String
        let advice: String
    }

    /// A disk of the machine.
    struct Disk: Hashable {
        /// The identifier in the descriptor.
        let name: String
        /// The file with the content. Nil for an empty disk.
        let file: String?
        /// The size in bytes. Nil if the descriptor does not have it.
        let bytes: Int64?
    }

    let name: String
    let memory: Mebibytes?
    let virtualCPUs: Int
    let interfaces: Int
    /// In the order of the machine's controllers and their connections.
    let disks: [Disk]

    init(_ envelope: XMLElement) throws(Mistake) {
        guard envelope.name == "Envelope" else { throw Self.mistake("is not an OVF document") }
        let systems = envelope.children("VirtualSystem")
        guard systems.count == 1, envelope.child("VirtualSystemCollection") == nil, let system = systems.first else {
            throw Mistake(
                cause: "must describe exactly one virtual machine", advice: "Export each machine as a separate OVA file.")
        }
        let items = system.child("VirtualHardwareSection")?.children.compactMap(Item.init) ?? []
        name = String((system.value("Name") ?? system.attributes["id"] ?? "").prefix(80))
        memory = items.first { $0.type == .memory }.flatMap { $0.amount(defaultUnit: 1 << 20) }.map { Mebibytes(Int($0 >> 20)) }
        let processors = items.filter { $0.type == .processor }.reduce(0) { $0 + min($1.quantity, PoolLimits.virtualCPUs) }
        virtualCPUs = min(max(1, processors), PoolLimits.virtualCPUs)
        interfaces = min(items.count { $0.type == .network }, PoolLimits.interfaces)
        disks = try Self.disks(of: envelope, items)
    }

    /// Finds the disks of the machine. If the hardware names none, all disks of the package count.
    private static func disks(of envelope: XMLElement, _ items: [Item]) throws(Mistake) -> [Disk] {
        let files = envelope.child("References")?.children("File") ?? []
        let disks = envelope.child("DiskSection")?.children("Disk") ?? []
        let attached = Item.inOrder(items).compactMap(\.disk)
        let names = attached.isEmpty ? disks.compactMap { $0.attributes["diskId"] } : attached
        var found: [Disk] = []
        for name in names where !found.contains(where: { $0.name == name }) {
            guard let disk = disks.first(where: { $0.attributes["diskId"] == name }) else {
                throw mistake("does not describe the disk \(PlainText.shown(name))")
            }
            guard disk.attributes["parentRef"] == nil else {
                throw Mistake(
                    cause: "lists the disk \(PlainText.shown(name)) as a snapshot of another disk",
                    advice: "Delete the machine's snapshots, then export the machine again.")
            }
            var file: String?
            if let reference = disk.attributes["fileRef"] {
                guard let entry = files.first(where: { $0.attributes["id"] == reference }) else {
                    throw mistake("does not name the file of the disk \(PlainText.shown(name))")
                }
                file = try Self.path(of: entry)
            }
            found.append(Disk(name: name, file: file, bytes: Self.capacity(of: disk)))
        }
        return found
    }

    private static func path(of file: XMLElement) throws(Mistake) -> String {
        let path = file.attributes["href"] ?? ""
        let isWhole = file.attributes["chunkSize"] == nil && ["", "identity"].contains(file.attributes["compression"] ?? "")
        guard isWhole else {
            throw Mistake(
                cause: "lists the file \(PlainText.shown(path)) as compressed or split",
                advice: "Export the machine again, without compressing or splitting its files.")
        }
        return path.hasPrefix("./") ? String(path.dropFirst(2)) : path
    }

    private static func capacity(of disk: XMLElement) -> Int64? {
        guard let capacity = disk.attributes["capacity"].flatMap({ Int64($0) }), capacity >= 0,
            let unit = Self.unit(disk.attributes["capacityAllocationUnits"] ?? "byte")
        else { return nil }
        let (bytes, overflow) = capacity.multipliedReportingOverflow(by: unit)
        return overflow ? .max : bytes
    }

    private static func mistake(_ cause: String) -> Mistake {
        Mistake(cause: cause, advice: "Export the machine again, or upload only its disk images.")
    }

    /// Returns the bytes of a unit, such as `byte * 2^20` or the older `MegaBytes`.
    fileprivate static func unit(_ text: String) -> Int64? {
        let word = text.lowercased().filter { !$0.isWhitespace }
        if let exponent = word.wholeMatch(of: #/bytes?\*2\^([0-9]{1,2})/#).flatMap({ Int($0.output.1) }), exponent < 60 {
            return 1 << Int64(exponent)
        }
        return switch word {
        case "byte", "bytes": 1
        case "kilobytes", "kb": 1 << 10
        case "megabytes", "mb": 1 << 20
        case "gigabytes", "gb": 1 << 30
        default: nil
        }
    }
}

/// One piece of virtual hardware (CIM_ResourceAllocationSettingData).
private struct Item {
    enum Kind { case processor, memory, network, other }

    let identifier: String
    let type: Kind
    let quantity: Int
    let unit: String?
    let parent: String?
    let address: Int?
    /// The identifier of a disk in the package.
    let disk: String?

    /// Nil for an element that describes no hardware.
    init?(_ element: XMLElement) {
        guard ["Item", "StorageItem", "EthernetPortItem"].contains(element.name) else { return nil }
        identifier = element.value("InstanceID") ?? element.value("InstanceId") ?? ""
        type =
            switch element.value("ResourceType") {
            case "3": .processor
            case "4": .memory
            case "10": .network
            default: .other
            }
        quantity = element.value("VirtualQuantity").flatMap { Int($0) }.map { max(0, $0) } ?? 0
        unit = element.value("AllocationUnits")
        parent = element.value("Parent")
        address = element.value("AddressOnParent").flatMap { Int($0) }
        // `ovf:/disk/vmdisk1`, in older files `/disk/vmdisk1`. A CD drive has `ovf:/file/…`.
        disk = element.value("HostResource").flatMap { path in
            path.firstRange(of: "/disk/").map { String(path[$0.upperBound...]) }
        }
    }

    /// The quantity in bytes.
    func amount(defaultUnit: Int64) -> Int64? {
        guard quantity > 0, let unit = unit.map({ MachineDescriptor.unit($0) }) ?? defaultUnit else { return nil }
        let (bytes, overflow) = Int64(quantity).multipliedReportingOverflow(by: unit)
        return overflow ? nil : min(bytes, Int64(PoolLimits.memoryMebibytes) << 20)
    }

    /// Sorts by the controllers' places in the document, then by the connections of each controller.
    static func inOrder(_ items: [Item]) -> [Item] {
        var controllers: [String: Int] = [:]
        for (place, item) in items.enumerated() where controllers[item.identifier] == nil { controllers[item.identifier] = place }
        return items.enumerated().sorted { left, right in
            let keys = [left, right].map { item in
                (item.element.parent.flatMap { controllers[$0] } ?? .max, item.element.address ?? .max, item.offset)
            }
            return keys[0] < keys[1]
        }.map(\.element)
    }
}
