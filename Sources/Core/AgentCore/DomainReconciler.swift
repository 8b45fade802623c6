import MachineLifecycle
import PoolModel
import PoolStateMachine

/// Compares the domains that the log wants on this server with those that exist, and closes the difference.
///
/// The log and the newest listing decide. All other data here is lost when the agent ends. The next run reaches a correct state without it.
struct DomainReconciler: Sendable {
    /// Identifies one placement of a machine, or one attempt to migrate it.
    private struct Key: Hashable, Comparable {
        let machine: VirtualMachineID
        let epoch: PlacementEpoch

        static func < (left: Key, right: Key) -> Bool { (left.machine, left.epoch) < (right.machine, right.epoch) }
    }

    private struct RunningOperation {
        let key: Key
        let kind: DomainOperationKind
        /// The memory that was sent or received so far, in MiB.
        var sent: Int?
        var isCancelled = false
        var isSilenceLogged = false
    }

    /// The properties of the agent that one pass needs.
    struct Pass {
        let identity: AgentIdentity
        let session: SessionNumber
        let now: MonotonicInstant
        let isStopping: Bool
        let limits: OperationLimits
        let sightings: [UnmanagedDomain]
        let checks: RunGate.Checks
        let stoppedGuests: Set<DomainOwnership>
        /// Whether the server has known no master for longer than an election takes.
        let isAlone: Bool
    }

    private(set) var list = DomainList()
    private var attempts: [Key: Attempts] = [:]
    private var operations: [DomainOperationID: RunningOperation] = [:]
    private var nextOperation: UInt64 = 1
    private(set) var gate = RunGate()
    /// The first listing that was requested after the last freeze.
    private var leastListing: UInt64 = 0

    // MARK: Events

    mutating func requestListing(_ effects: inout [AgentEffect]) { list.request(&effects) }

    mutating func keepListing(at now: MonotonicInstant, every interval: Duration, _ effects: inout [AgentEffect]) {
        list.keep(at: now, every: interval, &effects)
    }

    mutating func listed(_ found: [DomainReport]?, number: UInt64, at now: MonotonicInstant, _ effects: inout [AgentEffect]) -> Bool {
        list.listed(found, number: number, at: now, &effects)
    }

    /// Waits for a new listing, because the former ones may show pauses of the lease holder.
    mutating func forgetListings(isFrozen: Bool, _ effects: inout [AgentEffect]) {
        leastListing = list.next
        gate.reset()
        if !isFrozen { list.request(&effects) }
    }

    mutating func progressed(_ id: DomainOperationID, mebibytes: Int) { operations[id]?.sent = mebibytes }

    mutating func received(by id: DomainOperationID, after pause: GuestPause, at now: MonotonicInstant) {
        guard let running: RunningOperation = operations[id] else { return }
        attempts[running.key]?.received(after: pause, at: now)
    }

    mutating func ended(
        _ id: DomainOperationID, _ result: DomainOperationResult, _ state: PoolState, at now: MonotonicInstant,
        _ effects: inout [AgentEffect]
    ) {
        guard let running = operations.removeValue(forKey: id) else { return }
        attempts[running.key]?.end(id, result, at: now, nextListing: list.next)
        let name = state.machines[running.key.machine]?.name.text ?? running.key.machine.description
        switch result {
        case .done: break
        case .dumped(let path): effects.append(.notice(.information, .memoryDumpedToFile(vm: name, path: path)))
        case .failed(let cause): effects.append(.notice(.warning, .domainOperationFailed(vm: name, cause: cause)))
        }
        list.request(&effects)
    }

    // MARK: One pass

    /// Begins the next operation of each machine on this server.
    ///
    /// - Returns: the reports that the log lacks, in order.
    mutating func reconcile(_ state: PoolState, _ pass: Pass, _ effects: inout [AgentEffect]) -> [MissingReport] {
        gate.beginPass()
        guard let domains = list.domains, list.answered >= leastListing else { return [] }
        var owned: [Key: DomainReport] = [:]
        for domain in domains {
            guard let ownership = domain.ownership, ownership.pool == pass.identity.pool else { continue }
            owned[Key(machine: ownership.machine, epoch: ownership.epoch)] = domain
        }
        let server = pass.identity.server
        var missing: [MissingReport] = []
        var kept: Set<Key> = []
        func advance(_ machine: VirtualMachine, _ epoch: PlacementEpoch, _ next: (DomainReport?, Attempts, AgentView) -> NextStep) {
            let key = Key(machine: machine.id, epoch: epoch)
            kept.insert(key)
            if let report = self.advance(machine, key, owned[key], state, pass, &effects, next) { missing.append(report) }
        }
        for machine in state.machines(on: server).compactMap({ state.machines[$0] }) {
            guard let placement = machine.placement else { continue }
            advance(machine, placement.epoch) { machine.nextStep(seen: $0, $1, $2) }
        }
        for machine in state.savedStatesToRemove(by: server) {
            guard let savedState = machine.savedState else { continue }
            advance(machine, savedState.epoch) { machine.nextSavedStateStep($1, $2) }
        }
        for machine in state.machines(comingTo: server).compactMap({ state.machines[$0] }) {
            guard let migration = machine.migration else { continue }
            advance(machine, migration.epoch) { machine.nextReceiveStep($0, $1, $2) }
        }
        for machine in state.machines(leavingLeftoversOn: server).compactMap({ state.machines[$0] }) {
            for leftover in machine.leftovers where leftover.server == server {
                beginCleanup(Key(machine: machine.id, epoch: leftover.epoch), &effects)
                advance(machine, leftover.epoch) { machine.nextLeftoverStep($0, $1, $2) }
            }
        }
        // Data about ended placements is dropped when none of their operations is under way.
        if attempts.count > kept.count { attempts = attempts.filter { kept.contains($0.key) || $0.value.underWay != nil } }
        return missing
    }

