import Glibc
import ServerEnvironment
import SystemBasics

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
    private let foreign: [String]
    private let dmsetup: String

    /// - Parameters:
    ///   - ignored: the numbers of the disks that the guest keeps, such as `51712`.
    ///   - foreign: the guest's block devices that `HotplugScript` has not made, such as `8:16`.
    ///   - blockDevices: the kernel's folder of block devices by number.
    package init(
        of domain: UInt32, except ignored: [String] = [], foreign: [String] = [], blockDevices: String = "/sys/dev/block",
        dmsetup: String = "/sbin/dmsetup"
    ) {
        prefix = "ovm.disk.\(domain)."
        folder = blockDevices
        self.ignored = ignored
        self.foreign = foreign
        self.dmsetup = dmsetup
    }

    /// Blocks until none is left. Returns false if that takes longer than `time`.
    package func drain(within time: Duration) -> Bool {
        let devices = SystemFile.names(in: folder, limit: 1 << 20).filter(isOfGuest)
        let end = ContinuousClock.now + time
        while foreign.contains(where: isMultipathWithoutPath) {
            if ContinuousClock.now >= end { return false }
            sleep(1)
        }
        var quiet = 0
        // A device can go away, and another guest can get its name.
        while case let present = devices.filter(isOfGuest), !present.isEmpty {
            quiet = present.contains(where: hasWrites) ? 0 : quiet + 1
            if quiet == Self.quietLooks { break }
            if quiet == 0, ContinuousClock.now >= end { return false }
            usleep(quiet == 0 ? 50_000 : 10_000)
        }
        // The last path may have failed meanwhile.
        return !foreign.contains(where: isMultipathWithoutPath)
    }

    /// The kernel does not count the requests that wait in such a device itself, only those of a device on top of it.
    private func isMultipathWithoutPath(_ device: String) -> Bool {
        guard words("dm/uuid", of: device).first?.hasPrefix("mpath-") == true else { return false }
        let name = words("dm/name", of: device).joined(separator: " ")
        var output: [UInt8] = []
        _ = ChildProgram(path: dmsetup, arguments: ["status", name]).run(check: {}, onOutput: { output += $0 })
        // An active path reads `8:16 A`.
        let status = String(decoding: output, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        return !zip(status, status.dropFirst()).contains { $0.contains(":") && $1 == "A" }
    }

    private func isOfGuest(_ device: String) -> Bool {
        if foreign.contains(device) { return true }
        guard let name = words("dm/name", of: device).first, name.hasPrefix(prefix) else { return false }
        return !ignored.contains(String(name.dropFirst(prefix.count)))
    }

    /// The file has the number of reads, and then that of writes.
    private func hasWrites(_ device: String) -> Bool { words("inflight", of: device).last.map { $0 != "0" } ?? false }

    private func words(_ file: String, of device: String) -> [Substring] {
        (SystemFile.text("\(folder)/\(device)/\(file)") ?? "").split(whereSeparator: \.isWhitespace)
    }
}
