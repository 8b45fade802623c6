import Glibc
import PoolModel
import ServerEnvironment

/// Finds the texts that tell two USB devices or two disk controllers of one model apart.
struct SerialNumbers {
    private let sysfs: Sysfs

    init(_ sysfs: Sysfs) { self.sysfs = sysfs }

    /// Empty if the device has none.
    func serial(of address: DeviceAddress) -> String {
        let node = address.node
        guard address.bus == .pci else { return value("\(node)/serial") ?? "" }
        var status = stat()
        guard sysfs.text("\(node)/class")?.hasPrefix("0x01") == true, stat(sysfs.path(node), &status) == 0 else { return "" }
        // Only the device's own driver shows the number, so a link keeps it. A device that is plugged in later gets another inode.
        let note = "\(sysfs.root)/run/xen/ovm-serial-\(address)-\(status.st_ino)"
        let own = values("serial", in: "nvme", below: address) + values("host_sas_address", in: "scsi_host", below: address)
        // Linux removes the link `driver` first, and then one disk after the other.
        guard let found = own.first ?? disks(below: address).min(), sysfs.has("\(node)/driver") else {
            return SystemFile.linkTarget(note) ?? ""
        }
        if SystemFile.linkTarget(note) != found {
            unlink(note)
            symlink(found, note)
        }
        return found
    }

    /// The WWIDs of the SCSI and SATA disks of a controller.
    func disks(below address: DeviceAddress) -> [String] { values("device/wwid", in: "scsi_disk", below: address) }

    private func values(_ attribute: String, in kind: String, below address: DeviceAddress) -> [String] {
        let nodes = sysfs.names(in: "class/\(kind)").map { "class/\(kind)/\($0)" }
        return nodes.filter { sysfs.chain(to: $0).last == address }.compactMap { value("\($0)/\(attribute)") }
    }

    /// udev also ignores the spaces at the end.
    private func value(_ node: String) -> String? {
        guard let text = sysfs.text(node), let end = text.lastIndex(where: { $0 != " " }) else { return nil }
        return String(text[...end])
    }
}
