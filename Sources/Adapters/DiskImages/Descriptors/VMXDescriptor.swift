import AgentPorts
import PoolModel

/// Reads the .vmx file of a machine of ESXi or VMware Workstation. It has lines like `scsi0:0.fileName = "web.vmdk"`.
struct VMXDescriptor {
    /// In the order in which VMware's BIOS tries them.
    private static let buses = ["ide", "scsi", "sata", "nvme"]
    /// Devices that Xen has in its own way, and parts of the mainboard.
    private static let replaced = buses + ["ethernet", "pcibridge", "svga", "vmci", "hpet", "usb:", "usb_xhci:", "ehci:", "vtpm"]
    private static let features = ["vhv.enable", "vvtd.enable", "windows.vbs.enabled", "vpmc.enable"]

    /// Parts of keys that matter to a guest or to its neighbours, unless they have one of the neutral values.
    private static let tunings = [
        "sched.cpu.min", "sched.cpu.max", "sched.cpu.affinity", "sched.mem.min", "sched.mem.max", ".throughputcap", ".bandwidthcap",
        ".sharedbus", "guestinfo.", "disk.enableuuid", "rtc.difffromutc", "bios.bootorder", "cpuid.corespersocket",
    ]
    private static let neutral = ["", "0", "-1", "none", "off", "all", "false", "unlimited"]
    private static let mostKeys = 10_000

    private let folder: PackageFolder
    /// The keys are in lower case.
    private var values: [String: String] = [:]

    static func read(_ folder: PackageFolder) throws(VolumeError) -> DescribedPackage { try VMXDescriptor(folder).package() }

    private init(_ folder: PackageFolder) throws(VolumeError) {
        self.folder = folder
        for line in try folder.descriptor.text().split(whereSeparator: \.isNewline) {
            guard let equals = line.firstIndex(of: "="), line.first(where: { !$0.isWhitespace }) != "#" else { continue }
            let rest = line[equals...].dropFirst().drop(while: \.isWhitespace)
            let whole = rest.first == "\"" ? rest.dropFirst().prefix { $0 != "\"" } : rest.prefix { !$0.isWhitespace }
            let value = String(decoding: whole.utf8.prefix(XMLElement.longestText), as: UTF8.self)
            values[line[..<equals].lowercased().filter { !$0.isWhitespace }] = PlainText.unescaped(value, after: "|")
            guard values.count <= Self.mostKeys else { throw folder.descriptor.refusal("has too many settings", "Check the file.") }
        }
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
        addOmissions(of: devices, to: &machine)
        for device in devices where device.hasPrefix("ethernet") {
            let isStatic = values["\(device).addresstype"]?.lowercased() == "static"
            let network = ["networkname", "dvs.portgroupid", "opaquenetwork.id", "vnet", "connectiontype"].compactMap {
                values["\(device).\($0)"]
            }
            machine.addInterface(
                in: network.first ?? "",
                address: values["\(device).\(isStatic ? "address" : "generatedaddress")"] ?? values["\(device).address"],
                isConnected: values["\(device).startconnected"] == nil || isOn("\(device).startconnected"))
        }
        // A device on a controller that is switched off does not exist.
        let attached = Self.buses.flatMap { bus in
            devices.filter { $0.hasPrefix(bus) && $0.contains(":") }.sorted {
                Self.place(of: $0).lexicographicallyPrecedes(Self.place(of: $1))
            }
        }.filter { device in
            let key = "\(device.prefix { $0 != ":" }).present"
            return values[key] == nil || isOn(key)
        }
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

    /// The numbers of the controller and of the connection in `scsi1:12`.
    private static func place(of device: String) -> [Int] { device.split { !$0.isNumber }.map { Int($0) ?? .max } }

    private func disk(at path: String) throws(VolumeError) -> PackageImage? {
        guard let file = try folder.file(path) else { throw folder.lacks(path) }
        return try VMDKDescriptor.isDescriptor(file) ? VMDKDescriptor.image(of: file, in: folder) : PackageImage(.image, file)
    }

    private func addOmissions(of devices: [String], to machine: inout PackagedMachine) {
        if isOn("vtpm.present") { machine.omit(.tpm) }
        if isOn("uefi.secureboot.enabled") { machine.omit(.secureBoot) }
        if machine.firmware == .uefi { machine.omit(.variables, values["nvram"] ?? "") }
        if let state = values["checkpoint.vmstate"], !state.isEmpty { machine.omit(.state, state) }
        for device in devices where !Self.replaced.contains(where: device.hasPrefix) { machine.omit(.device, device) }
        for key in Self.features where isOn(key) { machine.omit(.setting, key) }
        if values["cleanshutdown"]?.lowercased() == "false" { machine.omit(.running) }
        for (key, value) in values.sorted(by: { $0.key < $1.key }) {
            let isNeutral = Self.neutral.contains(value.lowercased()) || key == "cpuid.corespersocket" && value == "1"
            if !isNeutral, Self.tunings.contains(where: key.contains) { machine.omit(.setting, key) }
            // VMware marks a disk that was removed. Without any mark, the file was probably cut.
            let isUnmarked = key.hasSuffix(".filename") && values["\(key.dropLast("filename".count))present"] == nil
            if isUnmarked, value.lowercased().hasSuffix(".vmdk") { machine.omit(.unusedDisk, value) }
        }
    }
}
