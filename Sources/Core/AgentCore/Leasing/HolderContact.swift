import Leases
import PoolModel
import PoolStateMachine

/// The agent's side of the talk with its lease holder. The agent sends nothing before the holder's first status.
struct HolderContact: Sendable {
    /// A holder that is silent for this time counts as missing. The same time passes before the pool hears of lost slots. So a restart of
    /// the holder or a change of the terms does not switch a protection off.
    static let patience: Duration = .seconds(5)

    private var status: HolderStatus?
    private var heardAt: MonotonicInstant
    private var sawSlotsAt: MonotonicInstant
    /// The last time at which the holder was not frozen, or no master could have thawed it.
    var freezeExplainedAt: MonotonicInstant
    private let firstNumber: UInt64
    private var nextNumber: UInt64
    /// The last configuration, and the time at which it was sent.
    private var told: (configuration: HolderConfiguration, at: MonotonicInstant)?
    /// The holder knows all protected domains if it follows a configuration of at least this index.
    private var leastIndex = LogIndex.zero
    private var insisted: (kind: HolderCommand.Kind, at: MonotonicInstant)?

    /// - Parameter seed: random, so that a status for an earlier run of this agent passes no check.
    init(seed: UInt64, at now: MonotonicInstant) {
        firstNumber = seed >> 2 + 1
        nextNumber = firstNumber
        heardAt = now
        sawSlotsAt = now
        freezeExplainedAt = now
    }

    var wasHeard: Bool { status != nil }

    func isMissing(at now: MonotonicInstant) -> Bool { now - heardAt >= Self.patience }

    /// The newest status. Nil if the holder is missing, or has not reported yet.
    func status(at now: MonotonicInstant) -> HolderStatus? { isMissing(at: now) ? nil : status }

    /// Takes a status.
    ///
    /// - Returns: whether the listings so far may show pauses of the holder.
    mutating func heard(_ new: HolderStatus, at now: MonotonicInstant) -> Bool {
        defer {
            status = new
            heardAt = now
        }
        if new.seesSlots { sawSlotsAt = now }
        if !new.isFrozen { freezeExplainedAt = now }
        guard let former = status else { return true }
        return new.isFrozen || former.isFrozen || new.freezeCount != former.freezeCount
    }

    // MARK: Commands

    mutating func tell(_ kind: HolderCommand.Kind, _ effects: inout [AgentEffect]) {
        guard status != nil else { return }
        effects.append(.tellHolder(HolderCommand(number: nextNumber, kind)))
        nextNumber += 1
    }

    /// Sends a command that may get lost, at most twice a second.
    mutating func insist(on kind: HolderCommand.Kind, at now: MonotonicInstant, _ effects: inout [AgentEffect]) {
        if let insisted, insisted.kind == kind, now - insisted.at < LeaseTiming.interval / 2 { return }
        insisted = (kind, now)
        tell(kind, &effects)
    }

    /// Sends the configuration if more than its indices has changed, and otherwise once a second.
    ///
    /// - Parameter awaited: an index for whose confirmation a lock waits.
    mutating func configure(_ new: HolderConfiguration, awaited: LogIndex? = nil, at now: MonotonicInstant, _ effects: inout [AgentEffect])
    {
        var former = told?.configuration
        former?.asOf = new.asOf
        former?.logIndex = new.logIndex
        if former != new {
            leastIndex = new.asOf
        } else if let told, told.configuration.asOf >= awaited ?? .zero, now - told.at < LeaseTiming.interval {
            return
        }
        told = (new, now)
        tell(.configure(new), &effects)
    }

    // MARK: Queries

    /// The status, if the holder follows this run's configuration.
    private func followed(at now: MonotonicInstant) -> HolderStatus? {
        guard let status = status(at: now), let told, status.session == told.configuration.session, status.asOf >= leastIndex else {
            return nil
        }
        return status
    }

