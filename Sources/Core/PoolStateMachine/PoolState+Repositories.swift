package import PoolModel

extension PoolState {
    // MARK: Looking

    /// The repository that a request names. Nil if it does not exist.
    package func repository(_ reference: RepositoryReference) -> Repository? {
        switch reference {
        case .numbered(let id): repositories[id]
        case .named(let name): repositories.values.first { $0.name == name }
        }
    }

    /// The servers that see a repository, by number. It also counts what unreachable servers saw last.
    package func servers(seeing repository: Repository) -> [Server] {
        activeServers.filter { $0.sees(repository.place.identity) }
    }

    /// The space of a repository. Nil if no server sees it.
    package func space(of repository: Repository) -> RepositorySpace? { RepositoryRoom(self).space(of: repository) }

    func existing(_ reference: RepositoryReference) throws(Refused) -> Repository {
        guard let repository = repository(reference) else {

            throw Refused(.repositoryNotFound, .noSuchRepository(repository: reference.name))
        }
        return repository
    }

    // MARK: Adding

    mutating func addRepository(_ definition: RepositoryDefinition, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        try requireRoomForJob()
        // Another pool has taken this repository away.
        if definition.takesOver, let known = repository(.named(definition.name)), known.job == nil,
            known.place.location == definition.place.location
        {
            return beginJob(.prepareRepository, about: .repository(known.id), named: known.name.text, nil, [.takeOver(known.id)], entry)
        }
        try requireFree(definition.name)
        guard repositories.count < PoolLimits.repositories else {
            throw Refused(.tooManyRepositories, .repositoryLimitReached(limit: PoolLimits.repositories))
        }

        let server = try definition.server.map { (reference) throws(Refused) in try activeServer(try number(of: reference)) }
        if let server, !server.roles.contains(.utility) {
            throw Refused(.invalidValue, .serverLacksUtilityRole(server: server.name))
        }
        try RepositoryReview(self).check(definition.place, on: server)
        let id = RepositoryID(appliedIndex.number)
        store(Repository(id: id, name: definition.name, place: definition.place, job: newTask))
        note(
            entry, .repository, definition.name.text, .repositoryAdded,
            .repositoryBeingAdded(repository: definition.name, kind: definition.place.kind, location: definition.place.location))
        return beginJob(
            .prepareRepository, about: .repository(id), named: definition.name.text, nil,
            [definition.takesOver ? .takeOver(id) : .prepare(id)], onlyServer: server?.id, entry)
    }

    private func requireFree(_ name: RepositoryName) throws(Refused) {
        guard repository(.named(name)) == nil else {
            throw Refused(.repositoryNameTaken, .repositoryExists(repository: name))
        }
    }

    /// Takes the identity that the storage has. The storage can already be a repository of this pool.
    ///
    /// - Returns: the cause of a failure.
    mutating func prepared(_ id: RepositoryID, _ findings: StorageFindings, _ entry: PoolEntry) -> Message? {
        guard var repository = repositories[id] else { return nil }
        let identity = findings.identity ?? repository.place.identity
        if let other = repositories.values.first(where: { $0.id != id && $0.place.identity == identity }) {
            let cause = Message.storageAlreadyInPool(repository: other.name)
            unprepared(id, cause, entry)
            return cause
        }
        repository.place = RepositoryPlace(kind: repository.place.kind, location: repository.place.location, identity: identity)
        repository.job = nil
        store(repository)
        note(entry, .repository, repository.name.text, .repositoryReady, .repositoryIsReady(repository: repository.name))
        return nil
    }

    /// Takes a repository out of the pool that could not be prepared.
    mutating func unprepared(_ id: RepositoryID, _ cause: Message, _ entry: PoolEntry) {
        guard let repository = repositories[id], repository.job != nil else { return }
        storage.change { $0.repositories[id] = nil }
        note(entry, .repository, repository.name.text, .repositoryRemoved, .repositoryNotAdded(repository: repository.name, cause: cause))
    }

    // MARK: Changing

    mutating func carryOut(
        _ request: RepositoryRequest, on reference: RepositoryReference, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        var repository = try existing(reference)
        switch request {
        case .rename(let name):
            let former = repository.name
            guard name != former else { return .none }
            try requireFree(name)
            repository.name = name
            store(repository)
            // The event is added under both names, because people search for either.
            for object in [former, name] {
                note(entry, .repository, object.text, .repositoryChanged, .repositoryRenamed(former: former, repository: name))
            }
        case .overcommit(let percent):
            guard PoolLimits.overcommitPercents.contains(percent) else {
                throw Refused(.invalidValue, .repositoryOvercommitOutOfRange(percent: percent))
            }
            repository.overcommitPercent = percent
            store(repository)
            let news = Message.repositoryOvercommitChanged(repository: repository.name, percent: percent)
            note(entry, .repository, repository.name.text, .repositoryChanged, news)
        case .emptyBin:
            try requireRoomForJob()
            return emptyBin(of: repository, isFull: false, entry)
        case .remove: try remove(repository, entry)
        }
        return .none
    }

