import PoolModel

// The results of storage jobs.
extension PoolStorage {
    mutating func reportStorage(
        _ id: TaskID, _ serverID: ServerID, _ session: SessionNumber, _ attempt: Int, _ result: StorageOperationResult,
        _ pool: StorageSurroundings, _ context: inout ApplyContext
    ) throws(Refused) {
        let server = try pool.servers.server(serverID, in: session)
        guard let job = jobs[id], job.server == serverID, job.attempt == attempt else {
            throw Refused(.staleObservation, .outdatedStorageReport(server: server.name, task: id))
        }
        if result == .cancelled, !job.isCancelled {
            // The server has given the job up by itself.
            assign(job, pool, &context)
        } else {
            endStep(of: job, result, pool, &context)
        }
    }

    /// Ends a job that no server can do any more.
    mutating func giveUp(_ job: StorageJob, _ cause: Message, _ pool: StorageSurroundings, _ context: inout ApplyContext) {
        endStep(of: job, .failed(cause: cause), pool, &context)
        if let left = jobs[job.id] { giveUp(left, cause, pool, &context) }
    }

    /// Stores the result of the present step. Then it begins the next one, or ends the job.
    mutating func endStep(of job: StorageJob, _ result: StorageOperationResult, _ pool: StorageSurroundings, _ context: inout ApplyContext)
    {
        if let step = job.moveStep { return endStep(step, of: job, result, pool, &context) }
        let failure = store(result, of: job, pool, &context)
        var next = job
        next.failure = job.failure ?? failure
        let isOfSnapshot = noteStepOfSnapshot(next, result)
        let goesOn = job.isDeletion || failure == nil && !job.isCancelled
        if goesOn, let subject = job.nextSubjects.first {
            next.subject = subject
            next.nextSubjects.removeFirst()
            return assign(next, to: job.server, pool, &context)
        }
        change { $0.jobs.remove(job.id) }
        if case .emptyBin = job.subject { assignWaitingJobs(pool, &context) }
        if context.tasks[job.id]?.kind == .export {
            endExport(job.id, pool, &context)
        } else {
            for subject in job.nextSubjects { leaveOut(subject, because: job, pool, &context) }
        }
        // `SnapshotKeeper` ends the task.
        guard !isOfSnapshot else { return }
        let isCancelled = result == .cancelled || job.isCancelled && !job.nextSubjects.isEmpty
        let state: PoolTaskState = next.failure != nil ? .failed : isCancelled ? .cancelled : .done
        context.endTask(
            job.id, state, cause: next.failure ?? (isCancelled ? .taskWasCancelled : messageWhenDone(job.subject, result, pool)))
    }

    /// The result of a task whose last step this was.
    private func messageWhenDone(_ subject: StorageJobSubject, _ result: StorageOperationResult, _ pool: StorageSurroundings) -> Message {
        if case .done(let findings) = result, findings.isFileKept { return .fileKept }
        switch subject {
        case .prepare, .takeOver: return .repositoryPrepared
        case .emptyBin: return .binIsEmpty
        case .make(_, .exported): return .exportIsReady
        case .make(let id, _):
            // The task of a machine or a template can make several volumes.
            guard let volume = volumes[id], user(of: volume, in: pool.machines) == nil else { return Message.newDisksReady }
            return .volumeIsReady(kind: volume.kind, volume: volume.name)
        case .resize: return .diskWasResized
        case .restoreMemory: return .empty
        case .delete, .move: return .deletionComplete
        }
    }

    /// - Returns: the cause of a failure.
    private mutating func store(
        _ result: StorageOperationResult, of job: StorageJob, _ pool: StorageSurroundings, _ context: inout ApplyContext
    ) -> Message? {
        let failure: Message? = if case .failed(let cause) = result { cause.bounded } else { nil }
        switch (job.subject, result) {
        case (.prepare(let repository), .done(let findings)), (.takeOver(let repository), .done(let findings)):
            return prepared(repository, findings, &context)
        case (.prepare(let repository), _), (.takeOver(let repository), _):
            unprepared(repository, failure ?? .taskWasCancelled, &context)
        case (.emptyBin, _), (.move, _): break
        case (.restoreMemory, _): break
        case (.make(let volume, _), .done(let findings)): return made(volume, findings, pool, &context)
        case (.make(let volume, .adopted), _), (.make(let volume, .restored), _):
            drop(volume, because: failure ?? .taskWasCancelled, pool, &context)
        case (.make(let volume, _), .failed): fail(volume, because: failure ?? .empty, pool, &context)
        case (.make(let volume, _), .cancelled): dropUnlessUsed(volume, of: job, because: .taskWasCancelled, pool, &context)
        case (.resize(let volume, let size), .done(let findings)): resized(volume, to: findings.size ?? size, &context)
        case (.resize(let volume, _), _): resized(volume, to: nil, &context)
        case (.delete(let volume), .done(let findings)): deleted(volume, isFileKept: findings.isFileKept, pool, &context)
        case (.delete(let volume), _): fail(volume, because: failure ?? .cancelledPartway, pool, &context)
        }
        return failure
    }

    /// Handles a later step of a job that has ended early.
    private mutating func leaveOut(
        _ subject: StorageJobSubject, because job: StorageJob, _ pool: StorageSurroundings, _ context: inout ApplyContext
    ) {
        guard case .make(let volume, _) = subject else { return }
        dropUnlessUsed(volume, of: job, because: .earlierStepFailed(task: job.id), pool, &context)
    }