    /// Requests a new listing when a leftover becomes known. Only such a listing shows whether the leftover exists.
    private mutating func beginCleanup(_ key: Key, _ effects: inout [AgentEffect]) {
        guard attempts[key]?.isCleanup != true else { return }
        attempts[key, default: Attempts()].beginCleanup(nextListing: list.next)
        list.request(&effects)
    }

    private mutating func advance(
        _ machine: VirtualMachine, _ key: Key, _ domain: DomainReport?, _ state: PoolState, _ pass: Pass, _ effects: inout [AgentEffect],
        _ next: (DomainReport?, Attempts, AgentView) -> NextStep
    ) -> MissingReport? {
        var attempts = attempts[key] ?? Attempts()
        // Only a later listing shows the effect of the last operation.
        guard attempts.underWay != nil || list.answered >= attempts.leastListing else { return nil }
        attempts.saw(domain, at: pass.now)
        let view = view(of: machine, domain, state, pass)
        let step = next(domain, attempts, view)
        if let present = attempts.underWay { noteSilence(of: present, machine, pass, &effects) }
        if step.isCancelling, let id = attempts.underWay?.id { cancel(id, &effects) }
        if step.isAbandoning {
            attempts.abandon(nextListing: list.next)
            list.request(&effects)
        }
        if let former = step.rebooting { attempts.beginLocalReboot(of: former) }
        if let operation = step.operation, gate.allows(operation, of: machine, pass.checks) {
            let operation = DiskMoveOperations(state).addingDisks(to: operation, of: machine)
            begin(operation, for: step.task, key, &attempts, at: pass.now, &effects)
        }
        if let report = step.report { attempts.reported(report) }
        self.attempts[key] = attempts
        return step.report.map { missing($0, key, pass) }
    }

    private mutating func begin(
        _ operation: DomainOperation, for task: TaskID?, _ key: Key, _ attempts: inout Attempts, at now: MonotonicInstant,
        _ effects: inout [AgentEffect]
    ) {
        let id = DomainOperationID(nextOperation)
        nextOperation += 1
        attempts.begin(operation, id, for: task, at: now)
        operations[id] = RunningOperation(key: key, kind: operation.kind)
        effects.append(.perform(id, operation))
    }

    private func view(of machine: VirtualMachine, _ domain: DomainReport?, _ state: PoolState, _ pass: Pass) -> AgentView {
        let here = pass.sightings.first { $0.machine == machine.id }
        let server = state.servers[pass.identity.server]?.name.text ?? "?"
        return AgentView(
            pool: pass.identity.pool, server: pass.identity.server, session: pass.session, now: pass.now, isStopping: pass.isStopping,
            limits: pass.limits,
            sighting: here.map { .unmanagedInstance(domain: $0.domain, server: server) }
                ?? state.sightings(of: machine.id).first?.message,
            taskCause: machine.task.flatMap { state.tasks[$0]?.cause }, allowedDiskPaths: state.settings.allowedDiskPaths,
            mayRebootAlone: pass.isAlone && domain?.state != .running && !hasDiskWork(machine, state, pass),
            devices: state.devices.assigned(to: machine), reportsPauses: state.watchesMigrationPauses)
    }

    /// Jobs rely on one domain for each epoch. After the move of a disk, the vm.cfg may even name the outdated file.
    private func hasDiskWork(_ machine: VirtualMachine, _ state: PoolState, _ pass: Pass) -> Bool {
        state.volumes(of: machine).contains { $0.state != .ready } || state.snapshots.work(of: machine.id) != nil
            || state.backups.jobs(on: pass.identity.server).contains { $0.work.machine == machine.id }
    }

