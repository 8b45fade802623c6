import PoolModel

// The results of storage jobs.
extension PoolState {
    mutating func reportStorage(
        _ id: TaskID, _ serverID: ServerID, _ session: SessionNumber, _ attempt: Int, _ result: StorageOperationResult, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        let server = try server(serverID, in: session)
        guard let job = storageJobs[id], job.server == serverID, job.attempt == attempt else {
            throw Refused(.staleObservation, .outdatedStorageReport(server: server.name, task: id))
        }
        if result == .cancelled, !job.isCancelled {
            // The server has given the job up by itself.
            assign(job)
        } else {
            endStep(of: job, result, entry)
        }
        return .none
    }

    /// Ends a job that no server can do any more.
    mutating func giveUp(_ job: StorageJob, _ cause: Message, _ entry: PoolEntry) {
        endStep(of: job, .failed(cause: cause), entry)
        if let left = storageJobs[job.id] { giveUp(left, cause, entry) }
    }

    /// Stores the result of the present step. Then it begins the next one, or ends the job.
    mutating func endStep(of job: StorageJob, _ result: StorageOperationResult, _ entry: PoolEntry) {
        let failure = store(result, of: job, entry)
        var next = job
        next.failure = job.failure ?? failure
        let goesOn = job.isDeletion || failure == nil && !job.isCancelled
        if goesOn, let subject = job.nextSubjects.first {
            next.subject = subject
            next.nextSubjects.removeFirst()
            return assign(next, to: job.server)
        }
        storage.change { $0.jobs.remove(job.id) }
        for subject in job.nextSubjects { leaveOut(subject, because: job, entry) }
        let isCancelled = result == .cancelled || job.isCancelled && !job.nextSubjects.isEmpty
        let state: PoolTaskState = next.failure != nil ? .failed : isCancelled ? .cancelled : .done
        endTask(job.id, state, cause: next.failure ?? (isCancelled ? .taskWasCancelled : messageWhenDone(job.subject, result)))
    }

    /// The result of a task whose last step this was.
    private func messageWhenDone(_ subject: StorageJobSubject, _ result: StorageOperationResult) -> Message {
        if case .done(let findings) = result, findings.isFileKept { return .fileKept }
        switch subject {
        case .prepare, .takeOver: return .repositoryPrepared
        case .emptyBin: return .binIsEmpty
        case .make(let id, _):
            // The task of a machine or a template can make several volumes.
            guard let volume = volumes[id], user(of: volume) == nil else { return Message.newDisksReady }
            return .volumeIsReady(kind: volume.kind, volume: volume.name)
        case .resize: return .diskWasResized
        case .delete: return .deletionComplete
        }
    }

    /// - Returns: the cause of a failure.
    private mutating func store(_ result: StorageOperationResult, of job: StorageJob, _ entry: PoolEntry) -> Message? {
        let failure: Message? = if case .failed(let cause) = result { cause.bounded } else { nil }
        switch (job.subject, result) {
        case (.prepare(let repository), .done(let findings)), (.takeOver(let repository), .done(let findings)):
            return prepared(repository, findings, entry)
        case (.prepare(let repository), _), (.takeOver(let repository), _):
            unprepared(repository, failure ?? .taskWasCancelled, entry)
        case (.emptyBin, _): break
        case (.make(let volume, _), .done(let findings)): return made(volume, findings, entry)
        case (.make(let volume, .adopted), _), (.make(let volume, .restored), _):
            drop(volume, because: failure ?? .taskWasCancelled, entry)
        case (.make(let volume, _), .failed): fail(volume, because: failure ?? .empty, entry)
        case (.make(let volume, _), .cancelled): dropUnlessUsed(volume, because: .taskWasCancelled, entry)
        case (.resize(let volume, let size), .done(let findings)): resized(volume, to: findings.size ?? size, entry)
        case (.resize(let volume, _), _): resized(volume, to: nil, entry)
        case (.delete(let volume), .done(let findings)): deleted(volume, isFileKept: findings.isFileKept, entry)
        case (.delete(let volume), _): fail(volume, because: failure ?? .cancelledPartway, entry)
        }
        return failure
    }

    /// Handles a later step of a job that has ended early.
    private mutating func leaveOut(_ subject: StorageJobSubject, because job: StorageJob, _ entry: PoolEntry) {
        guard case .make(let volume, _) = subject else { return }
        dropUnlessUsed(volume, because: .earlierStepFailed(task: job.id), entry)
    }

