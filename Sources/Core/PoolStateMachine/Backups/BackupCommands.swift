import MachineLifecycle
import PoolModel

/// Applies the commands about backups, and keeps their jobs in step with machines and servers.
///
/// A backup never holds up its machine. An attempt whose machine starts, stops or migrates is stopped and made again.
enum BackupCommands {
    static func carryOut(_ command: BackupCommand, _ state: inout PoolState) throws(Refused) -> CommandResult {
        switch command {
        case .putTarget(let definition, let isNew):
            try SourceReview(state).check(definition)
            try state.backups.put(definition, isNew: isNew, &state.context)
        case .removeTarget(let name):
            if let task = state.restoringTask(from: name) { throw Refused(.backupConflict, .backupTargetBusy(name: name, task: task)) }
            try state.backups.removeTarget(name, &state.context)
        case .putPlan(let definition, let isNew): try state.backups.put(definition, isNew: isNew, &state.context)
        case .removePlan(let name): try state.backups.removePlan(name, &state.context)
        case .runPlan(let name, let minute):
            let plan = try state.backups.plan(name).definition
            let machines = state.machinesToBackUp().filter(plan.selects).map(\.id)
            if let former = try state.backups.run(name, at: minute, machines, &state.context) { RunReports.send(former, of: name, &state) }
        case .backUp(let reference, let target, let freezes, let readsAll):
            let machine = try state.machines.existing(try state.machines.number(of: reference))
            let own = state.backups.targetsInOrder.first { $0.writeObstacle == nil }?.name ?? state.backups.targets.keys.min()
            guard let name = target ?? state.backups.plans(of: machine).first?.definition.targets.first ?? own
            else { throw Refused(.backupConflict, .noBackupTarget) }
            return try begin(.backUp(machine.id, run: nil, freezes: freezes, readsAll: readsAll), at: name, owners: nil, &state)
        case .begin(.check(let readsAll), let target):
            // A quarter of the data may lack the damage. Its check would end the alert, and let the retention go on.
            let known = try state.backups.target(target)
            let hasFailed = known.isSuspect || !known.checkFailure.isEmpty
            return try begin(.check(readsAll: readsAll || hasFailed), at: target, owners: nil, &state)
        case .begin(let work, let target): return try begin(work, at: target, owners: nil, &state)
        case .forget(let backups, let target, let owners): return try begin(.forget(backups), at: target, owners: owners, &state)
        case .report(let report, let target):
            if let task = report.job {
                guard var job = state.backups.job(task), job.attempt == report.attempt, job.stop == nil, job.server != nil else {
                    throw Refused(.staleObservation, .taskWasCancelled)
                }
                job.isWriting = report.beginsWriting
                state.backups.store(job)
            }
            state.backups.take(report, at: target, state.context)
        case .acceptLoss(let target, let readsAll):
            let check = try carryOut(.begin(.check(readsAll: readsAll), target: target), &state)
            state.backups.acceptLoss(at: target, &state.context)
            return check
        case .wrote(let volume, let backup, let turn, let span):
            WriteRecords.change(volume, &state) { if $0.backup == backup { $0.end(turn, with: span) } }
        }
        return .none
    }

    /// Makes sure that a plan selects a machine that is being created. A refusal changes nothing.
    static func include(_ machine: VirtualMachine, tagged tags: [TagKey: String], in name: BackupName, _ state: inout PoolState)
        throws(Refused)
    {
        var plan = try state.backups.plan(name).definition
        guard !plan.selects(machine), !plan.tags.contains(where: { $0.selects(tags) }) else { return }
        plan.add([machine.uuid]) { state.machine(withUUID: $0) != nil }
        let change = PoolEntry(
            command: .backup(.putPlan(plan, isNew: false)), principal: state.context.principal, proposedAt: state.context.proposedAt)
        do { try Authorisation.check(change, in: state) } catch { throw Refused(.notAllowed, .backupPlanNeedsAdministrator(plan: name)) }
        try state.backups.put(plan, isNew: false, &state.context)
    }

    // MARK: Beginning

