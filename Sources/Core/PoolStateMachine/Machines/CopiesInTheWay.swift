import PoolModel

/// Gives up the copies of a machine's disks when the machine has to start again.
///
/// No machine starts while a job reads its disks. A copy can take hours, and its server can be lost too. Somebody can repeat it.
enum CopiesInTheWay {
    /// Follows the commands that end placements. A copy that somebody orders while a machine waits is left alone.
    static func follow(_ command: PoolCommand, _ state: inout PoolState) {
        switch command {
        case .hello, .lease(_, _, .fenced), .server(_, .declareDead), .observed(_, _, _, _, .stopped): break
        default: return
        }
        guard !state.awaitedStarts.isEmpty, state.context.decides(by: .restartEndsCopies) else { return }
        for task in state.storageJobs.keys.sorted() {
            guard var job = state.storageJobs[task], job.failure == nil, isPlainCopy(job, state),
                let machine = delayedMachine(of: job, state)
            else { continue }
            let cause: Message = job.isCancelled ? .taskWasCancelled : .copyGaveWayToRestart(vm: machine.name)
            job.isCancelled = true
            job.failure = cause
            state.storage.change { $0.jobs.store(job) }
            if job.server == nil {
                state.storage.giveUp(job, cause, state.surroundings, &state.context)
            } else {
                state.context.setTask(task, .running, cause: cause)
            }
        }
    }

    /// The result that counts. A server can complete a copy before it learns that the job was given up, while the guest writes again.
    static func take(_ result: StorageOperationResult, of job: StorageJob, _ state: PoolState) -> StorageOperationResult {
        guard case .done = result, job.isCancelled, let cause = job.failure, job.subject.source != nil, isPlainCopy(job, state),
            state.context.decides(by: .restartEndsCopies)
        else { return result }
        return .failed(cause: cause)
    }

    /// Snapshots and moves have their own rules.
    private static func isPlainCopy(_ job: StorageJob, _ state: PoolState) -> Bool {
        job.moveStep == nil && state.snapshots[working: job.id] == nil
    }

    /// A machine that writes to an original of the job, and that has begun to wait in the present entry.
    private static func delayedMachine(of job: StorageJob, _ state: PoolState) -> VirtualMachine? {
        for source in job.subjects.compactMap(\.source) {
            guard let original = state.volumes[source] else { continue }
            for id in state.machines(having: original) {
                guard let machine = state.machines[id], machine.waitsForStart, machine.changedAt == state.appliedIndex else { continue }
                let written: [MachineDisk] = machine.requirements.disks.filter(\.access.isWritten)
                if written.contains(where: { state.volumes.at($0.path)?.id == source }) { return machine }
            }
        }
        return nil
    }
}
