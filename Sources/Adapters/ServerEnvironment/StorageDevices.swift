package import PoolModel

/// Finds the block devices that report an identity of their own. So the pool knows which disks of a SAN several servers have.
///
/// An identity must be unique in the world. A serial number is not: every disk of QEMU can have the same one.
package struct StorageDevices {
    private static let mostRead = 10_000
    /// Names for SCSI and NVMe disks that the makers assign: NAA and EUI-64 of IEEE, and UUIDs.
    private static let uniqueKinds = ["naa.", "eui.", "uuid."]

    private let blocks: String
    private let links: String

    /// - Parameters:
    ///   - blocks: the folder of the kernel with all block devices.
    ///   - links: the folder of udev with names that do not change at a boot.
    package init(blocks: String = "/sys/block", links: String = "/dev/disk/by-id") {
        self.blocks = blocks
        self.links = links
    }

    /// Returns the devices below the storage roots, sorted by path. An identity is a text such as `naa.600508b1001c`. The pool limits the
    /// list of each server. Further devices count as disks of one server.
    package func read(below roots: [String]) -> [StorageRoot] {
        var identities: [String: String] = [:]
        for name in SystemFile.names(in: blocks, limit: Self.mostRead) {
            for (path, identity) in devices(of: name) where identities[path].map({ identity < $0 }) ?? true { identities[path] = identity }
        }
        // This name is the identity itself, so it stays when the kernel finds the disks in another order.
        for name in SystemFile.names(in: links, limit: Self.mostRead) where name.hasPrefix("wwn-") && !name.contains("-part") {
            // The kernel writes "naa." where udev writes "0x". All paths of one disk must have the same identity.
            identities["/dev/disk/by-id/\(name)"] = name.hasPrefix("wwn-0x") ? "naa.\(name.dropFirst(6))" : String(name.dropFirst(4))
        }
        let paths = identities.keys.filter { path in roots.contains { StoragePath.isBelow(path, $0) } }.sorted()
        return paths.prefix(max(0, PoolLimits.storageRoots - roots.count)).map { path in
            StorageRoot(path: path, isShared: false, capacity: .zero, identity: identities[path])
        }
    }

    /// Returns the paths that lead to a block device, with their identities.
    private func devices(of name: String) -> [(path: String, identity: String)] {
        guard name.hasPrefix("dm-") else {
            guard !isPath(name), let identity = identity(ofDisk: name) else { return [] }
            return [(path: "/dev/\(name)", identity: identity)]
        }
        guard let uuid = line("\(name)/dm/uuid"), let label = line("\(name)/dm/name") else { return [] }
        if let identity = Self.identity(ofMultipath: uuid) { return [(path: "/dev/mapper/\(label)", identity: identity)] }
        // LVM-, the UUID of the group, and that of the volume, each with 32 characters.
        guard uuid.hasPrefix("LVM-"), uuid.utf8.count == 68, let volume = Self.path(ofVolume: label) else { return [] }
        // Servers that were installed from one image have volumes with the same UUID on their own disks. So the identity has a disk too.
        let disks = SystemFile.names(in: "\(blocks)/\(name)/slaves", limit: Self.mostRead).map { identity(ofDisk: $0) }
        guard !disks.contains(nil), let disk = disks.compactMap({ $0 }).min() else { return [] }
        return [(path: volume, identity: "lvm.\(uuid.dropFirst(4)) on \(disk)")]
    }

    /// Whether a disk is only one of the paths to a multipath device, which is listed itself.
    private func isPath(_ disk: String) -> Bool {
        SystemFile.names(in: "\(blocks)/\(disk)/holders", limit: Self.mostRead).contains {
            line("\($0)/dm/uuid").flatMap(Self.identity(ofMultipath:)) != nil
        }
    }

    /// Returns the identity of a whole disk, a partition or a multipath device.
    private func identity(ofDisk name: String) -> String? {
        if name.hasPrefix("dm-") { return line("\(name)/dm/uuid").flatMap(Self.identity(ofMultipath:)) }
        var disk = name
        if !SystemFile.exists("\(blocks)/\(disk)") {
            // The folder of a disk has a folder for each partition.
            let disks = SystemFile.names(in: blocks, limit: Self.mostRead)
            guard let whole = disks.first(where: { name.hasPrefix($0) && SystemFile.exists("\(blocks)/\($0)/\(name)") }) else { return nil }
            disk = whole
        }
        let identity = line("\(disk)/device/wwid") ?? line("\(disk)/wwid")
        return identity.flatMap { Self.isUnique($0) ? $0 : nil }
    }

    /// Whether no other disk in the world has this `wwid` of sysfs.
    package static func isUnique(_ identity: String) -> Bool { uniqueKinds.contains(where: identity.hasPrefix) }

    /// The first digit tells the kind: 3 is NAA, and 2 is EUI-64.
    private static func identity(ofMultipath uuid: String) -> String? {
        guard uuid.hasPrefix("mpath-3") || uuid.hasPrefix("mpath-2") else { return nil }
        return (uuid.hasPrefix("mpath-3") ? "naa." : "eui.") + uuid.dropFirst(7)
    }

    /// Returns `/dev/vg0/web` for the volume `vg0-web`. LVM writes a hyphen within a name twice.
    private static func path(ofVolume label: String) -> String? {
        let parts = label.replacing("--", with: "/").split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts.contains("") else { return nil }
        return "/dev/" + parts.map { $0.replacing("/", with: "-") }.joined(separator: "/")
    }

    /// Reads a value of the kernel. Nil if it is missing, empty, or no plain text of at most 128 bytes.
    private func line(_ path: String) -> String? {
        let text = SystemFile.text("\(blocks)/\(path)").map { $0.prefix { $0 != "\n" } } ?? ""
        guard (1...128).contains(text.utf8.count), text.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else { return nil }
        return String(text)
    }
}