    private func missing(_ report: MachineReport, _ key: Key, _ pass: Pass) -> MissingReport {
        let (server, session) = (pass.identity.server, pass.session)
        let ownership = DomainOwnership(pool: pass.identity.pool, machine: key.machine, epoch: key.epoch)
        let command: PoolCommand =
            switch report {
            case .observed(.stopped(.vanished, _)) where pass.stoppedGuests.contains(ownership):
                .observed(
                    key.machine, server: server, session: session, epoch: key.epoch, .stopped(.requested, cause: .guestStoppedOnServer))
            case .observed(let observation):
                .observed(key.machine, server: server, session: session, epoch: key.epoch, observation)
            case .migration(let word): .migrationReported(key.machine, server: server, session: session, epoch: key.epoch, word)
            case .leftoverGone: .leftoverGone(key.machine, server: server, session: session, epoch: key.epoch)
            case .savedStateDeleted(let failure):
                .savedStateRemoved(key.machine, server: server, session: session, epoch: key.epoch, failure: failure)
            }
        return MissingReport(subject: .machine(key.machine, key.epoch), command: command, principal: .server(server))
    }

    private mutating func cancel(_ id: DomainOperationID, _ effects: inout [AgentEffect]) {
        guard operations[id]?.isCancelled == false else { return }
        operations[id]?.isCancelled = true
        effects.append(.cancel(id))
    }

    private mutating func noteSilence(of attempt: Attempt, _ machine: VirtualMachine, _ pass: Pass, _ effects: inout [AgentEffect]) {
        let limit = pass.limits.timeout(with: attempt.operation, machine.reserved.memory)
        guard pass.now - attempt.began >= limit, operations[attempt.id]?.isSilenceLogged == false else { return }
        operations[attempt.id]?.isSilenceLogged = true
        effects.append(
            .notice(.error, .domainOperationStuck(vm: machine.name, seconds: limit.components.seconds, operation: attempt.operation.kind)))
    }

    // MARK: A server that was declared dead or fenced

    /// Destroys the domains of these placements. Their machines may run on other servers, so it waits for no other operation.
    mutating func destroy(
        _ ended: [EndedPlacement], of pool: PoolID, wasFenced: Bool = false, at now: MonotonicInstant, _ limits: OperationLimits,
        _ effects: inout [AgentEffect]
    ) {
        let keys = Set(ended.map { Key(machine: $0.machine, epoch: $0.epoch) })
        for id in operations.keys.sorted(by: { $0.number < $1.number }) {
            guard let running = operations[id], running.kind == .send || running.kind == .receive, keys.contains(running.key) else {
                continue
            }
            cancel(id, &effects)
        }
        for domain in list.domains ?? [] where domain.state != .dying {
            guard let owner = domain.ownership, owner.pool == pool else { continue }
            let key = Key(machine: owner.machine, epoch: owner.epoch)
            guard keys.contains(key), isDestructionDue(key, at: now, limits) else { continue }
            effects.append(
                .notice(
                    .warning,
                    wasFenced
                        ? .destroyingDomainOfFencedServer(domain: domain.domain, name: domain.name)
                        : .destroyingDomainOfDeadServer(domain: domain.domain, name: domain.name)))
            var own = attempts[key] ?? Attempts()
            begin(.destroy(domain: domain.domain), for: nil, key, &own, at: now, &effects)
            attempts[key] = own
        }
    }

    /// Whether no destruction is under way, and a failed one is long enough ago.
    private func isDestructionDue(_ key: Key, at now: MonotonicInstant, _ limits: OperationLimits) -> Bool {
        guard let own = attempts[key], let last = own[.destroy] else { return true }
        guard own.underWay?.operation.kind != .destroy else { return false }
        if last.failure != nil, let ended = last.ended, now - ended < limits.operationRetry { return false }
        // Only a later listing shows the effect of the last destruction.
        return list.answered >= own.leastListing
    }

    // MARK: Queries

    /// Whether an operation is under way for this placement.
    func isWorking(on ownership: DomainOwnership) -> Bool {
        let key = Key(machine: ownership.machine, epoch: ownership.epoch)
        return operations.values.contains { $0.key == key }
    }

    /// Whether a domain of the machine is being built, or was built after the newest listing. Such a domain may be listed before its
    /// ownership is recorded.
    func isBuilding(_ machine: VirtualMachineID) -> Bool {
        operations.values.contains { $0.key.machine == machine && ($0.kind == .create || $0.kind == .receive) }
            || attempts.contains { $0.key.machine == machine && $0.value.leastListing > list.answered }
    }

    /// The progress of the virtual machines' tasks that this server works on.
    func progress(_ state: PoolState, on server: ServerID, at now: MonotonicInstant, _ limits: OperationLimits) -> [TaskProgress] {
        var found: [TaskProgress] = []
        for machine in state.machines(on: server).compactMap({ state.machines[$0] }) {
            guard let task = machine.task, let placement = machine.placement,
                let doing = attempts[Key(machine: machine.id, epoch: placement.epoch)]
            else { continue }
            let sent = doing.underWay.flatMap { operations[$0.id]?.sent }
            if let progress = machine.progress(of: task, doing, sent: sent, at: now, limits) { found.append(progress) }
        }
        return found
    }
}
