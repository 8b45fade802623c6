import Foundation
import PoolModel
import ServerEnvironment
import Testing
import XenAdapter

/// A folder with the /sys and /proc of a server. It has a card behind a root port, and a USB controller with a dongle.
private final class DeviceTree {
    static let card = "0000:00:01.0/0000:01:00.0"
    static let dongle = "0000:00:14.0/usb1/1-2"
    let root = NSTemporaryDirectory() + "/ovm-devices-\(UUID())"

    init() throws {
        try addFunction("0000:00:01.0", code: "060400")
        try addFunction(Self.card, code: "010802")
        try addFunction("0000:00:14.0", code: "0c0330")
        try add(Self.dongle, to: "bus/usb/devices", ["idVendor": "0529", "idProduct": "0001", "product": "Dongle\u{1b}"])
        try add("0000:00:14.0/usb1/1-3", to: "bus/usb/devices", ["idVendor": "0001", "idProduct": "0001", "bDeviceClass": "09"])
        try makeFolder(above: "run/xen/file")
        try makeFolder(above: "etc/udev/rules.d/file")
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    func obstacle(of address: String = "0000:01:00.0", iommu: IOMMU = .complete) throws -> DeviceObstacle? {
        let device = DeviceInventory(iommu: iommu, root: root).read().first { $0.address.text == address }
        return try #require(device).obstacle
    }

    func assigned(_ address: String = "0000:01:00.0") throws -> AssignedDevice {
        let found = DeviceInventory(iommu: .complete, root: root).read().first { $0.address.text == address }
        let device = try #require(found)
        return AssignedDevice(name: "one", address: device.address, product: device.product, allowsRoot: true)
    }

    /// The conditions of the rules for udev.
    func matches() throws -> [String] {
        let text = try String(contentsOfFile: "\(root)/etc/udev/rules.d/55-ovm-passthrough.rules", encoding: .utf8)
        return text.components(separatedBy: "SUBSYSTEM==\"block\", ").dropFirst().map { $0.components(separatedBy: ", ENV")[0] }
    }

    func addFunction(_ place: String, code: String) throws {
        try add(place, to: "bus/pci/devices", ["class": "0x\(code)", "vendor": "0x8086", "device": "0x10d3", "reset": "", "driver": ""])
    }

    func add(_ place: String, to list: String, _ files: [String: String] = ["uevent": ""]) throws {
        for (name, text) in files { try write("sys/devices/\(place)/\(name)", text + "\n") }
        try link("\(list)/\(URL(filePath: place).lastPathComponent)", to: place)
    }

    func link(_ node: String, to place: String) throws {
        try makeFolder(above: "sys/\(node)")
        try FileManager.default.createSymbolicLink(atPath: "\(root)/sys/\(node)", withDestinationPath: "\(root)/sys/devices/\(place)")
    }

    func write(_ path: String, _ text: String) throws {
        try makeFolder(above: path)
        try Data(text.utf8).write(to: URL(filePath: "\(root)/\(path)"))
    }

    private func makeFolder(above path: String) throws {
        let folder = URL(filePath: "\(root)/\(path)").deletingLastPathComponent()
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    }
}

struct PassthroughTests {
    private func device(_ text: String, allowsRoot: Bool = true) throws -> AssignedDevice {
        let address = try #require(DeviceAddress(text))
        return AssignedDevice(name: "one", address: address, product: DeviceProduct(vendor: 0x529, product: 1), allowsRoot: allowsRoot)
    }

    private func plan(_ devices: [AssignedDevice], _ type: DomainType, _ lines: String = "", maximum: Int? = nil) throws -> XenDomainPlan {
        let text = "name = 't'; memory = 64; kernel = '/boot/vmlinuz'; pool_devices = ['one']\n\(lines)"
        var specification = try Scene.specification(text, type: type, maximumMemory: maximum)
        specification.devices = devices
        return try XenDomainPlan(specification)
    }