    /// Whether the holder had a lease at its last status, and would stop all that this agent has told it of.
    func mayRun(at now: MonotonicInstant) -> Bool { followed(at: now)?.mayRun ?? false }

    func checks(at now: MonotonicInstant) -> RunGate.Checks {
        guard let status = followed(at: now), status.mayRun, (firstNumber..<nextNumber).contains(status.command) else {
            return RunGate.Checks(next: nextNumber)
        }
        return RunGate.Checks(next: nextNumber, passed: status.command)
    }

    /// The report for the pool. Nil while it is too early to tell.
    func report(of server: Server, at now: MonotonicInstant) -> HolderReport? {
        guard !isMissing(at: now) else { return HolderReport() }
        guard let status, status.session == server.session, !status.isReleased else { return nil }
        // A new master thaws at once. Only a freeze that lasts is worth a change of each machine.
        if status.isFrozen, now - freezeExplainedAt < LeaseTiming.interval * 3 { return nil }
        let seesSlots = status.seesSlots || server.lease.holder.seesSlots && now - sawSlotsAt < Self.patience
        return HolderReport(
            state: status.hasWatchdog ? .ready : .noWatchdog, seesSlots: seesSlots, asOf: status.asOf, isFrozen: status.isFrozen,
            freezeCount: status.freezeCount)
    }
}

extension HolderConfiguration {
    /// - Parameters:
    ///   - facts: this server's newest facts.
    ///   - isWorking: whether a storage operation runs here.
    ///   - logIndex: an index that the log on the disk has reached.
    init(
        for server: Server, _ identity: AgentIdentity, _ state: PoolState, facts: ServerFacts?, domains: [DomainReport], isWorking: Bool,
        logIndex: LogIndex
    ) {
        let terms = state.leaseTerms
        let machines = state.machines(on: server.id).compactMap { state.machines[$0] }
        let exempt = machines.filter { $0.placement?.protection == .off }.map(\.uuid)
        // A domain of the pool has no owner while it is being built, but it has the UUID of its machine.
        let foreign = domains.filter { $0.ownership?.pool != identity.pool && state.machine(withUUID: $0.uuid) == nil }.map(\.uuid)
        let fence = server.fence(in: identity.boot)
        let isWanted = !state.storageJobs(on: server.id).isEmpty || !state.backups.jobs(on: server.id).isEmpty
        let hasLock = state.guardedLock(of: server.id) != nil
        let hasJobs = hasLock || state.guardsStorageJobs(on: server) && (isWorking || isWanted)
        self.init(
            owner: SlotOwner(pool: identity.pool, generation: identity.generation, server: server.id), asOf: state.appliedIndex,
            session: server.session, terms: terms, slot: terms?.slots?.isSeen(in: facts) == true ? server.lease.slot : nil,
            needsLease: hasLock || exempt.count < machines.count || fence?.isLeft(among: domains, of: identity.pool) == true,
            unprotected: exempt + foreign, hasStorageJobs: hasJobs, fenced: fence?.session, logIndex: logIndex)
    }
}

extension PoolState {
    /// Whether the storage jobs of a server need its lease. FENCED gives them to other servers only together with a protected machine.
    func guardsStorageJobs(on server: Server) -> Bool {
        leaseTerms != nil && machines(on: server.id).contains { machines[$0]?.placement?.protection != .off }
    }
}

extension Server {
    /// The record of FENCED, if it concerns this boot. A reboot has removed the domains of other boots.
    func fence(in boot: UniqueIdentifier) -> ServerFence? { lease.fence.flatMap { $0.boot == boot ? $0 : nil } }
}

extension ServerFence {
    /// Whether a domain of an ended placement still exists.
    func isLeft(among domains: [DomainReport], of pool: PoolID) -> Bool {
        domains.compactMap(\.ownership).contains { $0.pool == pool && ended.contains(EndedPlacement(machine: $0.machine, epoch: $0.epoch)) }
    }
}
