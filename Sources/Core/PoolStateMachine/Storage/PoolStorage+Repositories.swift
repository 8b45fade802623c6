import PoolModel

extension PoolStorage {
    // MARK: Looking

    /// The repository that a request names. Nil if it does not exist.
    func repository(_ reference: RepositoryReference) -> Repository? {
        switch reference {
        case .numbered(let id): repositories[id]
        case .named(let name): repositories.values.first { $0.name == name }
        }
    }

    func existing(_ reference: RepositoryReference) throws(Refused) -> Repository {
        guard let repository = repository(reference) else {
            throw Refused(.repositoryNotFound, .noSuchRepository(repository: reference.name))
        }
        return repository
    }

    // MARK: Adding

    mutating func addRepository(_ definition: RepositoryDefinition, _ pool: StorageSurroundings, _ context: inout ApplyContext)
        throws(Refused) -> CommandResult
    {
        try requireRoomForJob()
        // Another pool has taken this repository away.
        if definition.takesOver, var known = repository(.named(definition.name)), known.job == nil,
            known.place.location == definition.place.location
        {
            if let source = definition.source {
                try requireOneFiler(source, for: known, pool)
                known.source = source
                store(known, at: context.index)
            }
            return beginJob(
                .prepareRepository, about: .repository(known.id), named: known.name.text, nil, [.takeOver(known.id)], pool, &context)
        }
        try requireFree(definition.name)
        guard repositories.count < PoolLimits.repositories else {
            throw Refused(.tooManyRepositories, .repositoryLimitReached(limit: PoolLimits.repositories))
        }

        let server = try definition.server.map { (reference) throws(Refused) in try pool.servers.existing(reference) }
        if let server, !server.roles.contains(.utility) {
            throw Refused(.invalidValue, .serverLacksUtilityRole(server: server.name))
        }
        try RepositoryReview(self, pool.servers).check(definition.place, on: server)
        let id = RepositoryID(context.index.number)
        var repository = Repository(id: id, name: definition.name, place: definition.place, job: context.newTask)
        repository.source = definition.source
        if definition.place.kind.isThick { repository.overcommitPercent = 100 }
        store(repository, at: context.index)
        context.note(
            .repository, definition.name.text, .repositoryAdded,
            .repositoryBeingAdded(repository: definition.name, kind: definition.place.kind, location: definition.place.location))
        return beginJob(
            .prepareRepository, about: .repository(id), named: definition.name.text, nil,
            [definition.takesOver ? .takeOver(id) : .prepare(id)], onlyServer: server?.id, pool, &context)
    }

    private func requireFree(_ name: RepositoryName) throws(Refused) {
        guard repository(.named(name)) == nil else {
            throw Refused(.repositoryNameTaken, .repositoryExists(repository: name))
        }
    }

    // MARK: Changing

