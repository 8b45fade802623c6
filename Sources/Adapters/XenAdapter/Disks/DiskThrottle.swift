import AgentPorts
import PoolModel
import ServerEnvironment

/// Limits the disks that blkback serves, with `io.max` of a control group for each domain.
///
/// The limit is on the device below that of `HotplugScript`. So that device counts a waiting write as unfinished, and `QueuedWrites` and
/// the lease holder see it. Linux counts a request nowhere that waits before the first device.
struct DiskThrottle: Sendable {
    private let root: String
    /// The names of the kernel's threads at the last look.
    private var threads: [Int32: String] = [:]

    /// - Parameter root: the folder that is used as `/`.
    init(root: String = "") { self.root = root }

    /// See `LimitPort.limitDisks`.
    ///
    /// - Parameter spared: the domains that keep their group, but have no limit for now.
    mutating func keep(_ wanted: [DiskLimit], sparing spared: Set<UInt32> = []) -> [UInt32: [Message]] {
        var faults: [UInt32: [Message]] = [:]
        for domain in DiskGroup.domains(root: root) where !wanted.contains(where: { $0.domain == domain }) {
            do { try DiskGroup(of: domain, root: root).remove() } catch { faults[domain] = [Self.fault(error)] }
        }
        guard !wanted.isEmpty else { return faults }
        let backends: [String] = SystemFile.names(in: "\(root)/sys/bus/xen-backend/devices", limit: 1 << 20)
        let hasThreads: Bool = readThreads()
        for limit in wanted {
            do throws(FileFailure) {
                guard hasThreads else { throw FileFailure(reason: "Linux does not list its threads. Use the kernel of Debian.") }
                faults[limit.domain] = try apply(limit, backends, isSpared: spared.contains(limit.domain))
            } catch {
                faults[limit.domain] = [Self.fault(error)]
            }
        }
        return faults
    }

    /// The result of a call that was refused, or has not ended. A removal has its fault at Domain-0, so that the caller repeats it.
    static func unanswered(_ wanted: [DiskLimit]) -> [UInt32: [Message]] {
        let failure: FileFailure = FileFailure(reason: "Linux does not answer. Check the storage of this server (`ovm storage ls`).")
        var faults: [UInt32: [Message]] = [:]
        for limit in wanted { faults[limit.domain] = [Self.fault(failure)] }
        if wanted.isEmpty { faults[0] = [Self.fault(failure)] }
        return faults
    }

    private static func fault(_ failure: FileFailure) -> Message { .limitFailed(part: "disks", cause: Message.foreign(failure.reason)) }

    private func apply(_ limit: DiskLimit, _ backends: [String], isSpared: Bool) throws(FileFailure) -> [Message] {
        let prefix: String = "vbd-\(limit.domain)-"
        var below: [String: [String]] = [:]
        for backend in backends where backend.hasPrefix(prefix) {
            guard let number: UInt32 = UInt32(backend.dropFirst(prefix.count)) else { continue }
            below[BackendStatistics.diskName(number)] = devices(below: backend)
        }
        // blkback names a thread `DOMAIN.DISK-QUEUE`, and makes it anew each time that the guest connects.
        let own: [Int32: String] = threads.filter { $0.value.hasPrefix("\(limit.domain).") }
        let group: DiskGroup = DiskGroup(of: limit.domain, root: root)
        try group.make()
        let limited: Set<String> = isSpared ? [] : Set(below.values.joined())
        try group.limit(limited, to: DiskGroup.rule(operations: limit.operationsPerSecond, bytes: limit.bytesPerSecond))
        try group.add(own.keys.sorted())
        return limit.disks.compactMap { disk -> Message? in
            let count: Int = below[disk]?.count ?? 0
            if count == 0 { return .diskBypassesLimit(disk: disk) }
            let isConnected: Bool = own.values.contains { $0.hasPrefix("\(limit.domain).\(disk)-") }
            if limit.isEmulated, !isConnected { return .emulatedDiskBypassesLimit(disk: disk) }
            // A mirror writes from a thread of its own.
            return count > 1 ? .movingDiskBypassesLimit(disk: disk) : nil
        }
    }

    /// The numbers of the devices directly below a disk. Empty unless `HotplugScript` has attached it.
    private func devices(below backend: String) -> [String] {
        let text: String = line("\(root)/sys/bus/xen-backend/devices/\(backend)/physical_device")
        let numbers: [UInt32] = text.split(separator: ":").compactMap { UInt32($0, radix: 16) }
        guard numbers.count == 2 else { return [] }
        let folder: String = "\(root)/sys/dev/block/\(numbers[0]):\(numbers[1])"
        guard line("\(folder)/dm/name").hasPrefix("ovm.disk.") else { return [] }
        return SystemFile.names(in: "\(folder)/slaves", limit: 16).compactMap { name -> String? in
            let device: String = "\(folder)/slaves/\(name)"
            // Only a whole disk takes a limit.
            let number: String = line(SystemFile.exists("\(device)/partition") ? "\(device)/../dev" : "\(device)/dev")
            return number.isEmpty ? nil : number
        }
    }

    /// Only the children of kthreadd count, because any program can give itself the name of a thread.
    private mutating func readThreads() -> Bool {
        guard let children: String = SystemFile.text("\(root)/proc/2/task/2/children", longest: 1 << 20) else { return false }
        var present: [Int32: String] = [:]
        for word in children.split(whereSeparator: \.isWhitespace) {
            guard let thread: Int32 = Int32(word) else { continue }
            let name: String = threads[thread] ?? line("\(root)/proc/\(thread)/comm")
            // A new thread has the name of its parent for a moment.
            if name != "kthreadd", !name.isEmpty { present[thread] = name }
        }
        threads = present
        return true
    }

    private func line(_ file: String) -> String { String((SystemFile.text(file) ?? "").prefix { $0 != "\n" }) }
}
