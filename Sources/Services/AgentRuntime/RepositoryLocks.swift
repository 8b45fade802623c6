import AgentCore
package import AgentPorts
import PoolMessages
package import PoolModel
import PoolStateMachine

/// Takes and releases this server's locks of repositories, through the pool's log.
package actor RepositoryLocks: RepositoryLockPort {
    private static let timeout = Duration.seconds(60)
    private static let pause = Duration.milliseconds(20)
    private static let retryPause = Duration.milliseconds(200)

    /// A repository's lock in the state that this server has applied.
    private struct Sight: Sendable {
        let repository: RepositoryID
        let lock: RepositoryLock?
        let step: LockStep
        /// Set while another server has the lock.
        let obstacle: Message?
    }

    private let server: ServerID
    private var pool: (any PoolGateway)?

    package init(server: ServerID) { self.server = server }

    package func connect(to pool: any PoolGateway) { self.pool = pool }

    package func acquire(_ location: String) async throws(VolumeError) {
        let deadline = ContinuousClock.now + Self.timeout
        var obstacle: Message?
        var grantedAt: LogIndex?
        while ContinuousClock.now < deadline, !Task.isCancelled {
            var pause = Self.pause
            if let sight = await look(at: location, grantedAt: grantedAt) {
                obstacle = sight.obstacle
                switch sight.step {
                case .write: return
                case .wait: break
                case .ask(let request):
                    grantedAt = await send(request, about: sight.repository)
                    if grantedAt != nil { continue }
                    pause = Self.retryPause
                }
            }
            do { try await Task.sleep(for: pause) } catch { break }
        }
        throw VolumeError(.interrupted, (obstacle ?? Message.repositoryLockUnconfirmed).words)
    }

    package func release(_ location: String) async {
        guard let sight = await look(at: location), let lock = sight.lock, lock.server == server else { return }
        _ = await send(.unlock(server, takenAt: lock.takenAt), about: sight.repository)
    }

    package func held() async -> [String] {
        guard let pool else { return [] }
        let read = await pool.read(.stale) { [server] state, _ -> [String] in
            state.repositories.values.filter { $0.lock?.server == server }.map(\.place.location).sorted()
        }
        guard case .value(let locations, _) = read else { return [] }
        return locations
    }

    private func look(at location: String, grantedAt: LogIndex? = nil) async -> Sight? {
        guard let pool else { return nil }
        let read = await pool.read(.stale) { [server] state, _ -> Sight? in
            guard let repository = state.repositories.values.first(where: { $0.place.location == location }) else { return nil }
            var obstacle: Message?
            if let owner = repository.lock?.server, owner != server {
                obstacle = Message.repositoryLockHeld(server: state.servers[owner]?.name, repository: repository.name)
            }
            let step = LockStep.next(for: server, on: repository.id, grantedAt: grantedAt, in: state)
            return Sight(repository: repository.id, lock: repository.lock, step: step, obstacle: obstacle)
        }
        guard case .value(let sight, _) = read else { return nil }
        return sight
    }

    /// - Returns: an index at which the request is carried out. Nil if it was refused, or if its outcome is unknown.
    private func send(_ request: RepositoryRequest, about repository: RepositoryID) async -> LogIndex? {
        guard let pool else { return nil }
        let command = PoolCommand.repository(.numbered(repository), request)
        let written = await pool.write(command, principal: .server(server), reason: "", idempotency: nil, expected: nil)
        guard case .outcome(.done, let index) = written.answer else { return nil }
        return index
    }
}
