import PoolModel

/// Records the marks of repositories, and the servers whose storage lacks them (hazard B23).
///
/// A machine that was running on such a server is a *stray*: its newest data is in the copy alone.
enum OldCopies {
    // MARK: Reports

    static func take(_ report: MarkReport, about reference: RepositoryReference, _ state: inout PoolState) throws(Refused) -> CommandResult
    {
        let server: Server = try state.serverTable.server(report.server, in: report.session)
        let repository: Repository = try state.storage.existing(reference)
        guard report.recorded == repository.mark else { return .none }
        let known: OldCopy? = server.oldCopy(of: repository.place.identity)
        switch report.finding {
        case .current where known != nil: clear(server, of: repository, &state)
        case .old(let writtenAt) where repository.mark != nil: flag(server, of: repository, writtenAt: writtenAt, &state)
        case .renewed(let mark) where mark.server == server.id:
            if let known, known.acceptedIn == server.session {
                replace(repository, by: known, on: server, mark, &state)
            } else if known == nil {
                record(mark, in: repository, &state)
            }
        case .current, .old, .renewed: break
        }
        return .none
    }

    /// The repository keeps its version, because nothing of it has changed for a client.
    private static func record(_ mark: RepositoryMark, in repository: Repository, _ state: inout PoolState) {
        var renewed: Repository = repository
        renewed.mark = mark
        state.storage.store(renewed, at: repository.changedAt)
        // The present storage is in use, so an operator has to decide again.
        withdrawAcceptance(of: repository, &state)
    }

    private static func flag(_ server: Server, of repository: Repository, writtenAt: PoolTime?, _ state: inout PoolState) {
        let known: OldCopy? = server.oldCopy(of: repository.place.identity)
        guard known == nil || known?.writtenAt != writtenAt else { return }
        let copy: OldCopy = OldCopy(repository: repository.place.identity, writtenAt: writtenAt, foundAt: state.poolTime)
        set(copy, of: repository, on: server, &state)
        let running: [VirtualMachineID] = Self.running(on: server, in: repository, state)
        setStrays(Set(repository.strayMachines + running), of: repository, &state)
        for machine in running.compactMap({ state.machines[$0] }) { WriteRecords.distrust(machine.requirements.diskPaths, &state) }
        let news: Message = .oldCopyFound(server: server.name, repository: repository.name, seconds: copy.age(at: state.poolTime))
        state.context.note(.repository, repository.name.text, .repositoryChanged, news)
    }

    /// Its strays stay: a guest keeps its files open in the copy, whatever is mounted at the path now.
    private static func clear(_ server: Server, of repository: Repository, _ state: inout PoolState) {
        set(nil, of: repository, on: server, &state)
        state.storage.store(repository, at: state.appliedIndex)
        state.context.note(
            .repository, repository.name.text, .repositoryChanged, .oldCopyGone(server: server.name, repository: repository.name))
        state.storage.assignWaitingJobs(state.surroundings, &state.context)
    }

    /// The accepted copy has a new mark, which all other storage lacks.
    private static func replace(
        _ repository: Repository, by copy: OldCopy, on server: Server, _ mark: RepositoryMark, _ state: inout PoolState
    ) {
        // A guest that runs on any other storage has memory that does not fit the accepted disks.
        let others: [Server] = state.activeServers.filter { other in
            other.isUp && other.oldCopy(of: repository.place.identity).map { $0.writtenAt == copy.writtenAt } != true
        }
        var replaced: Repository = repository
        replaced.mark = mark
        setStrays(Set(others.flatMap { running(on: $0, in: repository, state) }), of: replaced, &state)
        set(nil, of: repository, on: server, &state)
        let news: Message = .oldCopyAccepted(repository: repository.name, server: server.name, seconds: copy.age(at: state.poolTime))
        goBack(repository, on: server, news, &state)
        state.storage.assignWaitingJobs(state.surroundings, &state.context)
    }

    /// Each disk of the repository may have gone back in time.
    private static func goBack(_ repository: Repository, on server: Server, _ news: Message, _ state: inout PoolState) {
        state.context.note(.repository, repository.name.text, .repositoryChanged, news)
        WriteRecords.distrust(state.volumes.of(repository.id).compactMap { state.volumes[$0].map(state.path) }, &state)
        for writer in writers(to: repository, on: server, state).map(\.id) { GenerationIDs.renew(writer, &state) }
    }

    /// The machines with a writable disk in the repository, by number.
    private static func writers(to repository: Repository, on server: Server, _ state: PoolState) -> [VirtualMachine] {
        state.machines.stored.map(\.machine).filter { machine in
            state.repositories(of: machine.requirements.disks.filter(\.access.isWritten), on: server).contains(repository.id)
        }.sorted { $0.id < $1.id }
    }

    private static func running(on server: Server, in repository: Repository, _ state: PoolState) -> [VirtualMachineID] {
        state.machines(on: server.id).filter { state.isWriting($0, to: repository.id, on: server) }
    }

    // MARK: An operator's choice

