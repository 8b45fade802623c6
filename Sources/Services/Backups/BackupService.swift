import AgentCore
package import AgentPorts
package import Logging
package import PoolModel
import PoolStateMachine
import ServerEnvironment

/// The backups of one agent: it carries out jobs, lists the targets, and as the master proposes all that is due.
///
/// It reads copies of the state and proposes commands, as a client does. Nothing of it runs on the agent's event loop.
package actor BackupService: BackupPort {
    package nonisolated let store: any BackupStorePort

    private let server: ServerID
    private let captures: any CapturePort
    private let volumes: any VolumePort
    private let writes: any WriteRecordPort
    private let clock: any ClockPort
    private let log: Logger
    private let threads = CallThreads(name: "ovm.backups", most: 8, mostWaiting: 8)
    private let catalog: BackupCatalog
    private let zones = TimeZones()
    /// The agent's loop has this service as a port, so the service gets the loop later.
    private var pool: (any PoolGateway)?
    private var unknownZones: Set<String> = []

    package init(
        on server: ServerID, store: any BackupStorePort, captures: any CapturePort, volumes: any VolumePort,
        writes: any WriteRecordPort, clock: any ClockPort, log: Logger
    ) {
        self.server = server
        self.store = store
        self.captures = captures
        self.volumes = volumes
        self.writes = writes
        self.clock = clock
        self.log = log
        catalog = BackupCatalog(store: store, clock: clock)
    }

    /// Call this before the agent runs.
    package func connect(to pool: any PoolGateway) { self.pool = pool }

    /// Works until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.catalog.run { _ = await self.commit($0, about: $1) } }
            group.addTask { await self.expireFiles() }
            var worked = Duration.zero
            while true {
                // A large pool needs longer for a look at all machines, and gets longer pauses.
                guard await rest(for: min(max(.milliseconds(500), worked * 4), .seconds(5))) else { return }
                worked = await ContinuousClock().measure { await proposeDue() }
            }
        }
    }

    /// Without a target, only a change of the state can bring work.
    private func rest(for pause: Duration) async -> Bool {
        guard let pool else { return await Cadence.wait(pause) }
        let read: GatewayRead<LogIndex?> = await pool.read(.stale) { state, _ in state.backups.targets.isEmpty ? state.appliedIndex : nil }
        guard case .value(let idleAt, _) = read else { return await Cadence.wait(pause) }
        return await Cadence.wait(pause, idleAt: idleAt, in: pool)
    }

    private func read() async -> (state: PoolState, context: AnswerContext)? {
        guard case .value(let state, let context)? = await pool?.read(.stale, { state, _ in state }) else { return nil }
        return (state, context)
    }

    /// An election must not cost a backup that has taken hours, so this asks up to 20 times.
    private func newestJob(_ id: TaskID?) async -> BackupJob? {
        guard let id else { return nil }
        for _ in 0..<20 {
            let answer = await pool?.read(.linearizable, { state, _ in state })
            if case .value(let state, _)? = answer { return state.backups.job(id) }
            do { try await Task.sleep(for: .seconds(1)) } catch { return nil }
        }
        return nil
    }

    private func expireFiles() async {
        while true {
            do { try await Task.sleep(for: .seconds(60)) } catch { return }
            guard let (state, context) = await read(), context.mastership.isMaster, !context.isStopping else { continue }
            guard let time: PoolTime = clock.provenTime() else { continue }
            for command in FileExpiry(state, at: time).commands {
                _ = await pool?.write(command, principal: .master(server), reason: "", idempotency: nil, expected: nil)
            }
        }
    }

    private func proposeDue() async {
        guard let (state, context) = await read(), context.mastership.isMaster, !context.isStopping, !state.backups.targets.isEmpty else {
            return
        }
        let time = clock.now().wall
        var offsets: [String: Int] = [:]
        for zone in Set(state.backups.plans.values.map(\.definition.schedule.timeZone)) {
            offsets[zone] = await zones.offset(of: zone, at: time)
            if offsets[zone] == nil, unknownZones.insert(zone).inserted {
                log.error("This server does not know the time zone \(zone), so its backup plans do not run. Install the package tzdata.")
            }
        }
        let agenda = BackupAgenda(state, at: time)
        let runs = agenda.runs(offsets: offsets)
        for command in runs.isEmpty ? agenda.jobs() : runs {
            let written = await pool?.write(.backup(command), principal: .master(server), reason: "", idempotency: nil, expected: nil)
            guard case .outcome? = written?.answer else { return }
        }
    }

    // MARK: The port

    package nonisolated func perform(_ sealed: BackupOperation, progress: @escaping @Sendable (Int) -> Void) async
        -> StorageOperationResult
    {
        guard let state = await read()?.state, let secrets = await pool?.secrets else { return .cancelled }
        guard let target = secrets.opened(sealed.target) else { return .failed(cause: .secretsCannotBeOpened) }
        let operation: BackupOperation = sealed.with(target)
        let keeper = TargetKeeper(operation: operation, store: store) { await self.commit($0, about: operation.target.name) }
        return await BackupWorker(
            operation: operation, state: state, secrets: secrets, server: server, store: store, captures: captures, volumes: volumes,
            clock: clock,
            threads: threads, progress: progress, keeper: keeper, writes: writes, newestState: { await self.read()?.state },
            newestJob: { await self.newestJob(operation.job) }
        ).perform()
    }

    package func commit(_ report: TargetReport, about target: BackupName) async -> BackupTarget? {
        let isKnown: Bool = await read()?.state.provesBackups == true
        let command = PoolCommand.backup(.report(isKnown ? report : report.inFormat1, target: target))
        let written = await pool?.write(command, principal: .server(server), reason: "", idempotency: nil, expected: nil)
        guard case .outcome(.done, _)? = written?.answer,
            case .value(let state, _)? = await pool?.read(.linearizable, { state, _ in state })
        else { return nil }
        return opened(state.backups.targets[target])
    }

    private func opened(_ target: BackupTarget?) -> BackupTarget? { target.flatMap { pool?.secrets.opened($0) } }

    package func access(to target: BackupName) async -> BackupAccess? { opened(await read()?.state.backups.targets[target])?.access }

    package func listings() async -> [BackupListing] {
        let stored: [BackupTarget] = await read()?.state.backups.targetsInOrder ?? []
        return await catalog.listings(of: stored.compactMap { opened($0) })
    }

    package func minutesAheadOfUTC(in zone: String) async -> Int? { await zones.offset(of: zone, at: clock.now().wall) }

    package nonisolated var localZone: String { TimeZones.local }
}
