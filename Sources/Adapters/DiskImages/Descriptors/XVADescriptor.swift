import AgentPorts
import PoolModel

/// Reads ova.xml, the first file of an XVA export of XenServer or XCP-ng. It has records of xapi's database as XML-RPC values.
struct XVADescriptor {
    private static let advice = "Export the machine again with `xe vm-export`."
    /// The classes that are read, and those that describe only the former pool.
    private static let known: Set<String> = [
        "VM", "VBD", "VDI", "VIF", "network", "VTPM", "VGPU", "VUSB", "SR", "host", "VM_guest_metrics", "VM_metrics", "VGPU_type",
        "GPU_group",
    ]

    private let file: ForeignBytes
    private let records: [(kind: String, reference: String, fields: XMLElement)]
    private let places: [String: Int]

    init(_ file: ForeignBytes) throws(VolumeError) {
        self.file = file
        guard let objects = try XMLReader.read(file).member("objects") else { throw file.refusal("is not from an XVA file", Self.advice) }
        records = objects.elements.compactMap { object in
            object.member("snapshot").map { (object.word("class"), object.word("id"), $0) }
        }
        places = Dictionary(records.enumerated().map { ($0.element.reference, $0.offset) }) { first, _ in first }
    }

    private func record(_ reference: String) -> XMLElement? { places[reference].map { records[$0].fields } }

    /// The devices of one class. Xen Orchestra writes interfaces that name their machine, but are missing from its list.
    private func references(_ kind: String, of machine: XMLElement) -> [String] {
        let listed: [String] = machine.member("\(kind)s")?.elements.map(\.scalar) ?? []
        guard let owner = records.first(where: { $0.kind == "VM" && $0.fields == machine })?.reference else { return listed }
        let named = Set(listed)
        let own: [String] = records.filter { $0.kind == kind && $0.fields.word("VM") == owner }.map(\.reference)
        return listed + own.filter { !named.contains($0) }
    }

    /// The records of those devices, in the order of a numbered field.
    private func records(_ kind: String, of machine: XMLElement, by field: String) -> [XMLElement] {
        let found = references(kind, of: machine).prefix(4 * PackagedMachine.mostElements).compactMap { record($0) }
        let numbers = found.map { Self.position($0.word(field)) }
        return found.indices.sorted { (numbers[$0], $0) < (numbers[$1], $1) }.map { found[$0] }
    }

    /// The number of a device that is written as `1` or as `xvdb`.
    private static func position(_ text: String) -> Int { Int(text) ?? text.utf8.last.map { Int($0) - 97 } ?? .max }

    /// - Parameter blocks: the content of each disk, by its reference.
    func package(_ blocks: [String: JoinedBytes]) throws(VolumeError) -> DescribedPackage {
        let all = records.filter { $0.kind == "VM" }.map(\.fields)
        let present = all.filter { !$0.isSet("is_a_snapshot") }
        guard let source = present.first ?? all.first, present.count <= 1 else {
            throw file.refusal("describes \(present.count) virtual machines, and an import makes one", Self.advice)
        }
        var machine = try machine(source)
        if all.count > 1 { machine.omit(.state, "snapshots") }
        addUnknownRecords(of: source, among: all, to: &machine)
        let interfaces = records("VIF", of: source, by: "device")
        machine.addInterfaces(
            interfaces.map {
                let network = $0.word("network")
                return DescribedInterface(network: record(network)?.word("name_label") ?? "", identity: network, address: $0.word("MAC"))
            })
        for (index, interface) in interfaces.enumerated() {
            if let number = Int(interface.word("device")), number != index {
                machine.omit(.setting, "number \(number) of interface \(index)")
            }
            if !interface.word("qos_algorithm_type").isEmpty { machine.omit(.setting, "rate limit of an interface") }
            if ["locked", "disabled"].contains(interface.word("locking_mode")) { machine.omit(.setting, "locking mode of an interface") }
        }
        var (disks, drives): ([PackageImage], [ForeignBytes?]) = ([], [])
        let devices = records("VBD", of: source, by: "userdevice")
        var names: [String] = []
        // An hvm guest boots from its first disk, whichever is marked.
        let first = machine.domainType == nil ? [] : ["true"]
        for device in PackagedMachine.inBootOrder(devices, first: first, by: { "\($0.isSet("bootable"))" }) {
            let reference = device.word("VDI")
            let disk = record(reference)
            let type = device.word("type").lowercased()
            let position = device.word("userdevice")
            guard type == "disk" || type == "cd" else {
                machine.omit(.device, "\(type) \(position)")
                continue
            }
            guard type == "disk" else {
                drives.append(nil)
                if let disk { machine.omit(.medium, disk.word("name_label")) }
                continue
            }
            guard let disk, let content = blocks[reference], let size = Int64(disk.word("virtual_size")) else {
                throw file.refusal("names the disk \(PlainText.shown(reference)), but the XVA file has no data for it", Self.advice)
            }
            // xapi always writes the last block.
            guard content.length == size else {
                throw file.refusal("gives the disk \(PlainText.shown(reference)) \(size) bytes, but it has \(content.length)", Self.advice)
            }
            disks.append(PackageImage(.raw, ForeignBytes(content, name: reference, isPacked: true)))
            names.append(position == "autodetect" ? device.word("device") : position)
            if disk.isSet("sharable") { machine.omit(.sharing, disk.word("name_label")) }
            if device.word("mode") == "RO" { machine.omit(.setting, "read-only mode of \(disk.word("name_label"))") }
        }
        machine.keepDevices(names)
        for reference in blocks.keys.sorted() where !disks.contains(where: { $0.name == reference }) {
            machine.omit(.unusedDisk, reference)
        }
        var package = DescribedPackage(of: file)
        try package.add(machine, disks: disks, drives: drives)
        return package
    }

