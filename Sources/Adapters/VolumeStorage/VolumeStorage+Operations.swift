import AgentPorts
package import PoolModel

extension VolumeStorage {
    /// One operation with everything that it needs.
    struct Work: Sendable {
        let engine: any StorageEngine
        let volume: VolumePlace
        let attempt: StorageAttempt
        let progress: @Sendable (Int) -> Void
        /// Only an upload has them, because `StorageReconciler` limits the other operations.
        var tenants: Set<Tenant> = []

        var file: String { volume.file }
    }

    package func perform(
        _ operation: StorageOperation, as attempt: StorageAttempt, progress: @escaping @Sendable (Int) -> Void
    ) async -> StorageOperationResult {
        let held = await holdDevices(of: operation)
        defer { active.release(held) }
        defer { lookPace.endRests() }
        return await copies.accompany(attempt.job) { () -> StorageOperationResult in
            do throws(StorageStop) { return .done(try await carryOut(operation, attempt, progress)) } catch {
                switch error {
                case .cancelled: return .cancelled
                case .failed(let failure) where failure.blamesBackup: return .failed(cause: .backupUnreadable(cause: failure.message))
                case .failed(let failure): return .failed(cause: .foreign(failure.message))
                }
            }
        }
    }

    private func carryOut(
        _ operation: StorageOperation, _ attempt: StorageAttempt, _ progress: @escaping @Sendable (Int) -> Void
    ) async throws(StorageStop) -> StorageFindings {
        func work(_ place: VolumePlace) -> Work {
            Work(engine: engine(for: place.repository), volume: place, attempt: attempt, progress: progress)
        }
        try await barLostWriters(before: operation)
        switch operation {
        case .prepare(let place):
            let engine = engine(for: place)
            return StorageFindings(identity: try await threads.run { (_) throws(StorageStop) in try engine.prepare(as: attempt) })
        case .takeOver(let place, let isKnown):
            let engine = engine(for: place)
            return StorageFindings(
                identity: try await threads.run { (_) throws(StorageStop) in try engine.takeOver(isKnown: isKnown, as: attempt) })
        case .release: return StorageFindings(isFileKept: true)
        case .backup: preconditionFailure("the storage was asked to work on a backup target")
        case .emptyBin(let place):
            let engine = engine(for: place)
            return try await threads.run { (stop) throws(StorageStop) in
                let entries = try engine.bin()
                for entry in entries {
                    try stop.check()
                    try engine.purge(entry.entry)
                }
                return StorageFindings(size: entries.size)
            }
        case .snapshot(let clones, let machine):
            let snapshot = Snapshot(
                clones.map { ($0, engine(for: $0.place.repository)) }, as: attempt, moments: moments,
                lane: { self.lane(of: attempt.job, from: $0.original.repository, to: $0.place.repository) }, progress: progress)
            return try await threads.run { (stop) throws(StorageStop) in
                for original in clones.map(\.original) {
                    try self.engine(for: original.repository).requireSound(original, of: self.pool)
                }
                return try snapshot.take(freezing: machine, stop)
            }
        case .keepMemory(let place, let savedState):
            let way: CopyLane = lane(of: attempt.job, from: nil, to: place.repository)
            let copy = MemoryCopy(work(place), savedState: settings.savedStatePath(savedState), lane: way)
            return try await make(work(place), size: .zero) { () throws(StorageStop) in
                try await threads.run(copy.keep)
                return nil
            }
        case .restoreMemory(let place, let savedState):
            let way: CopyLane = lane(of: attempt.job, from: place.repository, to: nil)
            let copy = MemoryCopy(work(place), savedState: settings.savedStatePath(savedState), lane: way)
            try await threads.run { (stop) throws(StorageStop) in try copy.restore(of: self.pool, stop) }
            return StorageFindings()
        case .move(let operation): return try await LocalMove(storage: self, attempt: attempt, progress: progress).perform(operation)
        case .restore(let place, let entry):
            return try await restore(work(place), entry)
        case .fetch(let place, let source, let target):
            return try await fetch(work(place), source, target)
        case .create(let place, let size):
            return try await create(work(place), size)
        case .copy(let place, let original, let size) where original.isMovingAway:
            return try await copyAway(work(place), original, size)
        case .copy(let place, let original, let size):
            return try await copy(work(place), original, in: place.repository, size)
        case .receive(let place, let kind, let bytes, let digest, let tenants):
            var upload = work(place)
            upload.tenants = tenants
            return try await receive(upload, kind, bytes, digest)
        case .download(let place, let kind, let url, let digest):
            return try await download(work(place), kind, url, digest)
        case .importDisk(let place, let package, let member, let digest):
            return try await importDisk(work(place), package, member, digest)
        case .export(let place, let disks, let recipe):
            return try await ExportWriter(storage: self, work: work(place)).write(disks, recipe)
        case .adopt(let place):
            let work = work(place)
            return try await threads.run { (_) throws(StorageStop) in try work.engine.adopt(place, as: attempt) }
        case .resize(let place, let size):
            let work = work(place)
            return try await threads.run { (_) throws(StorageStop) in
                defer { self.guests?.tend() }
                return try work.engine.grow(place, to: size, as: attempt)
            }
        case .delete(let place):
            let work = work(place)
            return try await threads.run { (_) throws(StorageStop) in
                let isGone = try work.engine.delete(place, as: attempt)
                if place.label.kind.skipsBin { try work.engine.purge(place.binEntry) }
                return StorageFindings(isFileKept: !isGone)
            }
        }
    }

