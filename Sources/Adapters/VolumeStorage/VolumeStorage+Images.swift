import AgentPorts
import PoolModel

// Other programs make these volumes, under the eyes of `ImageWork`.
extension VolumeStorage {
    func importDisk(_ work: Work, _ package: VolumePlace, _ member: PackageMember) async throws(StorageStop) -> StorageFindings {
        let source = engine(for: package.repository)
        return try await make(work, size: member.size) { () throws(StorageStop) in
            let (path, draft) = try await threads.run { (_) throws(StorageStop) in
                try work.engine.requireSpace(for: min(member.length, member.size.bytes))
                let path = try source.open(package.file).path
                return (path, try work.engine.draftPath(work.file, as: work.attempt, bytes: member.size.bytes))
            }
            try await whileSpaceLasts(work.engine) { () throws(VolumeError) in
                try await self.images.convert(
                    member, of: path, to: draft, bytesPerSecond: self.settings.copyBytesPerSecond, progress: work.progress)
            }
            return nil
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
