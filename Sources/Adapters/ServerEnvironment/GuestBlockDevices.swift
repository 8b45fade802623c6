/// The block devices of this server that show the content of a guest's disk. Devices have the kernel's names, such as `loop3`.
///
/// Deploy/debian/ovm.rules makes the same choice for udev.
package struct GuestBlockDevices {
    /// The size limit that marks our loop devices. No file reaches it, and the kernel sets it in one step with the file.
    package static let loopMark: UInt64 = 9_223_372_036_854_775_296
    /// udev makes a link here for each of these devices.
    package static let links: String = "/dev/ovm-guest-disks"

    private static let mostDevices: Int = 1 << 20
    private let root: String

    /// - Parameter root: the folder that is used as `/`.
    package init(root: String = "") { self.root = root }

    package var all: [String] { devices.filter(contains) }

    /// The loop devices that the operator has put on files of the server.
    package var loopsOfServer: [String] { devices.filter { value($0, "loop/sizelimit") != nil && !contains($0) } }

    package func contains(_ device: String) -> Bool {
        if isMadeByPool(device) || SystemFile.exists("\(root)\(Self.links)/\(device)") { return true }
        if holders(of: device).contains(where: { mapperName(of: $0)?.hasPrefix("ovm.") == true }) { return true }
        guard value(device, "partition") != nil, let path: String = SystemFile.linkTarget(folder(device)) else { return false }
        return path.split(separator: "/").dropLast().last.map { contains(String($0)) } ?? false
    }

    /// Whether the device is of a kind that only the pool makes. The others have been there before a guest got them.
    package func isMadeByPool(_ device: String) -> Bool {
        if device.hasPrefix("rbd") || device.hasPrefix("nbd") { return true }
        return isOwnMapping(device) || value(device, "loop/sizelimit") == "\(Self.loopMark)"
    }

    /// The devices that Domain-0 has put on this one: logical volumes, RAID arrays and the like. Mappings of partitions do nothing.
    package func foreignUsers(of device: String) -> [String] {
        holders(of: device).compactMap { holder -> String? in
            guard holder.hasPrefix("dm-") else { return holder }
            // A mapping has no name for a moment, while it comes or goes.
            return isOwnMapping(holder) || value(holder, "dm/uuid")?.hasPrefix("part") == true ? nil : mapperName(of: holder)
        }
    }

    /// Whether LVM takes the device for a logical volume.
    package func isLogicalVolume(_ device: String) -> Bool { value(device, "dm/uuid")?.hasPrefix("LVM-") == true }

    /// Whether udev has found a signature or a table of partitions on the device.
    package func wasReadByUdev(_ device: String) -> Bool {
        guard let number: String = value(device, "dev"), let record: String = SystemFile.text("\(root)/run/udev/data/b\(number)") else {
            return false
        }
        return record.split(separator: "\n").contains { line in
            ["E:ID_FS_TYPE=", "E:ID_PART_TABLE_TYPE="].contains { line.hasPrefix($0) && line != $0 }
        }
    }

    private var devices: [String] { SystemFile.names(in: "\(root)/sys/class/block", limit: Self.mostDevices) }

    private func folder(_ device: String) -> String { "\(root)/sys/class/block/\(device)" }

    private func holders(of device: String) -> [String] { SystemFile.names(in: "\(folder(device))/holders", limit: Self.mostDevices) }

    private func mapperName(of device: String) -> String? { value(device, "dm/name") }

    private func isOwnMapping(_ device: String) -> Bool {
        guard let name: String = mapperName(of: device) else { return false }
        guard name.hasPrefix("ovm_") else { return name.hasPrefix("ovm.") }
        // The operator can have a volume group such as `ovm_data`.
        let rest: [UInt8] = Array(name.utf8.dropFirst(4))
        let dash: UInt8 = UInt8(ascii: "-")
        let group: ArraySlice<UInt8> = rest.prefix { $0 != dash }
        let isGroupOfLUN: Bool = (1...8).contains(group.count) && group.allSatisfy { "0123456789abcdef".utf8.contains($0) }
        let endsWithUUID: Bool = rest.dropLast(32).last == dash
        return isGroupOfLUN || endsWithUUID || value(device, "dm/uuid")?.hasPrefix("LVM-ovm_") == true
    }

    private func value(_ device: String, _ file: String) -> String? {
        SystemFile.text("\(folder(device))/\(file)").map { text in String(text.prefix { $0 != "\n" }) }
    }
}
