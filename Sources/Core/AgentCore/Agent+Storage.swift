package import PoolModel
import PoolStateMachine

// The pool's storage: the jobs of this server, and the repositories that it may see.
extension Agent {
    /// Begins and cancels storage operations, as the log wants.
    ///
    /// - Returns: the results that the log lacks.
    mutating func storageReports(_ effects: inout [AgentEffect]) -> [MissingReport] {
        let server = state.servers[identity.server]
        let isOpen = session.number != nil && server?.session == session.number && server?.isSessionOpen == true
        let pass = StorageReconciler.Pass(
            server: identity.server, session: isOpen && !session.isReleasing ? session.number : nil, isStopping: stopping != nil,
            mayBegin: server.map(state.guardsStorageJobs) != true || leases.holder.mayRun(at: now.monotonic),
            places: settings.storageOperations, now: now.monotonic)
        return storage.reconcile(state, pass, &effects)
    }

    /// Gives the runtime the repositories of the pool, if the list has changed.
    mutating func refreshRepositories(_ effects: inout [AgentEffect]) {
        guard duties.isRepositoryListDue else { return }
        duties.isRepositoryListDue = false
        let places = state.repositoryPlaces
        guard places != repositories else { return }
        repositories = places
        effects.append(.repositoriesChanged(places))
    }
}

extension PoolState {
    /// The places of the repositories that are ready, by the numbers of the repositories.
    var repositoryPlaces: [RepositoryPlace] { repositories.values.filter { $0.job == nil }.sorted { $0.id < $1.id }.map(\.place) }
}

extension StoredPool {
    /// The repositories that the stored log names. The first facts of a run say which of them the server sees.
    package var repositoryPlaces: [RepositoryPlace] { preview.repositoryPlaces }
}
