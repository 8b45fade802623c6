package import Placement
package import PoolModel

/// The pool's state as one reader may see it.
///
/// Everything that answers a reader gets a view instead of the state. Other modules cannot reach the state behind it, so no answer can
/// forget the filter. Each member returns only objects that the reader sees, and no names of others. A view of everything has the cost of
/// the state itself.
package struct PoolView: Sendable {
    let state: PoolState
    package let visibility: Visibility
    /// The objects have their secrets in sealed form. Code that shows or uses one must open it.
    package let secrets: any SecretOpener

    package init(_ state: PoolState, seenBy visibility: Visibility, secrets: any SecretOpener = NoSecretKey()) {
        self.secrets = secrets
        self.state = state
        self.visibility = visibility
    }

    /// Whether the reader sees the whole pool.
    package var isComplete: Bool { visibility == .everything }

    // MARK: The pool

    package var pool: PoolSummary? { state.pool }
    package var formatVersion: Int { state.formatVersion }
    package var poolTime: PoolTime { state.poolTime }
    package var appliedIndex: LogIndex { state.appliedIndex }
    /// Whether the log up to `appliedIndex` alone decides the content. Without a master, a server adds its own observations.
    package var showsOnlyLog: Bool { state.serverTable.hasMaster }
    package var membersChangedAt: LogIndex { state.membersChangedAt }
    package var overcommitRatio: Int { state.settings.overcommitRatio }
    package var settings: PoolSettings { state.settings }

    /// The certificate of the pool's authority as PEM text. Nil for the founding authority, which only the servers' files have.
    package var authorityCertificate: [UInt8]? { state.authority.current?.certificate }
    /// The organisation's certificate for the query port, without its private key.
    package var webCertificate: WebCertificate? {
        state.authority.web.map { WebCertificate(chain: $0.chain, privateKey: [], names: $0.names, expiresAt: $0.expiresAt) }
    }
    package var hasSecretKey: Bool { state.secretKeys.createdAt != nil }
    package var hidesSecretsFromWitnesses: Bool { state.hidesSecretsFromWitnesses }
    package var isAuthorityBeingReplaced: Bool { state.authority.wantedSince != nil }

    // MARK: Servers

    /// The servers that were not removed, by number. All readers see them, because a machine's placement cannot be understood without them.
    package var activeServers: [Server] { isComplete ? state.activeServers : state.activeServers.map(shown) }

    /// The server with this number. It may have been removed.
    package func server(_ id: ServerID) -> Server? { state.servers[id].map(shown) }
    /// Each answer has the master's name, so this copies no more than the name.
    package func nameOfServer(_ id: ServerID) -> ServerName? { state.servers[id]?.name }
    package func server(named name: ServerName) -> Server? { state.server(named: name).map(shown) }
    package func member(_ reference: MemberReference) -> Server? { state.member(reference).map(shown) }

    /// Hides the foreign domains and networks of a server. Its obstacle can name a domain too.
    private func shown(_ server: Server) -> Server {
        guard !isComplete else { return server }
        var shown = server
        shown.facts = server.facts.map(withoutForeignNetworks)
        shown.unmanagedDomains = server.unmanagedDomains.filter { machine($0.machine) != nil }
        shown.death = server.death.map { DeathDeclaration(boot: $0.boot, ended: []) }
        shown.lease.fence = server.lease.fence.map { ServerFence(boot: $0.boot, session: $0.session, cause: $0.cause, ended: []) }
        if server.blockedReason != nil {
            shown.blockedReason = .blockedReasonHidden(server: server.name)
        }
        return shown
    }

    /// The resources reserved on a server. `memory` includes Xen's own memory for the machines. The number of machines counts only those
    /// that the reader sees.
    package func reservations(on server: ServerID) -> ServerReservations {
        var reserved = state.reservations(on: server)
        reserved.memory = state.usedMemory(on: server)
        reserved.overhead = .zero
        if !isComplete { reserved.machines = machines(on: server).count }
        return reserved
    }

    /// The memory reserved on a server beyond what it has for virtual machines.
    package func overcommittedMemory(on server: ServerID) -> Mebibytes { state.overcommittedMemory(on: server) }
}
