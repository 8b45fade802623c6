/// The disks that guests have had as PCI or USB devices. udev does not read them, but LVM scans all disks by itself.
package enum PassedDisks {
    /// The rules that hide these disks from udev.
    package static let rulesPath = "/etc/udev/rules.d/55-ovm-passthrough.rules"

    /// The options that limit LVM to the physical volumes that udev knows. A guest can give its volume group the name of one of ours.
    ///
    /// - Parameter root: the folder that is used as `/`.
    package static func lvmOptions(root: String = "") -> [String] {
        guard SystemFile.exists(root + rulesPath) else { return [] }
        let guests: GuestBlockDevices = GuestBlockDevices(root: root)
        // With this option, LVM ignores its filters.
        let links = SystemFile.names(in: "\(root)/dev/disk/by-id", limit: 1 << 20).filter { link in
            guard link.hasPrefix("lvm-pv-uuid-") else { return false }
            let device: Substring? = SystemFile.linkTarget("\(root)/dev/disk/by-id/\(link)")?.split(separator: "/").last
            return device.map { !guests.contains(String($0)) } ?? true
        }
        return ["--devices", links.map { "/dev/disk/by-id/\($0)" }.joined(separator: ",")]
    }
}
