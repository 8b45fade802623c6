import AgentPorts
import PoolModel
import VMConfigFile

/// Reads the vm.cfg of a template of Oracle VM, which comes as a .tgz file with its raw disks.
///
/// An administrator may import the file of a stranger. So only settings that cannot reach the server are taken over.
enum OracleTemplate {
    /// The keys of xl.cfg(5) that give a guest a device of its server.
    private static let devices: Set<String> = [
        "pci", "usbdev", "usbdevice", "vusb", "vscsi", "vtpm", "p9", "pvcalls", "channel", "virtio", "dtdev", "ioports", "iomem", "irqs",
        "serial", "parallel", "vif2",
    ]

    static func read(_ folder: PackageFolder) throws(VolumeError) -> DescribedPackage {
        let file = folder.descriptor
        let (text, advice) = (try file.text(), "Correct the vm.cfg, or import only the disk images.")
        let source: DomainSettings
        do { source = try DomainConfigurationText.parse(text, file: "vm.cfg").settings } catch {
            throw file.refusal("has an error in line \(error.line): \(PlainText.shown(error.cause.dropLast()))", advice)
        }
        var machine = PackagedMachine(
            name: source.oracle.simpleName ?? source.name, memory: Mebibytes(source.memoryMebibytes), virtualCPUs: source.virtualCPUs)
        machine.summary = source.oracle.summary ?? ""
        machine.uuid = source.uuid.flatMap { UniqueIdentifier($0) }
        machine.system =
            [source.oracle.guestOperatingSystem, source.oracle.operatingSystem].lazy.compactMap {
                $0.flatMap(GuestSystem.init(describedAs:))
            }.first
        machine.domainType = source.domainType == .hardwareVirtualized ? nil : source.domainType == .pvh ? .pvh : .pv
        machine.addInterfaces(source.interfaces.map { DescribedInterface(network: $0.bridge ?? "", address: $0.mac?.description) })
        var settings = harmlessPart(of: source, &machine)
        var (disks, drives): ([PackageImage], [ForeignBytes?]) = ([], [])
        for disk in source.disks.prefix(4 * PackagedMachine.mostElements) {
            let content = try folder.file(disk.target)
            if disk.isCDROM {
                drives.append(content)
                if content == nil, !disk.target.isEmpty { machine.omit(.medium, disk.target) }
            } else if let content {
                disks.append(PackageImage(disk.format == .raw ? .raw : .image, content))
                // The guest's fstab names this device.
                var kept = DiskConfiguration()
                (kept.virtualDevice, kept.target) = (disk.virtualDevice, "/\(disks.count)")
                kept.access = disk.access == .read || disk.access == .sharedRead ? .read : .write
                settings.disks.append(kept)
                if disk.access.isShared { machine.omit(.sharing, disk.target) }
            } else {
                guard disk.hostPath?.hasPrefix("/dev/") ?? true else { throw folder.lacks(disk.target) }
                machine.omit(.disk, disk.target)
            }
        }
        machine.configuration = settings.canonicalText()
        guard machine.configuration.utf8.count <= PackagedMachine.configurationBytes else { throw file.refusal("is too long", advice) }
        var package = DescribedPackage(of: file)
        try package.add(machine, disks: disks, drives: drives)
        return package
    }

    private static func harmlessPart(of source: DomainSettings, _ machine: inout PackagedMachine) -> DomainSettings {
        let copy = source.copied(as: "template")
        var settings = DomainSettings(name: copy.name)
        (settings.domainType, settings.others) = (copy.domainType, copy.others)
        (settings.memoryMebibytes, settings.maximumMemoryMebibytes) = (copy.memoryMebibytes, copy.maximumMemoryMebibytes)
        (settings.virtualCPUs, settings.maximumVirtualCPUs) = (copy.virtualCPUs, copy.maximumVirtualCPUs)
        settings.boot = copy.boot.flatMap { $0.allSatisfy("acdn".contains) ? $0 : nil }
        settings.removeDevicesOfServer()
        // Without pygrub, GRUB starts the kernel from within the guest. Every hvm machine gets its firmware anyway.
        let boot = [("kernel", copy.kernel), ("ramdisk", copy.ramdisk), ("extra", copy.commandLine), ("bootloader", copy.bootloader)]
        for (key, value) in boot where value != nil && copy.domainType != .hardwareVirtualized { machine.omit(.setting, key) }
        if !source.poolDevices.isEmpty { machine.omit(.device, "pool_devices") }
        let kept = Set(settings.others.map(\.key))
        for setting in copy.others where !kept.contains(setting.key) {
            machine.omit(devices.contains(setting.key) ? .device : .setting, setting.key)
        }
        return settings
    }
}