    private static func begin(_ work: BackupWork, at target: BackupName, owners: ObjectOwners?, _ state: inout PoolState) throws(Refused)
        -> CommandResult
    {
        // The job of a plan fails instead, so that the status shows the cause.
        if let cause = try state.backups.target(target).writeObstacle, work.run == nil { throw Refused(.backupConflict, cause) }
        if let id = work.disk, let cause = BackupReview(state).obstacle(ofDisk: id) { throw Refused(.backupConflict, cause) }
        // The master repeats its commands, and so may people.
        if let same = state.backups.jobs.first(where: { $0.target == target && $0.work == work && $0.stop != .cancelled }) {
            return .task(same.id)
        }
        if let run = work.run, state.backups.result(of: work.machine, at: target)?.due.contains(where: { $0.run == run }) != true {
            return .none
        }
        let machine = work.machine.flatMap { state.machines[$0] }
        let owners = machine.map { ObjectOwners(owner: $0.owner, group: $0.group) } ?? owners
        try requireRoom(for: owners, state)
        let kind: PoolTaskKind =
            switch work {
            case .backUp, .saveDisk, .savePool: .backUp
            case .expire, .forget: .deleteBackups
            case .check, .verify: .checkBackups
            }
        let subject: String? = machine?.name.text ?? work.disk.flatMap { state.volumes[$0]?.name.text }
        let name = subject ?? (work.run == nil && owners == nil ? target.text : state.pool?.name ?? "")
        state.context.add(
            PoolTask(
                id: state.context.newTask, kind: kind, subject: work.machine.map(TaskSubject.machine) ?? .pool, subjectName: name,
                owners: owners, principal: state.context.principal, startedAt: state.poolTime, state: .waiting, cause: .empty,
                changedAt: state.appliedIndex))
        state.backups.store(BackupJob(id: state.context.newTask, target: target, work: work))
        return .task(state.context.newTask)
    }

    /// The jobs of plans need no room, because only so many of them exist as can run.
    private static func requireRoom(for owners: ObjectOwners?, _ state: PoolState) throws(Refused) {
        if case .master = state.context.principal { return }
        let (jobs, tenant) = (state.backups.jobs, owners.flatMap { Tenant(owner: $0.owner, group: $0.group) })
        let own = jobs.count { state.tasks[$0.id]?.owners.flatMap { Tenant(owner: $0.owner, group: $0.group) } == tenant }
        let isUser = state.role(of: state.context.principal) == .user
        guard jobs.count < BackupLimits.jobs, !isUser || Share.allows(1, own: own, used: jobs.count, limit: BackupLimits.jobs) else {
            throw Refused(.tooManyRequests, .tooManyBackupTasks)
        }
    }

    // MARK: Following

    /// Ends the attempts that cannot go on, and begins those that can. It runs after each command that has succeeded.
    static func follow(_ command: PoolCommand, _ state: inout PoolState) {
        guard !state.backups.jobs.isEmpty else { return }
        switch command {
        case .machine(_, .putTag), .machine(_, .deleteTag), .machine(_, .openConsole), .alerts, .account: return
        default: break
        }
        for job in state.backups.jobs { if let server = job.server.flatMap({ state.servers[$0] }) { watch(job, on: server, &state) } }
        for var job in state.backups.jobs where job.server == nil {
            let running = state.backups.jobs.filter { $0.server != nil }
            switch BackupReview(state).opening(for: job.work, at: job.target, beside: running) {
            case .waits(let cause): state.context.setTask(job.id, .waiting, cause: cause)
            case .impossible(let cause): end(job, .failed(cause: cause), &state)
            case .on(let server):
                job.server = server.id
                job.session = server.session
                job.attempt = job.attempt + 1
                job.basis = BackupReview(state).basis(of: job.work)
                state.backups.store(job)
                watch(job, on: server, &state)
            }
        }
    }

    /// An unreachable server may still write to the target. So its job holds up others until the locks of restic can tell.
    private static func watch(_ running: BackupJob, on server: Server, _ state: inout PoolState) {
        var job = running
        // If FENCED leaves a job with its server, it gives the job the session number that it uses up.
        let mayWork = server.isSessionOpen || server.lease.fence != nil && server.death == nil
        guard mayWork, server.session == job.session, !server.isRemoved else {
            return endAttempt(of: job, &state)
        }
        job.silentSince = server.isReachable ? nil : job.silentSince ?? state.poolTime
        if let since = job.silentSince {
            if case .check = job.work, !job.isWriting { return endAttempt(of: job, &state) }
            if job.work == .verify { return endAttempt(of: job, &state) }
            if since + BackupLimits.silence <= state.poolTime {
                if job.work.isExclusive { return endAttempt(of: job, &state) }
                job.isAbandoned = true
                job.stop = job.stop ?? .outdated
            }
        }
        if job != running { state.backups.store(job) }
        if job.stop == nil, job.basis != BackupReview(state).basis(of: job.work) {
            job.stop = .outdated
            state.backups.store(job)
        }
        let work = state.tasks[job.id]?.kind
        let cause: Message =
            !server.isReachable
            ? .backupTaskInterrupted(server: server.name, remedy: state.directory[server.id].remedyOfInterruption)
            : job.stop == .cancelled ? .taskBeingCancelled : .serverWorksOnBackups(server: server.name, work: work)
        state.context.setTask(job.id, .running, cause: cause)
    }

    private static func endAttempt(of ended: BackupJob, _ state: inout PoolState) {
        guard ended.stop != .cancelled else { return end(ended, .cancelled, &state) }
        guard ended.attempt < BackupLimits.attempts else { return end(ended, .failed(cause: .backupGivenUp(count: ended.attempt)), &state) }
        var job = ended
        (job.server, job.stop) = (nil, nil)
        job.isWriting = false
        job.silentSince = nil
        job.isAbandoned = false
        state.backups.store(job)
    }

