import Glibc
import ServerEnvironment

/// Notices this server's writes to a block device, by the kernel's counters. `xl create` can open the device while it is copied.
struct DeviceWrites {
    private let path: String
    private let counters: String
    private let before: [String]

    /// Nil for a file, which shows each write by its time.
    ///
    /// - Parameter system: the folder of sysfs(5).
    static func watching(_ file: OpenFile, system: String) -> DeviceWrites? {
        var status = stat()
        guard fstat(file.descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFBLK else { return nil }
        return DeviceWrites(to: file.path, counters: "\(system)/dev/block/\(status.deviceNumber)/stat")
    }

    init(to path: String, counters: String) {
        self.path = path
        self.counters = counters
        before = Self.sectors(in: counters)
    }

    func requireNone() throws(StorageStop) {
        let after = Self.sectors(in: counters)
        guard !before.isEmpty, !after.isEmpty else {
            throw .other("The server cannot read \(counters), so a write to \(path) would not show. Check that server (`ovm doctor`).")
        }
        guard after != before else { return }
        throw .other("\(path) has changed while it was read, probably because a machine writes to it. Stop that machine, then try again.")
    }

    /// The written and the discarded sectors. The number of writes would also count flushes.
    private static func sectors(in counters: String) -> [String] {
        let line: String = SystemFile.line(counters) ?? ""
        let fields: [Substring] = line.split(separator: " ")
        guard fields.count > 13 else { return [] }
        return [String(fields[6]), String(fields[13])]
    }
}
