import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine

/// The backup target of a simulated pool, the commands about backups, and their checks. The target survives every fault.
///
/// It has its own random numbers, so that the seeds of pools without backups replay the same faults.
final class SimulatedBackups {
    static let name = BackupName(literal: "nas")

    private unowned let pool: PoolSimulation
    private var random: SplitMix64
    private(set) var stored: [StoredBackup] = []
    /// The backups that an operator has deleted.
    private var deleted: Set<String> = []
    private var made: Int64 = 0
    /// The plans run in a time zone that is so far ahead. It jumps, so that days pass during a run.
    private var offset = 0

    init(_ pool: PoolSimulation) { (self.pool, random) = (pool, SplitMix64(seed: pool.settings.seed ^ 0xBAC0_0B5)) }

    // MARK: Commands

    static var target: BackupCommand {
        let access = BackupAccess(address: "/mnt/nas", key: "the-simulated-key")
        return .putTarget(BackupTargetDefinition(name: name, access: access, identity: String(repeating: "0", count: 64)), isNew: true)
    }

    static func plan(keeping retention: BackupRetention, isNew: Bool) -> BackupCommand {
        let schedule = BackupSchedule(minuteOfDay: 120)
        return .putPlan(BackupPlanDefinition(name: name, tags: [], schedule: schedule, targets: [name], retention: retention), isNew: isNew)
    }

    /// Sometimes sends a command about backups along with a client's request.
    func request(at server: SimulatedServer) {
        guard pool.settings.workload.backupMillionths > 0, random.happens(pool.settings.workload.backupMillionths) else { return }
        if random.happens(500_000) { return proposeDue(minutesLater: random.happens(150_000) ? 300 * random.below(12) : 0) }
        if let command = command(in: pool.checks.reference) { pool.submit(command, to: server) }
    }

    /// Does the duty of the master's agent.
    func proposeDue(minutesLater: Int = 0) {
        guard let master = pool.master, master.pausedUntil <= pool.now, let state = master.core?.state else { return }
        offset += minutesLater
        let agenda = BackupAgenda(state, at: state.poolTime)
        for command in agenda.runs(offsets: ["UTC": offset]) + agenda.jobs() where master.isRunning {
            pool.submit(.backup(command), to: master, as: .master(master.id))
        }
    }

    private func command(in state: PoolState) -> PoolCommand? {
        guard state.backups.targets[Self.name] != nil else { return .backup(Self.target) }
        let retention = BackupRetention(last: 1 + random.below(2), daily: random.below(3))
        guard state.backups.plans[Self.name] != nil else { return .backup(Self.plan(keeping: retention, isNew: true)) }
        switch random.below(20) {
        case 0: return .backup(.removePlan(Self.name))
        case 1: return .backup(.removeTarget(Self.name))
        case 2: return .backup(Self.plan(keeping: retention, isNew: false))
        case 3: return .backup(.begin(.check(readsAll: false), target: Self.name))
        case 4: return random.choice(stored).map { .backup(.forget([$0.id], target: Self.name, owners: nil)) }
        case 5, 6: return random.choice(state.backups.jobs).map { .cancelTask($0.id) }
        case 7..<11:
            return random.choice(state.machines.keys.sorted()).map { .backup(.backUp(.numbered($0), target: Self.name, freezes: false)) }
        case 11:
            guard var plan = state.backups.plans[Self.name]?.definition else { return nil }
            plan.isForAll = false
            plan.notifies = true
            plan.machines = Set(state.machines.keys.sorted().suffix(2).compactMap { state.machines[$0]?.uuid })
            return .backup(.putPlan(plan, isNew: false))
        case 12:
            let disks = state.volumes.values.filter { $0.kind == .disk && $0.madeWith == nil }
            return disks.map(\.id).max().map { .backup(.begin(.saveDisk($0), target: Self.name)) }
        default: return nil
        }
    }

    // MARK: Work

    /// Carries out the next step of a job.
    ///
    /// - Returns: the result after the last step.
    func advance(_ operation: BackupOperation, _ work: SimulatedStorageWork, on server: SimulatedServer) -> StorageOperationResult? {
        guard operation.target.name == Self.name else { return .done(StorageFindings()) }
        if isDismissed(operation) { return .cancelled }
        if let sentence = conflict(on: server) { pool.violated(sentence) }
        if work.isCancelled { return .cancelled }
        if !pool.isHealing, random.happens(pool.settings.faults.storageFailureMillionths) { return .failed(cause: .backupTargetFull) }
        var (findings, found) = (StorageFindings(), BackupFindings())
        switch (operation.work, work.steps) {
        case (.backUp, 2), (.saveDisk, 2), (.savePool, 2): found.backup = store(operation)
        case (.expire, 2): expire(operation)
        case (.forget(let backups), 2):
            deleted.formUnion(backups)
            stored.removeAll { backups.contains($0.id) }
        case (.check, 2), (.verify, 2): break
        default: return nil
        }
        findings.backup = found
        return .done(findings)
    }

