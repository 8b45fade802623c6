import PoolModel

/// Whether and when the master will fence a silent server, as far as the state shows it. Only the words of an alert depend on it.
enum FenceForecast: Equatable {
    /// - Parameter isDelayed: whether `seconds` includes the longer wait for many servers.
    case expected(seconds: Int, isDelayed: Bool)
    /// The machines wait for an operator. `obstacle` is nil if the kind of the alert explains that.
    case notExpected(obstacle: Message?)

    // The master's own times are in modules that this one cannot import. AgentCoreTests holds these values against them.
    /// The master waits this much longer than a lease.
    static let marginSeconds: Int = 4
    /// The further wait after a fault that has hit many servers.
    static let delaySeconds: Int = 60
    /// Servers fail together if they fall silent within this time.
    private static let massWindow: Duration = .seconds(10)
    /// Longer than each forecast lasts.
    private static let lossMemory: Duration = .seconds(300)

    init(for server: Server, _ state: PoolState, at time: PoolTime) {
        guard let terms: LeaseTerms = state.leaseTerms, server.lease.fence == nil, !state.protectedMachines(on: server.id).isEmpty else {
            self = .notExpected(obstacle: state.protection.obstacleToRestart(from: server))
            return
        }
        let needsBeat: Bool = terms.slots != nil && (server.lease.renewal == .unknown || server.lease.renewal == .otherStorage)
        if let obstacle: Message = needsBeat ? state.protection.obstacleToRestart(from: server) : state.protection.obstacleToFencing {
            self = .notExpected(obstacle: obstacle)
            return
        }
        let usual: Int = terms.leaseMilliseconds / 1_000 + Self.marginSeconds
        let losses: [PoolEvent] = state.events(of: .serverLost, within: Self.lossMemory, before: time)
        // The master can have a reason that it does not report, such as a doubt about its slots. The promise must not stand for ever.
        if let since: PoolTime = Self.silence(of: server, state), time > since + .seconds(usual + 2 * Self.delaySeconds) {
            self = .notExpected(obstacle: .alertRestartOverdue)
            return
        }
        let isDelayed: Bool = Self.countLost(with: server, in: losses) * 3 > state.activeServers.count
        self = .expected(seconds: usual + (isDelayed ? Self.delaySeconds : 0), isDelayed: isDelayed)
    }

    /// The last time at which the server was lost or its lease changed, or else the beginning of its alert. Nil while it has no alert.
    private static func silence(of server: Server, _ state: PoolState) -> PoolTime? {
        guard let since: PoolTime = state.alerts.listed("server/\(server.id)")?.since else { return nil }
        let changes: [PoolEvent] = [PoolEventKind.serverLease, .serverLost].flatMap { kind in state.events.newest(of: kind) { $0 >= since }
        }
        return changes.filter { $0.object == server.name.text }.map(\.time).max() ?? since
    }

    private static func countLost(with server: Server, in losses: [PoolEvent]) -> Int {
        guard let own: PoolTime = losses.first(where: { $0.object == server.name.text })?.time else { return 0 }
        return Set(losses.filter { $0.time + massWindow >= own && own + massWindow >= $0.time }.map(\.object)).count
    }
}
