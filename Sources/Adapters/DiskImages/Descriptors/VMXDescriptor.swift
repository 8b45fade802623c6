import AgentPorts
import PoolModel

/// Reads the .vmx file of a machine of ESXi or VMware Workstation. It has lines like `scsi0:0.fileName = "web.vmdk"`.
struct VMXDescriptor {
    /// In the order in which VMware's BIOS tries them.
    private static let buses = ["ide", "scsi", "sata", "nvme"]
    /// Devices that Xen has in its own way, and parts of the mainboard.
    private static let replaced = buses + buses.map { "\($0):" } + ["ethernet", "pcibridge", "svga", "vmci", "hpet", "vtpm"]
    private static let accessories = ["sound", "usb", "ehci", "usb_xhci"]
    private static let mostKeys = 10_000

    private let folder: PackageFolder
    /// The keys are in lower case.
    private var values: [String: String] = [:]

    static func read(_ folder: PackageFolder) throws(VolumeError) -> DescribedPackage { try VMXDescriptor(folder).package() }

    private init(_ folder: PackageFolder) throws(VolumeError) {
        self.folder = folder
        for line in try folder.descriptor.text().split(whereSeparator: \.isNewline) {
            guard !Self.hasCurlyQuotes(line) else {
                throw folder.descriptor.refusal(
                    "has a curly quote in the line that begins with \(PlainText.shown(line.prefix { $0 != "=" }.prefix(60)))",
                    "Replace the curly quotes around keys and values with straight ones.")
            }
            guard let setting = Self.setting(in: line) else { continue }
            values[setting.key] = setting.value
            guard values.count <= Self.mostKeys else { throw folder.descriptor.refusal("has too many settings", "Check the file.") }
        }
    }

    static func setting(in line: Substring) -> (key: String, value: String)? {
        guard let equals = line.firstIndex(of: "="), line.first(where: { !$0.isWhitespace }) != "#" else { return nil }
        let rest = line[equals...].dropFirst().drop(while: \.isWhitespace)
        let whole = rest.first == "\"" ? rest.dropFirst().prefix { $0 != "\"" } : rest.prefix { !$0.isWhitespace }
        let value = String(decoding: whole.utf8.prefix(XMLElement.longestText), as: UTF8.self)
        return (line[..<equals].lowercased().filter { !$0.isWhitespace }, PlainText.unescaped(value, after: "|"))
    }

    /// Whether a word processor has replaced a quote of the syntax. A value between straight quotes may have any others.
    private static func hasCurlyQuotes(_ line: Substring) -> Bool {
        guard line.first(where: { !$0.isWhitespace }) != "#" else { return false }
        let parts: [Substring] = line.split(separator: "\"", maxSplits: 2, omittingEmptySubsequences: false)
        let syntax: Substring = parts.count == 3 ? parts[0] : line
        return line.contains("=") && syntax.unicodeScalars.contains { (0x2018...0x201F).contains($0.value) }
    }

    private func isOn(_ key: String) -> Bool { ["true", "yes", "1"].contains(values[key]?.lowercased() ?? "") }

    private func package() throws(VolumeError) -> DescribedPackage {
        let file = folder.descriptor
        guard values["encryption.keysafe"] == nil || values["memsize"] != nil else {
            throw file.refusal("is encrypted", "Decrypt the machine in VMware, then copy its folder again.")
        }
        guard let memory = values["memsize"].flatMap({ Int($0) }), memory > 0, let processors = Int(values["numvcpus"] ?? "1"),
            processors > 0
        else { throw file.refusal("has no valid `memSize` or `numvcpus`", "Check that it is the whole .vmx file of the machine.") }
        var machine = PackagedMachine(name: values["displayname"] ?? "", memory: Mebibytes(memory), virtualCPUs: processors)
        machine.summary = values["annotation"] ?? ""
        machine.uuid = values["uuid.bios"].flatMap(UniqueIdentifier.init(loosely:))
        machine.useFirmware(named: values["firmware"] ?? "bios")
        machine.system = values["guestos"].flatMap(GuestSystem.init(describedAs:))
        let devices = values.keys.filter { $0.hasSuffix(".present") && isOn($0) }.map { String($0.dropLast(".present".count)) }
            .sorted { ($0.count, $0) < ($1.count, $1) }
        try addOmissions(of: devices, to: &machine)
        machine.addInterfaces(devices.filter { Self.kind(of: $0) == "ethernet" }.map(interface))
        let attached = Self.buses.flatMap { bus in
            devices.filter { Self.kind(of: $0) == "\(bus):" }.sorted {
                Self.place(of: $0).lexicographicallyPrecedes(Self.place(of: $1))
            }
        }.filter(hasController)
        let first = (values["bios.hddorder"] ?? "").lowercased().split { $0 == "," || $0.isWhitespace }.prefix(64).map(String.init)
        var (disks, drives): ([PackageImage], [ForeignBytes?]) = ([], [])
        for device in PackagedMachine.inBootOrder(attached, first: first, by: { $0 }).prefix(4 * PackagedMachine.mostElements) {
            let (type, path) = (values["\(device).devicetype"]?.lowercased() ?? "", values["\(device).filename"] ?? "")
            if type.contains("cdrom") || path.lowercased().hasSuffix(".iso") {
                let isImage = path.lowercased().hasSuffix(".iso")
                drives.append(isImage ? try folder.file(path) : nil)
                if isImage, drives[drives.count - 1] == nil { machine.omit(.medium, PackageFolder.lastPart(of: path)) }
            } else if type.contains("passthru") {
                machine.omit(.device, "\(device) \(path)")
            } else if let disk = try disk(at: path) {
                disks.append(disk)
                if values["\(device).sharing"]?.lowercased() == "multi-writer" { machine.omit(.sharing, path) }
                if values["\(device).mode"]?.lowercased().contains("nonpersistent") == true { machine.omit(.setting, "\(device).mode") }
            } else {
                machine.omit(.disk, "\(device) \(path)")
            }
        }
        var package = DescribedPackage(of: file)
        try package.add(machine, disks: disks, drives: drives)
        return package
    }