    @Test("the list has no bridge and no hub, and only PCI needs an IOMMU and a reset")
    func lists() throws {
        let tree = try DeviceTree()
        unlink("\(tree.root)/sys/devices/0000:00:14.0/reset")

        let devices = DeviceInventory(iommu: .complete, root: tree.root).read()

        let lines = devices.map { "\($0.address) \($0.product) \($0.label)" }
        #expect(lines == ["0000:00:14.0 8086:10d3 USB controller", "0000:01:00.0 8086:10d3 NVMe controller", "1-2 0529:0001 Dongle"])
        #expect(devices.map(\.obstacle) == [.noReset, nil, nil])
        #expect(devices.last?.controller?.text == "0000:00:14.0")
        #expect(try tree.obstacle(iommu: .missing) == .noIOMMU)
        #expect(try tree.obstacle(of: "1-2", iommu: .missing) == nil)
        #expect(devices.map(\.isStorage) == [false, true, false])
        try tree.write("sys/devices/\(DeviceTree.dongle)/1-2:1.0/bInterfaceClass", "08\n")
        #expect(DeviceInventory(iommu: .complete, root: tree.root).read().last?.isStorage == true)
    }

    @Test(
        "each use by Domain-0 keeps the card, also through an NVMe disk with several paths",
        arguments: [
            ("proc/self/mountinfo", "25 1 259:17 / / rw - ext4 /dev/root rw\n"), ("proc/swaps", "/dev/nvme0n1p1   partition\t1\n"),
            ("sys/class/block/nvme0n1p1/holders/md0", ""), ("sys/fs/btrfs/one/devices/nvme0n1p1", ""),
            ("sys/class/block/loop0/loop/backing_file", "/dev/nvme0n1p1\n"),
            ("sys/bus/xen-backend/devices/vbd-1-768/physical_device", "103:11\n"),
            ("sys/class/net/eth0/flags", "0x1003\n"), ("sys/class/net/eth0/upper_bond0", ""),
            ("sys/bus/pci/devices/0000:01:00.0/boot_vga", "1\n"), ("sys/class/fc_host/host0/port_state", "Online\n"),
        ])
    func findsUse(file: String, text: String) throws {
        let tree = try DeviceTree()
        let subsystem = "virtual/nvme-subsystem/nvme-subsys0"
        try tree.add("\(DeviceTree.card)/nvme/nvme0", to: "class/nvme")
        try tree.add("\(DeviceTree.card)/fc_host/host0", to: "class/fc_host")
        try tree.add(subsystem, to: "class/nvme-subsystem", ["nvme0": ""])
        try tree.add("\(subsystem)/nvme0n1/nvme0n1p1", to: "class/block")
        try tree.link("dev/block/259:17", to: "\(subsystem)/nvme0n1/nvme0n1p1")
        try tree.add("\(DeviceTree.card)/net/eth0", to: "class/net", ["flags": "0x1002"])
        #expect(try tree.obstacle() == nil)

        try tree.write(file, text)

        #expect(try tree.obstacle() == .usedByDomain0)
        #expect(try tree.obstacle(of: "1-2") == nil)
    }

    @Test(
        "an idle disk with data keeps its controller, but on USB a mere file system does not",
        arguments: [
            ("etc/fstab", "LABEL=\"my\\040disk\"\t/mnt ext4 noauto\n", true), ("etc/crypttab", "safe /dev/sda none\n", true),
            ("run/udev/data/b8:0", "E:ID_FS_TYPE=LVM2_member\nE:ID_FS_USAGE=raid\n", true),
            ("run/udev/data/b8:0", "E:ID_FS_USAGE=filesystem\n", false), ("run/udev/data/b8:0", "E:ID_PART_TABLE_TYPE=gpt\n", false),
        ])
    func findsIdleDisk(file: String, text: String, keepsUSB: Bool) throws {
        for (place, address) in [(DeviceTree.card, "0000:01:00.0"), (DeviceTree.dongle, "1-2")] {
            let tree = try DeviceTree()
            try tree.add("\(place)/block/sda", to: "class/block", ["dev": "8:0"])
            try tree.write("run/udev/data/b8:0", "S:disk/by-label/my\\x20disk\nE:ID_FS_TYPE=\n")
            try tree.write("etc/crypttab", "#old /dev/sda none\n")
            #expect(try tree.obstacle(of: address) == nil)

            try tree.write(file, text)

            let expected: DeviceObstacle? = keepsUSB || address != "1-2" ? .hasData : nil
            #expect(try tree.obstacle(of: address) == expected)
        }
    }

