package import PoolModel

/// All that one server needs from the state to look after the mark of one repository.
package struct MarkSituation: Hashable, Sendable {
    package let repository: Repository
    package let server: ServerID
    /// Nil until this run of the agent has its session. The state may have the machines of a former boot until then.
    package let session: SessionNumber?
    package let index: LogIndex
    package let oldCopy: OldCopy?
    /// Whether the server has storage with the identity of the repository, and that storage answers.
    package let isMounted: Bool
    /// Whether a guest of this server writes to the repository.
    package let isInUse: Bool
    /// The sessions of the working servers that have such storage.
    package let company: [ServerID: SessionNumber]

    package var isAccepted: Bool { session != nil && oldCopy?.acceptedIn == session }
}

extension PoolState {
    /// The situation of each repository that has marks, by number.
    ///
    /// - Parameter run: the identifier of the agent's run.
    package func markSituations(on id: ServerID, in run: UniqueIdentifier) -> [MarkSituation] {
        guard context.decides(by: .repositoriesHaveMarks), let server = servers[id] else { return [] }
        let marked: [Repository] = repositories.values.filter { needsMark($0, on: server) }.sorted { $0.id < $1.id }
        guard !marked.isEmpty else { return [] }
        let session: SessionNumber? = server.isSessionOpen && server.run == run ? server.session : nil
        let written: Set<RepositoryID> = session == nil ? [] : repositoriesWritten(on: server)
        return marked.map { repository in
            let others: [Server] = servers.values.filter { $0.isUp && $0.hasMounted(repository.place) }
            return MarkSituation(
                repository: repository, server: id, session: session, index: appliedIndex,
                oldCopy: server.oldCopy(of: repository.place.identity), isMounted: server.hasMounted(repository.place),
                isInUse: written.contains(repository.id), company: Dictionary(uniqueKeysWithValues: others.map { ($0.id, $0.session) }))
        }
    }

    private func needsMark(_ repository: Repository, on server: Server) -> Bool {
        guard repository.job == nil, repository.takesDisks, repository.place.kind.isShareable else { return false }
        if repository.mark != nil || repository.source != nil { return true }
        let roots: [StorageRoot] = server.facts?.storageRoots ?? []
        let isOnNetwork: Bool = roots.contains { $0.isShared && StoragePath.isAt(repository.place.location, orBelow: $0.path) }
        return isOnNetwork || servers.values.count { !$0.isRemoved && $0.sighting(of: repository.place.identity) != nil } > 1
    }

    /// The other working servers whose guests write to the present storage of a repository, by number. Each renews its mark there.
    package func witnesses(of repository: Repository, besides id: ServerID) -> [Server] {
        activeServers.filter { server in
            guard server.id != id, server.isUp, server.reaches(repository.place),
                server.facts?.failedChecks.repositories.contains(repository.place.identity) == false
            else { return false }
            return machines(on: server.id).contains { isWriting($0, to: repository.id, on: server) }
        }
    }

    /// The repositories in which a server finds these disks.
    package func repositories(of disks: [MachineDisk], on server: Server) -> Set<RepositoryID> {
        var found: Set<RepositoryID> = []
        for disk in disks {
            if let volume = volumes.at(disk.path) {
                found.insert(volume.repository)
                continue
            }
            for repository in repositories.values where repository.place.encloses(disk.path) {
                if server.sighting(of: repository.place.identity) != nil { found.insert(repository.id) }
            }
        }
        return found
    }

    func isWriting(_ id: VirtualMachineID, to repository: RepositoryID, on server: Server) -> Bool {
        repositoriesWritten(by: id, on: server).contains(repository)
    }

    private func repositoriesWritten(on server: Server) -> Set<RepositoryID> {
        machines(on: server.id).reduce(into: []) { $0.formUnion(repositoriesWritten(by: $1, on: server)) }
    }

    private func repositoriesWritten(by id: VirtualMachineID, on server: Server) -> Set<RepositoryID> {
        guard let machine = machines.stored(id)?.machine, machine.placement?.isStarted == true else { return [] }
        return repositories(of: machine.openDisks.filter(\.access.isWritten), on: server)
    }
}