    /// The name of a device without its numbers: `scsi` for a controller, and `scsi:` for its disk.
    private static func kind(of device: String) -> String { device.filter { !$0.isNumber } }

    /// A device on a controller that is switched off does not exist.
    private func hasController(_ device: String) -> Bool {
        let key = "\(device.prefix { $0 != ":" }).present"
        return values[key] == nil || isOn(key)
    }

    private func interface(_ device: String) -> DescribedInterface {
        func fields(_ names: String...) -> [String] { names.compactMap { values["\(device).\($0)"] }.filter { !$0.isEmpty } }
        let type = fields("connectiontype").first?.lowercased()
        // Workstation keeps the fields of a former type.
        let own = type == "pvn" ? fields("pvnid") : type == "nat" || type == "hostonly" ? [] : fields("vnet", "bsdname")
        let names = fields("networkname", "dvs.portgroupid", "opaquenetwork.id") + own + fields("connectiontype")
        let isStatic = fields("addresstype").first?.lowercased() == "static"
        return DescribedInterface(
            network: names.first ?? "", identity: names.joined(separator: " "),
            address: fields(isStatic ? "address" : "generatedaddress", "address").first,
            isConnected: fields("startconnected").isEmpty || isOn("\(device).startconnected"))
    }

    /// Nil if the machine gets the device, or Xen has it in its own way. A device that is not listed here stops the import.
    private func omission(of device: String) -> ImportOmission.Kind? {
        let kind = Self.kind(of: device)
        let backing = values["\(device).filetype"]?.lowercased()
        if Self.replaced.contains(kind) || ["hub", "hid", "mouse"].contains(values["\(device).devicetype"] ?? "") { return nil }
        return Self.accessories.contains(kind) || kind == "floppy" && backing != "file" || backing == "thinprint" ? .accessory : .device
    }

    /// The numbers of the controller and of the connection in `scsi1:12`.
    private static func place(of device: String) -> [Int] { device.split { !$0.isNumber }.map { Int($0) ?? .max } }

    private func disk(at path: String) throws(VolumeError) -> PackageImage? {
        guard let file = try folder.file(path) else { throw folder.lacks(path) }
        return try VMDKDescriptor.isDescriptor(file) ? VMDKDescriptor.image(of: file, in: folder) : PackageImage(.image, file)
    }

    private func addOmissions(of devices: [String], to machine: inout PackagedMachine) throws(VolumeError) {
        if isOn("vtpm.present") { machine.omit(.tpm) }
        if isOn("uefi.secureboot.enabled") { machine.omit(.secureBoot) }
        if machine.firmware == .uefi { machine.omit(.variables, values["nvram"] ?? "") }
        if let state = values["checkpoint.vmstate"], !state.isEmpty { machine.omit(.state, state) }
        // The first floppy drive exists unless the file switches it off.
        let floppy = values["floppy0.present"] == nil && values["floppy0.filename"] != nil ? ["floppy0"] : []
        for device in devices + floppy { if let kind = omission(of: device) { machine.omit(kind, device) } }
        if values["cleanshutdown"]?.lowercased() == "false" { machine.omit(.running) }
        for (key, value) in values.sorted(by: { $0.key < $1.key }) {
            let device = String(key.prefix { $0 != "." })
            // VMware marks a disk that was removed. Without any mark, the file was probably cut.
            let isLost = values["\(device).present"] == nil || isOn("\(device).present") && !hasController(device)
            if isLost, key.hasSuffix(".filename"), value.lowercased().hasSuffix(".vmdk") {
                machine.omit(.unusedDisk, try folder.file(value)?.name ?? value)
            } else if key.contains(".autoconnect.device") {
                if !value.isEmpty { machine.omit(.device, key) }
            } else if !floppy.contains(device), !VMXKeys.isHarmless(key, among: values) {
                machine.omit(.setting, key)
            }
        }
    }
}
