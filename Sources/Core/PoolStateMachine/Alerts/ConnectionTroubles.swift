import PoolModel

/// The connections that fail or have lost a path, and the locks of silent servers. A lost repository has its own alert.
struct ConnectionTroubles {
    private let state: PoolState
    private let lost: Set<RepositoryID>
    private let servers: [Server]

    init(_ roots: AlertRoots) {
        state = roots.state
        lost = roots.storage.repositories
        servers = roots.state.activeServers.filter { !$0.isWitness }
    }

    var findings: [AlertFinding] {
        state.storageUsers.filter { $0.source != nil }.flatMap { [connection(of: $0), lock(of: $0)].compactMap(\.self) }
    }

    private func connection(of user: StorageUser) -> AlertFinding? {
        // The name of a target can be too long for a subject.
        var digest = StateDigest()
        digest.add(user.location)
        let subject = "connection/\(digest.result)"
        if let id = user.repository, lost.contains(id) || state.repositories[id]?.job != nil { return .unchanged(subject) }
        let known = state.alerts.listed(subject)
        // The last report of a server that is down keeps it in the alert, but opens none.
        let reporters = servers.filter { $0.isUp || known?.mentions($0) == true }
        let failed = reporters.filter { $0.connectionReport(at: user.location)?.failure != nil }
        let weakened = reporters.filter { $0.connectionReport(at: user.location).map { $0.paths < $0.expectedPaths } == true }
        let hit = failed.isEmpty ? weakened : failed
        guard !hit.isEmpty else { return nil }
        let names = Message.naming(hit.map(\.name.text))
        var message: Message = .alertStoragePathsLost(repository: user.name, servers: names)
        var extent = hit.count
        if let failure = failed.first?.connectionReport(at: user.location)?.failure {
            message = .alertStorageNotConnected(
                backups: user.repository == nil, name: user.name, servers: names, cause: failure.causeOfAlert)
            // This is worse than any loss of paths.
            extent += PoolLimits.servers
        }
        let object = AlertObject(user.repository == nil ? .target : .repository, user.name)
        return AlertFinding(subject, .warning, message, extent: extent, object: object, hold: ServerTroubles.hold)
    }

    private func lock(of user: StorageUser) -> AlertFinding? {
        guard let id = user.repository, let lock = state.repositories[id]?.lock, let owner = state.servers[lock.server], !owner.isUp
        else { return nil }
        return AlertFinding(
            "repository/\(id)/lock", .warning, .alertStorageLockStuck(server: owner.name, repository: user.name),
            object: AlertObject(.repository, user.name), hold: ServerTroubles.hold)
    }
}

extension Server {
    func connectionReport(at location: String) -> ConnectionReport? { facts?.connections.reports.first { $0.location == location } }
}

extension ConnectionFailure {
    /// Users can read alerts. So the cause has neither the address nor the words of the client, which can name the address.
    var causeOfAlert: Message { ConnectionFailure(fault: fault, detail: fault == .clientMissing ? detail : "").message(address: nil) }
}