    private func store(_ operation: BackupOperation) -> String {
        made += 1
        let id = String((String(repeating: "0", count: 64) + String(made)).suffix(64))
        var subject = BackupSubject(
            kind: operation.machine == nil ? .pool : .machine, identifier: operation.machine?.uuid ?? operation.pool.pool, name: "",
            labels: ListedBackup.labels(for: operation, isFrozen: false))
        if operation.work.disk != nil, let disk = operation.volumes.first {
            subject.kind = .disk
            subject.identifier = disk.place.label.identity
        }
        stored.append(StoredBackup(id: id, subject: subject, time: pool.checks.reference.poolTime, sequence: made, disks: []))
        return id
    }

    private func expire(_ operation: BackupOperation) {
        do {
            let expired = try operation.expired(among: stored, at: pool.checks.reference.poolTime)
            let lineages = { [self] in
                Set(stored.filter { !operation.target.rejected.contains($0.id) }.map { ListedBackup($0, at: Self.name).lineage })
            }
            let gone = stored.filter { expired.contains($0.id) && !operation.target.rejected.contains($0.id) }
            if gone.contains(where: { ListedBackup($0, at: Self.name).planNumber != operation.planNumbers[Self.name] }) {
                pool.violated("The retention has deleted a backup of a removed plan.")
            }
            let former = lineages()
            stored.removeAll { expired.contains($0.id) }
            if lineages() != former { pool.violated("The retention has deleted the last backup of a machine.") }
        } catch {
            pool.violated("The retention has failed: \(error.refusal.message.description)")
        }
    }

    // MARK: Checks

    /// Whether the log has ended this attempt of a check before it could write. The pool then refuses its wish to write.
    private func isDismissed(_ operation: BackupOperation) -> Bool {
        guard case .check = operation.work else { return false }
        let job = operation.job.flatMap(pool.checks.reference.backups.job)
        return job?.attempt != operation.attempt || job?.server == nil
    }

    private func works(on server: SimulatedServer) -> [BackupWork] {
        server.storageWork.values.compactMap { work in
            guard case .backup(let operation) = work.operation, operation.target.name == Self.name, !isDismissed(operation) else {
                return nil
            }
            return operation.work
        }
    }

    /// A sentence if the server must not write to the target now.
    private func conflict(on server: SimulatedServer) -> String? {
        let all = pool.serversInOrder.flatMap(works)
        if all.count > 1, all.contains(where: \.isExclusive) { return "A job that needs the backup target for itself runs beside another." }
        if works(on: server).count > BackupLimits.jobsOfServer { return "Server \(server.id) runs too many backups." }
        let machines = all.compactMap(\.machine)
        if Set(machines).count < machines.count { return "Two backups of one machine run at once." }
        let state = pool.checks.reference
        return state.servers[server.id]?.lease.fence == nil || !state.backups.jobs(on: server.id).isEmpty
            ? nil : "The fenced server \(server.id) writes to the backup target."
    }

    /// A sentence about a job that has not ended although it has a server, or about a good backup that the target lacks.
    var unsettled: String? {
        let table = pool.checks.reference.backups
        if let job = table.jobs.first(where: { $0.server != nil }) { return "Backup task \(job.id) has not ended." }
        return table.allResults.filter { $0.target == Self.name }.lazy.compactMap { [self] result in
            guard let good = result.good?.backup, !deleted.contains(good), !stored.contains(where: { $0.id == good }) else { return nil }
            // A backup whose report was lost is good too, and the retention counts it.
            let isReplaced = stored.contains {
                $0.id > good && $0.subject.kind != .disk && ListedBackup($0, at: Self.name).machine == result.machine
            }
            return isReplaced || deleted.contains { $0 > good } ? nil : "The last good backup \(good) is not at the target."
        }.first
    }
}

extension BackupName {
    fileprivate init(literal: String) {
        guard let name = BackupName(literal) else { preconditionFailure("\(literal) is no name") }
        self = name
    }
}
