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
        case cd = 15
        case dvd = 16
        case diskDrive = 17
        case storageController = 20
        case display = 24
        case logicalDisk = 31
    }

    private var fields: [String: String] = [:]
    /// Whether the item belongs only to some sizes.
    private(set) var isOfSize: Bool

    var identifier: String { fields["InstanceID"] ?? fields["InstanceId"] ?? "" }
    var kind: Kind? {
        guard let type = fields["ResourceType"] else { return fields["HostResource"]?.contains("/disk/") == true ? .diskDrive : nil }
        return Int(type).flatMap(Kind.init)
    }
    var subtype: String { fields["ResourceSubType"]?.lowercased() ?? "" }
    var quantity: Int64? { number("VirtualQuantity") }
    var label: String {
        fields["ElementName"] ?? fields["Caption"] ?? fields["Description"] ?? "resource type \(fields["ResourceType"] ?? "?")"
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
        for element in hardware.children where ["Item", "StorageItem", "EthernetPortItem"].contains(element.name) {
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
        let disks = items.filter { $0.kind == .diskDrive || $0.kind == .logicalDisk }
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
