import MachineLifecycle
package import PoolModel

/// The next thing that a maintenance job does.
package enum JobAction: Hashable, Sendable {
    /// Takes the result of a task that the job has begun.
    case collect(MaintenanceJob.Part)
    case migrate(PlannedMove)
    case stop(VirtualMachineID)
    /// A guest must run for its migration.
    case unpause(VirtualMachineID)
    case pauseAgain(VirtualMachineID)
    case endStage
    case fail(Message)
    /// Tasks of the job run. They have their own time limits.
    case work
    /// The job fails with this cause if nothing changes within the limit.
    case wait(Message, limit: Duration)
}

/// Decides the next action of a maintenance job from the state alone. The master asks to learn whether a step is due, and the state
/// machine asks again when it applies the step. No question runs Placement, because the master asks after each change.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct JobReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    /// The time for a silent server to come back.
    private static let silenceLimit = Duration.seconds(60)
    /// The time for other operations of machines to end, and for machines to start again. It covers all attempts of an automatic start.
    private static let busyLimit = Duration.seconds(600)

    func action(of job: MaintenanceJob) -> JobAction {
        if let part = job.running.first(where: { state.tasks[$0.task]?.state.hasEnded ?? true }) { return .collect(part) }
        if let update = job.update { return job.stage == .checking ? lists(of: update) : installation(of: job) }
        if let obstacle: Message = mirrorObstacle(of: job) { return .fail(obstacle) }
        guard let server = job.server.flatMap({ state.servers[$0] }) else { return job.stage == .choosing ? turn(of: job) : moves(of: job) }
        guard !server.isRemoved else { return .fail(.serverIsGone) }
        if job.stage == .rebooting, let reboot = job.reboot { return health(of: server, reboot) }
        let isHeard = state.directory[server.id].isHeard
        if job.kind == .shutDownServer, !isHeard || !server.maintenance.isShuttingDown {
            return .fail(.wentDownEarly(server: server.name))
        }
        let isEmptied = job.kind == .evacuate && state.machines(on: server.id).isEmpty
        guard isHeard || isEmptied else { return .wait(silence(of: server.id), limit: Self.silenceLimit) }
        switch job.stage {
        case .leaving: return departures(from: server, job)
        case .stopping: return stops(on: server, job)
        case .emptied:
            let left = state.machines(on: server.id)
            return left.isEmpty ? .endStage : .fail(.machinesCannotLeave(server: server.name, vms: names(left), count: left.count))
        case .choosing, .rebooting, .moving, .checking, .installing: return moves(of: job)
        }
    }

    /// The names of the first machines, for a message.
    func names(_ ids: [VirtualMachineID]) -> [VirtualMachineName] {
        ids.prefix(PoolLimits.shortListLength).compactMap { state.machines[$0]?.name }
    }

    private func silence(of server: ServerID) -> Message { state.directory[server].silenceAndRemedy }

    /// A disk can fail during the task, also while its server is being emptied.
    private func mirrorObstacle(of job: MaintenanceJob) -> Message? {
        guard let reboot: RollingReboot = job.reboot else { return nil }
        if job.stage == .choosing { return state.mirrorObstacle(toRebooting: reboot.remaining) }
        guard job.stage == .emptied, let server: ServerID = job.server else { return nil }
        return state.mirrorObstacle(toRebooting: [server])
    }

    /// A rolling reboot goes on only while all of its servers work.
    private func turn(of job: MaintenanceJob) -> JobAction {
        for id in (job.reboot?.done ?? []) + (job.reboot?.remaining ?? []) {
            guard let server = state.servers[id], !server.isRemoved else { return .fail(.serverIsGone) }
            guard state.directory[id].isHeard, !server.maintenance.isGoingDown else {
                return .wait(silence(of: id), limit: Self.silenceLimit)
            }
            if let other = state.maintenanceJob(of: id) {
                return .wait(.serverHasTask(server: server.name, task: other.task), limit: Self.busyLimit)
            }
        }
        return .endStage
    }

    /// The last report ends a check, so a check only waits or fails.
    private func lists(of check: RollingUpdate) -> JobAction {
        for id in check.remaining {
            guard state.servers[id]?.isRemoved == false else { return .fail(.serverIsGone) }
            guard state.directory[id].isHeard else { return .wait(silence(of: id), limit: Self.silenceLimit) }
        }
        guard let late = check.remaining.first else { return .fail(.serverIsGone) }
        return .wait(.packageManagerIsLate(server: state.directory[late].name), limit: Self.busyLimit)
    }

    /// An update may restart the agent and the lease holder. The next server gets its turn only when both work again.
    private func installation(of job: MaintenanceJob) -> JobAction {
        guard let id = job.server, let reboot = job.reboot else {
            // The restart of an agent would abort its migrations.
            let migrating = state.servers.keys.sorted().flatMap { state.machines(comingTo: $0) }
            guard !migrating.isEmpty else { return turn(of: job) }
            return .wait(.machinesAreBusy(vms: names(migrating), count: migrating.count), limit: Self.busyLimit)
        }
        guard let server = state.servers[id], !server.isRemoved else { return .fail(.serverIsGone) }
        let limit = Duration.seconds(reboot.timeoutSeconds)
        if let cause = server.blockedReason { return .wait(cause, limit: limit) }
        guard state.directory[id].isHeard else { return .wait(silence(of: id), limit: limit) }
        // The update may have crashed this server, and would then crash the next one too.
        guard server.boot == reboot.formerBoot else { return .fail(.agentConnected(wasBooted: true, server: server.name)) }
        guard state.updateOrder(for: id) == nil else { return .wait(.packageManagerIsLate(server: server.name), limit: limit) }
        let missing = reboot.formerFacts.map { missingParts(of: server, since: $0) } ?? []
        guard missing.isEmpty else { return .wait(.missingAfterUpdate(server: server.name, names: missing), limit: limit) }
        let isProtected = state.machines(on: id).contains { state.machines[$0]?.isProtected == true }
        return (isProtected ? state.protection.obstacle(on: server) : nil).map { .wait($0, limit: limit) } ?? .endStage
    }

    /// The turn would count these machines among those that cannot leave. A snapshot with memory also needs the server for its resume.
    func waitForCopies(on server: ServerID) -> JobAction? {
        let placed = state.machines(on: server).compactMap { state.machines[$0] }
        var busy = placed.filter { $0.migration == nil && state.isCopied($0) }.map(\.id)
        for id in state.snapshots.unfinished {
            guard let snapshot = state.snapshots[id], snapshot.work?.resumes == true, let machine = state.machines[snapshot.machine],
                machine.status == .suspended, machine.lastServer == server
            else { continue }
            busy.append(machine.id)
        }
        guard !busy.isEmpty else { return nil }
        return JobAction.wait(.machinesAreBusy(vms: names(busy), count: busy.count), limit: Self.busyLimit)
    }

    /// The largest machine leaves first, while the other servers have the most room.
    private func departures(from server: Server, _ job: MaintenanceJob) -> JobAction {
        let arrived: VirtualMachineID? = job.toPause.first { id in
            state.machines[id].map { $0.placement?.server != server.id && !$0.isBusy } ?? true
        }
        if let arrived { return .pauseAgain(arrived) }
        guard job.running.count < job.atOnce else { return .work }
        let settled = Set(job.failed + job.toStop + job.running.map(\.machine))
        let left = state.machines(on: server.id).filter { !settled.contains($0) }.compactMap { state.machines[$0] }
        let free = left.filter { !$0.isBusy && (job.kind == .shutDownServer || !state.isCopied($0)) }
        if let next = free.min(by: VirtualMachine.leavesBefore) {
            let mustRun: Bool = job.reboot != nil && next.isPausedByUser && !job.toPause.contains(next.id)
            return mustRun ? .unpause(next.id) : .migrate(PlannedMove(machine: next.id))
        }
        let arriving: [VirtualMachineID] = job.toPause.filter { state.machines[$0]?.placement?.server != server.id }
        return wait(
            for: left.map(\.id) + arriving + state.machines(comingTo: server.id) + state.machines(leavingLeftoversOn: server.id), job)
    }

    /// A rolling reboot stops its machines in reverse start order. A shutdown has no time for that.
    private func stops(on server: Server, _ job: MaintenanceJob) -> JobAction {
        let left = job.toStop.compactMap { state.machines[$0] }.filter { $0.placement?.server == server.id }
        let open = left.filter { $0.isBusy || $0.status == .running || job.reboot != nil && state.isEndedByReboot($0) }
        let highest = open.map(\.autostart.order).max()
        if let next = open.first(where: { !$0.isBusy && (job.reboot == nil || $0.autostart.order == highest) }) { return .stop(next.id) }
        return wait(for: open.map(\.id), job)
    }

    private func moves(of job: MaintenanceJob) -> JobAction {
        if job.running.count < job.atOnce, let next = job.planned.first(where: { state.machines[$0.machine]?.isBusy != true }) {
            return .migrate(next)
        }
        guard job.running.isEmpty, job.planned.isEmpty else { return wait(for: job.planned.map(\.machine), job) }
        // The next server may have the partner of a machine that was shut down.
        let starting = job.toStop.compactMap { state.machines[$0] }.filter { $0.awaitedStart != nil }
        return starting.first.map { .wait(.notStartedAgain(vm: $0.name), limit: Self.busyLimit) } ?? .endStage
    }

    private func wait(for busy: [VirtualMachineID], _ job: MaintenanceJob) -> JobAction {
        for part in job.running {
            guard let server = state.machines[part.machine]?.placement?.server, !state.directory[server].isHeard else { continue }
            return .wait(silence(of: server), limit: Self.silenceLimit)
        }
        guard job.running.isEmpty else { return .work }
        return busy.isEmpty ? .endStage : .wait(.machinesAreBusy(vms: names(busy), count: busy.count), limit: Self.busyLimit)
    }

    private func health(of server: Server, _ reboot: RollingReboot) -> JobAction {
        let limit = Duration.seconds(reboot.timeoutSeconds)
        if let cause = server.blockedReason { return .wait(cause, limit: limit) }
        guard !server.maintenance.isGoingDown, state.directory[server.id].isHeard else {
            return .wait(.notBackFromReboot(server: server.name), limit: limit)
        }
        guard server.boot != reboot.formerBoot else { return .fail(.agentRestartedWithoutReboot(server: server.name)) }
        let missing = reboot.formerFacts.map { missingParts(of: server, since: $0) } ?? []
        guard missing.isEmpty else { return .wait(.missingAfterReboot(server: server.name, names: missing), limit: limit) }
        // Protected machines return only to a server that can protect them.
        let isProtected = server.maintenance.evacuated.contains { state.machines[$0]?.isProtected == true }
        return (isProtected ? state.protection.obstacle(on: server) : nil).map { .wait($0, limit: limit) } ?? .endStage
    }

    /// The names of the repositories, shared storage roots and bridges that a server had before its reboot, and lacks now.
    private func missingParts(of server: Server, since former: ServerFacts) -> [String] {
        guard let facts = server.facts else { return [] }
        let repositories = state.repositories.values.filter { repository in
            let identity = repository.place.identity
            let worked = former.repositories.contains { $0.identity == identity } && !former.failedChecks.repositories.contains(identity)
            return worked && (!server.sees(identity) || facts.failedChecks.repositories.contains(identity))
        }
        let roots = former.storageRoots.filter { root in
            root.isShared && !facts.storageRoots.contains { $0.isShared && ($0.path == root.path || $0.identity ?? "" == root.identity) }
        }
        // Programs make and remove bridges without a card at any time.
        let lasting = former.bridges.filter { !$0.cards.isEmpty && (!$0.isNetwork || state.networks[$0.name] != nil) }
        let bridges = lasting.filter { bridge in !facts.bridges.contains { $0.name == bridge.name } }
        return repositories.sorted { $0.id < $1.id }.map(\.name.text) + roots.map(\.path) + bridges.map(\.name)
    }
}

extension VirtualMachine {
    /// Whether an operation of the placed machine is under way, after which the machine may be able to migrate.
    var isBusy: Bool {
        guard let placement else { return false }
        return placement.order != nil || placement.formerSize != nil || ![.running, .paused, .error].contains(status)
    }

    static func leavesBefore(_ one: VirtualMachine, _ other: VirtualMachine) -> Bool {
        (other.requirements.memory, one.id) < (one.requirements.memory, other.id)
    }
}