    @Test(
        "a controller keeps its serial number without its driver, but the next device at the address does not get it",
        arguments: [("nvme", "serial"), ("scsi_host", "host_sas_address"), ("scsi_disk", "device/wwid")])
    func keepsSerialNumber(kind: String, attribute: String) throws {
        let tree = try DeviceTree()
        try tree.add("\(DeviceTree.card)/first", to: "class/\(kind)", [attribute: "S1  "])
        #expect(try tree.assigned().product.description == "8086:10d3/S1")

        unlink("\(tree.root)/sys/class/\(kind)/first")
        #expect(try tree.assigned().product.serial == "S1")

        unlink("\(tree.root)/sys/bus/pci/devices/0000:01:00.0")
        try tree.addFunction("new/\(DeviceTree.card)", code: "010802")
        #expect(try tree.assigned().product.description == "8086:10d3")
    }

    @Test("a guest gets a disk only after the initramfs has its rule, and a serial number cannot add to a rule")
    func writesRules() throws {
        let tree = try DeviceTree()
        let rules = GuestDiskRules(root: tree.root)
        let program = "\(tree.root)/usr/sbin/update-initramfs"
        #expect(try rules.cover([tree.assigned("1-2")]) == false)
        try tree.add("\(DeviceTree.card)/nvme/nvme0", to: "class/nvme", ["serial": "S1  "])
        try tree.write("sys/devices/\(DeviceTree.dongle)/1-2:1.0/bInterfaceClass", "08\n")
        try tree.write("sys/devices/\(DeviceTree.dongle)/serial", "a\"*\n")
        try tree.write("usr/sbin/other", "")
        let devices = try [tree.assigned(), tree.assigned("1-2")]

        _ = try rules.cover([devices[0]])
        symlink("/bin/false", program)
        #expect(throws: FileFailure.self) { try rules.cover(devices) }
        #expect(try rules.cover([devices[0]]) == false)
        unlink(program)
        symlink("/bin/true", program)
        let updates = try [rules.cover(devices), rules.cover(devices)]

        let stick = #"ATTRS{idVendor}=="0529", ATTRS{idProduct}=="0001", ATTRS{serial}=="a[!0-9A-Za-z][!0-9A-Za-z]""#
        #expect(updates == [true, false])
        #expect(try tree.matches() == [#"KERNEL=="nvme*", ATTRS{serial}=="S1""#, stick])
    }

