import MachineLifecycle
package import PoolModel

// The choice of a server for each job on the pool's storage. A job stays with its server until the session of that server has ended. An
// unreachable server may still work on the files, and could give an old volume a name that a new one has by now.
extension PoolStorage {
    // MARK: Beginning

    /// Begins a job with its task.
    ///
    /// - Parameters:
    ///   - steps: at least one. One after the other is carried out.
    ///   - owners: the owners of the object, if it may be deleted before its task.
    mutating func beginJob(
        _ kind: PoolTaskKind, about subject: TaskSubject, named name: String, _ owners: ObjectOwners?, _ steps: [StorageJobSubject],
        onlyServer: ServerID? = nil, _ pool: StorageSurroundings, _ context: inout ApplyContext
    ) -> CommandResult {
        guard let first = steps.first else { return .none }
        context.add(
            PoolTask(
                id: context.newTask, kind: kind, subject: subject, subjectName: name, owners: owners, principal: context.principal,
                startedAt: context.time, state: .waiting, cause: .empty, changedAt: context.index))
        var job = StorageJob(id: context.newTask, subject: first, nextSubjects: Array(steps.dropFirst()), onlyServer: onlyServer)
        if kind == .export {
            job.clones = steps.compactMap { step -> VolumeID? in if case .make(let copy, .copy) = step { copy } else { nil } }
        } else if needsOneMoment(steps, pool) {
            job.clones = copiesOfWrittenDisks(among: steps, pool).compactMap(\.volume)
        }
        let readsPackage = steps.contains { if case .make(_, .imported) = $0 { true } else { false } }
        job.isImport = readsPackage && (kind == .createDisks || kind == .createTemplate)
        // A browser can send a file only to the server that has the page. That server has also received this command.
        if case .make(_, .upload) = first { assign(job, to: context.receiver, pool, &context) } else { assign(job, pool, &context) }
        return .task(context.newTask)
    }

    /// Whether a guest must be held for these copies: it writes to several originals, or to one that the storage cannot clone.
    func needsOneMoment(_ steps: [StorageJobSubject], _ pool: StorageSurroundings) -> Bool {
        let written = copiesOfWrittenDisks(among: steps, pool)
        guard written.count == 1, case .make(_, .copy(.numbered(let original), _)) = written[0] else { return written.count > 1 }
        return !canClone(original, pool)
    }

    private func copiesOfWrittenDisks(among steps: [StorageJobSubject], _ pool: StorageSurroundings) -> [StorageJobSubject] {
        steps.filter { $0.source.flatMap(DiskUse(pool.machines, self).writer) != nil }
    }

    func canClone(_ original: VolumeID, _ pool: StorageSurroundings) -> Bool {
        let repository = volumes[original].flatMap { repositories[$0.repository] }
        return repository.flatMap { RepositoryRoom(self, pool.servers).space(of: $0) }?.canClone == true
    }

    func requireRoomForJob() throws(Refused) {
        guard jobs.count >= PoolLimits.storageJobs else { return }
        throw Refused(.tooManyRequests, .storageTaskLimitReached(limit: PoolLimits.storageJobs))
    }

    // MARK: Choosing

    /// The conditions for a server of a job. Many jobs have the same.
    private struct JobNeeds: Hashable {
        let repositories: [Repository]
        let onlyServer: ServerID?
        /// Whether the repository has no identity yet that a server could see.
        let isPreparation: Bool
        /// The server that runs the machine of a snapshot, or has its saved state. No other server can do the work, so it needs no role.
        let host: ServerID?
        /// Whether a server needs no role, and may be in maintenance. An evacuated server deletes the former disks of its machines.
        var isCleanup = false
        /// An earlier task that empties the bin. A deletion waits for it, or a late attempt would purge this disk too.
        var awaited: TaskID?
    }

