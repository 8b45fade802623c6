import MachineLifecycle
import PoolModel

/// Carries out the requests about snapshots, and takes their work from stage to stage.
enum SnapshotKeeper {
    static func carryOut(_ request: SnapshotRequest, on id: VirtualMachineID, _ state: inout PoolState) throws(Refused) -> CommandResult {
        let machine = try state.machines.existing(id)
        switch request {
        case .create(let definition): return begin(try SnapshotReview(state, machine).plan(definition), machine, &state)
        case .rollBack(let definition): return begin(try SnapshotReview(state, machine).plan(definition), machine, &state)
        case .setExpiry(let name, let seconds):
            var snapshot = try existing(name, of: machine, state)
            snapshot.expiresAt = try SnapshotReview.expiry(after: seconds, from: state.context.startOfLife)
            state.storage.store(snapshot)
            state.machines.touch(id, at: state.appliedIndex)
            state.context.note(machine, .snapshotChanged, .snapshotExpirySet(vm: machine.name, snapshot: name, seconds: seconds))
            return .none
        case .delete(let name):
            let snapshot = try existing(name, of: machine, state)
            try state.storage.requireIdle(snapshot, of: machine)
            try state.storage.requireRoomForJob()
            return delete(snapshot, machine, &state)
        case .advance(let number):
            guard let snapshot = state.snapshots[number], snapshot.machine == id else { return .none }
            return advance(snapshot, machine, &state)
        }
    }

    private static func existing(_ name: SnapshotName, of machine: VirtualMachine, _ state: PoolState) throws(Refused) -> MachineSnapshot {
        guard let snapshot = state.snapshots.of(machine.id).last(where: { $0.name == name && $0.work?.stage != .failed }) else {
            throw Refused(.snapshotNotFound, .noSuchSnapshot(vm: machine.name, snapshot: name))
        }
        return snapshot
    }

    private static func begin(_ plan: SnapshotReview.Plan, _ machine: VirtualMachine, _ state: inout PoolState) -> CommandResult {
        let (snapshot, rollback) = (plan.snapshot, plan.snapshot.work?.rollback)
        var changed = machine
        changed.epoch = snapshot.work?.epoch ?? machine.epoch
        state.machines.store(changed, at: state.appliedIndex)
        state.machines.touch(machine.id, at: state.appliedIndex)
        let steps = state.storage.create(plan.volumes, &state.context) + plan.furtherSteps
        state.storage.store(snapshot)
        state.context.add(
            PoolTask(
                id: snapshot.id.task, kind: rollback == nil ? .createSnapshot : .rollBack, subject: .machine(machine.id),
                subjectName: machine.name.text, owners: ObjectOwners(owner: machine.owner, group: machine.group),
                principal: state.context.principal, startedAt: state.poolTime, state: .running, cause: .snapshotSavesMemory,
                changedAt: state.appliedIndex))
        state.context.note(machine, .snapshotBegan, .snapshotBegan(vm: machine.name, snapshot: snapshot.name, target: rollback?.target))
        if snapshot.work?.stage == .copying { beginJob(steps, of: snapshot, isLive: machine.placement != nil, &state) }
        return .task(snapshot.id.task)
    }

    private static func beginJob(_ steps: [StorageJobSubject], of snapshot: MachineSnapshot, isLive: Bool, _ state: inout PoolState) {
        guard let first = steps.first else { return }
        var job = StorageJob(id: snapshot.id.task, subject: first, nextSubjects: Array(steps.dropFirst()))
        if isLive { job.clones = snapshot.disks.map(\.volume) }
        state.storage.assign(job, state.surroundings, &state.context)
    }

    private static func delete(_ snapshot: MachineSnapshot, _ machine: VirtualMachine, _ state: inout PoolState) -> CommandResult {
        let volumes = snapshot.volumes.compactMap { state.volumes[$0] }
        state.storage.change { $0.snapshots.remove(snapshot.id) }
        state.machines.touch(machine.id, at: state.appliedIndex)
        if snapshot.work == nil {
            let isExpired = if case .master = state.context.principal { true } else { false }
            state.context.note(
                machine, .snapshotDeleted, .snapshotWasDeleted(vm: machine.name, snapshot: snapshot.name, expired: isExpired))
        }
        return state.storage.beginDeletion(
            of: volumes, .deleteSnapshot, about: .machine(machine.id), named: machine.name.text,
            ObjectOwners(owner: machine.owner, group: machine.group), state.surroundings, &state.context)
    }

