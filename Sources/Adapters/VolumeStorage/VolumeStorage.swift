package import AgentPorts
package import PoolModel
import Synchronization
import SystemBasics

/// The storage of this server that has the disks of virtual machines.
package final class VolumeStorage: VolumePort {
    private static let binPause: Duration = .seconds(3_600)
    static let listTime: Duration = .seconds(60)
    /// The searches for missing files that one repository may have at once. A server that hangs must not collect threads.
    private static let mostSearches = 4
    /// The size of one text, and of all texts of one call.
    private static let textBytes = 64 << 10
    private static let textsBytes = 64 << 20

    struct Memory {
        var uploads: [TaskID: Upload] = [:]
        var inspections: InspectionTurns = InspectionTurns()
        /// Whether the agent ends. Its uploads then keep their bytes for the next run.
        var isEnding = false
        /// The repositories that have not answered yet. A server that hangs must not collect threads.
        var looks: Set<RepositoryPlace> = []
        /// The repositories with a write of a mark that has not ended.
        var markWrites: Set<RepositoryPlace> = []
        /// The last look at each repository that this server saw.
        var sightings: [RepositoryPlace: (sighting: RepositorySighting, time: MonotonicInstant)] = [:]
        /// The number of searches for missing files that have not ended.
        var searches: [RepositoryPlace: Int] = [:]
        /// The time at which the bin of a repository is due next.
        var bins: [RepositoryPlace: MonotonicInstant] = [:]
        /// The repositories whose last expiry had no proven time. They are due as soon as there is one.
        var awaitingTime: Set<RepositoryPlace> = []
        /// The paths that are being resolved, with the beginning of the oldest attempt.
        var resolving: [String: MonotonicInstant] = [:]
    }

    let pool: PoolID
    let settings: VolumeStorageSettings
    let images: any ImageWork
    let backups: (any BackupStorePort)?
    let threads = StorageThreads()
    let copies: CopyControl
    let soundPackages = SoundPackages()
    let memory = Mutex(Memory())
    let lookPace = LookPace()
    private let trials = CloningTrials()
    private let binSizes = BinSizes()
    let guests: GuestDevices?
    let moments: Moments
    let active = ActiveVolumes()
    let san: any StorageDriver
    let ceph: any StorageDriver
    let connections: StorageConnections
    private let questions = RepositoryThreads()
    /// Starts of machines wait for these threads, so no copy may use them up.
    private let resolvers = RepositoryThreads()

    package init(
        pool: PoolID, images: any ImageWork, settings: VolumeStorageSettings = VolumeStorageSettings(),
        backups: (any BackupStorePort)? = nil, locks: (any RepositoryLockPort)? = nil
    ) {
        self.backups = backups
        self.pool = pool
        self.images = images
        self.settings = settings
        copies = CopyControl(settings)
        guests = settings.dmsetup.map { GuestDevices(dmsetup: $0, system: settings.system, holds: settings.diskHolds) }
        moments = Moments(settings, guests: guests)
        let san = SANDriver(pool: pool, settings: settings, locks: locks)
        let ceph = CephDriver(pool: pool, settings: settings)
        self.san = san
        self.ceph = ceph
        connections = StorageConnections(settings) { kind -> any StorageConnector in
            switch kind {
            case .nfs, .smb: return MountConnector(pool: pool, settings: settings)
            case .san: return san
            case .ceph: return ceph
            }
        }
    }

    func engine(for place: RepositoryPlace) -> any StorageEngine {
        switch place.kind {
        case .folder: FolderEngine(place: place, pool: pool, settings: settings, trials: trials, binSizes: binSizes)
        case .thinPool: ThinPoolEngine(place: place, pool: pool, settings: settings)
        case .san: san.engine(for: place)
        case .ceph: ceph.engine(for: place)
        }
    }

    /// Looks after the devices of guests until the task is cancelled. The first look resumes and thaws what a killed agent has left.
    package func tendGuestDevices() async {
        if guests != nil { threads.begin { () throws(StorageStop) in try self.copies.mirrors.repair() } }
        repeat {
            sweepDevices()
            do {
                if let guests { try await threads.run { (_) throws(StorageStop) in guests.tend() } }
                threads.begin { () throws(StorageStop) in self.moments.guardSpace() }
                if let agents = moments.agents { try await threads.run { (_) throws(StorageStop) in agents.tend() } }
            } catch {
                // Too much other work waits for the storage.
            }
        } while await Cadence.wait(.seconds(5))
    }

    // MARK: Looking

    package func sightings(of places: [RepositoryPlace]) async -> [RepositorySighting] {
        await withTaskGroup(of: RepositorySighting?.self) { group in
            for place in Set(places) { group.addTask { await self.look(at: place) } }
            var found: [UniqueIdentifier: RepositorySighting] = [:]
            for await sighting in group { if let sighting { found[sighting.identity] = sighting } }
            return found.values.sorted { $0.identity < $1.identity }
        }
    }

    package func recentSightings(of places: [RepositoryPlace]) async -> [RepositorySighting] {
        let now = WorkWatch.now()
        let resting = Set(places.filter { lookPace.isResting($0, at: now) })
        memory.withLock { memory in
            // A rest is no silence of the storage.
            for place in resting where !memory.looks.contains(place) { memory.sightings[place]?.time = now }
        }
        let known = resting.compactMap { lastSighting(of: $0) }
        let fresh = await sightings(of: places.filter { !resting.contains($0) })
        let others = known.filter { old in !fresh.contains { $0.identity == old.identity } }
        return (fresh + others).sorted { $0.identity < $1.identity }
    }

    package func silent(among places: [RepositoryPlace]) -> [UniqueIdentifier] {
        let now = WorkWatch.now()
        return places.filter { place in
            guard let seen = memory.withLock({ $0.looks.contains(place) ? $0.sightings[place]?.time : nil }) else { return false }
            return now - seen >= settings.silenceTime + engine(for: place).graceTime
        }.map(\.identity)
    }

    /// The time for which a slow repository keeps its last state. A busy server must not lose sight of it, because its machines could then get
    /// no disks. After this time, the storage counts as silent.
    private static let sightingLife = Duration.seconds(60)

    /// Returns nil if this server does not see the repository, or if its storage does not answer.
    private func look(at place: RepositoryPlace) async -> RepositorySighting? {
        guard memory.withLock({ $0.looks.insert(place).inserted }) else { return lastSighting(of: place) }
        let engine = engine(for: place)
        let end = WorkEnd { self.memory.withLock { _ = $0.looks.remove(place) } }
        do throws(StorageStop) {
            let sighting = try await questions.of([place.location]).ask(within: settings.lookTime) { () throws(StorageStop) in
                defer { end.reach() }
                let start = WorkWatch.now()
                let sighting: RepositorySighting?
                do throws(StorageStop) { sighting = try engine.look() } catch {
                    self.memory.withLock { $0.sightings[place] = nil }
                    throw error
                }
                // This also counts if nobody waits any more.
                self.memory.withLock { $0.sightings[place] = sighting.map { ($0, WorkWatch.now()) } }
                if sighting != nil { self.lookPace.noteLook(at: place, from: start, to: WorkWatch.now()) }
                if sighting != nil, let folder = engine as? FolderEngine { self.moments.stores.note(seen: folder) }
                return sighting
            }
            if sighting != nil { expireBin(of: place, engine) }
            return sighting
        } catch { return lastSighting(of: place) }
    }

    private func lastSighting(of place: RepositoryPlace) -> RepositorySighting? {
        memory.withLock { $0.sightings[place].flatMap { WorkWatch.now() - $0.time < Self.sightingLife ? $0.sighting : nil } }
    }

    /// Deletes the old entries of the bin, old bases and the leftovers of captures in the background, if that is due.
    private func expireBin(of place: RepositoryPlace, _ engine: any StorageEngine) {
        let now = WorkWatch.now()
        let proven: PoolTime? = settings.provenNow()
        let isDue = memory.withLock { memory in
            let hasAwaitedTime: Bool = proven != nil && memory.awaitingTime.remove(place) != nil
            guard hasAwaitedTime || now >= memory.bins[place] ?? .zero else { return false }
            if proven == nil { memory.awaitingTime.insert(place) }
            memory.bins[place] = now + Self.binPause
            return true
        }
        // The next attempt is in an hour, so a failure needs no answer.
        guard isDue else { return }
        questions.of([place.location]).begin { () throws(StorageStop) in
            try engine.expire(at: proven)
            try self.moments.tidy(engine)
        }
    }

    package func files(in place: RepositoryPlace) async throws(VolumeError) -> [StoredFile] { try await survey(of: place).files }

    package func survey(of place: RepositoryPlace) async throws(VolumeError) -> RepositorySurvey {
        try await ask(place) { (engine) throws(StorageStop) in try engine.survey() }
    }

    package func bin(of place: RepositoryPlace) async throws(VolumeError) -> [BinEntry] {
        try await ask(place) { (engine) throws(StorageStop) in try engine.bin().sorted { ($0.deleted, $0.entry) > ($1.deleted, $1.entry) } }
    }

    package func read(_ count: Int, at offset: Int64, of file: VolumePlace) async throws(VolumeError) -> [UInt8] {
        try await ask(file.repository) { [pool] (engine) throws(StorageStop) in
            try ExportWriter.read(count, at: offset, of: file, engine, pool)
        }
    }

    package func descriptions(in place: RepositoryPlace) async throws(VolumeError) -> [String: String] {
        try await ask(place) { (engine) throws(StorageStop) in try engine.descriptions() }
    }

    package func store(_ descriptions: [String: String?], in place: RepositoryPlace) async throws(VolumeError) {
        let engine = engine(for: place)
        let held = await active.hold([], in: place)
        defer { active.release(held) }
        // Without a time limit, because a later call must not overtake this one.
        do throws(StorageStop) {
            try await questions.of([place.location]).run { (_) throws(StorageStop) in try engine.store(descriptions) }
        } catch {
            throw error.failure
        }
    }

    func ask<Value: Sendable>(
        _ place: RepositoryPlace, within time: Duration = listTime,
        _ work: @escaping @Sendable (any StorageEngine) throws(StorageStop) -> Value
    ) async throws(VolumeError) -> Value {
        let engine = engine(for: place)
        let held = await active.hold([], in: place)
        defer { active.release(held) }
        do throws(StorageStop) {
            return try await questions.of([place.location]).ask(within: time) { () throws(StorageStop) in try work(engine) }
        } catch { throw error.failure }
    }

    package func probe(_ place: RepositoryPlace) async throws(VolumeError) {
        let engine = engine(for: place)
        do throws(StorageStop) {
            try await resolvers.of([place.location]).ask(within: Self.listTime) { () throws(StorageStop) in try engine.probe() }
        } catch { throw error.failure }
    }

    package func targets(of paths: [String], on server: ServerID) async throws(VolumeError) -> [String: DiskTarget] {
        guard !paths.isEmpty else { return [:] }
        let known = memory.withLock { $0.looks.union($0.sightings.keys) }
        let touched = known.filter { place in paths.contains { $0.hasPrefix(place.path(of: "")) } }
        do throws(StorageStop) {
            return try await resolvers.of(Set(touched.map(\.location))).ask(within: .seconds(30)) { () throws(StorageStop) in
                var resolver = DiskResolver(on: server, of: self.pool, system: self.settings.system)
                var targets: [String: DiskTarget] = [:]
                for path in paths {
                    let now = WorkWatch.now()
                    let began = self.memory.withLock { memory in
                        if memory.resolving[path] == nil { memory.resolving[path] = now }
                        return memory.resolving[path] ?? now
                    }
                    // A path that hangs must not collect threads.
                    guard now - began < .seconds(10) else {
                        throw .other(
                            "The storage of \(path) does not answer, so the pool cannot tell which disk that is. Check that storage.")
                    }
                    defer { self.memory.withLock { $0.resolving[path] = nil } }
                    try HostFolders.protect(path, self.settings.sharedMounts)
                    targets[path] = try resolver.target(of: path)
                }
                return targets
            }
        } catch { throw error.failure }
    }

    package func texts(of files: [String], in place: RepositoryPlace) async throws(VolumeError) -> [String: String] {
        let engine = engine(for: place)
        let held = await active.hold(files, in: place)
        defer { active.release(held) }
        do throws(StorageStop) {
            return try await questions.of([place.location]).ask(within: Self.listTime) { () throws(StorageStop) in
                var texts: [String: String] = [:]
                var left = Self.textsBytes
                for file in files where left > 0 {
                    // A link or a damaged file must not keep the others from being read.
                    let found: [UInt8]?
                    do throws(StorageStop) { found = try engine.text(of: file, limit: Self.textBytes) } catch { continue }
                    guard let bytes = found else { continue }
                    left -= bytes.count
                    // The adoption reports the replacement characters of a text that is no Unicode.
                    do { texts[file] = try SavedText.decode(bytes) } catch { texts[file] = String(decoding: bytes, as: UTF8.self) }
                }
                return texts
            }
        } catch { throw error.failure }
    }

    package func missing(among files: [String], in place: RepositoryPlace) async -> Set<String> {
        let engine = engine(for: place)
        let isFree = memory.withLock { memory in
            guard memory.searches[place] ?? 0 < Self.mostSearches else { return false }
            memory.searches[place, default: 0] += 1
            return true
        }
        guard isFree else { return [] }
        let end = WorkEnd { self.memory.withLock { $0.searches[place, default: 1] -= 1 } }
        do throws(StorageStop) {
            return try await questions.of([place.location]).ask(within: settings.lookTime) { () throws(StorageStop) in
                defer { end.reach() }
                return try engine.missing(among: files)
            }
        } catch { return [] }
    }
}

extension StorageStop {
    /// The error for a caller that did not cancel the work itself.
    var failure: VolumeError {
        switch self {
        case .failed(let failure): failure
        case .cancelled: VolumeError(.other, "The task was cancelled.")
        }
    }
}

/// Does something when a piece of work has ended. Also if the work never begins, because too much other work waits.
final class WorkEnd: Sendable {
    private let isReached = Atomic(false)
    private let action: @Sendable () -> Void

    init(_ action: @escaping @Sendable () -> Void) { self.action = action }

    deinit { reach() }

    func reach() { if !isReached.exchange(true, ordering: .acquiringAndReleasing) { action() } }
}
