package import PoolModel

extension Server {
    /// Whether the pool has contact with the agent, so that the server's facts are current.
    var isUp: Bool { isSessionOpen && isReachable && !isRemoved && !mustJoinAgain }

    /// Whether the repository is there and answers, by the server's last report.
    func reaches(_ place: RepositoryPlace) -> Bool { sees(place.identity) && !waits(for: place) }

    /// Like `reaches`, but an old copy counts too.
    func hasMounted(_ place: RepositoryPlace) -> Bool { sighting(of: place.identity) != nil && !waits(for: place) }
}

extension PoolState {
    /// Whether no working server reaches the repository. While no server works, their last reports count.
    func isUnreachable(_ repository: Repository) -> Bool {
        guard repository.job == nil, !servers.values.contains(where: { $0.isUp && $0.reaches(repository.place) }) else { return false }
        return servers.values.contains(where: \.isUp) || servers(seeing: repository).isEmpty
    }

    /// A quick test that spares the look at each disk of the server's machines.
    func reachesEverything(_ server: Server) -> Bool {
        server.facts?.repositories.count == repositories.count && server.facts?.failedChecks.repositories.isEmpty == true
    }

    /// The volumes of a machine that its server does not reach. For a machine that waits for its start: those that no server reaches.
    ///
    /// - Parameter unreachable: the repositories that no server reaches, if the caller knows them.
    func unreachedDisks(of machine: VirtualMachine, unreachable: Set<RepositoryID>? = nil) -> [(repository: RepositoryID, isWritten: Bool)]
    {
        guard !repositories.isEmpty else { return [] }
        let server = machine.placement.flatMap { servers[$0.server] }
        guard server?.isUp ?? machine.waitsForStart else { return [] }
        if let server, reachesEverything(server) { return [] }
        return machine.requirements.disks.compactMap { disk in
            guard let volume = volumes.at(disk.path), let repository = repositories[volume.repository] else { return nil }
            let isReached = server?.hasMounted(repository.place) ?? !(unreachable?.contains(repository.id) ?? isUnreachable(repository))
            return isReached ? nil : (repository: repository.id, isWritten: disk.access.isWritten)
        }
    }
}

extension PoolView {
    /// Whether no working server reaches the repository.
    package func isUnreachable(_ repository: Repository) -> Bool { state.isUnreachable(repository) }

    /// The number of visible machines that have the status Running, but wait for a lost repository.
    package func countWaitingForDisks() -> Int {
        let candidates = state.activeServers.filter { !state.reachesEverything($0) }.flatMap { state.machines(on: $0.id) }
        return candidates.compactMap(storedMachine).count { $0.status == .running && !awaitedRepositories(of: $0.machine).isEmpty }
    }

    /// The lost repositories for which a machine waits. A CD does not count: the guest works without it.
    package func awaitedRepositories(of machine: VirtualMachine) -> [RepositoryID] {
        state.unreachedDisks(of: machine).filter(\.isWritten).map(\.repository)
    }
}
