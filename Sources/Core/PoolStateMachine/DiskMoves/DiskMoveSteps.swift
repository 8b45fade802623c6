import PoolModel

extension DiskMoveStep {
    /// The volume that the step fills, or that is deleted next.
    var volume: VolumeID {
        switch self {
        case .copy(let move): move.volumes.new
        case .settle(let move, let isSwitched): isSwitched ? move.volumes.old : move.volumes.new
        case .remove(let volume): volume
        }
    }

    /// The volume that no machine may write to meanwhile. A mirrored volume is none: its machine must be able to start after a failure.
    var source: VolumeID? { if case .copy(let move) = self, move.guest == nil { move.volumes.old } else { nil } }

    /// The placement that may have a mirror during this step.
    var guest: DiskMove.Guest? {
        switch self {
        case .copy(let move), .settle(let move, _): move.guest
        case .remove: nil
        }
    }

    /// The server that must do the step, because it may have the mirror. A late attempt can also have mirrored a later domain there.
    func host(_ machines: MachineTable) -> ServerID? {
        deviceServer ?? guest.flatMap { machines[$0.machine]?.placement?.server == $0.server ? $0.server : nil }
    }
}

extension StorageJob {
    var moveStep: DiskMoveStep? { if case .move(let step) = subject { step } else { nil } }
}

extension PoolStorage {
    mutating func setState(_ state: VolumeState, of id: VolumeID, at index: LogIndex) {
        guard var volume = volumes[id] else { return }
        volume.state = state
        store(volume, at: index)
    }

    /// Stores the result of a step of a move. Then it begins the next one, or ends the job. No failure leaves out a later step.
    mutating func endStep(
        _ step: DiskMoveStep, of job: StorageJob, _ result: StorageOperationResult, _ pool: StorageSurroundings,
        _ context: inout ApplyContext
    ) {
        var next: StorageJob = job.bound(to: nil)
        next.isCancelled = false
        let failure: Message? =
            switch result {
            case .done: nil
            case .failed(let cause): cause.bounded
            case .cancelled: .taskWasCancelled
            }
        next.failure = job.failure ?? failure
        switch step {
        case .copy where step.deviceServer != nil && failure == nil: break
        case .copy(let move):
            if let failure, let old = volumes[move.volumes.old] {
                context.note(old, .volumeChanged, .diskNotMoved(volume: old.name, cause: failure))
            }
            let settle = DiskMoveStep.settle(move, isSwitched: failure == nil)
            next.nextSubjects = move.guest == nil ? release(move, leaving: settle.volume, job.id, &context) : [.move(settle)]
        case .settle(let move, _): next.nextSubjects = release(move, leaving: step.volume, job.id, &context)
        case .remove(let id):
            guard let volume = volumes[id] else { break }
            if let failure {
                setState(.failed(cause: failure), of: id, at: context.index)
            } else {
                forget(volume, orFailWith: .volumeKeptForMachine, pool, &context)
            }
        }
        // The repository of a volume may have been removed.
        next.nextSubjects.removeAll { if case .move(.remove(let id)) = $0 { volumes[id] == nil } else { false } }
        guard next.nextSubjects.isEmpty else {
            next.subject = next.nextSubjects.removeFirst()
            return assign(next, to: job.server, pool, &context)
        }
        change { $0.jobs.remove(job.id) }
        let done: Message = context.tasks[job.id]?.kind == .moveVolume ? .diskMoveComplete : .deletionComplete
        let state: PoolTaskState = next.failure == nil ? .done : next.failure == .taskWasCancelled ? .cancelled : .failed
        context.endTask(job.id, state, cause: next.failure ?? done)
    }

    /// Makes the volume that stays ready.
    ///
    /// - Returns: the step that deletes the other one, unless that is kept.
    private mutating func release(_ move: DiskMove, leaving: VolumeID, _ task: TaskID, _ context: inout ApplyContext) -> [StorageJobSubject]
    {
        for id in [move.volumes.old, move.volumes.new] where id != leaving { setState(.ready, of: id, at: context.index) }
        if keepIfDoubted(leaving, &context) { return [] }
        setState(.deleting(task), of: leaving, at: context.index)
        return [.move(.remove(leaving))]
    }

    /// Leaves a copy to the operator if `DiskMover.doubtCopies` has marked it, and returns whether that is so.
    @discardableResult
    mutating func keepIfDoubted(_ id: VolumeID, _ context: inout ApplyContext) -> Bool {
        guard var copy = volumes[id], case .making = copy.state, copy.wasReady else { return false }
        let repository = repositories[copy.repository]?.name
        let cause: Message = .diskMayHaveMoved(volume: copy.name, repository: repository, path: path(of: copy))
        copy.state = .failed(cause: cause)
        copy.reserved = .zero
        store(copy, at: context.index)
        context.note(copy, .volumeFailed, cause)
        return true
    }

    /// Refuses the removal of a repository while a guest may write to a copy in it.
    func requireNoMirror(in repository: Repository, _ machines: MachineTable) throws(Refused) {
        let mirroring = jobs(on: repository.id).first { $0.moveStep?.host(machines) != nil }?.id
        let migrating = migrations.first { record in
            machines[record.guest.machine]?.migration?.epoch == record.epoch
                && record.volumes.contains { volumes[$0.new]?.repository == repository.id }
        }
        guard let task = mirroring ?? migrating?.task else { return }
        throw Refused(.repositoryInUse, .repositoryUsedByTask(repository: repository.name, task: task))
    }
}