    private func needs(of job: StorageJob, _ pool: StorageSurroundings) -> JobNeeds {
        let ids: [RepositoryID]
        var isPreparation = false
        switch job.subject {
        case .prepare(let repository), .takeOver(let repository): (ids, isPreparation) = ([repository], true)
        case .emptyBin(let repository): ids = [repository]
        // Without the guest there is no mirror, and any server can report that.
        case .move(let step) where step.guest != nil || step.deviceServer != nil:
            let host = step.host(pool.machines)
            return JobNeeds(repositories: [], onlyServer: nil, isPreparation: false, host: host, isCleanup: true)
        case .move(.remove(let volume)):
            let repository = volumes[volume].flatMap { repositories[$0.repository] }
            return JobNeeds(repositories: repository.map { [$0] } ?? [], onlyServer: nil, isPreparation: false, host: nil, isCleanup: true)
        case .make(let file, .exported(let recipe)): ids = ([file] + recipe.disks.map(\.volume)).compactMap { volumes[$0]?.repository }
        case .make(let id, _) where job.clones.contains(id):
            // The operation has all clones that are left.
            ids = job.subjects.compactMap(\.volume).filter(job.clones.contains).compactMap { volumes[$0]?.repository }
        default: ids = [job.subject.volume, job.subject.source].compactMap { $0.flatMap { volumes[$0]?.repository } }
        }
        let host =
            switch job.subject {
            case .make(_, .savedState), .restoreMemory: snapshots[working: job.id]?.savedStateOfJob?.server
            default: job.isSnapshot ? DiskUse(pool.machines, self).writers(ofOriginals: job.subjects).first?.placement?.server : nil
            }
        var needs = JobNeeds(
            repositories: ids.compactMap { repositories[$0] }, onlyServer: job.onlyServer, isPreparation: isPreparation, host: host)
        if job.isDeletion, let id = ids.first, let task = content.jobs.emptyingBin(of: id), task < job.id { needs.awaited = task }
        return needs
    }

    /// The servers that can do a job now, by number.
    private func servers(meeting needs: JobNeeds, _ pool: StorageSurroundings) -> [Server] {
        guard needs.awaited == nil else { return [] }
        let able = pool.servers.active.filter { server in
            let isOnDuty = needs.isCleanup ? !server.isWitness : server.roles.contains(.utility) && !server.isInMaintenance
            let isWorker = needs.host.map { $0 == server.id } ?? isOnDuty
            return isWorker && server.isSessionOpen && server.isReachable
                && (needs.onlyServer ?? server.id) == server.id
                && (needs.isPreparation || needs.repositories.allSatisfy { server.sees($0.place.identity) })
        }
        guard needs.isPreparation, let location = needs.repositories.first?.place.location else { return able }
        // A server with a storage root there has certainly mounted the folder.
        let mounted = able.filter { server in
            server.facts?.storageRoots.contains { StoragePath.isAt(location, orBelow: $0.path) } ?? false
        }
        return mounted.isEmpty ? able : mounted
    }

    /// Gives a job to the server with the fewest jobs, as the next attempt. Without such a server the job waits.
    ///
    /// - Parameter preferred: a server that gets the job if it can do it. It may have a part of the content already.
    mutating func assign(_ job: StorageJob, to preferred: ServerID? = nil, _ pool: StorageSurroundings, _ context: inout ApplyContext) {
        assign(job, to: preferred, among: servers(meeting: needs(of: job, pool), pool), pool, &context)
    }

    private mutating func assign(
        _ job: StorageJob, to preferred: ServerID?, among able: [Server], _ pool: StorageSurroundings, _ context: inout ApplyContext
    ) {
        let jobs = content.jobs
        let sound: [Server] = context.decides(by: .jobsAvoidSilentStorage) ? reaching(job, among: able, pool) : []
        let able: [Server] = sound.isEmpty ? able : sound
        // Of several smallest elements, `min` returns the first.
        let chosen = able.first { $0.id == preferred } ?? able.min { jobs.count(on: $0.id) < jobs.count(on: $1.id) }
        var assigned = job
        assigned.server = chosen?.id
        if chosen != nil { assigned.attempt += 1 }
        store(assigned)
        context.setTask(job.id, chosen == nil ? .waiting : .running, cause: cause(of: assigned, on: chosen, pool))
    }

    /// Those of the servers on which no repository of the present step hangs.
    private func reaching(_ job: StorageJob, among able: [Server], _ pool: StorageSurroundings) -> [Server] {
        guard able.contains(where: { $0.facts?.failedChecks.silent.isEmpty == false }) else { return able }
        let needed: [Repository] = needs(of: job, pool).repositories
        return able.filter { server in !needed.contains { server.waits(for: $0.place) } }
    }

    /// Whether the server of a job has lost a repository of the present step, and another server could do that step.
    ///
    /// The client of an upload is bound to its server, and a move ends in its own way.
    fileprivate func isStranded(_ job: StorageJob, on server: Server, _ pool: StorageSurroundings) -> Bool {
        if case .make(_, .upload) = job.subject { return false }
        let needs: JobNeeds = needs(of: job, pool)
        guard job.moveStep == nil, !needs.isPreparation, !needs.repositories.allSatisfy({ server.reaches($0.place) }) else { return false }
        return !reaching(job, among: servers(meeting: needs, pool), pool).isEmpty
    }