    mutating func carryOut(
        _ request: RepositoryRequest, on reference: RepositoryReference, guardsLock: Bool, _ pool: StorageSurroundings,
        _ context: inout ApplyContext
    ) throws(Refused) -> CommandResult {
        var repository = try existing(reference)
        switch request {
        case .rename(let name):
            let former = repository.name
            guard name != former else { return .none }
            try requireFree(name)
            repository.name = name
            store(repository, at: context.index)
            // The event is added under both names, because people search for either.
            for object in [former, name] {
                context.note(.repository, object.text, .repositoryChanged, .repositoryRenamed(former: former, repository: name))
            }
        case .source(var source):
            try requireOneFiler(source, for: repository, pool)
            if source.version.isEmpty { source.version = repository.source?.version ?? "" }
            repository.source = source
            store(repository, at: context.index)
            context.note(.repository, repository.name.text, .repositoryChanged, .sourceWasChanged(repository: repository.name))
        case .lock(let server, let session):
            _ = try pool.servers.server(server, in: session)
            if repository.lock?.server != server { try repository.requireUnlocked(pool.servers) }
            var lock = RepositoryLock(server: server, takenAt: context.index)
            lock.isGuarded = guardsLock
            setLock(lock, of: repository.id)
        case .unlock(let server, let takenAt):
            if repository.lock?.server == server, repository.lock?.takenAt == takenAt { setLock(nil, of: repository.id) }
        case .overcommit(let percent):
            guard !repository.place.kind.isThick || percent == 100 else {
                throw Refused(.invalidValue, .repositoryIsThick(repository: repository.name))
            }
            guard PoolLimits.overcommitPercents.contains(percent) else {
                throw Refused(.invalidValue, .repositoryOvercommitOutOfRange(percent: percent))
            }
            repository.overcommitPercent = percent
            store(repository, at: context.index)
            let news = Message.repositoryOvercommitChanged(repository: repository.name, percent: percent)
            context.note(.repository, repository.name.text, .repositoryChanged, news)
        case .limitCopies(let limit):
            guard PoolLimits.copyLimits.contains(limit) else { throw Refused(.invalidValue, .repositoryCopyLimitOutOfRange(limit: limit)) }
            repository.copyLimit = limit == 0 ? nil : limit
            store(repository, at: context.index)
            let news: Message = .repositoryCopyLimitChanged(repository: repository.name, limit: limit)
            context.note(.repository, repository.name.text, .repositoryChanged, news)
        case .emptyBin:
            try requireRoomForJob()
            context.note(.repository, repository.name.text, .repositoryChanged, .binBeingEmptied(repository: repository.name))
            return beginJob(
                .emptyBin, about: .repository(repository.id), named: repository.name.text, nil, [.emptyBin(repository.id)], pool, &context)
        case .remove: try remove(repository, pool, &context)
        case .compared, .marked, .accept: preconditionFailure("these requests also read machines")
        }
        return .none
    }

    /// A busy server keeps its old mount. If the new host has a replica, a migration or a backup would continue with old data.
    private func requireOneFiler(_ source: StorageSource, for repository: Repository, _ pool: StorageSurroundings) throws(Refused) {
        guard repository.place.kind.hasFiles, repository.takesDisks, source.hosts != repository.source?.hosts else { return }
        let users = volumes.of(repository.id).compactMap { volumes[$0] }.flatMap { machines(having: $0, in: pool.machines) }
        let placed = users.compactMap { pool.machines.stored($0)?.machine }.filter { $0.placement != nil }
        guard let user = placed.map(\.name).min() else { return }
        throw Refused(.repositoryInUse, .sourceHostInUse(repository: repository.name, vm: user))
    }

    /// Removes a repository with all its volumes and templates from the state. The files stay.
    private mutating func remove(_ repository: Repository, _ pool: StorageSurroundings, _ context: inout ApplyContext) throws(Refused) {
        let jobs = jobs(on: repository.id)
        if let job = jobs.first(where: { $0.server != nil }) {
            throw Refused(.repositoryInUse, .repositoryUsedByTask(repository: repository.name, task: job.id))
        }
        // The same LUN could be added again, with a second lock.
        try repository.requireUnlocked(pool.servers)
        try requireNoMirror(in: repository, pool.machines)
        let users = volumes.of(repository.id).compactMap { volumes[$0] }.flatMap { machines(having: $0, in: pool.machines) }
        let user = users.compactMap { pool.machines.stored($0)?.machine.name }.min()
        if let user { throw Refused(.repositoryInUse, .repositoryUsedByMachine(repository: repository.name, vm: user)) }
        // The deletion of a template deletes its files. So a template leaves with its repository, unless a part of it would stay.
        let leaving = templates.values.filter { $0.volumes.contains { volumes[$0]?.repository == repository.id } }
        let template = leaving.filter { $0.volumes.contains { volumes[$0]?.repository != repository.id } }.map(\.name).min()
        if let template {
            throw Refused(.repositoryInUse, .repositoryUsedByTemplate(repository: repository.name, template: template))
        }
        if let snapshot = volumes.of(repository.id).lazy.compactMap(snapshots.having).first ?? snapshot(reading: repository, pool) {
            let machine = pool.machines[snapshot.machine]?.name
            throw Refused(.repositoryInUse, .repositoryUsedBySnapshot(repository: repository.name, vm: machine, snapshot: snapshot.name))
        }
        // No server can do these jobs. They must not keep a lost repository in the pool.
        for job in jobs {
            let cause: Message =
                repository.job == job.id
                ? .repositoryRemovedDuringSetup
                : .neededRepositoryRemoved(repository: repository.name)
            giveUp(job, cause, pool, &context)
        }
        for template in leaving.sorted(by: { $0.name < $1.name }) where templates[template.id] != nil {
            change { $0.templates[template.id] = nil }
            let news = Message.templateLeftWithRepository(template: template.name, repository: repository.name)
            context.note(.template, template.name.text, .templateDeleted, news, template.owners)
        }
        for volume in volumes.of(repository.id).compactMap({ volumes[$0] }) { remove(volume) }
        change { $0.repositories[repository.id] = nil }
        context.note(.repository, repository.name.text, .repositoryRemoved, .repositoryWasRemoved(repository: repository.name))
    }