    private mutating func emptyBin(of repository: Repository, isFull: Bool, _ entry: PoolEntry) -> CommandResult {
        let news = Message.binBeingEmptied(repository: repository.name, full: isFull)
        note(entry, .repository, repository.name.text, .repositoryChanged, news)
        return beginJob(.emptyBin, about: .repository(repository.id), named: repository.name.text, nil, [.emptyBin(repository.id)], entry)
    }

    /// Removes a repository with all its volumes from the state. The files stay.
    private mutating func remove(_ repository: Repository, _ entry: PoolEntry) throws(Refused) {
        let jobs = jobs(on: repository.id)
        if let job = jobs.first(where: { $0.server != nil }) {
            throw Refused(.repositoryInUse, .repositoryUsedByTask(repository: repository.name, task: job.id))
        }
        let users = volumes.of(repository.id).compactMap { volumes[$0] }.flatMap { machines(having: $0) }
        let user = users.compactMap { machines.stored($0)?.machine.name }.min()
        if let user { throw Refused(.repositoryInUse, .repositoryUsedByMachine(repository: repository.name, vm: user)) }
        let template = templates.values.filter { $0.volumes.contains { volumes[$0]?.repository == repository.id } }.map(\.name).min()
        if let template {
            throw Refused(.repositoryInUse, .repositoryUsedByTemplate(repository: repository.name, template: template))
        }
        // No server can do these jobs. They must not keep a lost repository in the pool.
        for job in jobs {
            let cause: Message =
                repository.job == job.id
                ? .repositoryRemovedDuringSetup
                : .neededRepositoryRemoved(repository: repository.name)
            giveUp(job, cause, entry)
        }
        for volume in volumes.of(repository.id).compactMap({ volumes[$0] }) { remove(volume) }
        storage.change { $0.repositories[repository.id] = nil }
        note(entry, .repository, repository.name.text, .repositoryRemoved, .repositoryWasRemoved(repository: repository.name))
    }

    // MARK: Fullness

    /// Stores new facts of a server. Adds an event for each repository that passes 80 % or 90 %, and empties its bin at 95 %.
    mutating func storeFacts(_ facts: ServerFacts, of id: ServerID, _ entry: PoolEntry) {
        let changed = Set(facts.repositories).symmetricDifference(servers[id]?.facts?.repositories ?? [])
        guard !changed.isEmpty, !repositories.isEmpty else {
            servers[id]?.facts = facts
            return
        }
        let identities = Set(changed.map(\.identity))
        let former = RepositoryRoom(self).fullness(of: identities)
        servers[id]?.facts = facts
        let present = RepositoryRoom(self).fullness(of: identities)
        for repository in repositories.values.sorted(by: { $0.id < $1.id }) where former[repository.id] != present[repository.id] {
            guard let space = space(of: repository) else { continue }
            let message: Message =
                present[repository.id] == nil
                ? .repositoryHasSpaceAgain(repository: repository.name, percent: space.usedPercent, free: space.free)
                : .repositoryIsFilling(repository: repository.name, percent: space.usedPercent, free: space.free)
            note(entry, .repository, repository.name.text, .repositoryFilling, message)
        }
        guard let full = RepositoryRoom(self).repositoryToRelieve(facts.repositories.filter(changed.contains)) else { return }
        _ = emptyBin(of: full, isFull: true, entry)
    }
}

extension Server {
    /// The server's last report about a repository. Nil if it does not see the repository.
    package func sighting(of identity: UniqueIdentifier) -> RepositorySighting? {
        let sightings = facts?.repositories ?? []
        // They are sorted by identity, so a binary search works.
        var (low, high) = (0, sightings.count)
        while low < high {
            let middle = (low + high) / 2
            if sightings[middle].identity < identity { low = middle + 1 } else { high = middle }
        }
        return low < sightings.count && sightings[low].identity == identity ? sightings[low] : nil
    }

    package func sees(_ identity: UniqueIdentifier) -> Bool { sighting(of: identity) != nil }
}