    /// Takes the steps that begin a task. An entry can begin only one task, so the master proposes an entry for each.
    private static func advance(_ snapshot: MachineSnapshot, _ machine: VirtualMachine, _ state: inout PoolState) -> CommandResult {
        var next = snapshot
        let isSuspend = snapshot.work?.stage == .toSuspend
        switch snapshot.work?.stage {
        case .failed: return delete(snapshot, machine, &state)
        case nil:
            let isExpired = snapshot.expiresAt.map { $0 <= state.context.proposedAt } ?? false
            return isExpired && state.storage.reader(of: snapshot) == nil ? delete(snapshot, machine, &state) : .none
        case .suspending, .copying, .resuming: return .none
        case .toSuspend, .toResume:
            let isTemporary: Bool = state.context.decides(by: .snapshotKeepsGuestWanted)
            do {
                let step =
                    try isSuspend
                    ? OperationReview(state).suspend(machine.id, isTemporary: isTemporary) : OperationReview(state).resume(machine.id)
                guard let step else { return .none }
                next.work?.stage = isSuspend ? .suspending(state.context.newTask) : .resuming(state.context.newTask)
                state.storage.store(next)
                return state.machines.begin(step, &state.context)
            } catch {
                if isSuspend { next.work?.failure = error.refusal.message }
                end(next, notResumed: isSuspend ? nil : error.refusal.message, &state)
                return .none
            }
        }
    }

    /// Gives up the work of a snapshot for an operator.
    static func cancel(_ snapshot: MachineSnapshot, _ state: inout PoolState) throws(Refused) {
        guard snapshot.work?.failure == nil else { return }
        switch snapshot.work?.stage {
        case .toSuspend, .suspending, .copying:
            state.context.note(
                .task, "\(snapshot.id)", .taskCancelled, .storageTaskCancelled(task: snapshot.id.task), owners(snapshot, state))
            abandon(snapshot, because: .taskWasCancelled, &state)
        default: throw Refused(.taskNotCancellable, .snapshotTooLateToCancel(task: snapshot.id.task))
        }
    }

    private static func owners(_ snapshot: MachineSnapshot, _ state: PoolState) -> ObjectOwners? { state.tasks[snapshot.id.task]?.owners }

    /// A job that has failed reads no disk any more, so the machine can start and migrate at once.
    private static func abandon(_ snapshot: MachineSnapshot, because cause: Message, _ state: inout PoolState) {
        var failed = snapshot
        failed.work?.failure = cause
        state.storage.store(failed)
        guard var job = state.storageJobs[snapshot.id.task] else { return }
        (job.isCancelled, job.failure) = (true, cause)
        state.storage.change { $0.jobs.store(job) }
        state.context.setTask(job.id, .running, cause: .taskBeingCancelled)
    }

    /// Marks the new disks of unfinished rollbacks at a recovery. The lost end of the log may have given them to a guest (hazard B21).
    static func doubtRollbacks(_ state: inout PoolState) {
        for id in state.snapshots.unfinished {
            guard let snapshot = state.snapshots[id], snapshot.work?.failure == nil else { continue }
            for disk in snapshot.work?.rollback?.disks ?? [] {
                guard var volume = state.volumes[disk.volume] else { continue }
                volume.madeWith = snapshot.machine
                state.storage.store(volume, at: state.appliedIndex)
            }
        }
    }

    // MARK: Following other commands

    /// Follows any command that has succeeded: it may have ended a job, a suspend, a resume or a placement.
    static func follow(_ state: inout PoolState) {
        for id in state.snapshots.unfinished {
            guard let snapshot = state.snapshots[id], let work = snapshot.work, let machine = state.machines[snapshot.machine] else {
                continue
            }
            switch work.stage {
            case .toSuspend: if work.failure != nil { end(snapshot, &state) }
            case .suspending(let task): if machine.task != task { followSuspend(task, of: snapshot, machine, &state) }
            case .copying: followJob(of: snapshot, machine, &state)
            case .toResume: if machine.status != .suspended { end(snapshot, &state) }
            case .resuming(let task):
                guard machine.task != task else { continue }
                end(snapshot, notResumed: state.tasks[task].flatMap { $0.state == .failed ? $0.cause : nil }, &state)
            case .failed: continue
            }
        }
    }

