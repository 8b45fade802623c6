import PoolModel

/// One piece of virtual hardware in an OVF descriptor (CIM_ResourceAllocationSettingData).
struct OVFItem {
    /// The numbers of `ResourceType`.
    enum Kind: Int {
        case other = 1
        case processor = 3
        case memory = 4
        case ideController = 5
        case scsiController = 6
        case network = 10
        case floppy = 14
        case cd = 15
        case dvd = 16
        case diskDrive = 17
        case storageExtent = 19
        case storageController = 20
        case serialPort = 21
        case usbController = 23
        case display = 24
        case logicalDisk = 31
        case sound = 35
    }

    static let elements = ["Item", "StorageItem", "EthernetPortItem"]
    /// oVirt has the kind of most devices in a field of its own.
    private static let replacedTypes = ["video", "graphics", "controller", "balloon", "channel", "console"]
    private static let accessoryTypes = ["sound", "rng", "redir", "watchdog"]

    private var fields: [String: String] = [:]
    /// Whether the item belongs only to some sizes.
    private(set) var isOfSize: Bool

    var identifier: String { fields["InstanceID"] ?? fields["InstanceId"] ?? "" }
    var kind: Kind? {
        guard let type = fields["ResourceType"] else { return fields["HostResource"]?.contains("/disk/") == true ? .diskDrive : nil }
        return Int(type).flatMap(Kind.init)
    }
    var subtype: String { fields["ResourceSubType"]?.lowercased() ?? "" }
    var isDisk: Bool { kind == .diskDrive || kind == .storageExtent || kind == .logicalDisk }
    var statesQuantity: Bool { fields["VirtualQuantity"] != nil || fields["num_of_sockets"] != nil }
    /// oVirt may state only the topology of the CPUs.
    var quantity: Int64? {
        guard fields["VirtualQuantity"] == nil, statesQuantity else { return number("VirtualQuantity") }
        let factors = ["num_of_sockets", "cpu_per_socket", "threads_per_cpu"].compactMap { UInt16(fields[$0] ?? "1") }
        return factors.count == 3 ? factors.reduce(1) { $0 * Int64($1) } : nil
    }
    /// XenCenter writes the position of a disk as `device=4`.
    var xenDevice: String? {
        fields["Connection"]?.split(separator: ",").first { $0.hasPrefix("device=") }.map { String($0.dropFirst("device=".count)) }
    }
    var label: String {
        let names = ["ElementName", "Caption", "Description", "Device"].compactMap { fields[$0] }
        return names.first ?? "resource type \(fields["ResourceType"] ?? "?")"
    }

    /// Nil if the machine gets the item, or Xen has it in its own way. An item that is not listed here stops the import.
    var omission: ImportOmission? {
        let type = fields["Type"] ?? ""
        let unknown = ImportOmission(.device, label)
        if subtype.contains("tpm") || type == "tpm" { return ImportOmission(.tpm) }
        switch kind {
        case .processor, .memory, .network, .cd, .dvd, .diskDrive, .storageExtent, .logicalDisk: return nil
        case _ where fields["HostResource"] != nil || subtype.contains("nvdimm"): return unknown
        case .ideController, .scsiController, .storageController, .display: return nil
        case .floppy, .usbController, .sound: return ImportOmission(.accessory, label)
        case .serialPort: return subtype.isEmpty && fields["Address"] == nil ? ImportOmission(.accessory, label) : unknown
        case .other, nil:
            if subtype == "vmware.vmci" || Self.replacedTypes.contains(type) { return nil }
            return subtype.hasPrefix("vmware.soundcard") || Self.accessoryTypes.contains(type) ? ImportOmission(.accessory, label) : unknown
        }
    }

    subscript(field: String) -> String? { fields[field] }
    func number(_ field: String) -> Int64? { fields[field].flatMap { Int64($0) } }

    private init(_ element: XMLElement) {
        isOfSize = element.attributes["configuration"] != nil
        for child in element.children where fields[child.name] == nil { fields[child.name] = child.trimmedText }
    }

