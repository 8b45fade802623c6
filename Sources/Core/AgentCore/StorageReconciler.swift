package import PoolModel
import PoolStateMachine

/// Compares the storage jobs that the log gives to this server with the operations that run here, and closes the difference.
///
/// All data here is lost when the agent ends. The next session gets the next attempt of each job, and an operation can be repeated.
struct StorageReconciler: Sendable {
    /// One operation that this run has begun.
    private struct Work: Sendable {
        let phase: TaskPhase
        /// Whether the operation waits for a client. It then needs none of the places.
        let isUpload: Bool
        /// Nil for the work of managers.
        var tenant: Tenant?
        var permille: Int?
        /// The time of the last progress. An upload reports it about once a second while bytes arrive.
        var progressedAt: MonotonicInstant
        var isCancelled = false
        var isBackup = false
        var repositories: Set<UniqueIdentifier> = []
        /// Nil while the operation runs.
        var result: StorageOperationResult?
    }

    /// The properties of the agent that one pass needs.
    struct Pass {
        let server: ServerID
        /// Nil if no session is open. Then nothing may run here.
        let session: SessionNumber?
        let isStopping: Bool
        /// False while the jobs need a lease that the server does not have.
        let mayBegin: Bool
        /// The number of operations that may run at once, without uploads. Repositories with a copy limit share as many again.
        let places: Int
        let now: MonotonicInstant
    }

    /// After this time without progress, an upload counts as interrupted.
    private static let uploadPause: Duration = .seconds(15)

    private var works: [StorageAttempt: Work] = [:]

    /// Whether an operation runs here.
    var isWorking: Bool { works.values.contains { $0.result == nil } }

    // MARK: Events

    mutating func progressed(_ attempt: StorageAttempt, permille: Int, at now: MonotonicInstant) {
        works[attempt]?.permille = min(1_000, max(0, permille))
        works[attempt]?.progressedAt = now
    }

    mutating func ended(_ attempt: StorageAttempt, _ result: StorageOperationResult, _ effects: inout [AgentEffect]) {
        guard works[attempt]?.result == nil else { return }
        works[attempt]?.result = result
        if case .failed(let cause) = result { effects.append(.notice(.warning, .storageTaskFailed(task: attempt.job, cause: cause))) }
    }

    // MARK: One pass

    /// Begins the operations that are due, and cancels those that the log does not want any more.
    ///
    /// - Returns: the results that the log lacks, by the numbers of their jobs.
    mutating func reconcile(_ state: PoolState, _ pass: Pass, _ effects: inout [AgentEffect]) -> [MissingReport] {
        let jobs = pass.session == nil ? [] : state.storageJobs(on: pass.server)
        let backups = pass.session == nil ? [] : state.backups.jobs(on: pass.server)
        guard !jobs.isEmpty || !backups.isEmpty || !works.isEmpty else { return [] }
        keepOnly(pass.isStopping ? [] : Set(jobs.map(\.presentAttempt) + backups.map(\.presentAttempt)), &effects)
        guard let session = pass.session, !pass.isStopping else { return [] }
        var missing: [MissingReport] = []
        let limited: [UniqueIdentifier] = state.repositories.values.filter { $0.copyLimit != nil }.map(\.place.identity)
        for job in jobs {
            let attempt = job.presentAttempt
            if let work = works[attempt] {
                if let result = work.result { missing.append(report(result, of: attempt, pass.server, session)) }
                if job.isCancelled || state.isStranded(job) { cancel(attempt, &effects) }
            } else if pass.mayBegin {
                begin(job, state, pass, limited: limited, &effects)
            }
        }
        for job in backups {
            let attempt = job.presentAttempt
            if works[attempt] == nil, pass.mayBegin || job.stop != nil { begin(job, state, pass, &effects) }
            if job.stop != nil { cancel(attempt, &effects) }
            if let result = works[attempt]?.result { missing.append(report(result, of: attempt, pass.server, session)) }
        }
        return missing
    }

    /// The log limits the backups of a server, so they need none of the places.
    private mutating func begin(_ job: BackupJob, _ state: PoolState, _ pass: Pass, _ effects: inout [AgentEffect]) {
        guard !works.contains(where: { $0.key.job == job.id && $0.value.result == nil }) else { return }
        let operation = job.stop == nil ? JobOperations(state).operation(of: job).map(StorageOperation.backup) : nil
        var work = Work(
            phase: operation?.phase ?? .other, isUpload: false, progressedAt: pass.now, result: operation == nil ? .cancelled : nil)
        work.isBackup = true
        works[job.presentAttempt] = work
        if let operation { effects.append(.performStorage(job.presentAttempt, operation)) }
    }

    /// Cancels all other operations, and forgets them when they have ended.
    private mutating func keepOnly(_ wanted: Set<StorageAttempt>, _ effects: inout [AgentEffect]) {
        let others = works.keys.filter { !wanted.contains($0) }.sorted { ($0.job, $0.number) < ($1.job, $1.number) }
        for attempt in others {
            cancel(attempt, &effects)
            if works[attempt]?.result != nil { works[attempt] = nil }
        }
    }