    private mutating func store(_ job: StorageJob) { change { $0.jobs.store(job) } }

    /// The present step of a job as a sentence.
    private func cause(of job: StorageJob, on server: Server?, _ pool: StorageSurroundings) -> Message {
        func repository(_ id: RepositoryID) -> String { repositories[id]?.name.text ?? id.description }
        func volume(_ id: VolumeID) -> Message { volumes[id]?.mention ?? .someDisk }
        let (work, object): (String, Message) =
            switch job.subject {
            case .prepare(let id), .takeOver(let id): ("prepare", .namedRepository(repository: repository(id)))
            case .emptyBin(let id): ("empty-bin", .binOfRepository(repository: repository(id)))
            case .make(let id, _): ("create", volume(id))
            case .restoreMemory(let id): ("copy", volume(id))
            case .resize(let id, _): ("resize", volume(id))
            case .delete(let id), .move(.remove(let id)): ("delete", volume(id))
            case .move(.copy(let move)), .move(.settle(let move, false)): ("move", volume(move.volumes.old))
            case .move(.settle(let move, true)): ("move", volume(move.volumes.new))
            }
        if let server {
            guard !server.isReachable else { return .serverWorksOn(server: server.name, work: work, object: object) }
            return .storageTaskInterrupted(
                server: server.name, object: object, remedy: pool.servers.directory[server.id].remedyOfInterruption)
        }
        if let task = needs(of: job, pool).awaited { return .deletionWaitsForBin(task: task) }
        if let only = job.onlyServer ?? needs(of: job, pool).host { return .waitingForServer(server: pool.servers.directory[only].name) }
        let workers = pool.servers.active.filter { $0.roles.contains(.utility) }
        if workers.allSatisfy({ $0.isInMaintenance || !$0.isSessionOpen }), let first = workers.filter(\.isInMaintenance).map(\.name).min()
        {
            return .utilityServersInMaintenance(server: first)
        }
        let needed = needs(of: job, pool).repositories
        for worker in workers where worker.isInMaintenance && worker.isSessionOpen && worker.isReachable && !needed.isEmpty {
            if needed.allSatisfy({ worker.sees($0.place.identity) }) { return .storageServerInMaintenance(server: worker.name) }
        }
        let names = Set(needed.map(\.name)).sorted()
        guard needs(of: job, pool).isPreparation else {
            return .waitingForRepositoryAccess(repositories: names, repository: names.first?.text ?? "NAME")
        }
        return .noUtilityServer
    }

    // MARK: Servers that come and go

    /// Changes the causes of a server's tasks after it has become unreachable, or reachable again.
    mutating func explainJobs(of server: ServerID, _ pool: StorageSurroundings, _ context: inout ApplyContext) {
        for job in jobs(on: server) { context.setTask(job.id, .running, cause: cause(of: job, on: pool.servers[server], pool)) }
    }

    /// Refuses the removal of a server that works on storage. Nobody could know when it has stopped.
    func requireNoJobs(on server: Server, or backups: BackupTable, _ pool: StorageSurroundings) throws(Refused) {
        guard let task = jobs(on: server.id).first?.id ?? backups.jobs(on: server.id).first?.id else { return }
        let view = pool.servers.directory[server.id]
        let remedy: Message = view.isHeard ? .waitForTask(task: task) : view.silenceAndRemedy
        throw Refused(.serverInUse, .serverHasStorageTask(server: server.name, task: task, remedy: remedy))
    }

    /// Gives the jobs of a server to others after its session has ended.
    mutating func moveJobs(from server: ServerID, _ pool: StorageSurroundings, _ context: inout ApplyContext) {
        for var job in jobs(on: server) {
            // No machine starts while its disks are copied. On another server, the copy would begin again and delay the failover.
            if let task = context.tasks[job.id], task.kind == .export, job.subject.source != nil,
                task.machine.flatMap({ pool.machines[$0] })?.waitsForStart == true,
                job.failure == nil || !context.decides(by: .restartEndsCopies)
            {
                (job.isCancelled, job.failure) = (true, job.isCancelled ? nil : .exportLostServer)
            } else if job.isSnapshot, !job.isCancelled, delaysStart(job, pool) {
                job.isCancelled = true
                job.failure = .copyLostServer
            }
            assign(job, pool, &context)
        }
        // The move of a disk may have waited for this server, whose placements have ended now.
        for job in content.jobs.unassigned.compactMap({ jobs[$0] }) where job.moveStep?.guest?.server == server {
            assign(job, pool, &context)
        }
        guard pool.servers[server]?.isRemoved == true else { return }
        for job in jobs.values.filter({ $0.onlyServer == server }).sorted(by: { $0.id < $1.id }) {
            giveUp(
                job, .serverRemovedBeforePreparing(server: pool.servers.directory[server].name), pool, &context)
        }
    }