    /// The items of one size. Elements with the same identifier are one item, and the later ones have the last word (DSP0243 §9.8).
    static func all(in hardware: XMLElement, size: String) -> [OVFItem] {
        var items: [OVFItem] = []
        var places: [String: Int] = [:]
        for element in hardware.children where elements.contains(element.name) {
            // The other bounds are only the range within which an operator may choose.
            guard element.applies(to: size), element.attributes["bound"] ?? "normal" == "normal" else { continue }
            let item = OVFItem(element)
            if let place = places[item.identifier], !item.identifier.isEmpty, item.isOfSize || items[place].isOfSize,
                item.kind ?? items[place].kind == items[place].kind
            {
                let isStronger = item.isOfSize || !items[place].isOfSize
                items[place].fields.merge(item.fields) { isStronger ? $1 : $0 }
                items[place].isOfSize = true
            } else if !item.fields.isEmpty {
                places[item.identifier] = items.count
                items.append(item)
            }
        }
        return items
    }

    /// The disks in the order of a BIOS: by controller, then by connection. The kind of controller with the first disk comes first.
    static func disks(among items: [OVFItem]) -> [OVFItem] {
        let byIdentifier = Dictionary(items.map { ($0.identifier, $0) }) { first, _ in first }
        let disks = items.filter(\.isDisk)
        var kinds: [Kind?] = []
        let keys = disks.enumerated().map { place, disk in
            let controller = disk["Parent"].flatMap { byIdentifier[$0] }
            if !kinds.contains(controller?.kind) { kinds.append(controller?.kind) }
            let bus = controller?.number("Address") ?? controller?.number("BusNumber") ?? disk.number("Parent") ?? .max
            return (kinds.firstIndex(of: controller?.kind) ?? 0, bus, disk.number("AddressOnParent") ?? .max, place)
        }
        return disks.indices.sorted { keys[$0] < keys[$1] }.map { disks[$0] }
    }

    /// Returns a quantity in bytes. The unit is a product such as `byte * 2^20`, or an older word such as `MegaBytes`.
    static func bytes(_ quantity: Int64?, unit: String) -> Int64? {
        guard let quantity, quantity >= 0 else { return nil }
        let factors = unit.lowercased().filter { !$0.isWhitespace }.split(separator: "*")
        let words: [Substring: Double] = [
            "byte": 0, "bytes": 0, "kilobytes": 10, "kb": 10, "megabytes": 20, "mb": 20, "gigabytes": 30, "gb": 30,
        ]
        guard factors.count <= 8, let shift = factors.first.flatMap({ words[$0] }) else { return nil }
        var bytes = Double(quantity) * Double(1 << Int(shift))
        for factor in factors.dropFirst() {
            let parts = factor.split(separator: "^", omittingEmptySubsequences: false).map { UInt32($0) }
            guard parts.count <= 2, let base = parts[0], let exponent = parts.count == 2 ? parts[1] : 1, exponent < 60 else { return nil }
            for _ in 0..<exponent { bytes = min(bytes * Double(base), Double(JoinedBytes.longest)) }
        }
        return Int64(min(bytes, Double(JoinedBytes.longest)))
    }
}

extension XMLElement {
    /// Whether the element belongs to a size of the machine.
    func applies(to size: String) -> Bool {
        attributes["configuration"].map { $0.split(whereSeparator: \.isWhitespace).contains(size[...]) || $0 == size } ?? true
    }

    /// The name of a section. OVF 0.9 has it in an attribute, as in `<Section xsi:type="ovf:DiskSection_Type">`.
    var sectionName: String {
        guard name == "Section" || name == "Content", let type = attributes["type"]?.split(separator: ":").last else { return name }
        return String(type.hasSuffix("_Type") ? type.dropLast(5) : type)
    }

    func sections(_ name: String) -> [XMLElement] { children.filter { $0.sectionName == name } }
}
