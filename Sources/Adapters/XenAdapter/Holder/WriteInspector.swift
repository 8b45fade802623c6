import Glibc
import Leases
import ServerEnvironment
import Synchronization
import SystemBasics

/// Finds the writes of paused domains that Domain-0 still holds. Its own threads do the work, because a look at a process can block.
final class WriteInspector: Sendable {
    private struct State {
        /// Counts the pauses. A finding or a flush counts only if it began after the last one.
        var round = 0
        var isInspecting = false
        var finding: UnfinishedWrites?
        var flushing: Set<String> = []
        var flushed: Set<String> = []
    }

    private let state = Mutex(State())

    func discardFinding() {
        state.withLock {
            $0.round = $0.round + 1
            $0.finding = nil
            $0.flushed = []
        }
    }

    /// Waits 0.2 s at most. Without a finding the answer is the worst one, and the holder asks again.
    func find(of domains: [UInt32]) -> UnfinishedWrites {
        let round: Int? = state.withLock { state in
            guard !state.isInspecting, state.finding == nil else { return nil }
            state.isInspecting = true
            return state.round
        }
        if let round, !SystemThread.start(name: "ovm.writes", stackBytes: 1 << 18, { self.inspect(domains, round: round) }) {
            state.withLock { $0.isInspecting = false }
        }
        for _ in 0..<20 {
            usleep(10_000)
            if let finding = state.withLock({ $0.finding.take() }) { return finding }
        }
        return .unbarrable
    }

    private func inspect(_ domains: [UInt32], round: Int) {
        for domain in domains { DiskGroup(of: domain).lift() }
        let disks = GuestDisks(root: "")
        let used = disks.used(by: domains)
        var busy = Set(used.cached.filter { !isFlushed($0, round: round) })
        busy.formUnion(disks.changingLUNs())
        // Another script can give a guest the multipath device itself. The kernel does not count the requests that wait there.
        busy.formUnion(used.devices.subtracting(used.cached).filter(disks.isMultipath))
        // blkback may not have taken the guest's last requests yet.
        for _ in 0..<3 {
            usleep(15_000)
            busy.formUnion(used.devices.filter(disks.hasWritesInFlight))
        }
        let found = used.files.map(disks.writes(toFile:)) + busy.map { disks.isBarrable(device: $0) ? .barrable : .unbarrable }
        state.withLock { state in
            state.isInspecting = false
            guard state.round == round else { return }
            state.finding = found.contains(.unbarrable) ? .unbarrable : found.contains(.barrable) ? .barrable : UnfinishedWrites.none
        }
    }

    /// Begins a flush if the device needs one.
    private func isFlushed(_ device: String, round: Int) -> Bool {
        let (isFlushed, mustBegin) = state.withLock { state in
            state.flushed.contains(device) ? (true, false) : (false, state.flushing.insert(device).inserted)
        }
        guard mustBegin else { return isFlushed }
        let isStarted = SystemThread.start(name: "ovm.flush", stackBytes: 1 << 18) {
            let descriptor = open("/dev/\(device)", O_RDONLY | O_CLOEXEC)
            let isDone = fsync(descriptor) == 0
            close(descriptor)
            self.state.withLock { state in
                state.flushing.remove(device)
                if isDone, state.round == round { state.flushed.insert(device) }
            }
        }
        if !isStarted { state.withLock { _ = $0.flushing.remove(device) } }
        return false
    }
}

/// The disks of domains and their ways to the storage, from /sys and /proc alone. Devices have their kernel names, such as `dm-3`.
struct GuestDisks {
    /// The folder that is used as `/`.
    let root: String