    /// Whether the job makes a full copy of a disk whose machine waits for its start. Snapshots and exports have their own rules.
    private func delaysStart(_ job: StorageJob, _ pool: StorageSurroundings) -> Bool {
        job.subjects.contains { step in
            guard case .make(let id, .copy(.numbered(let source), _)) = step, let original = volumes[source],
                let kind = volumes[id]?.kind, kind == .disk || kind == .templateDisk, !canClone(source, pool)
            else { return false }
            return machines(having: original, in: pool.machines).contains { pool.machines[$0]?.waitsForStart == true }
        }
    }

    /// Continues the jobs of a server in its new session, as the next attempts.
    mutating func continueJobs(of server: ServerID, _ pool: StorageSurroundings, _ context: inout ApplyContext) {
        for job in jobs(on: server) { assign(job, to: server, pool, &context) }
    }

    /// Gives waiting jobs to servers that can do them now.
    mutating func assignWaitingJobs(_ pool: StorageSurroundings, _ context: inout ApplyContext) {
        let waiting = content.jobs.unassigned
        guard !waiting.isEmpty else { return }
        var able: [JobNeeds: [Server]] = [:]
        for job in waiting.compactMap({ jobs[$0] }) {
            let needs = needs(of: job, pool)
            let servers = able[needs] ?? servers(meeting: needs, pool)
            able[needs] = servers
            if !servers.isEmpty { assign(job, to: nil, among: servers, pool, &context) }
        }
    }

    // MARK: Looking

    /// The jobs that work on a repository, by number, also with later steps.
    func jobs(on repository: RepositoryID) -> [StorageJob] {
        jobs.values.filter { job in
            job.subjects.contains { subject in
                if subject.repository == repository { return true }
                return [subject.volume, subject.source].contains { $0.flatMap { volumes[$0]?.repository } == repository }
            }
        }.sorted { $0.id < $1.id }
    }

    /// Refuses a change of a volume while a job copies from it.
    func requireUnread(_ volume: Volume) throws(Refused) {
        let export = volume.export.flatMap { $0.format == nil ? jobs[$0.task]?.id : nil }
        guard let task = export ?? content.jobs.reading(volume.id) else { return }
        throw Refused(.volumeInUse, .volumeBeingCopied(task: task, kind: volume.kind, volume: volume.name))
    }

    // MARK: Cancelling

    mutating func cancel(_ job: StorageJob, _ pool: StorageSurroundings, _ context: inout ApplyContext) throws(Refused) {
        if job.isDeletion {
            throw Refused(.taskNotCancellable, .deletionNotCancellable(task: job.id))
        }
        switch job.moveStep {
        case .settle, .remove: throw Refused(.taskNotCancellable, .diskMoveIsEnding(task: job.id))
        case .copy, nil: break
        }
        guard !job.isCancelled else { return }
        context.note(.task, job.id.description, .taskCancelled, .storageTaskCancelled(task: job.id), context.tasks[job.id]?.owners)
        var cancelled = job
        cancelled.isCancelled = true
        // Without an attempt there is no draft that a server must remove.
        guard job.attempt > 0 else { return endStep(of: cancelled, .cancelled, pool, &context) }
        store(cancelled)
        context.setTask(job.id, job.server == nil ? .waiting : .running, cause: .taskBeingCancelled)
    }
}

extension PoolState {
    /// Whether the server of a job should give it up, so that a server with working storage gets it. Only that server knows when its
    /// operation has ended (fencing: storage jobs).
    package func isStranded(_ job: StorageJob) -> Bool {
        guard let server = job.server.flatMap({ servers[$0] }), !reachesEverything(server) else { return false }
        return context.decides(by: .jobsAvoidSilentStorage) && storage.isStranded(job, on: server, surroundings)
    }
}

extension StorageJob {
    /// Whether it deletes volumes. Each of its steps is done, also if a former one has failed.
    var isDeletion: Bool { if case .delete = subject { true } else { false } }
}
