import AgentPorts
import PoolModel
import Synchronization

/// Makes the images of one moment, and repairs what a killed agent has left of them.
final class Moments: Sendable {
    /// A disk, with its volume if it has one.
    struct Source: Sendable {
        let path: String
        let volume: (place: VolumePlace, engine: any StorageEngine)?
        let isInUse: Bool
        /// See `CaptureRequest`.
        var allowedDiskPaths: [String] = []
    }

    private struct Memory {
        /// The disks that are being captured, by their tokens.
        var disks: [String: any StillDisk] = [:]
        var isGuarding = false
    }

    private let guests: GuestDevices?
    private let deltas: ThinDelta?
    private let memory = Mutex(Memory())
    let agents: GuestAgents?
    let stores: SnapshotStores

    init(_ settings: VolumeStorageSettings, guests: GuestDevices?) {
        self.guests = guests
        stores = SnapshotStores(usualFolder: settings.captureFolder)
        deltas = settings.dmsetup.map { ThinDelta(settings, dmsetup: $0) }
        agents = settings.guestAgents.map { GuestAgents(folder: $0, time: settings.freezeTime) }
    }

    /// Takes an image of each source.
    ///
    /// - Parameters:
    ///   - others: the paths of more disks that a guest writes to. `work` runs at the same moment, and may clone them.
    func take(
        _ sources: [Source], freezing machine: UniqueIdentifier?, _ stop: StopSign, holding others: [String] = [],
        _ work: () throws(StorageStop) -> Void = { () throws(StorageStop) in }
    ) throws(StorageStop) -> (images: [StillImage], isFrozen: Bool) {
        // After an error, each image ends with its last reference.
        var images: [StillImage] = []
        for source in sources { images.append(try prepare(source)) }
        try stop.check()
        let paths = others + sources.filter(\.isInUse).map(\.path)
        func takeAll() throws(StorageStop) {
            for image in images { try image.still().take() }
            try work()
        }
        func hold() throws(StorageStop) {
            if let guests { try guests.holding(paths, stop, takeAll) } else { try takeAll() }
        }
        var isFrozen = false
        if let machine, !paths.isEmpty { isFrozen = try freezing(machine, with: paths, stop, hold) } else { try hold() }
        for image in images { try image.still().finish() }
        return (images, isFrozen)
    }

    /// A guest writes its cache before it freezes. Under a disk limit, it would not answer in time.
    private func freezing(
        _ machine: UniqueIdentifier, with paths: [String], _ stop: StopSign, _ work: () throws(StorageStop) -> Void
    ) throws(StorageStop) -> Bool {
        guard let agents else {
            try work()
            return false
        }
        guard let guests else { return try agents.freezing(machine, stop, work) }
        return try guests.unlimited(paths.compactMap { guests.writer(of: $0) }) { () throws(StorageStop) -> Bool in
            try agents.freezing(machine, stop, work)
        }
    }

    private func prepare(_ source: Source) throws(StorageStop) -> StillImage {
        let token = String(UInt64.random(in: .min ... .max), radix: 16)
        let disk = try disk(for: source, token)
        memory.withLock { $0.disks[token] = disk }
        return StillImage(disk) { self.memory.withLock { _ = $0.disks.removeValue(forKey: token) } }
    }

    private func disk(for source: Source, _ token: String) throws(StorageStop) -> any StillDisk {
        let device = source.isInUse ? guests?.writer(of: source.path) : nil
        let request = StillRequest(
            token: token, isInUse: source.isInUse, holdsGuest: device != nil, allowedDiskPaths: source.allowedDiskPaths, deltas: deltas)
        if let (place, engine) = source.volume, let disk = try engine.stillDisk(of: place, request) { return disk }
        let file = if let (place, engine) = source.volume { try engine.open(place.file) } else { try OpenFile.disk(at: source.path) }
        try file.requireNoEscape(from: source.allowedDiskPaths)
        // The pool does not know all names of a stopped machine's block device.
        if source.volume == nil, !source.isInUse, guests?.writer(of: source.path) != nil {
            throw .other("A running machine writes to \(source.path). Stop that machine (`ovm vm stop`), then try again.")
        }
        guard let guests, let device else {
            guard let (place, engine) = source.volume, place.repository.kind.needsActivation else { return try RestingDisk(file) }
            return try SharedRestingDisk(file, of: place, engine)
        }
        return try MapperSnapshot(of: file, on: device, guests, token: token, stores: stores)
    }

    /// Watches the free space. It returns at once while a former call waits for the storage.
    func guardSpace() {
        guard memory.withLock({ memory in !exchange(&memory.isGuarding, with: true) }) else { return }
        defer { memory.withLock { $0.isGuarding = false } }
        for disk in memory.withLock({ Array($0.disks.values) }) {
            // The next call tries again.
            do throws(StorageStop) { try disk.guardSpace() } catch { continue }
        }
    }

    /// Deletes the images that no capture uses.
    func tidy(_ engine: any StorageEngine) throws(StorageStop) {
        try engine.tidyCaptures(deltas: deltas) { token in memory.withLock { $0.disks[token] != nil } }
    }
}

/// Owns a `StillDisk`, and releases it with the last reference at the latest.
final class StillImage: Sendable {
    private let disk: Mutex<(any StillDisk)?>
    private let onEnd: @Sendable () -> Void

    init(_ disk: any StillDisk, onEnd: @escaping @Sendable () -> Void) {
        self.disk = Mutex(disk)
        self.onEnd = onEnd
    }

    deinit { end() }

    /// - Throws: `cancelled` after the end.
    func still() throws(StorageStop) -> any StillDisk {
        guard let disk = disk.withLock({ $0 }) else { throw .cancelled }
        return disk
    }

    /// A failure needs no answer. A base that is missing costs only reads, and leftovers are deleted later.
    func end(after last: (any StillDisk) throws(StorageStop) -> Void = { (_) throws(StorageStop) in }) {
        guard let disk = disk.withLock({ $0.take() }) else { return }
        defer { onEnd() }
        _ = Result { () throws(StorageStop) in try last(disk) }
        _ = Result { () throws(StorageStop) in try disk.release() }
    }
}