    private static let overNetwork: Set<Substring> = ["nfs", "nfs4", "cifs", "smb3", "ceph", "fuse.glusterfs"]
    private static let local: Set<Substring> = ["ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "tmpfs", "devtmpfs", "rootfs"]

    /// - Returns: the block devices, those of them that Domain-0 caches, and the files that QEMU has open.
    func used(by domains: [UInt32]) -> (devices: Set<String>, cached: Set<String>, files: [String]) {
        var devices: Set<String> = []
        var cached: Set<String> = []
        var files: [String] = []
        let backends = "\(root)/sys/bus/xen-backend/devices"
        for backend in names(in: backends) where domains.contains(where: { backend.hasPrefix("vbd-\($0)-") }) {
            let numbers = line("\(backends)/\(backend)/physical_device").split(separator: ":").compactMap { Int($0, radix: 16) }
            guard numbers.count == 2, let device = name(ofLink: "\(root)/sys/dev/block/\(numbers[0]):\(numbers[1])") else { continue }
            devices.insert(device)
            if leaves(of: device).contains(where: { line("\(folder($0))/loop/dio") == "0" }) { cached.insert(device) }
        }
        for process in deviceModels(of: domains) {
            for descriptor in names(in: "\(root)/proc/\(process)/fd") {
                guard let path = SystemFile.linkTarget("\(root)/proc/\(process)/fd/\(descriptor)"), path.hasPrefix("/") else { continue }
                if !path.hasPrefix("/dev/") {
                    if !path.hasPrefix("/proc/"), !path.hasPrefix("/sys/"), !path.hasPrefix("/memfd:") { files.append(path) }
                } else if case let device = String(path.dropFirst(5)), SystemFile.exists(folder(device)) {
                    devices.insert(device)
                    cached.insert(device)
                }
            }
        }
        return (devices, cached, files)
    }

    /// The LUNs of the pool whose metadata LVM may still write. A killed LVM stays until its writes have ended, but has no arguments.
    func changingLUNs() -> Set<String> {
        var found: Set<String> = []
        for process in names(in: "\(root)/proc") where Int(process) != nil && line("\(root)/proc/\(process)/comm") == "lvm" {
            let words = (SystemFile.text("\(root)/proc/\(process)/cmdline") ?? "").split(separator: "\0")
            if words.isEmpty {
                // A new LUN has no volume yet.
                let devices = names(in: "\(root)/sys/class/block").filter {
                    line("\(folder($0))/dm/name").hasPrefix("ovm_") || isMultipath($0)
                }
                found.formUnion(devices.flatMap { leaves(of: $0) })
            } else if !words.contains("--readonly"), let path = words.drop(while: { $0 != "--devices" }).dropFirst().first {
                found.insert(name(ofLink: "\(root)\(path)") ?? String(path.split(separator: "/").last ?? ""))
            }
        }
        return found
    }

    /// The process numbers of the QEMUs of these domains.
    func deviceModels(of domains: [UInt32]) -> [Int32] {
        names(in: "\(root)/proc").compactMap { Int32($0) }.filter { isQEMU(String($0), of: domains) }
    }

    private func isQEMU(_ process: String, of domains: [UInt32]) -> Bool {
        let program = line("\(root)/proc/\(process)/comm")
        guard program.hasPrefix("qemu") || program.hasPrefix("xen-qemu") else { return false }
        let words = (SystemFile.text("\(root)/proc/\(process)/cmdline") ?? "").split(separator: "\0")
        return words.drop { $0 != "-xen-domid" }.dropFirst().first.flatMap { UInt32($0) }.map(domains.contains) ?? false
    }

    func isMultipath(_ device: String) -> Bool { line("\(folder(device))/dm/uuid").hasPrefix("mpath-") }

    func hasWritesInFlight(_ device: String) -> Bool {
        line("\(folder(device))/inflight").split(separator: " ").last.map { $0 != "0" } ?? false
    }

    /// QEMU keeps parts of an image in its own memory. So a file on shared storage never counts as finished.
    func writes(toFile path: String) -> UnfinishedWrites {
        let mounts = (SystemFile.text("\(root)/proc/self/mounts") ?? "").split(separator: "\n").map { $0.split(separator: " ") }
        let above = mounts.filter { $0.count >= 4 && ($0[1] == "/" || path.hasPrefix(Self.unescaped($0[1]) + "/")) }
        // Of two mounts at one place, the later one counts.
        guard let mount = above.reversed().max(by: { $0[1].count < $1[1].count }) else { return .unbarrable }
        if Self.local.contains(mount[2]) { return .none }
        let isRemoteMemory = mount[3].split(separator: ",").contains { $0.hasPrefix("proto=rdma") || $0 == "rdma" }
        return Self.overNetwork.contains(mount[2]) && !isRemoteMemory ? .barrable : .unbarrable
    }

    private static func unescaped(_ path: Substring) -> String { path.split(separator: "\\040").joined(separator: " ") }

    /// Whether all ways from the device to its storage are known to use the network of Domain-0.
    func isBarrable(device: String) -> Bool {
        leaves(of: device).allSatisfy { leaf in
            if leaf.hasPrefix("loop") { return writes(toFile: line("\(folder(leaf))/loop/backing_file")) != .unbarrable }
            if ["rbd", "nbd", "drbd"].contains(where: leaf.hasPrefix) { return true }
            if leaf.hasPrefix("nvme") {
                let transports = ([""] + names(in: "\(folder(leaf))/device")).map { line("\(folder(leaf))/device/\($0)/transport") }
                return Set(transports).subtracting([""]) == ["tcp"]
            }
            let host = SystemFile.linkTarget(folder(leaf))?.split(separator: "/").first { $0.hasPrefix("host") }
            return host.map { line("\(root)/sys/class/scsi_host/\($0)/proc_name") == "iscsi_tcp" } ?? false
        }
    }

    private func leaves(of device: String, depth: Int = 0) -> [String] {
        // The metadata of a recorder is in memory. It has no direct I/O, but it caches no write of a guest.
        if line("\(folder(device))/loop/backing_file").hasPrefix("/run/ovm-storage/writes/") { return [] }
        let below = depth < 16 && !device.hasPrefix("drbd") ? names(in: "\(folder(device))/slaves") : []
        return below.isEmpty ? [device] : below.flatMap { leaves(of: $0, depth: depth + 1) }
    }

    private func folder(_ device: String) -> String { "\(root)/sys/class/block/\(device)" }
    private func names(in folder: String) -> [String] { SystemFile.names(in: folder, limit: 1 << 20) }
    private func line(_ file: String) -> String { String((SystemFile.text(file) ?? "").prefix { $0 != "\n" }) }
    private func name(ofLink link: String) -> String? { SystemFile.linkTarget(link)?.split(separator: "/").last.map(String.init) }
}