    // MARK: Volumes

    private mutating func made(_ id: VolumeID, _ findings: StorageFindings, _ pool: StorageSurroundings, _ context: inout ApplyContext)
        -> Message?
    {
        guard var volume = volumes[id] else { return nil }
        if let failure = findings.excess {
            fail(id, because: failure, isRefused: true, pool, &context)
            return failure
        }
        volume.state = .ready
        volume.wasReady = true
        volume.size = findings.size ?? volume.size
        if volume.export?.format != nil {
            let limit = Int64(volume.size.count) << 20
            volume.fileBytes = findings.bytes > 0 ? min(findings.bytes, limit) : limit
        }
        volume.digest = findings.digest ?? volume.digest
        volume.contents = findings.contents
        volume.reserved = .zero
        store(volume, at: context.index)
        context.note(volume, .volumeReady, .volumeIsComplete(kind: volume.kind, volume: volume.name, size: volume.size))
        return nil
    }

    private mutating func fail(
        _ id: VolumeID, because cause: Message, isRefused: Bool = false, _ pool: StorageSurroundings, _ context: inout ApplyContext
    ) {
        guard var volume = volumes[id] else { return }
        if volume.wasReady, user(of: volume, in: pool.machines) != nil {
            // The server has found a machine that has the disk under another path.
            volume.state = .ready
            store(volume, at: context.index)
            return context.note(volume, .volumeChanged, .volumeNotDeleted(kind: volume.kind, volume: volume.name, cause: cause))
        }
        let isDeletion = if case .deleting = volume.state { true } else { false }
        volume.state = .failed(cause: cause)
        volume.reserved = .zero
        store(volume, at: context.index)
        // The cause of an uploaded file is usually about its content. "Creation" would suggest that the upload was interrupted.
        let isUnfinished = !isRefused && (volume.kind != .package || isDeletion)
        context.note(
            volume, .volumeFailed,
            .volumeBecameUnusable(kind: volume.kind, volume: volume.name, unfinished: isUnfinished, deletion: isDeletion, cause: cause))
    }

    /// A machine or a template can have an incomplete volume. That one stays and shows its cause. So does a later clone of the job,
    /// because it can have its file before its step.
    private mutating func dropUnlessUsed(
        _ id: VolumeID, of job: StorageJob, because cause: Message, _ pool: StorageSurroundings, _ context: inout ApplyContext
    ) {
        guard let volume = volumes[id] else { return }
        if user(of: volume, in: pool.machines) == nil, !job.clones.dropFirst().contains(id) {
            drop(id, because: cause, pool, &context)
        } else {
            fail(id, because: cause, pool, &context)
        }
    }

    private mutating func resized(_ id: VolumeID, to size: Mebibytes?, _ context: inout ApplyContext) {
        guard var volume = volumes[id] else { return }
        let former = volume.size
        volume.state = .ready
        // The size comes from a server. Volumes never shrink.
        if let size, size > former, size.count <= PoolLimits.volumeMebibytes { volume.size = size }
        volume.reserved = .zero
        store(volume, at: context.index)
        guard volume.size != former else { return }
        context.note(volume, .volumeChanged, .volumeGrew(kind: volume.kind, volume: volume.name, former: former, size: volume.size))
    }

    private mutating func deleted(_ id: VolumeID, isFileKept: Bool, _ pool: StorageSurroundings, _ context: inout ApplyContext) {
        guard let volume = volumes[id], forget(volume, orFailWith: .volumeKeptForMachine, pool, &context) else { return }
        context.note(
            volume, .volumeDeleted,
            isFileKept
                ? .volumeDeletedFileKept(kind: volume.kind, volume: volume.name, note: Message.fileKept)
                : .volumeWasDeleted(kind: volume.kind, volume: volume.name))
    }

    /// Removes a volume from the state that never got a file. Any other volume stays as it was.
    private mutating func drop(_ id: VolumeID, because cause: Message, _ pool: StorageSurroundings, _ context: inout ApplyContext) {
        guard let volume = volumes[id] else { return }
        guard !volume.wasReady else { return resized(id, to: nil, &context) }
        guard forget(volume, orFailWith: cause, pool, &context) else { return }
        context.note(volume, .volumeDeleted, .volumeNotCreated(kind: volume.kind, volume: volume.name, cause: cause))
    }
}

extension StorageFindings {
    /// The reason why the pool cannot store the findings. An uploaded package decides about them.
    fileprivate var excess: Message? {
        let members = contents?.members ?? []
        let sizes = [size ?? .zero] + members.map(\.size)
        guard sizes.allSatisfy({ $0.count <= PoolLimits.volumeMebibytes }) else {
            return .imageTooLarge(limit: PoolLimits.volumeMebibytes / 1_048_576)
        }
        let machines = contents?.machines ?? []
        guard members.allSatisfy({ $0.name.utf8.count <= PoolLimits.factBytes }), machines.count <= PackagedMachine.mostSizes,
            machines.allSatisfy(\.isWithinLimits)
        else {
            return .packageNameTooLong(limit: PoolLimits.factBytes)
        }
        guard members.count <= PoolLimits.packageMembers else {
            return .packageHasTooManyImages(limit: PoolLimits.packageMembers)
        }
        return nil
    }
}
