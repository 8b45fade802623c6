import AgentPorts
import DiskImages
import PoolModel

// Other programs make these volumes, under the eyes of `ImageWork`.
extension VolumeStorage {
    func importDisk(_ work: Work, _ package: VolumePlace, _ member: PackageMember, _ digest: SHA256Digest?) async throws(StorageStop)
        -> StorageFindings
    {
        let source = engine(for: package.repository)
        // The copy is the draft of a name that no volume can have. So the engine deletes it after a crash, too.
        let copy = "\(work.file)+"
        return try await make(work, size: member.isCD ? .zero : member.size) { () throws(StorageStop) in
            if let digest {
                try await threads.run { (stop) throws(StorageStop) in
                    try self.soundPackages.require(digest, of: try source.open(package.file), as: package, stop)
                }
            }
            let bytes: Int64 = try await draftLength(of: member, in: package, for: work)
            let (path, draft, scratch) = try await threads.run { (_) throws(StorageStop) in
                let package = try source.open(package.file)
                try work.engine.requireSpace(for: min(member.length, member.size.bytes, try package.length()))
                if member.needsScratch { try work.engine.discard(copy, as: work.attempt) }
                let scratch = member.needsScratch ? try work.engine.draftPath(copy, as: work.attempt, bytes: member.length) : nil
                return (package.path, try work.engine.draftPath(work.file, as: work.attempt, bytes: bytes), scratch)
            }
            var failure: StorageStop?
            do throws(StorageStop) {
                try await whileSpaceLasts(work.engine) { () throws(VolumeError) in
                    let way: CopyLane = self.lane(of: work.attempt.job, from: package.repository, to: work.volume.repository)
                    try await self.images.convert(member, of: path, to: draft, through: scratch, pace: way, progress: work.progress)
                }
            } catch { failure = error }
            if scratch != nil { await discard(work, draftOf: copy) }
            if let failure { throw failure }
            if member.isCD { return nil }
            try await threads.run { (_) throws(StorageStop) in
                try DiskSectors.requireImported(OpenFile.device(at: draft, writable: false), as: work.volume)
            }
            return nil
        }
    }

    /// A file gets its length from the conversion.
    private func draftLength(of member: PackageMember, in package: VolumePlace, for work: Work) async throws(StorageStop) -> Int64 {
        guard !work.volume.repository.kind.hasFiles, !member.isCD else { return member.size.bytes }
        let path: String = try await threads.run { (_) throws(StorageStop) in
            try self.engine(for: package.repository).open(package.file).path
        }
        do throws(VolumeError) { return try await images.length(of: member, in: path) } catch {
            throw Task.isCancelled ? .cancelled : .failed(error)
        }
    }

    private func refusing(_ work: @Sendable () async throws(VolumeError) -> Void) async throws(StorageStop) {
        do throws(VolumeError) { try await work() } catch { throw Task.isCancelled ? .cancelled : .failed(error) }
    }

    /// Ends the work of another program before the storage is full.
    func whileSpaceLasts(
        _ engine: any StorageEngine, _ work: @escaping @Sendable () async throws(VolumeError) -> Void
    ) async throws(StorageStop) {
        let result = await withTaskGroup(of: Result<Void, StorageStop>.self) { group in
            group.addTask {
                do throws(StorageStop) { return .success(try await self.refusing(work)) } catch { return .failure(error) }
            }
            group.addTask { .failure(await self.lackOfSpace(engine)) }
            let first = await group.next() ?? .failure(.cancelled)
            group.cancelAll()
            return first
        }
        try result.get()
    }

    /// Waits until there is too little space, or until the task is cancelled.
    private func lackOfSpace(_ engine: any StorageEngine) async -> StorageStop {
        while true {
            do {
                try await Task.sleep(for: .seconds(1))
                // The next question waits for the end of this one. So a file server that does not answer blocks only one thread.
                try await threads.run { (_) throws(StorageStop) in try engine.requireSpace(for: 0) }
            } catch let stop as StorageStop {
                if case .failed(let failure) = stop, failure.kind == .full { return stop }
            } catch { return .cancelled }
            if Task.isCancelled { return .cancelled }
        }
    }
}