    /// Names the devices without a record, and the records that belong to no machine or have an unknown class.
    private func addUnknownRecords(of source: XMLElement, among all: [XMLElement], to machine: inout PackagedMachine) {
        for kind in ["VBD", "VIF"] {
            func list(of owner: XMLElement) -> [String] { owner.member("\(kind)s")?.elements.map(\.scalar) ?? [] }
            let own = references(kind, of: source)
            let listed = Set(all.flatMap(list)).union(own)
            let strays = records.filter { $0.kind == kind && !listed.contains($0.reference) }.map(\.reference)
            for reference in own.filter({ record($0) == nil }) + strays { machine.omit(.device, "\(kind) \(reference)") }
        }
        for record in records where !Self.known.contains(record.kind) { machine.omit(.device, "\(record.kind) \(record.reference)") }
        if let passed = source.member("other_config")?.word("pci"), !passed.isEmpty { machine.omit(.device, "pci \(passed)") }
    }

    private func machine(_ source: XMLElement) throws(VolumeError) -> PackagedMachine {
        let bytes = ["memory_dynamic_max", "memory_static_max"].lazy.compactMap { Int64(source.word($0)) }.first { $0 > 0 }
        guard let bytes, let processors = Int(source.word("VCPUs_at_startup")), processors > 0 else {
            throw file.refusal("states no valid memory or number of CPUs", Self.advice)
        }
        var machine = PackagedMachine(name: source.word("name_label"), memory: Mebibytes(roundingUp: bytes), virtualCPUs: processors)
        machine.summary = source.word("name_description")
        machine.uuid = UniqueIdentifier(loosely: source.word("uuid"))
        let type = source.word("domain_type")
        let isParavirtualized = type.hasPrefix("pv") || type != "hvm" && source.word("HVM_boot_policy").isEmpty
        if isParavirtualized {
            machine.domainType = type == "pvh" ? .pvh : .pv
            for key in ["PV_kernel", "PV_ramdisk", "PV_args", "PV_bootloader_args"] where !source.word(key).isEmpty {
                machine.omit(.setting, "\(key) \(source.word(key))")
            }
        } else {
            let named = source.member("HVM_boot_params")?.word("firmware") ?? ""
            machine.useFirmware(named: named.isEmpty ? "bios" : named)
            let order = source.member("HVM_boot_params")?.word("order") ?? ""
            if order.prefix(while: { $0 != "c" }).contains("n") { machine.omit(.setting, "boot from the network") }
        }
        let tools = record(source.word("guest_metrics"))?.member("os_version")
        let words = [tools?.word("distro"), source.word("reference_label"), source.member("other_config")?.word("base_template_name")]
        machine.system = words.lazy.compactMap { $0.flatMap(GuestSystem.init(describedAs:)) }.first
        if source.member("platform")?.isSet("secureboot") == true { machine.omit(.secureBoot) }
        if Int(source.member("platform")?.word("cores-per-socket") ?? "") ?? 1 > 1 { machine.omit(.setting, "cores-per-socket") }
        for (key, usual) in [
            ("VCPUs_max", "\(processors)"), ("memory_static_max", "\(bytes)"), ("ha_restart_priority", ""), ("order", "0"),
        ] {
            if !["", usual].contains(source.word(key)) { machine.omit(.setting, key) }
        }
        if source.member("VCPUs_params")?.child("struct")?.children.isEmpty == false { machine.omit(.setting, "VCPUs_params") }
        // A licence can depend on this number.
        if source.member("bios_strings")?.word("system-serial-number").isEmpty == false { machine.omit(.setting, "bios_strings") }
        if source.member("tags")?.elements.isEmpty == false { machine.omit(.setting, "tags") }
        if Int(source.member("platform")?.word("timeoffset") ?? "") ?? 0 != 0 { machine.omit(.setting, "timeoffset") }
        if machine.firmware == .uefi { machine.omit(.variables) }
        if source.word("power_state") == "Suspended" { machine.omit(.state, "memory") }
        if source.member("VTPMs")?.elements.isEmpty == false { machine.omit(.tpm) }
        for list in ["VGPUs", "VUSBs", "attached_PCIs"] where source.member(list)?.elements.isEmpty == false { machine.omit(.device, list) }
        return machine
    }
}

// The element `value` of XML-RPC.
extension XMLElement {
    fileprivate var scalar: String { (children.first ?? self).trimmedText ?? "" }
    fileprivate var elements: [XMLElement] { child("array")?.child("data")?.children ?? [] }

    fileprivate func member(_ name: String) -> XMLElement? { child("struct")?.children.first { $0.value("name") == name }?.child("value") }
    fileprivate func word(_ name: String) -> String { member(name)?.scalar ?? "" }
    fileprivate func isSet(_ name: String) -> Bool { ["true", "1"].contains(word(name)) }
}
