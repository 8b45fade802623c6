import PoolModel

/// Notices writes to a volume that a job reads without an image. The pool keeps its machines off, but may not know each writer.
struct OriginalWatch {
    private let resting: RestingDisk?
    private let writes: DeviceWrites?

    /// - Parameter system: the folder of sysfs(5).
    init(on file: OpenFile, in repository: RepositoryPlace, system: String) throws(StorageStop) {
        // A simulated device of Ceph is a file whose time is always the present second (QEMU, block/export/fuse.c).
        resting = repository.kind == .ceph ? nil : try RestingDisk(file)
        writes = DeviceWrites.watching(file, system: system)
    }

    /// Call it after the last read.
    func requireUnchanged() throws(StorageStop) {
        try resting?.confirm()
        try writes?.requireNone()
    }
}
