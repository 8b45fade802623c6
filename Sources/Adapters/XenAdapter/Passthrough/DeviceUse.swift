import Glibc
import PoolModel
import ServerEnvironment

/// Finds the PCI and USB devices that Domain-0 uses. The use of a device also counts for each controller above it.
struct DeviceUse {
    private let sysfs: Sysfs

    init(_ sysfs: Sysfs) { self.sysfs = sysfs }

    /// The uses that the kernel lists. No device is opened for that.
    var listed: Set<DeviceAddress> { Set([disks, networkCards, usbControllers].joined()) }

    /// Whether a program has the device open, or the kernel has claimed one of its disks. This is too slow for each report.
    func isOpen(_ address: DeviceAddress) -> Bool {
        let disks = sysfs.names(in: "class/block").filter { controllers(of: "class/block/\($0)").contains(address) }
        return disks.contains { isClaimed(disk: $0) } || openFiles.contains { controllers(ofFile: $0).contains(address) }
    }

    private var disks: [DeviceAddress] {
        var nodes = lines(of: "self/mountinfo").compactMap { $0.count > 2 ? "dev/block/\($0[2])" : nil }
        var paths = lines(of: "swaps").compactMap(\.first)
        for name in sysfs.names(in: "class/block") where !name.hasPrefix("dm-") {
            let node = "class/block/\(name)"
            if name.hasPrefix("loop") {
                paths.append(sysfs.text("\(node)/loop/backing_file") ?? "")
                continue
            }
            // The pool can need a disk of a SAN at any time.
            let isRemote = sysfs.target(of: node).contains { $0.hasPrefix("rport-") || $0.hasPrefix("session") }
            if isRemote || !sysfs.names(in: "\(node)/holders").isEmpty { nodes.append(node) }
        }
        for path in paths where path.hasPrefix("/dev/") { nodes.append("class/block/\(path.dropFirst(5))") }
        // A mount of btrfs does not have the number of its disk.
        for name in sysfs.names(in: "fs/btrfs") { nodes += sysfs.names(in: "fs/btrfs/\(name)/devices").map { "class/block/\($0)" } }
        for name in sysfs.names(in: "bus/xen-backend/devices") where name.hasPrefix("vbd-") {
            let text = sysfs.text("bus/xen-backend/devices/\(name)/physical_device") ?? ""
            let numbers = text.split(separator: ":").compactMap { Int($0, radix: 16) }
            if numbers.count == 2 { nodes.append("dev/block/\(numbers[0]):\(numbers[1])") }
        }
        return nodes.flatMap { controllers(of: $0) }
    }

    private var networkCards: [DeviceAddress] {
        var found: [DeviceAddress] = []
        for name in sysfs.names(in: "class/net") {
            let node = "class/net/\(name)"
            let chain = sysfs.chain(to: node)
            guard !chain.isEmpty else { continue }
            let isUp = (sysfs.hexadecimal("\(node)/flags") ?? 1) & 1 == 1
            if isUp || sysfs.names(in: node).contains(where: { $0.hasPrefix("upper_") }) { found += chain }
        }
        // The disks of NVMe over Fibre Channel are not below their adapter, and the LUNs of SCSI can be away for a while.
        for name in sysfs.names(in: "class/fc_host") where sysfs.text("class/fc_host/\(name)/port_state") == "Online" {
            found += sysfs.chain(to: "class/fc_host/\(name)")
        }
        for name in sysfs.names(in: "class/infiniband") {
            let node = "class/infiniband/\(name)"
            let states = sysfs.names(in: "\(node)/ports").map { sysfs.text("\(node)/ports/\($0)/state") }
            if states.contains("4: ACTIVE") { found += sysfs.chain(to: node) }
        }
        return found
    }

    /// The controllers of keyboards, and of the devices that a program such as QEMU drives. A keyboard itself may be a bar code reader.
    private var usbControllers: [DeviceAddress] {
        var found: [DeviceAddress] = []
        for name in sysfs.names(in: "bus/usb/devices") {
            let node = "bus/usb/devices/\(name)"
            let driver = sysfs.target(of: "\(node)/driver").last
            let isKeyboard = driver == "usbhid" && sysfs.hexadecimal("\(node)/bInterfaceProtocol") == 1
            if isKeyboard || driver == "usbfs" { found += sysfs.chain(to: node).filter { $0.bus == .pci } }
        }
        return found
    }

    /// An NVMe disk that can have several paths is not below its controllers.
    func controllers(of node: String) -> [DeviceAddress] {
        let parts = sysfs.target(of: node)
        guard let subsystem = parts.drop(while: { $0 != "nvme-subsystem" }).dropFirst().first else {
            return parts.compactMap { DeviceAddress($0) }
        }
        return sysfs.names(in: "class/nvme-subsystem/\(subsystem)").flatMap { sysfs.chain(to: "class/nvme/\($0)") }
    }

    /// This finds ZFS, and the mounts of other namespaces.
    private func isClaimed(disk: String) -> Bool {
        let descriptor = open("\(sysfs.root)/dev/\(disk)", O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else { return errno == EBUSY }
        close(descriptor)
        return false
    }

    private var openFiles: Set<String> {
        var paths: Set<String> = []
        for process in SystemFile.names(in: "\(sysfs.root)/proc", limit: 1 << 20) where Int(process) != nil {
            let folder = "\(sysfs.root)/proc/\(process)/fd"
            paths.formUnion(SystemFile.names(in: folder, limit: 1 << 20).compactMap { SystemFile.linkTarget("\(folder)/\($0)") })
        }
        // logind opens each keyboard for its power key.
        return paths.filter { !$0.hasPrefix("/dev/input/") }
    }

    /// The devices that lead to a file in /dev. Other files are not touched, because their storage may hang.
    func controllers(ofFile path: String) -> [DeviceAddress] {
        var status = stat()
        guard path.hasPrefix("/dev/"), stat(path, &status) == 0 else { return [] }
        let number = UInt64(status.st_rdev)
        let major: UInt64 = (number >> 8) & 0xfff
        let highMinor: UInt64 = (number >> 12) & 0xfff00
        let kind = status.st_mode & S_IFMT == S_IFBLK ? "block" : "char"
        return controllers(of: "dev/\(kind)/\(major):\(highMinor | (number & 0xff))")
    }

    private func lines(of file: String) -> [[String]] {
        let text = SystemFile.text("\(sysfs.root)/proc/\(file)", longest: 16 << 20) ?? ""
        return text.split(separator: "\n").map { line in line.split(separator: " ", maxSplits: 3).map { String($0) } }
    }
}
