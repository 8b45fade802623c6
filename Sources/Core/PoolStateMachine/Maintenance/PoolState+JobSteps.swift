import MachineLifecycle
import Placement
import PoolModel

// The steps of maintenance jobs.
extension PoolState {
    /// Takes actions until one begins a task, or until the job must wait. A task has the number of its entry, so a step begins at most one.
    mutating func advance(_ former: MaintenanceJob, next: ServerID?) {
        var job = former
        job.step += 1
        var cause: Message?
        actions: while jobs[job.task] != nil {
            switch nextAction(of: job) {
            case .collect(let part): collect(part, &job)
            case .migrate(let move): if migrate(move, &job) { break actions }
            case .stop(let id):
                guard let machine = machines[id] else { break actions }
                var awaited = AwaitedStart(sharedRoots: MachineTable.sharedRoots(of: machine, job.server.flatMap { servers[$0]?.facts }))
                awaited.isFailover = true
                let staysOff: Bool = isEndedByReboot(machine) && !machine.shouldRunAgain
                machines.commit(machine.stopUntilRestart(staysOff ? nil : awaited, task: context.newTask, directory), &context)
                job.running.append(MaintenanceJob.Part(machine: id, task: context.newTask))
                break actions
            case .unpause(let id):
                job.toPause.append(id)
                if unpause(id) { break actions }
            case .pauseAgain(let id):
                job.toPause.removeAll { $0 == id }
                if pauseAgain(id) { break actions }
            case .endStage:
                // Only the master knows who has the log. Its word counts for the stage that it has seen.
                guard !job.stage.needsMaster || job.stage == former.stage && job.server == former.server else { break actions }
                if !endStage(of: &job, next: next) { break actions }
            case .fail(let cause): end(job, .failed, cause: cause)
            case .wait(let obstacle, _):
                if job.stage != .rebooting { cause = .jobWaits(progress: JobReport(job, self).progress, cause: obstacle) }
                break actions
            case .work: break actions
            }
        }
        jobs.store(job, cause: cause ?? JobReport(job, self).progress, &context)
    }

    private mutating func collect(_ part: MaintenanceJob.Part, _ job: inout MaintenanceJob) {
        job.running.removeAll { $0 == part }
        guard let task = tasks[part.task], job.stage != .stopping else { return }
        guard task.state != .done else {
            job.moved += 1
            return
        }
        let cause = Message.migrationOfJobFailed(vm: task.subjectName, cause: task.cause)
        // A stop has cancelled the migration.
        guard task.state == .failed || machines[part.machine]?.intent == .running else { return }
        if job.reboot != nil, isEndedGuestOfUsers(part.machine) { return }
        guard job.reboot == nil else { return end(job, .failed, cause: cause) }
        // The cause may be the target, and the second attempt may get another one.
        guard job.stage == .leaving, task.state == .failed, !job.retried.contains(part.machine) else {
            return job.giveUp(part.machine, cause: cause)
        }
        job.retried.append(part.machine)
    }

    /// - Returns: whether a task has begun. Otherwise the migration fails, and names the cause.
    private mutating func unpause(_ id: VirtualMachineID) -> Bool {
        let step: MachineStep
        do { step = try OperationReview(self).unpause(id) } catch { return false }
        guard let server = step.machine.placement?.server else { return false }
        context.note(step.machine, .machineChanged, .guestRunsForMigration(vm: step.machine.name, server: directory[server].name))
        machines.commit(step, &context)
        return true
    }

    /// - Returns: whether a task has begun. The pause has no author any more if somebody has stopped or rebooted the machine meanwhile.
    private mutating func pauseAgain(_ id: VirtualMachineID) -> Bool {
        guard machines[id]?.authors.pause == .user else { return false }
        let step: MachineStep
        do { step = try OperationReview(self).pause(id) } catch { return false }
        machines.commit(step, &context)
        return true
    }

    /// The first member of such a rule must break it once more to return.
    private func isInUsersAffinity(_ id: VirtualMachineID) -> Bool {
        guard let machine = machines[id] else { return false }
        return rules(of: machine).contains { rule in
            rule.definition.kind == .affinity && rule.definition.strength == .hard && rule.author(ofMember: machine) == .user
        }
    }

