import PoolModel
import ServerEnvironment

/// Finds the disks whose data may be the server's, although nothing uses them now. It reads udev's records, and opens no disk.
///
/// The data of a guest does not count, because `GuestDiskRules` keeps it out of these records.
struct IdleDisks {
    /// udev calls a physical volume of LVM `raid` too.
    private static let members: Set<Substring> = [
        "E:ID_FS_USAGE=raid", "E:ID_FS_TYPE=zfs_member", "E:ID_FS_TYPE=ceph_bluestore", "E:ID_FS_TYPE=bcache",
    ]

    private let sysfs: Sysfs

    init(_ sysfs: Sysfs) { self.sysfs = sysfs }

    var controllers: Set<DeviceAddress> {
        let configured = Set(sources(in: "fstab", column: 0) + sources(in: "crypttab", column: 1))
        var found: Set<DeviceAddress> = []
        for name in sysfs.names(in: "class/block") where !name.hasPrefix("dm-") && !name.hasPrefix("loop") {
            let chain = DeviceUse(sysfs).controllers(of: "class/block/\(name)")
            guard !found.isSuperset(of: chain), let number = sysfs.text("class/block/\(name)/dev") else { continue }
            let record = lines(of: "run/udev/data/b\(number)")
            let links: [String] = record.filter { $0.hasPrefix("S:") }.map { "/dev/\($0.dropFirst(2))" }
            let isNeeded = !configured.isDisjoint(with: links + ["/dev/\(name)"]) || !Self.members.isDisjoint(with: record)
            let hasData = record.contains { $0.hasPrefix("E:ID_FS_USAGE=") || $0.hasPrefix("E:ID_PART_TABLE_TYPE=") }
            // USB disks and some dongles are sold with a file system.
            if isNeeded || (hasData && chain.last?.bus == .pci) { found.formUnion(chain) }
        }
        return found
    }

    /// The devices of a table in /etc, with the paths that udev gives them.
    private func sources(in table: String, column: Int) -> [String] {
        lines(of: "etc/\(table)").compactMap { line -> String? in
            let fields = line.split(whereSeparator: \.isWhitespace)
            guard fields.count > column, !fields[0].hasPrefix("#") else { return nil }
            let unquoted: String = fields[column].filter { $0 != "\"" }
            let source = unquoted.split(separator: "\\040").joined(separator: "\\x20")
            let tag = source.split(separator: "=", maxSplits: 1)
            return tag.count == 2 ? "/dev/disk/by-\(tag[0].lowercased())/\(tag[1])" : source
        }
    }

    private func lines(of file: String) -> [Substring] { (SystemFile.text("\(sysfs.root)/\(file)") ?? "").split(separator: "\n") }
}