    // MARK: Ending

    static func report(
        _ result: StorageOperationResult, of job: BackupJob, _ id: ServerID, _ session: SessionNumber, _ attempt: Int,
        _ state: inout PoolState
    ) throws(Refused) -> CommandResult {
        let server = try state.serverTable.server(id, in: session)
        guard job.server == id, job.attempt == attempt else {
            throw Refused(.staleObservation, .outdatedStorageReport(server: server.name, task: job.id))
        }
        let isOutdated = job.isAbandoned || job.stop == .outdated || job.basis != BackupReview(state).basis(of: job.work)
        if isOutdated, case .done(let findings) = result, let backup = findings.backup?.backup, !backup.isEmpty {
            state.backups.reject(backup, at: job.target, state.context)
        }
        // A prune may have deleted data that this backup has put into the index afterwards.
        if job.isAbandoned { state.backups.requireCheck(of: job.target) }
        if isOutdated || result == .cancelled { endAttempt(of: job, &state) } else { end(job, result, &state) }
        return .none
    }

    static func cancel(_ job: BackupJob, _ state: inout PoolState) -> CommandResult {
        guard job.stop != .cancelled else { return .none }
        state.context.note(.task, job.id.description, .taskCancelled, .storageTaskCancelled(task: job.id), state.tasks[job.id]?.owners)
        var cancelled = job
        cancelled.stop = .cancelled
        if job.server == nil { end(job, .cancelled, &state) } else { state.backups.store(cancelled) }
        return .none
    }

    private static func end(_ job: BackupJob, _ result: StorageOperationResult, _ state: inout PoolState) {
        let machine = job.work.machine.flatMap { state.machines[$0] }
        state.backups.end(job, result, hasSubject: machine != nil || job.work.machine == nil, state.context)
        switch result {
        case .cancelled: state.context.endTask(job.id, .cancelled, cause: .taskWasCancelled)
        case .failed(let whole):
            let cause = whole.withoutTargetDetail.bounded
            state.context.endTask(job.id, .failed, cause: cause)
            if let machine {
                state.context.note(machine, .backupFailed, .backupOfMachineFailed(vm: machine.name, cause: cause))
            } else if job.work.machine == nil {
                state.context.note(.backupTarget, job.target.text, .backupFailed, .backupTaskFailed(task: job.id, cause: cause))
            }
        case .done(let findings):
            // After a cancellation, `watch` has no longer looked for other writers.
            if let machine, let found = findings.backup, job.stop == nil {
                WriteRecords.begin(after: found, of: machine, at: job.target, &state)
            }
            let cause = message(after: job.work, findings.backup ?? BackupFindings())
            let skipped = machine.map { SkippedDisks(of: $0, in: PoolView(state, seenBy: .everything)).devices } ?? []
            let skips: Message = skipped.isEmpty ? .empty : .backupSkipsDisks(devices: skipped)
            let unfrozen: Message = findings.backup?.hasFailedFreeze == true ? .backupFreezeFailed : .empty
            let lacksFiles: Bool = findings.backup?.lacksBootFiles == true || !state.provesBackups
            let omission: Message = lacksFiles ? machine?.omissionOfBackup ?? .empty : .empty
            let media: [String] = machine.map { SkippedDisks.media(of: $0, state) } ?? []
            let omissions: [Message] = media.isEmpty ? [omission] : [omission, .backupLacksMedia(files: media)]
            state.context.endTask(job.id, .done, cause: Message.sequence([cause, unfrozen, skips] + omissions).bounded)
            if job.work == .expire, let count = findings.backup?.deleted, count > 0 {
                state.context.note(.backupTarget, job.target.text, .backupDeleted, .backupsHaveExpired(count: count, name: job.target))
            }
            guard case .forget(let backups) = job.work, let task = state.tasks[job.id] else { return }
            let subject = task.owners.map { EventSubject(machine: nil, owner: $0.owner, group: $0.group) }
            let event = Message.backupsWereDeleted(count: backups.count, backups: backups.prefix(8).map { $0.prefix(8) })
            state.context.note(.task, job.id.description, .backupDeleted, event, subject, for: task.principal)
        }
    }

    private static func message(after work: BackupWork, _ found: BackupFindings) -> Message {
        switch work {
        case .backUp, .saveDisk, .savePool:
            .backupIsComplete(backup: found.backup.prefix(8), read: found.read, added: found.added, reading: found.reading)
        case .verify: .backupsWereRead
        case .expire, .forget: .backupsAreDeleted(count: found.deleted)
        case .check(let readsAll): .backupTargetIsSound(all: readsAll)
        }
    }
}

extension VirtualMachine {
    /// Names the boot files of the machine, for a backup that lacks them.
    fileprivate var omissionOfBackup: Message {
        let files: [String] = bootFiles
        return files.isEmpty ? .empty : .backupLacksBootFiles(files: files)
    }
}
