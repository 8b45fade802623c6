import PoolModel
import PoolStateMachine

/// Frees the protected machines of a server that alone has lost their repository. It ends no other machine.
struct StorageLoss: Sendable {
    /// The time without the repository after which the master acts.
    private static let patience: Duration = .seconds(60)
    /// The further time for which machines that cannot leave hold up the order. The repository may return meanwhile.
    private static let grace: Duration = .seconds(120)
    /// A forced stop that takes longer waits for the storage.
    private static let stopTimeout: Duration = .seconds(30)
    /// The time after which a migration is tried again.
    private static let migrationRetry: Duration = .seconds(300)
    private static let migrationsAtOnce = 2

    private let since: MonotonicInstant
    /// The machine that was stopped last.
    private var leaving: (machine: VirtualMachineID, since: MonotonicInstant)?
    private var migratedAt: [VirtualMachineID: MonotonicInstant] = [:]

    init(since: MonotonicInstant) { self.since = since }

    mutating func rescue(_ server: Server, from lost: [RepositoryPlace], _ state: PoolState, at now: MonotonicInstant) -> [PoolCommand] {
        // No domain ends while Domain-0 holds one of its writes. Only a reset frees its machine then.
        var hangs = lost.contains(where: server.waits)
        guard now - since >= Self.patience else { return [] }
        if !hangs, let leaving, let machine = state.machines[leaving.machine] {
            // One machine leaves at a time, so that the next one does not count on the same room.
            let isStopping = machine.placement?.order?.thenAwaited != nil
            if isStopping || machine.waitsForStart, now - leaving.since < Self.stopTimeout { return [] }
            hangs = isStopping
        }
        let stranded = state.machinesToRescue(on: server, from: lost)
        guard let first = stranded.first else { return [] }
        guard !hangs else { return fence(server, for: stranded, from: lost, state, at: now) }
        leaving = (first, now)
        return [.stopMachine(first, force: true)]
    }

    /// Migrates all other machines away, and then orders the server to give up. A machine that cannot leave prevents that, unless
    /// it must give way.
    private mutating func fence(
        _ server: Server, for stranded: [VirtualMachineID], from lost: [RepositoryPlace], _ state: PoolState, at now: MonotonicInstant
    ) -> [PoolCommand] {
        let others = state.machines(on: server.id).filter { !stranded.contains($0) }.compactMap { state.machines[$0] }
        let isLastCall: Bool = now - since >= Self.patience + Self.grace && others.allSatisfy { state.givesWay($0, to: stranded, on: lost) }
        if !isLastCall { migratedAt = migratedAt.filter { now - $0.value < Self.migrationRetry } }
        // The migration of a machine whose disks hang may never end.
        let awaited: [VirtualMachine] = others.filter { !isLastCall || !lost.contains(where: $0.writes) }
        let underWay: Int = awaited.count { $0.migration != nil }
        let untried: [VirtualMachineID] = awaited.filter { $0.status == .running && migratedAt[$0.id] == nil }.map(\.id)
        // A user chooses the speed of his migration.
        let isOverdue: Bool = now - since >= Self.patience + Self.grace * 2
        if others.isEmpty || isLastCall && (isOverdue || underWay == 0 && untried.isEmpty) {
            return [.lease(server: server.id, session: server.session, .ordered(.storageLost))]
        }
        let next: ArraySlice<VirtualMachineID> = untried.prefix(max(0, Self.migrationsAtOnce - underWay))
        for machine in next { migratedAt[machine] = now }
        return next.map { .migrateMachine($0, MigrationRequest()) }
    }
}
