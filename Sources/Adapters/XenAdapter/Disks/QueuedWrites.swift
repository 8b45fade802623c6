import Glibc
import ServerEnvironment

/// The writes of a guest that Domain-0 has taken, and that the storage has not answered.
///
/// multipath and Ceph keep such a write until the storage is back, also after the guest has left. It would then overwrite the blocks of
/// the disk's next user. A flush does not wait for it.
package struct QueuedWrites {
    /// blkback may not have taken the guest's last requests at the first look.
    private static let quietLooks = 3

    private let prefix: String
    private let folder: String
    private let ignored: [String]

    /// - Parameters:
    ///   - ignored: the numbers of the disks that the guest keeps, such as `51712`.
    ///   - blockDevices: the kernel's folder of block devices.
    package init(of domain: UInt32, except ignored: [String] = [], blockDevices: String = "/sys/block") {
        prefix = "ovm.disk.\(domain)."
        folder = blockDevices
        self.ignored = ignored
    }

    /// Blocks until none is left. Returns false if that takes longer than `time`.
    package func drain(within time: Duration) -> Bool {
        let devices = SystemFile.names(in: folder, limit: 1 << 20).filter(isOfGuest)
        let end = ContinuousClock.now + time
        var quiet = 0
        // A device can go away, and another guest can get its name.
        while case let present = devices.filter(isOfGuest), !present.isEmpty {
            quiet = present.contains(where: hasWrites) ? 0 : quiet + 1
            if quiet == Self.quietLooks { break }
            if quiet == 0, ContinuousClock.now >= end { return false }
            usleep(quiet == 0 ? 50_000 : 10_000)
        }
        return true
    }

    private func isOfGuest(_ device: String) -> Bool {
        guard let name = words("dm/name", of: device).first, name.hasPrefix(prefix) else { return false }
        return !ignored.contains(String(name.dropFirst(prefix.count)))
    }

    /// The file has the number of reads, and then that of writes.
    private func hasWrites(_ device: String) -> Bool { words("inflight", of: device).last.map { $0 != "0" } ?? false }

    private func words(_ file: String, of device: String) -> [Substring] {
        (SystemFile.text("\(folder)/\(device)/\(file)") ?? "").split(whereSeparator: \.isWhitespace)
    }
}