    // MARK: New volumes

    /// Makes the content of a new volume, and then gives the volume its name. After a failure no draft is left.
    ///
    /// - Parameters:
    ///   - size: see `StorageEngine.publish`.
    ///   - fill: makes the draft and its content. Returns the digest if it knows one.
    func make(
        _ work: Work, size: Mebibytes, _ fill: () async throws(StorageStop) -> SHA256Digest?
    ) async throws(StorageStop) -> StorageFindings {
        let engine = work.engine
        let volume = work.volume
        let attempt = work.attempt
        if let findings = try await threads.run({ (_) throws(StorageStop) in try engine.begin(volume, as: attempt) }) { return findings }
        do throws(StorageStop) {
            if Task.isCancelled { throw .cancelled }
            let digest = try await fill()
            return try await threads.run { (stop) throws(StorageStop) in
                try engine.publish(volume, as: attempt, size: size, digest: digest, stop)
            }
        } catch {
            await discard(work)
            throw error
        }
    }

    /// Deletes the drafts after a failure. If that fails too, the engine deletes them some days later.
    func discard(_ work: Work, draftOf other: String? = nil) async {
        do throws(StorageStop) {
            try await threads.run { (_) throws(StorageStop) in try work.engine.discard(other ?? work.file, as: work.attempt) }
        } catch { return }
    }

    /// - Parameters:
    ///   - length: the exact length of the disk that will be copied into the volume.
    ///   - sectors: the sectors of that disk.
    func create(
        _ work: Work, _ size: Mebibytes, holding length: Int64 = 0, with sectors: DiskSectors? = nil
    ) async throws(StorageStop) -> StorageFindings {
        try await make(work, size: size) { () throws(StorageStop) in
            try await threads.run { (_) throws(StorageStop) in
                let bytes: Int64 = size.bytes(holding: length)
                let draft: VolumeDraft = try work.engine.makeDraft(work.file, as: work.attempt, bytes: bytes, sharing: nil)
                if let sectors { try sectors.require(on: draft.file, as: work.volume) }
            }
            return nil
        }
    }

    /// The exact length of a complete volume.
    func length(of place: VolumePlace) async throws(StorageStop) -> Int64 {
        try await threads.run { (_) throws(StorageStop) in try self.engine(for: place.repository).open(place.file).length() }
    }

    private func restore(_ work: Work, _ entry: String) async throws(StorageStop) -> StorageFindings {
        let findings = try await make(work, size: .zero) { () throws(StorageStop) in
            try await threads.run { (_) throws(StorageStop) in try work.engine.makeDraft(work.file, as: work.attempt, restoring: entry) }
            return nil
        }
        // The volume is complete. If the entry stays, it expires like the others.
        do throws(StorageStop) { try await threads.run { (_) throws(StorageStop) in try work.engine.purge(entry) } } catch {
            return findings
        }
        return findings
    }

    func copy(
        _ work: Work, _ original: VolumePlace, in repository: RepositoryPlace, _ size: Mebibytes
    ) async throws(StorageStop) -> StorageFindings {
        let source = engine(for: original.repository)
        let way: CopyLane = lane(of: work.attempt.job, from: original.repository, to: repository)
        let sibling = original.repository == repository ? original.file : nil
        let home: RepositoryPlace = original.repository
        return try await make(work, size: size) { () throws(StorageStop) in
            try await threads.run { (stop) throws(StorageStop) in
                if sibling != nil, try work.engine.cloneDraft(work.file, as: work.attempt, of: original) { return }
                try source.requireSound(original, of: self.pool)
                let isCopied: Bool = sibling == nil || repository.kind.isThick
                let bytes = isCopied ? size.bytes(holding: try source.open(original.file).length()) : size.bytes
                let draft = try work.engine.makeDraft(work.file, as: work.attempt, bytes: bytes, sharing: sibling)
                if draft.isShared { return }
                let original = try source.open(original.file)
                let length = try original.length()
                guard length <= size.bytes else { throw StorageStop.tooLarge(original.path, bytes: length) }
                try DiskSectors(of: original).require(on: draft.file, as: work.volume)
                // A thick draft has its space already.
                if !repository.kind.isThick { try work.engine.requireSpace(for: original.status().allocatedBytes) }
                let watch = WorkWatch(stop, progress: work.progress) { () throws(StorageStop) in try work.engine.requireSpace(for: 0) }
                let others: OriginalWatch = try OriginalWatch(on: original, in: home, system: self.settings.system)
                try DiskCopy(source: original, target: draft.file, lane: way, watch: watch).run()
                try others.requireUnchanged()
            }
            return nil
        }
    }
}
