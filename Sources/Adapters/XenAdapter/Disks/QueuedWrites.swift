import Glibc
import ServerEnvironment
import Synchronization
import SystemBasics

/// The writes of a guest that Domain-0 has taken, and that the storage has not answered.
///
/// multipath and Ceph keep such a write until the storage is back, also after the guest has left. It would then overwrite the blocks of
/// the disk's next user. A flush does not wait for it.
package struct QueuedWrites {
    /// blkback may not have taken the guest's last requests at the first look.
    private static let quietLooks = 3

    private let prefix: String
    private let group: DiskGroup
    private let folder: String
    private let ignored: [String]
    private let foreign: [String]

    /// - Parameters:
    ///   - ignored: the numbers of the disks that the guest keeps, such as `51712`.
    ///   - foreign: the guest's block devices that `HotplugScript` has not made, such as `8:16`.
    ///   - blockDevices: the kernel's folder of block devices by number.
    package init(of domain: UInt32, except ignored: [String] = [], foreign: [String] = [], blockDevices: String = "/sys/dev/block") {
        prefix = "ovm.disk.\(domain)."
        group = DiskGroup(of: domain)
        folder = blockDevices
        self.ignored = ignored
        self.foreign = foreign
    }

    /// Blocks until none is left. Returns false if that takes longer than `time`.
    package func drain(within time: Duration) -> Bool {
        // Under a limit, the guest's last writes would prolong the pause of its migration.
        group.lift()
        let devices = SystemFile.names(in: folder, limit: 1 << 20).filter(isOfGuest)
        let end = ContinuousClock.now + time
        guard foreign.filter(isMultipath).allSatisfy({ awaitDispatch(of: $0, until: end) }) else { return false }
        var quiet = 0
        // A device can go away, and another guest can get its name.
        while case let present = devices.filter(isOfGuest), !present.isEmpty {
            quiet = present.contains(where: hasWrites) ? 0 : quiet + 1
            if quiet == Self.quietLooks { break }
            if quiet == 0, ContinuousClock.now >= end { return false }
            usleep(quiet == 0 ? 50_000 : 10_000)
        }
        return !foreign.filter(isMultipath).contains(where: hasBlockedPath)
    }

    /// The kernel does not count the requests that wait in a multipath device itself. They have left for a path once a later read has
    /// ended, and no path holds its requests back. The status of multipath would not do: it calls a blocked path active.
    private func awaitDispatch(of device: String, until end: ContinuousClock.Instant) -> Bool {
        while hasBlockedPath(device) || !TrialRead.ends(on: device, by: end) {
            if ContinuousClock.now >= end { return false }
            usleep(100_000)
        }
        // multipath tries a waiting request again after 0.1 s.
        usleep(300_000)
        return true
    }

    private func isMultipath(_ device: String) -> Bool { words("dm/uuid", of: device).first?.hasPrefix("mpath-") == true }

    private func hasBlockedPath(_ device: String) -> Bool {
        let paths = SystemFile.names(in: "\(folder)/\(device)/slaves", limit: 1_024)
        return paths.contains { words("slaves/\($0)/device/state", of: device) == ["blocked"] }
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

/// One read of a block device past the cache. Another process reads, because no signal ends a read that waits for the storage.
private enum TrialRead {
    /// The devices with a read that has not ended. They get no second one.
    private static let waiting = Mutex<Set<String>>([])

    /// An error also ends the read. The device then fails its queued writes too.
    static func ends(on device: String, by end: ContinuousClock.Instant) -> Bool {
        if waiting.withLock({ $0.insert(device).inserted }), !SystemThread.start(name: "ovm.read", { read(device) }) {
            waiting.withLock { _ = $0.remove(device) }
            return false
        }
        while waiting.withLock({ $0.contains(device) }) {
            if ContinuousClock.now >= end { return false }
            usleep(20_000)
        }
        return true
    }

    private static func read(_ device: String) {
        let program = ChildProgram(path: "/bin/dd", arguments: ["if=/dev/block/\(device)", "iflag=direct", "bs=4096", "count=1"])
        while case .failure = program.run(check: {}, onOutput: { _ in }) { sleep(1) }
        waiting.withLock { _ = $0.remove(device) }
    }
}
