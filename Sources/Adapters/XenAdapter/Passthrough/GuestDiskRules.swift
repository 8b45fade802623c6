import Glibc
package import PoolModel
import ServerEnvironment
import Synchronization
import SystemBasics

/// The rules that keep udev from reading the disks of a device that a guest has had.
///
/// The initramfs needs them too. Otherwise a guest could give a volume the name of the server's root, and the server could boot from it.
package struct GuestDiskRules {
    private static let writing = Mutex(())
    private static let effect = """
        ENV{UDEV_DISABLE_PERSISTENT_STORAGE_RULES_FLAG}="1", ENV{DM_UDEV_DISABLE_OTHER_RULES_FLAG}="1", ENV{SYSTEMD_READY}="0"
        """
    private static let seal = "# ovm has put the rules above into the initramfs.\n"

    private let sysfs: Sysfs
    private let path: String

    /// - Parameter root: the folder that is used as `/`.
    package init(root: String = "") {
        sysfs = Sysfs(root: root)
        path = root + PassedDisks.rulesPath
    }

    /// Adds the missing rules. The devices must still have their own drivers, if they are new.
    ///
    /// - Returns: whether the initramfs had to be updated, which can take a minute.
    package func cover(_ devices: [AssignedDevice]) throws(FileFailure) -> Bool {
        guard !devices.isEmpty else { return false }
        let all = DeviceInventory(iommu: .complete, root: sysfs.root).read()
        let withDisks = Set(sysfs.names(in: "class/block").flatMap { DeviceUse(sysfs).controllers(of: "class/block/\($0)") })
        let kept = all.filter { $0.obstacle == .usedByDomain0 || $0.obstacle == .hasData }.filter { withDisks.contains($0.address) }
        var rules: [String] = []
        for device in devices {
            let others = kept.filter { Self.mayMove($0.address, to: device.address) }.map(\.product)
            guard !others.contains(device.product) else {
                throw FileFailure(
                    reason: """
                        \(device.subject) cannot be told apart from a device with disks of Domain-0. Choose another model \
                        (`ovm server devices`).
                        """)
            }
            rules += matches(of: device, sparing: others).map { "SUBSYSTEM==\"block\", \($0), \(Self.effect)\n" }
        }
        guard !rules.isEmpty else { return false }
        return try Self.writing.withLock { (_) throws(FileFailure) -> Bool in
            let text = SystemFile.text(path, longest: 16 << 20) ?? ""
            let lines: [String] = text.split(separator: "\n").map { "\($0)\n" }
            let sealed = lines.prefix(lines.lastIndex(of: Self.seal) ?? 0)
            if rules.allSatisfy({ sealed.contains($0) }) { return false }
            let missing = rules.filter { !lines.contains($0) }
            try append("\n" + missing.joined())
            try updateInitramfs()
            try append(Self.seal)
            return true
        }
    }

    /// A PCI function keeps its number within its card.
    private static func mayMove(_ address: DeviceAddress, to other: DeviceAddress) -> Bool {
        address != other && (address.bus == .usb || address.text.last == other.text.last)
    }

    /// No rule may match a device of Domain-0 after a change of addresses, because the server might not boot.
    private func matches(of device: AssignedDevice, sparing kept: [DeviceProduct]) -> [String] {
        let node = device.address.node
        func same(_ name: String) -> String { Self.match(name, sysfs.text("\(node)/\(name)") ?? "") }
        let number = SerialNumbers(sysfs).serial(of: device.address)
        let serial = number.isEmpty ? "" : ", " + Self.match("serial", number)
        if device.address.bus == .usb {
            let isDisk = sysfs.names(in: node).contains { sysfs.text("\(node)/\($0)/bInterfaceClass") == "08" }
            return isDisk ? ["\(same("idVendor")), \(same("idProduct"))\(serial)"] : []
        }
        let code = sysfs.text("\(node)/class") ?? ""
        if code.hasPrefix("0x0108"), !serial.isEmpty { return ["KERNEL==\"nvme*\"\(serial)"] }
        // Controllers for disks, USB and Fibre Channel.
        guard ["0x01", "0x0c03", "0x0c04"].contains(where: { code.hasPrefix($0) }) else { return [] }
        let disks = SerialNumbers(sysfs).disks(below: device.address).map { Self.match("wwid", $0) }
        if kept.contains(where: { $0.vendor == device.product.vendor && $0.product == device.product.product }) { return disks }
        return disks + ["KERNELS==\"\(device.address)\", \(same("vendor")), \(same("device"))"]
    }

    /// A device chooses the value. So no byte of it may end the string, or be a wildcard.
    private static func match(_ attribute: String, _ value: String) -> String {
        let pattern = value.utf8.map { byte -> String in
            let character = Character(Unicode.Scalar(byte))
            let isPlain = character.isLetter || character.isNumber || " .:_-".utf8.contains(byte)
            return character.isASCII && isPlain ? String(character) : "[!0-9A-Za-z]"
        }
        return "ATTRS{\(attribute)}==\"\(pattern.joined())\""
    }

    private func append(_ text: String) throws(FileFailure) {
        let descriptor = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw FileFailure("open \(path)", errno) }
        defer { close(descriptor) }
        let bytes = Array(text.utf8)
        guard write(descriptor, bytes, bytes.count) == bytes.count, fchmod(descriptor, 0o644) == 0, fsync(descriptor) == 0 else {
            throw FileFailure("write \(path)", errno)
        }
    }

    private func updateInitramfs() throws(FileFailure) {
        let program = ChildProgram(path: "\(sysfs.root)/usr/sbin/update-initramfs", arguments: ["-u"])
        guard SystemFile.exists(program.path) else { return }
        let need = "The server must update its initramfs before a guest gets a new disk device"
        // A package may be writing the same file.
        let lock = open("\(sysfs.root)/var/lib/dpkg/lock-frontend", O_RDWR | O_CLOEXEC)
        defer { if lock >= 0 { close(lock) } }
        guard lock < 0 || lockf(lock, F_TLOCK, 0) == 0 else {
            throw FileFailure(reason: "\(need), but packages are being installed. Start the machine again afterwards.")
        }
        let result = program.run(check: {}, onOutput: { _ in })
        guard case .success(let end) = result, end.status == 0 else {
            throw FileFailure(reason: "\(need), and that has failed. Run `update-initramfs -u` on the server to see the cause.")
        }
    }
}
