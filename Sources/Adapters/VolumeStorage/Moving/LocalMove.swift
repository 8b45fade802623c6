import AgentPorts
import Glibc
import PoolModel

/// Moves the disk of a running guest between two repositories of this server.
struct LocalMove {
    let storage: VolumeStorage
    let attempt: StorageAttempt
    let progress: @Sendable (Int) -> Void

    func perform(_ operation: DiskMoveOperation) async throws(StorageStop) -> StorageFindings {
        switch operation {
        case .mirror(let place, let original, let size):
            let work = VolumeStorage.Work(
                engine: storage.engine(for: place.repository), volume: place, attempt: attempt, progress: progress)
            // A simulated guest writes nothing.
            guard let guests = storage.guests else { return try await storage.copy(work, original, in: place.repository, size) }
            try await mirror(work, from: original, size, guests)
        case .removeDevice(let place): try await storage.removeDevice(of: place)
        case .settle(let place, let other):
            guard let guests = storage.guests else { break }
            try await storage.threads.run { (stop) throws(StorageStop) in
                do throws(StorageStop) { try Self.settle(on: place, leaving: other, guests) } catch {
                    // The pool repeats this step at once.
                    try stop.pause(for: .seconds(5))
                    throw error
                }
            }
        case .discard(let place): try await discard(place)
        }
        return StorageFindings()
    }

    /// Deletes a copy for good. It may be missing.
    func discard(_ place: VolumePlace) async throws(StorageStop) {
        let (engine, attempt) = (storage.engine(for: place.repository), attempt)
        try await storage.threads.run { (_) throws(StorageStop) in
            // The copy itself may have filled the storage.
            if try engine.deleteCopy(place, as: attempt) { try engine.purge(place.binEntry) }
        }
    }

    private func mirror(_ work: VolumeStorage.Work, from original: VolumePlace, _ size: Mebibytes, _ guests: GuestDevices)
        async throws(StorageStop)
    {
        let (place, storage) = (work.volume, storage)
        let adopted = try await storage.threads.run { (stop) throws(StorageStop) -> GuestMirror? in
            guard let found = GuestMirror(between: original.path, and: place.path, among: guests) else { return nil }
            return try found.adopt(stop) ? found : nil
        }
        if adopted == nil {
            // The holes of the original must be holes of the copy. An earlier attempt may have written there.
            try await discard(place)
            _ = try await storage.create(work, size, holding: storage.length(of: original))
        }
        try await storage.threads.run { (stop) throws(StorageStop) in
            let mirror = if let adopted { adopted } else { try Self.begin(work, from: original, storage, guests, stop) }
            do throws(StorageStop) {
                let watch = WorkWatch(stop, progress: work.progress) { () throws(StorageStop) in try work.engine.requireSpace(for: 0) }
                let way: CopyLane = storage.lane(of: work.attempt.job, from: original.repository, to: place.repository)
                try mirror.awaitCopy(watch, way, storage.copies.mirrors)
                // The kernel does not flush what it copies.
                try work.engine.open(place.file).sync()
                try mirror.requireCopy()
                try stop.check()
            } catch {
                try mirror.end(on: mirror.old)
                throw error
            }
        }
    }

    private static func begin(
        _ work: VolumeStorage.Work, from original: VolumePlace, _ storage: VolumeStorage, _ guests: GuestDevices, _ stop: StopSign
    ) throws(StorageStop) -> GuestMirror {
        let source = storage.engine(for: original.repository)
        try source.requireSound(original, of: storage.pool)
        try work.engine.activate(work.file, for: .migrationTarget)
        let (from, file) = (try source.open(original.file), try work.engine.open(work.file))
        try DiskSectors(of: from).require(on: file, as: work.volume)
        // The engine has followed no link to this file.
        let descriptor = open("/proc/self/fd/\(file.descriptor)", O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system("open \(file.path)", errno) }
        let writable = OpenFile(descriptor: descriptor, path: file.path)
        let copy = try writable.status().isFile ? try LoopDevices.attach(writable) : writable
        defer { withExtendedLifetime((file, copy)) {} }
        let mirror = try GuestMirror(of: original.path, to: copy, among: guests, system: storage.settings.system)
        if !work.volume.repository.kind.isThick { try work.engine.requireSpace(for: mirror.bytesToCopy(of: from)) }
        try mirror.begin(from, stop)
        return mirror
    }

    private static func settle(on place: VolumePlace, leaving other: VolumePlace, _ guests: GuestDevices) throws(StorageStop) {
        if let mirror = GuestMirror(between: place.path, and: other.path, among: guests) { try mirror.end(on: mirror.old) }
        guard guests.writer(of: other.path) == nil else {
            throw .other("A guest still writes to \(other.path), so the pool keeps that file. Look at `dmsetup table` on its server.")
        }
    }
}