    /// - Returns: whether a migration has begun.
    private mutating func migrate(_ move: PlannedMove, _ job: inout MaintenanceJob) -> Bool {
        job.planned.removeAll { $0 == move }
        guard let source = machines[move.machine]?.placement?.server, source != move.target, source == move.source ?? source else {
            return false
        }
        guard job.kind != .balance || mayBalance(move.machine, in: job.task) else { return false }
        if job.reboot != nil, job.stage == .leaving, isEndedGuestOfUsers(move.machine) {
            job.toStop.append(move.machine)
            return false
        }
        do throws(Refused) {
            // A shutdown has no time for disks, and no balance is worth copying them.
            let carriage: DiskCarriage = job.kind == .shutDownServer || job.kind == .balance ? .none : .ifNeeded
            var wish: MigrationRequest = MigrationRequest(target: move.target)
            if job.kind == .balance, watchesMigrationPauses { wish.pauseLimit = .automatic }
            _ = try DiskMover.migrate(
                move.machine, wish, carriage, isRequested: false,
                liftsUsersLimits: job.reboot != nil && (job.stage == .leaving || isInUsersAffinity(move.machine)), &self)
        } catch {
            job.giveUp(move.machine, cause: error.refusal.message)
            if job.reboot != nil, job.stage == .leaving { end(job, .failed, cause: error.refusal.message) }
            return false
        }
        job.running.append(MaintenanceJob.Part(machine: move.machine, task: context.newTask))
        // A machine that waits for the end of another server's maintenance returns there.
        let hasHome = servers.values.contains { $0.isInMaintenance && !$0.isRemoved && $0.maintenance.evacuated.contains(move.machine) }
        if job.stage == .leaving, !hasHome {
            serverTable.changeMaintenance(of: source, at: appliedIndex) { maintenance in
                if !maintenance.evacuated.contains(move.machine) { maintenance.evacuated.append(move.machine) }
            }
        }
        return true
    }

    /// - Returns: whether the job may take another action in this step.
    private mutating func endStage(of job: inout MaintenanceJob, next: ServerID?) -> Bool {
        guard job.update == nil else {
            passTurnOfUpdate(&job, next: next)
            return false
        }
        guard var reboot = job.reboot else {
            if job.kind == .shutDownServer, job.stage == .leaving {
                beginStops(&job)
            } else {
                let (state, cause) = JobReport(job, self).result
                end(job, state, cause: cause)
            }
            return true
        }
        guard let server = (job.server ?? next).flatMap({ servers[$0] }), reboot.remaining.contains(server.id) else { return false }
        defer { job.reboot = reboot }
        switch job.stage {
        case .choosing:
            guard waitForCopies(on: server.id) == nil else { return false }
            let plan = EvacuationReview(self).plan(of: server, isForReboot: true)
            if let obstacle = plan.obstacle(mayShutDown: reboot.mayShutDown) {
                end(job, .failed, cause: obstacle)
                return false
            }
            job.stage = .leaving
            job.server = server.id
            job.toStop = plan.staying.map(\.id)
            reboot.wasInMaintenance = server.isInMaintenance
            setMaintenance(true, of: server.id)
        case .checking, .installing: return false
        case .leaving: job.stage = .stopping
        case .stopping: job.stage = .emptied
        case .emptied:
            job.stage = .rebooting
            reboot.formerBoot = server.boot
            reboot.formerFacts = server.facts
            serverTable.changeMaintenance(of: server.id, at: appliedIndex) { $0.isRebootOrdered = true }
            context.note(.server, server.name.text, .serverGoingDown, .serverWillReboot(server: server.name))
            return false
        case .rebooting:
            job.stage = .moving
            job.moved = 0
            reboot.formerBoot = nil
            reboot.formerFacts = nil
            guard !reboot.wasInMaintenance else { return true }
            setMaintenance(false, of: server.id)
            job.planned = server.maintenance.evacuated.map { PlannedMove(machine: $0, target: server.id) }
        case .moving:
            // A machine that finds its place taken runs well where it is.
            if !job.failed.isEmpty { context.note(.server, server.name.text, .poolRebooting, JobReport(job, self).result.cause) }
            if !reboot.wasInMaintenance {
                serverTable.changeMaintenance(of: server.id, at: appliedIndex) { [failed = job.failed] in $0.evacuated = failed }
            }
            reboot.remaining.removeAll { $0 == server.id }
            reboot.done.append(server.id)
            job.stage = .choosing
            job.server = nil
            job.moved = 0
            job.failed = []
            job.failure = .empty
            job.toStop = []
            if reboot.remaining.isEmpty { end(job, .done, cause: .poolWasRebooted(servers: reboot.done.map { directory[$0].name })) }
            return false
        }
        return true
    }

    /// Chooses the machines that a shutdown stops through the log: the protected ones that another server could start now. The others stay
    /// in the log as running, so they start again after the boot.
    mutating func beginStops(_ job: inout MaintenanceJob) {
        job.stage = .stopping
        job.toStop = (job.server.map(machines(on:)) ?? []).filter { id in
            guard let machine = machines[id], machine.placement?.protection != .off else { return false }
            return decidePlacement(for: machine).chosen != nil
        }
    }
}

extension MaintenanceJob {
    fileprivate mutating func giveUp(_ machine: VirtualMachineID, cause: Message) {
        if failed.isEmpty { failure = cause.bounded }
        failed.append(machine)
    }
}
