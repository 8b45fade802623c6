import PoolModel

// The results of storage jobs.
extension PoolState {
    mutating func reportStorage(
        _ id: TaskID, _ serverID: ServerID, _ session: SessionNumber, _ attempt: Int, _ result: StorageOperationResult, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        let server = try server(serverID, in: session)
        guard let job = storageJobs[id], job.server == serverID, job.attempt == attempt else {
            throw Refused(
                .staleObservation,
                "Server \(server.name) sent an outdated report about task \(id). The pool ignored the report. No action is needed.")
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
    mutating func giveUp(_ job: StorageJob, _ cause: String, _ entry: PoolEntry) {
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
        endTask(job.id, state, cause: next.failure ?? (isCancelled ? "The task was cancelled." : wordsWhenDone(job.subject, result)))
    }

    /// The result of a task whose last step this was.
    private func wordsWhenDone(_ subject: StorageJobSubject, _ result: StorageOperationResult) -> String {
        if case .done(let findings) = result, findings.isFileKept { return Volume.keptFile }
        switch subject {
        case .prepare, .takeOver: return "The repository is ready."
        case .emptyBin: return "The bin is empty."
        case .make(let id, _):
            // The task of a machine or a template can make several volumes.
            guard let volume = volumes[id], user(of: volume) == nil else { return "All new disks are ready." }
            return "\(volume.subject) is ready."
        case .resize: return "The disk was resized."
        case .delete: return "The deletion is complete."
        }
    }

    /// - Returns: the cause of a failure.
    private mutating func store(_ result: StorageOperationResult, of job: StorageJob, _ entry: PoolEntry) -> String? {
        let failure: String? = if case .failed(let cause) = result { PoolLimits.bounded(cause) } else { nil }
        switch (job.subject, result) {
        case (.prepare(let repository), .done(let findings)), (.takeOver(let repository), .done(let findings)):
            return prepared(repository, findings, entry)
        case (.prepare(let repository), _), (.takeOver(let repository), _):
            unprepared(repository, failure ?? "The task was cancelled.", entry)
        case (.emptyBin, _): break
        case (.make(let volume, _), .done(let findings)): return made(volume, findings, entry)
        case (.make(let volume, .adopted), _), (.make(let volume, .restored), _):
            drop(volume, because: failure ?? "The task was cancelled.", entry)
        case (.make(let volume, _), .failed): fail(volume, because: failure ?? "", entry)
        case (.make(let volume, _), .cancelled): dropUnlessUsed(volume, because: "The task was cancelled.", entry)
        case (.resize(let volume, let size), .done(let findings)): resized(volume, to: findings.size ?? size, entry)
        case (.resize(let volume, _), _): resized(volume, to: nil, entry)
        case (.delete(let volume), .done(let findings)): deleted(volume, isFileKept: findings.isFileKept, entry)
        case (.delete(let volume), _): fail(volume, because: failure ?? "The task was cancelled partway through.", entry)
        }
        return failure
    }

    /// Handles a later step of a job that has ended early.
    private mutating func leaveOut(_ subject: StorageJobSubject, because job: StorageJob, _ entry: PoolEntry) {
        guard case .make(let volume, _) = subject else { return }
        dropUnlessUsed(volume, because: "Task \(job.id) failed or was cancelled. `ovm task show \(job.id)` has the details.", entry)
    }

    // MARK: Volumes

    private mutating func made(_ id: VolumeID, _ findings: StorageFindings, _ entry: PoolEntry) -> String? {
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
        let purpose = volume.kind == .package ? " to be imported" : ""
        note(entry, volume, .volumeReady, "\(volume.subject) is ready\(purpose). Its size is \(volume.size).")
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
        note(entry, volume, .volumeChanged, "\(volume.subject) grew from \(former) to \(volume.size).")
    }

    private mutating func fail(_ id: VolumeID, because cause: String, isRefused: Bool = false, _ entry: PoolEntry) {
        guard var volume = volumes[id] else { return }
        if volume.wasReady, user(of: volume) != nil {
            // The server has found a machine that has the disk under another path.
            volume.state = .ready
            store(volume)
            return note(entry, volume, .volumeChanged, "\(volume.subject) was not deleted. \(cause)")
        }
        let work = if case .deleting = volume.state { "deletion" } else { "creation" }
        volume.state = .failed(cause: cause)
        volume.reserved = .zero
        store(volume)
        // The cause of an uploaded file is usually about its content. "Creation" would suggest that the upload was interrupted.
        let reason = isRefused || volume.kind == .package && work == "creation" ? "" : ", because its \(work) did not finish"
        note(entry, volume, .volumeFailed, "\(volume.subject) is unusable\(reason). \(cause)")
    }

    private mutating func deleted(_ id: VolumeID, isFileKept: Bool, _ entry: PoolEntry) {
        guard let volume = volumes[id] else { return }
        if !isFileKept, let group = volume.group, groups[group]?.quota.disk != nil {
            groups[group]?.addToBin(volume.size, at: poolTime)
            groups[group]?.changedAt = appliedIndex
        }
        remove(volume)
        note(entry, volume, .volumeDeleted, "\(volume.subject) was deleted.\(isFileKept ? " \(Volume.keptFile)" : volume.reassurance)")
    }

    /// Removes a volume from the state that never got a file. Any other volume stays as it was.
    private mutating func drop(_ id: VolumeID, because cause: String, _ entry: PoolEntry) {
        guard let volume = volumes[id] else { return }
        guard !volume.wasReady else { return resized(id, to: nil, entry) }
        remove(volume)
        note(entry, volume, .volumeDeleted, "\(volume.subject) was not created. \(cause)")
    }

    /// A machine or a template can have an incomplete volume. That one stays and shows its cause.
    private mutating func dropUnlessUsed(_ id: VolumeID, because cause: String, _ entry: PoolEntry) {
        guard let volume = volumes[id] else { return }
        if user(of: volume) == nil { drop(id, because: cause, entry) } else { fail(id, because: cause, entry) }
    }
}

extension StorageFindings {
    /// The reason why the pool cannot store the findings. An uploaded package decides about them.
    fileprivate var excess: String? {
        let members = contents?.members ?? []
        let sizes = [size ?? .zero] + members.map(\.size)
        guard sizes.allSatisfy({ $0.count <= PoolLimits.volumeMebibytes }) else {
            return
                """
                The image describes a disk that exceeds the limit of \(PoolLimits.volumeMebibytes / 1_048_576) TiB. Use an image of a \
                smaller disk.
                """
        }
        let names = members.map(\.name) + [contents?.machine?.name ?? ""]
        guard names.allSatisfy({ $0.utf8.count <= PoolLimits.factBytes }) else {
            return
                """
                The OVA file contains a file name or machine name that is longer than \(PoolLimits.factBytes) bytes. Unpack the file, and \
                upload its disk images one by one, with short names.
                """
        }
        guard members.count <= PoolLimits.packageMembers else {
            return """
                The OVA file contains more than \(PoolLimits.packageMembers) disk images. Upload the disk images one by one.
                """
        }
        return nil
    }
}
