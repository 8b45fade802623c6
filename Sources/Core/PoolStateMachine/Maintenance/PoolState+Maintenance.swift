import MachineLifecycle
import PoolModel

// The commands that begin and end maintenance jobs.
extension PoolState {
    mutating func carryOut(_ command: MaintenanceCommand) throws(Refused) -> CommandResult {
        switch command {
        case .evacuate(let server): return try evacuate(try serverTable.existing(server))
        case .bringBack(let server): return try bringBack(try serverTable.existing(server))
        case .rebootPool(let wish): return try rebootPool(wish)
        case .checkUpdates(let servers): return try checkUpdates(of: servers)
        case .updatePool(let wish): return try updatePool(wish)
        case .balance(let moves):
            return moves.isEmpty ? .none : try beginMoves(Array(moves.prefix(BalancePlan.mostMoves)), as: .balance, atOnce: 1)
        case .advance(let task, let step, let next): if let job = jobs[task], job.step == step { advance(job, next: next) }
        case .giveUp(let task, let step, let cause): if let job = jobs[task], job.step == step { end(job, .failed, cause: cause.bounded) }
        case .report(let server, let session, let report): take(report, of: try serverTable.server(server, in: session))
        }
        return .none
    }

    /// Begins a task that carries out a list of migrations. The task fails at its end if one of them has failed.
    ///
    /// - Parameter atOnce: the limit of simultaneous migrations, at least 1.
    mutating func beginMoves(_ moves: [PlannedMove], as kind: PoolTaskKind, atOnce: Int) throws(Refused) -> CommandResult {
        if let other = jobs.all.first(where: { $0.kind == kind || $0.reboot != nil }) {
            throw Refused(.maintenanceRefused, .poolHasTask(task: other.task, kind: other.kind))
        }
        var job = MaintenanceJob(task: context.newTask, kind: kind, atOnce: atOnce, stage: .moving, server: nil)
        job.planned = moves
        return begin(job)
    }

    mutating func begin(_ job: MaintenanceJob) -> CommandResult {
        let name = job.server.map { directory[$0].name } ?? pool?.name ?? ""
        jobs.begin(job, about: job.server.map { .server($0) } ?? .pool, named: name, &context)
        let progress = JobReport(job, self).progress
        jobs.store(job, cause: progress, &context)
        if job.reboot == nil { context.note(.task, job.task.description, .maintenanceTaskBegan, progress) }
        return .task(job.task)
    }

    func newJob(_ kind: PoolTaskKind, _ stage: MaintenanceJob.Stage, for server: ServerID?) -> MaintenanceJob {
        MaintenanceJob(task: context.newTask, kind: kind, atOnce: PoolLimits.migrationsOfJob, stage: stage, server: server)
    }

    private mutating func evacuate(_ server: Server) throws(Refused) -> CommandResult {
        if let job = maintenanceJob(of: server.id), job.kind == .evacuate { return .task(job.task) }
        try requireOperatorsTurn(on: server)
        try endJob(of: server.id, contradicting: true)
        setMaintenance(true, of: server.id)
        return begin(newJob(.evacuate, .leaving, for: server.id))
    }

    private mutating func bringBack(_ server: Server) throws(Refused) -> CommandResult {
        if let job = maintenanceJob(of: server.id), job.kind == .bringBack { return .task(job.task) }
        try requireOperatorsTurn(on: server)
        guard directory[server.id].isHeard else { throw Refused(.maintenanceRefused, directory[server.id].silenceAndRemedy) }
        try endJob(of: server.id, contradicting: false)
        setMaintenance(false, of: server.id)
        var job = newJob(.bringBack, .moving, for: server.id)
        job.planned = server.maintenance.evacuated.map { PlannedMove(machine: $0, target: server.id) }
        return begin(job)
    }

    private func requireOperatorsTurn(on server: Server) throws(Refused) {
        guard let job = maintenanceJob(of: server.id), job.reboot != nil || job.kind == .shutDownServer else { return }
        throw Refused(.maintenanceRefused, .serverHasTask(server: server.name, task: job.task))
    }

    /// Cancels the evacuation or the return that a change of a server's maintenance contradicts.
    mutating func endJob(of id: ServerID, contradicting isOn: Bool) throws(Refused) {
        guard let job = maintenanceJob(of: id) else { return }
        if job.reboot != nil { try requireOperatorsTurn(on: try serverTable.activeServer(id)) }
        if job.kind == (isOn ? .bringBack : .evacuate) { end(job, .cancelled, cause: .maintenanceChangedMeanwhile) }
    }

