package import PoolModel

/// The next step of a server that wants the lock of a repository.
package enum LockStep: Sendable {
    case ask(RepositoryRequest)
    case wait
    case write

    /// An older lock of this server does not count: its release may still be on the way.
    ///
    /// - Parameter grantedAt: an index at which the request of this attempt was carried out.
    package static func next(for server: ServerID, on repository: RepositoryID, grantedAt: LogIndex?, in state: PoolState) -> LockStep {
        guard let own = state.servers[server], state.appliedIndex >= grantedAt ?? .zero else { return .wait }
        if let lock = state.repositories[repository]?.lock {
            guard lock.server == server else { return .wait }
            if grantedAt != nil { return state.isUsable(lock) ? .write : .wait }
        }
        return .ask(.lock(server, own.session))
    }
}