    /// Lets the repository continue with the storage that a server sees. Without a name, all working servers must see the same.
    static func accept(_ reference: RepositoryReference, on named: MemberReference?, _ state: inout PoolState) throws(Refused)
        -> CommandResult
    {
        let repository: Repository = try state.storage.existing(reference)
        let server: Server = try chooseServer(named, for: repository, state)
        let known: OldCopy? = server.oldCopy(of: repository.place.identity)
        if known == nil, repository.strayMachines.contains(where: { state.machines[$0] != nil }) {
            try releaseStrays(of: repository, &state)
            return .none
        }
        for witness in state.activeServers where witness.isUp && witness.reaches(repository.place) {
            guard let name = running(on: witness, in: repository, state).compactMap({ state.machines[$0]?.name }).min() else { continue }
            guard known != nil else { throw Refused(.repositoryInUse, .noCopyToAccept(repository: repository.name, vm: name)) }
            throw Refused(.repositoryInUse, .newerStorageInUse(vm: name, repository: repository.name, server: witness.name))
        }
        try requireNoneSuspended(writers(to: repository, on: server, state), repository)
        guard var copy = known else {
            // Only the operator knows of a replica that is younger than the recorded mark.
            goBack(repository, on: server, .youngCopyAccepted(repository: repository.name), &state)
            return .none
        }
        withdrawAcceptance(of: repository, &state)
        copy.acceptedIn = server.session
        set(copy, of: repository, on: server, &state)
        state.storage.store(repository, at: state.appliedIndex)
        return .none
    }

    private static func chooseServer(_ named: MemberReference?, for repository: Repository, _ state: PoolState) throws(Refused) -> Server {
        let able: [Server] = state.activeServers.filter { $0.isUp && $0.hasMounted(repository.place) }
        if let named {
            let server: Server = try state.serverTable.activeServer(state.serverTable.number(of: named))
            guard able.contains(where: { $0.id == server.id }) else {
                throw Refused(.repositoryInUse, .serverLacksStorageToAccept(server: server.name, repository: repository.name))
            }
            return server
        }
        guard let first = able.first else { throw Refused(.repositoryInUse, .noStorageToAccept(repository: repository.name)) }
        let ages: Set<PoolTime??> = Set(able.map { $0.oldCopy(of: repository.place.identity).map(\.writtenAt) })
        guard ages.count == 1 else { throw Refused(.repositoryInUse, .copiesDiffer(repository: repository.name)) }
        return first
    }

    /// The strays that are off continue with the present storage.
    private static func releaseStrays(of repository: Repository, _ state: inout PoolState) throws(Refused) {
        let strays: [VirtualMachine] = repository.strayMachines.compactMap { state.machines[$0] }
        let stopped: [VirtualMachine] = strays.filter { $0.placement == nil }
        if stopped.isEmpty, let name = strays.map(\.name).min() {
            throw Refused(.repositoryInUse, .strayStillPlaced(vm: name, repository: repository.name))
        }
        try requireNoneSuspended(stopped, repository)
        setStrays(Set(strays.map(\.id)).subtracting(stopped.map(\.id)), of: repository, &state)
        for machine in stopped {
            state.context.note(machine, .machineChanged, .strayMachineReleased(vm: machine.name, repository: repository.name))
            GenerationIDs.renewWithEvent(machine.id, &state)
        }
    }

    /// The saved memory of a guest would not fit its older disks.
    private static func requireNoneSuspended(_ machines: [VirtualMachine], _ repository: Repository) throws(Refused) {
        guard let name = machines.filter({ $0.status == .suspended }).map(\.name).min() else { return }
        throw Refused(.repositoryInUse, .suspendedBeforeAcceptance(vm: name, repository: repository.name))
    }

    /// The mark would leave with the repository. After a new addition, the copy could then become the repository.
    static func approveRemoval(of reference: RepositoryReference, _ state: PoolState) throws(Refused) {
        let repository: Repository = try state.storage.existing(reference)
        guard let holder = state.servers(withOldCopyOf: repository).first else { return }
        let remedy: Message = .acceptOrMountRepository(repository: repository.name)
        throw Refused(.repositoryInUse, .oldCopyRefused(server: holder.name, repository: repository.name, remedy: remedy))
    }

    // MARK: Storing

    private static func withdrawAcceptance(of repository: Repository, _ state: inout PoolState) {
        for server in state.activeServers {
            guard var copy = server.oldCopy(of: repository.place.identity), copy.acceptedIn != nil else { continue }
            copy.acceptedIn = nil
            set(copy, of: repository, on: server, &state)
        }
    }

    /// Also drops the copies of repositories that have left the pool.
    private static func set(_ copy: OldCopy?, of repository: Repository, on server: Server, _ state: inout PoolState) {
        let others: Set<UniqueIdentifier> = Set(state.repositories.values.map(\.place.identity)).subtracting([repository.place.identity])
        let kept: [OldCopy] = server.oldCopies.filter { others.contains($0.repository) } + (copy.map { [$0] } ?? [])
        state.serverTable.store(kept.sorted { $0.repository < $1.repository }, of: server.id, at: state.appliedIndex)
    }

    private static func setStrays(_ strays: Set<VirtualMachineID>, of repository: Repository, _ state: inout PoolState) {
        var changed: Repository = repository
        changed.strayMachines = strays.filter { state.machines[$0] != nil }.sorted()
        state.storage.store(changed, at: state.appliedIndex)
        for id in strays.symmetricDifference(repository.strayMachines).sorted() where state.machines[id] != nil {
            state.machines.touch(id, at: state.appliedIndex)
        }
    }
}