    /// Changes the maintenance of a server that exists.
    mutating func setMaintenance(_ isOn: Bool, of id: ServerID) {
        guard serverTable.changeMaintenance(id, isOn, machines, &context) else { return }
        storage.assignWaitingJobs(surroundings, &context)
    }

    /// The server that receives the request has checked the machines of all servers. That takes too long for the event loop, so the job
    /// checks each server when its turn begins.
    private mutating func rebootPool(_ wish: PoolReboot) throws(Refused) -> CommandResult {
        let chosen = try EvacuationReview(self).servers(of: wish)
        if let obstacle = EvacuationReview(self).obstacle(toRebooting: chosen) { throw Refused(.maintenanceRefused, obstacle) }
        var job = newJob(.rebootPool, .choosing, for: nil)
        job.reboot = RollingReboot(remaining: chosen.map(\.id), mayShutDown: wish.mayShutDown, timeoutSeconds: wish.timeoutSeconds)
        context.note(.pool, pool?.name ?? "", .poolRebooting, .poolWillReboot(servers: chosen.map(\.name)))
        return begin(job)
    }

    // MARK: Reports of servers

    private mutating func take(_ report: PowerReport, of server: Server) {
        switch report {
        case .rebootReasons(let reasons):
            serverTable.changeMaintenance(of: server.id, at: appliedIndex) {
                $0.rebootReasons = RebootReason.allCases.filter(reasons.contains)
            }
        case .updateEnded(let task, let outcome): endUpdateOrder(of: server, task: task, outcome)
        case .rebootFailed(let cause):
            guard server.maintenance.isRebootOrdered, let job = maintenanceJob(of: server.id) else { return }
            end(job, .failed, cause: .serverDidNotReboot(server: server.name, cause: cause.bounded))
        case .goingDown(let mayMigrate):
            if !server.maintenance.isShuttingDown { beginShutdown(of: server) }
            guard !mayMigrate, var job = maintenanceJob(of: server.id), job.kind == .shutDownServer, job.stage == .leaving else { return }
            cancelMigrations(of: job)
            job.running = []
            beginStops(&job)
            job.step += 1
            jobs.store(job, cause: JobReport(job, self).progress, &context)
        }
    }

    private mutating func beginShutdown(of server: Server) {
        serverTable.changeMaintenance(of: server.id, at: appliedIndex) { $0.isShuttingDown = true }
        context.note(.server, server.name.text, .serverGoingDown, .serverIsGoingDown(server: server.name))
        machines.endMigrations(to: server, event: .isShuttingDown, serverTable, &context)
        var job = newJob(.shutDownServer, .leaving, for: server.id)
        if let former = maintenanceJob(of: server.id) {
            guard former.stage != .rebooting else { return }
            if former.stage == .leaving { job.running = former.running }
            end(former, .failed, cause: .serverIsGoingDown(server: server.name))
        }
        guard !machines(on: server.id).isEmpty else { return }
        if !server.isInMaintenance { serverTable.changeMaintenance(of: server.id, at: appliedIndex) { $0.evacuated = [] } }
        _ = begin(job)
    }

    // MARK: The end of a job

    mutating func cancel(_ job: MaintenanceJob) {
        cancelMigrations(of: job)
        end(job, .cancelled, cause: .taskWasCancelled)
    }

    private mutating func cancelMigrations(of job: MaintenanceJob) {
        for part in job.running {
            guard let machine = machines[part.machine], machine.task == part.task, machine.migration != nil else { continue }
            machines.commit(machine.migrationCancelled(directory), &context)
        }
    }

    /// Ends a job. The tasks that it has begun go on, and its server stays in maintenance.
    mutating func end(_ job: MaintenanceJob, _ state: PoolTaskState, cause: Message) {
        var message = state == .done ? cause : JobReport(job, self).interruption(by: cause)
        if job.kind == .updatePool, job.update == nil { message = .sequence([.updatesWereInstalled, message]) }
        if job.kind == .updatePool || job.kind == .checkUpdates && state != .done { discardUpdateLists() }
        if let server = job.server {
            let away = servers[server]?.maintenance.evacuated.filter { (machines[$0]?.placement?.server ?? server) != server } ?? []
            serverTable.changeMaintenance(of: server, at: appliedIndex) { maintenance in
                maintenance.isRebootOrdered = false
                if job.stage == .moving { maintenance.evacuated = away }
            }
        }
        jobs.end(job.task, state, cause: message, &context)
    }
}