    private static func followSuspend(_ task: TaskID, of snapshot: MachineSnapshot, _ machine: VirtualMachine, _ state: inout PoolState) {
        var next = snapshot
        guard case .suspended(let savedState) = machine.phase, let memory = snapshot.memory else {
            next.work?.failure = snapshot.work?.failure ?? state.tasks[task]?.cause ?? .guestNotSuspended
            return end(next, &state)
        }
        next.memory?.origin = savedState
        next.work?.stage = .copying
        state.storage.store(next)
        if snapshot.work?.failure == nil {
            let copies = snapshot.disks.compactMap { disk in
                state.volumes.at(disk.path).map { StorageJobSubject.make(disk.volume, .copy(of: .numbered($0.id), size: nil)) }
            }
            if copies.count == snapshot.disks.count {
                beginJob(copies + [.make(memory.volume, .savedState(machine.requirements.memory))], of: next, isLive: false, &state)
            } else {
                abandon(next, because: .disksChangedMeanwhile(vm: machine.name), &state)
            }
        }
        followJob(of: next, machine, &state)
    }

    private static func followJob(of snapshot: MachineSnapshot, _ machine: VirtualMachine, _ state: inout PoolState) {
        let id = snapshot.id
        if let job = state.storageJobs[id.task], let work = state.snapshots[id]?.work, work.failure == nil {
            if machine.epoch != work.epoch || machine.waitsForStart {
                abandon(snapshot, because: .snapshotInterrupted(vm: machine.name), &state)
            } else if work.resumes, job.server == nil {
                // A guest must not stay suspended until a server comes back.
                abandon(snapshot, because: .snapshotLacksServer(vm: machine.name), &state)
            }
        }
        releaseGuest(of: id, machine, &state)
        if let job = state.storageJobs[id.task] {
            guard job.server == nil, let cause = job.failure else { return }
            // The deletion of the volumes removes the drafts too.
            state.storage.giveUp(job, cause, state.surroundings, &state.context)
        }
        guard var next = state.snapshots[id] else { return }
        guard next.work?.resumes == true, machine.status == .suspended else { return end(next, &state) }
        next.work?.stage = .toResume
        state.storage.store(next)
        state.context.setTask(id.task, .running, cause: .snapshotResumesMachine)
    }

    /// Gives up a copy that cannot go on while its guest is suspended. A lost server keeps its job, so the guest must not wait for that.
    private static func releaseGuest(of id: SnapshotID, _ machine: VirtualMachine, _ state: inout PoolState) {
        guard let snapshot = state.snapshots[id], snapshot.work?.resumes == true, case .suspended(let savedState) = machine.phase,
            let worker = state.storageJobs[id.task]?.server, state.context.decides(by: .snapshotKeepsGuestWanted)
        else { return }
        let places: [RepositoryPlace] = snapshot.volumes.compactMap {
            state.volumes[$0].flatMap { state.repositories[$0.repository]?.place }
        }
        let isWorkerLost: Bool = state.servers[worker].map { !$0.isUp || places.contains(where: $0.waits) } ?? true
        guard isWorkerLost || !state.directory[savedState.server].isHeard else { return }
        if snapshot.work?.failure == nil {
            abandon(snapshot, because: .snapshotLostServer(server: state.directory[isWorkerLost ? worker : savedState.server].name), &state)
        }
        guard isWorkerLost, var released = state.snapshots[id] else { return }
        released.work?.resumes = false
        state.storage.store(released)
        if machine.epoch == snapshot.work?.epoch { _ = awaitResume(of: machine.id, &state) }
    }

    /// Leaves the resume to the automatic starts, which never give up.
    ///
    /// - Returns: false if the machine is not suspended.
    private static func awaitResume(of id: VirtualMachineID, _ state: inout PoolState) -> Bool {
        guard let machine = state.machines[id], case .suspended(let savedState) = machine.phase,
            state.context.decides(by: .snapshotKeepsGuestWanted)
        else { return false }
        let roots: [String] = MachineTable.sharedRoots(of: machine, state.servers[savedState.server]?.facts)
        let step: MachineStep = machine.awaitResume(sharedRoots: roots, state.directory)
        state.machines.commit(step, &state.context)
        return true
    }