    @Test("no rule names the address of a controller if Domain-0 needs one of the same model", arguments: [true, false])
    func sparesTwin(isNeeded: Bool) throws {
        let tree = try DeviceTree()
        try tree.addFunction("0000:00:17.0", code: "010601")
        try tree.add("0000:00:17.0/0:0:0:0", to: "class/scsi_disk", ["device/wwid": "naa.5"])
        if isNeeded { try tree.add("\(DeviceTree.card)/block/sdb", to: "class/block", ["holders/dm-0": ""]) }

        _ = try GuestDiskRules(root: tree.root).cover([tree.assigned("0000:00:17.0")])

        var expected = [#"ATTRS{wwid}=="naa.5""#]
        if !isNeeded { expected.append(#"KERNELS=="0000:00:17.0", ATTRS{vendor}=="0x8086", ATTRS{device}=="0x10d3""#) }
        #expect(try tree.matches() == expected)
    }

    @Test("no guest gets a controller that no rule can tell from one with a disk of Domain-0")
    func refusesTwin() throws {
        let tree = try DeviceTree()
        try tree.add("\(DeviceTree.card)/block/sdb", to: "class/block", ["holders/dm-0": ""])
        let twin = try tree.assigned("0000:00:14.0")

        #expect(throws: FileFailure.self) { try GuestDiskRules(root: tree.root).cover([twin]) }
    }

    @Test("after a guest has had a disk, LVM gets only the physical volumes that udev knows")
    func limitsLVM() throws {
        let tree = try DeviceTree()
        for name in ["lvm-pv-uuid-a", "wwn-1"] { try tree.write("dev/disk/by-id/\(name)", "") }
        // This physical volume is inside the disk of a guest.
        try FileManager.default.createSymbolicLink(atPath: "\(tree.root)/dev/disk/by-id/lvm-pv-uuid-b", withDestinationPath: "../../rbd0")
        #expect(PassedDisks.lvmOptions(root: tree.root).isEmpty)

        _ = try GuestDiskRules(root: tree.root).cover([tree.assigned()])

        #expect(PassedDisks.lvmOptions(root: tree.root) == ["--devices", "/dev/disk/by-id/lvm-pv-uuid-a"])
    }

    @Test("an interrupt line is off during a pause, and as before afterwards", arguments: ["\u{01}", "\u{05}"])
    func masksInterruptLine(upperByte: String) throws {
        let tree = try DeviceTree()
        let file = "sys/devices/\(DeviceTree.card)/config"
        try tree.write(file, "abcd\u{07}\(upperByte)ef")
        let lines = InterruptLines(of: [try tree.assigned().address], root: tree.root)

        lines.mask()
        lines.mask()
        let masked = SystemFile.text("\(tree.root)/\(file)")
        lines.restore()

        #expect(masked == "abcd\u{07}\u{05}ef")
        #expect(SystemFile.text("\(tree.root)/\(file)") == "abcd\u{07}\(upperByte)ef")
    }

    @Test("PCI needs Xen's own message about interrupt remapping, once in a boot")
    func findsInterruptRemapping() throws {
        let tree = try DeviceTree()
        let line = "(XEN) Interrupt remapping enabled\n"
        let logs = ["", "Xen\n(XEN) Interrupt remapping disabled\n", "\(line)(d1) \(line)", "Xen\n\(line)", ""]

        let found = logs.map { log in IOMMU.find(root: tree.root) { log } }

        #expect(found == [.memoryOnly, .memoryOnly, .memoryOnly, .complete, .complete])
        #expect(try tree.obstacle(iommu: .memoryOnly) == .noInterruptRemapping)
        #expect(try tree.obstacle(of: "1-2", iommu: .memoryOnly) == nil)
    }

    @Test("a second function shares the card, unless ACS is on")
    func findsNeighbours() throws {
        let tree = try DeviceTree()
        let header = String(repeating: "\0", count: 0x100) + "\u{0d}\0\u{01}\0\u{0c}\0"
        try tree.addFunction("0000:00:01.0/0000:01:00.1", code: "020000")

        try tree.write("sys/devices/\(DeviceTree.card)/config", header + "\0\0")
        #expect(try tree.obstacle() == .sharedFunction)
        try tree.write("sys/devices/\(DeviceTree.card)/config", header + "\u{0c}\0")
        #expect(try tree.obstacle() == nil)
        #expect(try tree.obstacle(of: "0000:01:00.1") == .sharedFunction)
    }

    @Test("a claim holds a device and its controller until the domain has gone, also for a new agent", arguments: ["1-2", "00:14.0"])
    func holdsClaims(address: String) throws {
        let tree = try DeviceTree()
        let claims = DeviceClaims(root: tree.root)
        let second = UniqueIdentifier(high: 0, low: 2)
        let wanted = [try device(address)]

        try claims.begin(Scene.uuid, devices: [try device("1-2")]) { _ in false }
        #expect(throws: FileFailure.self) { try claims.begin(second, devices: wanted) { _ in false } }
        claims.endBuild(of: Scene.uuid)
        #expect(throws: FileFailure.self) { try DeviceClaims(root: tree.root).begin(second, devices: wanted) { _ in true } }
        try claims.begin(second, devices: wanted) { _ in false }

        #expect(claims.addresses(of: Scene.uuid).isEmpty)
        #expect(DeviceClaims(root: tree.root).addresses(of: second) == wanted.map(\.address))
    }

    @Test("libxl gets a PCI function, and QEMU a USB port with its product")
    func writesDevices() throws {
        let planned = try plan([device("0001:83:1f.5"), device("1-2.4")], .hvm)

        let printed = try Scene.libxl(planned)

        let numbers = ["domain", "bus", "dev", "func"].map { printed["pcidevs"][0][$0].number }
        #expect(numbers == [1, 0x83, 0x1f, 5])
        #expect(printed["b_info"]["extra_hvm"][3].text == "usb-host,bus=ovm-usb.0,port=1,hostbus=1,hostport=2.4,vendorid=1321,productid=1")
        #expect(!planned.deviceModel.isRestricted && !planned.warnings.map(\.key).contains("pool_devices"))
        #expect(try plan([device("01:00.0", allowsRoot: false)], .pv).platform.hostMemoryMap == true)
    }

    @Test("a device is refused for the wrong type, without the right to root, and with spare memory")
    func refusesPlans() {
        #expect(throws: XenRefusal.self) { try plan([device("01:00.0")], .pvh) }
        #expect(throws: XenRefusal.self) { try plan([device("1-2")], .pv) }
        #expect(throws: XenRefusal.self) { try plan([device("1-2", allowsRoot: false)], .hvm) }
        #expect(throws: XenRefusal.self) { try plan([device("1-2")], .hvm, "dm_restrict = 1") }
        #expect(throws: XenRefusal.self) { try plan([device("01:00.0")], .hvm, maximum: 128) }
    }
}