    private mutating func cancel(_ attempt: StorageAttempt, _ effects: inout [AgentEffect]) {
        guard let work = works[attempt], work.result == nil, !work.isCancelled else { return }
        works[attempt]?.isCancelled = true
        effects.append(.cancelStorage(attempt))
    }

    /// - Parameter limited: the repositories that have a copy limit, in any order.
    private mutating func begin(
        _ job: StorageJob, _ state: PoolState, _ pass: Pass, limited: [UniqueIdentifier], _ effects: inout [AgentEffect]
    ) {
        // A former attempt may still write to the same files.
        guard !works.contains(where: { $0.key.job == job.id && $0.value.result == nil }) else { return }
        let attempt = job.presentAttempt
        guard let operation = JobOperations(state).operation(of: job) else {
            let cause = Message.sourceOfTaskDeleted
            works[attempt] = Work(phase: .other, isUpload: false, progressedAt: pass.now, result: .failed(cause: cause))
            return
        }
        // A cancelled job only removes its draft, so it needs no place. Nor does the end of a mirror, which nobody watches any more.
        let isSettling = if case .move(.settle) = operation { true } else { false }
        let isShort = operation.isUpload || job.isCancelled || isSettling
        let tenant = state.tenant(ofJob: job.id)
        // Work that waits for silent storage takes no place from the work on other storage.
        let silent = state.servers[pass.server]?.facts?.failedChecks.silent ?? []
        let repositories = Set(operation.touchedRepositories.map(\.identity))
        let ignored: [UniqueIdentifier] = repositories.isDisjoint(with: silent) ? silent : []
        guard isShort || hasPlace(for: tenant, in: repositories, among: pass.places, ignoring: ignored, limited: limited) else { return }
        works[attempt] = Work(phase: operation.phase, isUpload: operation.isUpload, tenant: tenant, progressedAt: pass.now)
        works[attempt]?.repositories = repositories
        effects.append(.performStorage(attempt, operation))
        if job.isCancelled { cancel(attempt, &effects) }
    }

    /// One tenant gets at most half of the places, and one place is left for managers.
    ///
    /// Work under a copy limit can take hours, so it has places of its own.
    private func hasPlace(
        for tenant: Tenant?, in repositories: Set<UniqueIdentifier>, among places: Int, ignoring silent: [UniqueIdentifier],
        limited: [UniqueIdentifier]
    ) -> Bool {
        let all = works.values.filter { $0.result == nil && !$0.isUpload && !$0.isBackup && $0.repositories.isDisjoint(with: silent) }
        // A new limit moves running work to the other places, which can then be overfull.
        guard all.count < 2 * places else { return false }
        let isUnlimited: Bool = repositories.isDisjoint(with: limited)
        let running: [Work] = all.filter { $0.repositories.isDisjoint(with: limited) == isUnlimited }
        guard running.count < places, let tenant else { return running.count < places }
        return running.count { $0.tenant == tenant } < max(1, places / 2) && running.count { $0.tenant != nil } < max(1, places - 1)
    }

    private func report(
        _ result: StorageOperationResult, of attempt: StorageAttempt, _ server: ServerID, _ session: SessionNumber
    ) -> MissingReport {
        MissingReport(
            subject: .storage(attempt.job),
            command: .storageReported(attempt.job, server: server, session: session, attempt: attempt.number, result),
            principal: .server(server))
    }

    // MARK: Queries

    /// The progress of the tasks whose operations run here.
    func progress(at now: MonotonicInstant) -> [TaskProgress] {
        works.compactMap { attempt, work in
            guard work.result == nil else { return nil }
            let isPaused = work.isUpload && now - work.progressedAt >= Self.uploadPause
            return TaskProgress(task: attempt.job, phase: isPaused ? .uploadPaused : work.phase, permille: work.permille)
        }
    }
}

extension StorageOperation {
    package var touchedRepositories: [RepositoryPlace] {
        switch self {
        case .backup: []
        case .prepare(let place), .takeOver(let place, _), .emptyBin(let place): [place]
        case .create(let volume, _), .keepMemory(let volume, _), .restoreMemory(let volume, _), .restore(let volume, _),
            .fetch(let volume, _, _), .receive(let volume, _, _, _, _), .download(let volume, _, _, _),
            .adopt(let volume), .resize(let volume, _), .delete(let volume), .release(let volume), .move(.discard(let volume)),
            .move(.removeDevice(let volume)):
            [volume.repository]
        case .copy(let volume, let other, _), .importDisk(let volume, let other, _, _), .move(.mirror(let volume, let other, _)),
            .move(.settle(let volume, let other)):
            [volume.repository, other.repository]
        case .snapshot(let clones, _): clones.map(\.place.repository)
        case .export(let volume, let disks, _): [volume.repository] + disks.map(\.place.repository)
        }
    }
}
