import PoolModel

/// The machines that have a disk, by its path. With this index a start checks only these machines, however many the pool has.
struct DiskIndex: Equatable, Sendable {
    /// Readers and writers are separate: an ISO file can have thousands of readers, and another reader need not check them.
    private var readers: [String: [VirtualMachineID: Set<DiskAccess>]] = [:]
    private var writers: [String: [VirtualMachineID: Set<DiskAccess>]] = [:]

    mutating func add(_ machine: VirtualMachineID, _ disks: [MachineDisk]) {
        for disk in disks {
            let path = StoragePath.normalized(disk.path)
            if disk.access.isWritten {
                writers[path, default: [:]][machine, default: []].insert(disk.access)
            } else {
                readers[path, default: [:]][machine, default: []].insert(disk.access)
            }
        }
    }

    mutating func remove(_ machine: VirtualMachineID, _ disks: [MachineDisk]) {
        for path in Set(disks.map { StoragePath.normalized($0.path) }) {
            readers[path]?[machine] = nil
            if readers[path]?.isEmpty == true { readers[path] = nil }
            writers[path]?[machine] = nil
            if writers[path]?.isEmpty == true { writers[path] = nil }
        }
    }

    /// The machines whose access to a disk with this path excludes `disk`, by number.
    func machines(excluding disk: MachineDisk) -> [VirtualMachineID] {
        let path = StoragePath.normalized(disk.path)
        var found: Set<VirtualMachineID> = []
        for (machine, accesses) in writers[path] ?? [:] where accesses.contains(where: { !$0.allows(disk.access) }) {
            found.insert(machine)
        }
        guard disk.access.isWritten else { return found.sorted() }
        for (machine, accesses) in readers[path] ?? [:] where accesses.contains(where: { !$0.allows(disk.access) }) {
            found.insert(machine)
        }
        return found.sorted()
    }
}