    // MARK: Volumes

    private mutating func made(_ id: VolumeID, _ findings: StorageFindings, _ entry: PoolEntry) -> Message? {
        guard var volume = volumes[id] else { return nil }
        if let failure = findings.excess {
            fail(id, because: failure, isRefused: true, entry)
            return failure
        }
        volume.state = .ready
        volume.wasReady = true
        volume.size = findings.size ?? volume.size
        volume.digest = findings.digest ?? volume.digest
        volume.contents = findings.contents
        volume.reserved = .zero
        store(volume)
        note(entry, volume, .volumeReady, .volumeIsComplete(kind: volume.kind, volume: volume.name, size: volume.size))
        return nil
    }

    private mutating func resized(_ id: VolumeID, to size: Mebibytes?, _ entry: PoolEntry) {
        guard var volume = volumes[id] else { return }
        let former = volume.size
        volume.state = .ready
        // The size comes from a server. Volumes never shrink.
        if let size, size > former, size.count <= PoolLimits.volumeMebibytes { volume.size = size }
        volume.reserved = .zero
        store(volume)
        guard volume.size != former else { return }
        note(entry, volume, .volumeChanged, .volumeGrew(kind: volume.kind, volume: volume.name, former: former, size: volume.size))
    }

    private mutating func fail(_ id: VolumeID, because cause: Message, isRefused: Bool = false, _ entry: PoolEntry) {
        guard var volume = volumes[id] else { return }
        if volume.wasReady, user(of: volume) != nil {
            // The server has found a machine that has the disk under another path.
            volume.state = .ready
            store(volume)
            return note(entry, volume, .volumeChanged, .volumeNotDeleted(kind: volume.kind, volume: volume.name, cause: cause))
        }
        let isDeletion = if case .deleting = volume.state { true } else { false }
        volume.state = .failed(cause: cause)
        volume.reserved = .zero
        store(volume)
        // The cause of an uploaded file is usually about its content. "Creation" would suggest that the upload was interrupted.
        let isUnfinished = !isRefused && (volume.kind != .package || isDeletion)
        note(
            entry, volume, .volumeFailed,
            .volumeBecameUnusable(kind: volume.kind, volume: volume.name, unfinished: isUnfinished, deletion: isDeletion, cause: cause))
    }

    private mutating func deleted(_ id: VolumeID, isFileKept: Bool, _ entry: PoolEntry) {
        guard let volume = volumes[id] else { return }
        if !isFileKept, let group = volume.group, groups[group]?.quota.disk != nil {
            groups[group]?.addToBin(volume.size, at: poolTime)
            groups[group]?.changedAt = appliedIndex
        }
        remove(volume)
        note(
            entry, volume, .volumeDeleted,
            isFileKept
                ? .volumeDeletedFileKept(kind: volume.kind, volume: volume.name, note: Message.fileKept)
                : .volumeWasDeleted(kind: volume.kind, volume: volume.name))
    }

    /// Removes a volume from the state that never got a file. Any other volume stays as it was.
    private mutating func drop(_ id: VolumeID, because cause: Message, _ entry: PoolEntry) {
        guard let volume = volumes[id] else { return }
        guard !volume.wasReady else { return resized(id, to: nil, entry) }
        remove(volume)
        note(entry, volume, .volumeDeleted, .volumeNotCreated(kind: volume.kind, volume: volume.name, cause: cause))
    }

    /// A machine or a template can have an incomplete volume. That one stays and shows its cause.
    private mutating func dropUnlessUsed(_ id: VolumeID, because cause: Message, _ entry: PoolEntry) {
        guard let volume = volumes[id] else { return }
        if user(of: volume) == nil { drop(id, because: cause, entry) } else { fail(id, because: cause, entry) }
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
        let names = members.map(\.name) + [contents?.machine?.name ?? ""]
        guard names.allSatisfy({ $0.utf8.count <= PoolLimits.factBytes }) else {
            return .packageNameTooLong(limit: PoolLimits.factBytes)
        }
        guard members.count <= PoolLimits.packageMembers else {
            return .packageHasTooManyImages(limit: PoolLimits.packageMembers)
        }
        return nil
    }
}
