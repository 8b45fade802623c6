import ServerEnvironment

/// Keeps LVM away from the volume groups inside the disks of guests. A guest can give its group the name of one of ours.
struct GuestGroupFilter {
    private let root: String

    /// - Parameter root: the folder that is used as `/`.
    init(root: String = "") { self.root = root }

    /// A setting for `--config`. It rejects all loop devices but the server's own, because a guest may get one while LVM runs.
    var setting: String {
        let devices: GuestBlockDevices = GuestBlockDevices(root: root)
        let own: [String] = devices.loopsOfServer.map { "a#^/dev/\($0)(p[0-9]+)?$#" }
        let lent: [String] = devices.all.filter { !devices.isMadeByPool($0) && !devices.isLogicalVolume($0) && !$0.hasPrefix("loop") }
        let kinds: [String] = ["r#^/dev/(loop|rbd|nbd)[0-9]#", "r#^/dev/mapper/ovm[._]#", "r#^\(GuestBlockDevices.links)/#"]
        // sysfs writes `!` for a slash in the name of a device.
        let patterns: [String] = own + kinds + lent.map { "r#^/dev/\($0.replacing("!", with: "/"))$#" }
        return "devices/\(key)=[\(patterns.map { "\"\($0)\"" }.joined(separator: ","))]"
    }

    /// A device must pass both filters of LVM, and `--config` replaces one. So this is the one that the operator has left free.
    private var key: String {
        let texts: [String] = ["lvm.conf", "lvmlocal.conf"].compactMap { SystemFile.text("\(root)/etc/lvm/\($0)", longest: 1 << 20) }
        let lines: [Substring] = texts.flatMap { $0.split(separator: "\n") }.map { line in line.drop { $0 == " " || $0 == "\t" } }
        // The package's own filter rejects only these links.
        let settings: [Substring] = lines.filter { !$0.hasPrefix("#") && !$0.contains(GuestBlockDevices.links) }
        func isSet(_ name: String) -> Bool { settings.contains { $0.hasPrefix(name) || $0.hasPrefix("devices/\(name)") } }
        return isSet("filter") && !isSet("global_filter") ? "global_filter" : "filter"
    }
}
