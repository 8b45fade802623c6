import PoolModel

extension VolumeStorage {
    /// A write of a fenced server can wait for the storage. It would change the volume later, and in Ceph also its snapshots and clones.
    func barLostWriters(before operation: StorageOperation) async throws(StorageStop) {
        for place in operation.existingVolumes where !place.writers.lost.isEmpty {
            let engine: any StorageEngine = engine(for: place.repository)
            try await threads.run { (_) throws(StorageStop) in try engine.barLostWriters(of: place) }
        }
    }
}

extension StorageOperation {
    /// The volumes that a guest may have had before the operation uses them.
    fileprivate var existingVolumes: [VolumePlace] {
        switch self {
        case .copy(_, let place, _), .move(.mirror(_, let place, _)), .move(.discard(let place)), .adopt(let place), .resize(let place, _),
            .delete(let place):
            return [place]
        case .snapshot(let clones, _): return clones.filter { !$0.wasMade }.map(\.original)
        case .export(_, let disks, _): return disks.map(\.place)
        case .prepare, .takeOver, .backup, .emptyBin, .create, .keepMemory, .restoreMemory, .restore, .fetch, .receive, .download,
            .importDisk, .release, .move(.settle), .move(.removeDevice):
            return []
        }
    }
}