    /// The oldest snapshot with an uncopied disk in a repository. A rollback leaves out such a disk if it was deleted. Without the
    /// repository, it would take the path for the choice of an administrator.
    private func snapshot(reading repository: Repository, _ pool: StorageSurroundings) -> MachineSnapshot? {
        let folder = repository.place.path(of: "")
        // Local repositories can have the same path.
        guard repositories.values.count(where: { $0.place.path(of: "") == folder }) == 1 else { return nil }
        let reading = snapshots.all.values.filter { snapshot in
            let uncopied = Set(snapshot.requirements.diskPaths.map(StoragePath.normalized)).subtracting(snapshot.disks.map(\.path))
            return uncopied.contains { StoragePath.isBelow($0, folder) }
        }
        return reading.min { $0.id < $1.id }
    }

    // MARK: Reports

    /// Takes the identity that the storage has. The storage can already be a repository of this pool.
    ///
    /// - Returns: the cause of a failure.
    mutating func prepared(_ id: RepositoryID, _ findings: StorageFindings, _ context: inout ApplyContext) -> Message? {
        guard var repository = repositories[id] else { return nil }
        let identity = findings.identity ?? repository.place.identity
        if let other = repositories.values.first(where: { $0.id != id && $0.place.identity == identity }) {
            let cause = Message.storageAlreadyInPool(repository: other.name)
            unprepared(id, cause, &context)
            return cause
        }
        repository.place = RepositoryPlace(kind: repository.place.kind, location: repository.place.location, identity: identity)
        repository.job = nil
        store(repository, at: context.index)
        context.note(.repository, repository.name.text, .repositoryReady, .repositoryIsReady(repository: repository.name))
        return nil
    }

    /// Takes a repository out of the pool that could not be prepared.
    mutating func unprepared(_ id: RepositoryID, _ cause: Message, _ context: inout ApplyContext) {
        guard var repository = repositories[id], repository.job != nil else { return }
        // LVM may still write for an earlier attempt. The same LUN could be added again, with a second lock.
        guard repository.lock == nil else {
            repository.job = nil
            store(repository, at: context.index)
            return
        }
        change { $0.repositories[id] = nil }
        context.note(.repository, repository.name.text, .repositoryRemoved, .repositoryNotAdded(repository: repository.name, cause: cause))
    }

    /// Follows the new facts of a server. Adds an event for each repository that passes 80 % or 90 %.
    ///
    /// - Parameter before: the servers without these facts.
    mutating func follow(
        _ facts: ServerFacts, of id: ServerID, before: ServerTable, _ pool: StorageSurroundings, _ context: inout ApplyContext
    ) {
        let changed = Set(facts.repositories).symmetricDifference(before[id]?.facts?.repositories ?? [])
        guard !changed.isEmpty, !repositories.isEmpty else { return }
        let identities = Set(changed.map(\.identity))
        let former = RepositoryRoom(self, before).fullness(of: identities)
        let present = RepositoryRoom(self, pool.servers).fullness(of: identities)
        for repository in repositories.values.sorted(by: { $0.id < $1.id }) where former[repository.id] != present[repository.id] {
            guard let space = RepositoryRoom(self, pool.servers).space(of: repository) else { continue }
            let message: Message =
                present[repository.id] == nil
                ? .repositoryHasSpaceAgain(repository: repository.name, percent: space.usedPercent, free: space.free)
                : .repositoryIsFilling(repository: repository.name, percent: space.usedPercent, free: space.free)
            context.note(.repository, repository.name.text, .repositoryFilling, message)
        }
    }
}