    /// Ends the task.
    ///
    /// - Parameter notResumed: the reason why the machine is still suspended.
    private static func end(_ snapshot: MachineSnapshot, notResumed: Message? = nil, _ state: inout PoolState) {
        guard let work = snapshot.work, let machine = state.machines[snapshot.machine] else { return }
        var ended = snapshot
        var failure = work.failure
        var differences = Message.empty
        if failure == nil, let rollback = work.rollback {
            let former = state.snapshots.of(machine.id).last { $0.name == rollback.target }?.requirements.interfaces ?? []
            differences = rollback.requirements.interfaces.differences(from: former.map(\.settings))
            let swap = RollbackSwap(rollback, keeping: snapshot, machine)
            failure = swap.obstacle(in: state)
            if failure == nil { ended = swap.carryOut(&state) }
        }
        let task = snapshot.id.task
        let name = snapshot.name
        let target = work.rollback?.target
        let result: Message
        if let failure {
            ended.work?.stage = .failed
            ended.work?.failure = failure
            // No job has begun these volumes, or `doubtRollbacks` has marked them. So no file is deleted for them.
            for volume in snapshot.volumes.compactMap({ state.volumes[$0] }) where volume.state.job == task || volume.madeWith != nil {
                state.storage.forget(volume, orFailWith: failure, state.surroundings, &state.context)
            }
            result = .snapshotFailed(vm: machine.name, snapshot: name, target: target, cause: failure)
        } else {
            ended.work = nil
            let isUnfrozen = work.freezes && ended.consistency == .crashConsistent
            result =
                target.map { .rollbackDone(vm: machine.name, target: $0, snapshot: name, memory: work.rollback?.savedState != nil) }
                ?? .snapshotIsReady(vm: machine.name, snapshot: name, consistency: ended.consistency.rawValue, unfrozen: isUnfrozen)
        }
        state.storage.store(ended)
        state.machines.touch(machine.id, at: state.appliedIndex)
        var resume: Message = notResumed.map { Message.snapshotNotResumed(vm: machine.name, cause: $0) } ?? .empty
        if notResumed != nil, awaitResume(of: machine.id, &state) {
            resume = .sequence([.snapshotResumeWillRepeat(vm: machine.name), resume])
        }
        let cause = Message.sequence([result, failure == nil ? differences : .empty, resume]).bounded
        let kind: PoolEventKind = failure != nil ? .snapshotFailed : target == nil ? .snapshotCreated : .machineRolledBack
        state.context.note(machine, kind, cause, for: state.tasks[task]?.principal)
        let outcome: PoolTaskState =
            notResumed != nil ? .failed : failure == nil ? .done : failure == .taskWasCancelled ? .cancelled : .failed
        state.context.endTask(task, outcome, cause: cause)
    }
}

extension PoolStorage {
    var snapshots: SnapshotTable { content.snapshots }

    mutating func store(_ snapshot: MachineSnapshot) { change { $0.snapshots.store(snapshot) } }

    /// A task that copies from the snapshot.
    func reader(of snapshot: MachineSnapshot) -> TaskID? { snapshot.volumes.lazy.compactMap(content.jobs.reading).first }

    func requireIdle(_ snapshot: MachineSnapshot, of machine: VirtualMachine) throws(Refused) {
        let task = snapshot.work.map { $0.stage == .failed ? nil : snapshot.id.task } ?? reader(of: snapshot)
        guard let task else { return }
        throw Refused(.volumeInUse, .snapshotInUse(vm: machine.name, snapshot: snapshot.name, task: task))
    }

    /// The volumes of all snapshots of a machine.
    func snapshotVolumes(of machine: VirtualMachineID) -> [Volume] {
        snapshots.of(machine).flatMap(\.volumes).compactMap { volumes[$0] }
    }

    /// Refuses the deletion of a machine whose snapshots cannot go with it.
    func requireDeletableSnapshots(of machine: VirtualMachine, withDisks: Bool) throws(Refused) {
        let all = snapshots.of(machine.id)
        for snapshot in all { try requireIdle(snapshot, of: machine) }
        if !all.isEmpty { try requireRoomForJob() }
        let count = all.count { $0.work == nil }
        guard withDisks || count == 0 else { throw Refused(.machineStateForbids, .machineHasSnapshots(vm: machine.name, count: count)) }
    }

    /// Takes the result of a step of a snapshot's job.
    ///
    /// - Returns: false if the job belongs to no snapshot.
    mutating func noteStepOfSnapshot(_ job: StorageJob, _ result: StorageOperationResult) -> Bool {
        guard var snapshot = snapshots[working: job.id], let work = snapshot.work else { return false }
        if case .done(let findings) = result, findings.isFrozen { snapshot.consistency = .frozen }
        snapshot.work?.failure = work.failure ?? job.failure
        store(snapshot)
        return true
    }
}
