import MachineLifecycle
import Placement
import PoolModel

/// Decides the requests to run machines. Each finds the machine, asks Placement and MachineLifecycle, and returns the step to store.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct OperationReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    private var principal: Principal { state.context.principal }

    func start(_ id: VirtualMachineID) throws(Refused) -> MachineStep {
        if case .master = principal {
            let isSuspended: Bool = state.machines[id]?.status == .suspended
            return try startAutomatically(try machine(id, for: isSuspended ? .resume : .start))
        }
        let machine = try machine(id, for: .start)
        try requirePresentConfiguration(of: machine)
        try state.checkQuota(of: machine, needing: machine.requirements)
        let (server, decision) = try choice(for: machine, .start)
        return machine.start(
            on: server.id, because: state.placer.explain(decision, beside: machine), task: state.context.newTask, state.directory)
    }

    func resume(_ id: VirtualMachineID) throws(Refused) -> MachineStep {
        let machine = try machine(id, for: .resume)
        try requirePresentConfiguration(of: machine)
        try state.checkQuota(of: machine, needing: machine.requirements)
        let (server, decision) = try choice(for: machine, .resume)
        return machine.start(
            on: server.id, because: state.placer.explain(decision, beside: machine), task: state.context.newTask, state.directory)
    }

    func stop(_ id: VirtualMachineID, _ mode: ShutdownMode) throws(Refused) -> (step: MachineStep, task: TaskID) {
        let machine = try machine(id, for: .stop)
        try check(mode)
        return try machine.stop(mode, task: state.context.newTask, state.directory)
    }

    func reboot(_ id: VirtualMachineID, _ mode: ShutdownMode) throws(Refused) -> MachineStep {
        let machine = try machine(id, for: .reboot)
        try check(mode)
        return machine.reboot(mode, task: state.context.newTask, state.directory)
    }

    func pause(_ id: VirtualMachineID) throws(Refused) -> MachineStep {
        try machine(id, for: .pause).pause(task: state.context.newTask, state.directory)
    }

    func unpause(_ id: VirtualMachineID) throws(Refused) -> MachineStep {
        try machine(id, for: .unpause).unpause(task: state.context.newTask, state.directory)
    }

    func suspend(_ id: VirtualMachineID, isTemporary: Bool = false) throws(Refused) -> MachineStep? {
        let machine = try machine(id, for: .suspend)
        guard let savedState = state.placer.suspensionTarget(of: machine) else { return nil }
        try state.checkQuota(of: machine.group, for: machine.reserved.memory)
        return try machine.suspend(to: savedState, task: state.context.newTask, isTemporary: isTemporary, state.directory)
    }

    /// Refuses a snapshot with memory of a running machine that no server would resume.
    func requireResumable(_ machine: VirtualMachine) throws(Refused) {
        guard let savedState = state.placer.suspensionTarget(of: machine) else { return }
        var suspended = machine
        suspended.lastServer = savedState.server
        suspended.phase = .suspended(savedState)
        let decision = state.placer.shown(state.placer.decidePlacement(for: suspended), to: state.visibility(of: principal))
        guard decision.chosen == nil else { return }
        // The advice of Placement is for a machine that is suspended already.
        throw Refused(.noServerFits, .snapshotNeedsResume(vm: machine.name, reasons: MachinePlacer.reasons(of: decision, limit: 8)))
    }

    func resetStatus(_ id: VirtualMachineID) throws(Refused) -> MachineStep {
        try machine(id, for: .resetStatus).resetStatus(state.directory)
    }

    private func requirePresentConfiguration(of machine: VirtualMachine) throws(Refused) {
        if let obstacle = NewerDescriptions.obstacle(to: machine, state) { throw Refused(.machineStateForbids, obstacle) }
    }

    /// Starts a machine in the name of the master. Only machines that wait for that come here (`Authorisation`).
    private func startAutomatically(_ machine: VirtualMachine) throws(Refused) -> MachineStep {
        if let obstacle = state.placer.obstacleAfterRecovery(to: machine) { throw Refused(.noServerFits, obstacle) }
        let (decision, outlook) = state.placer.decideAutomatically(machine, [:])
        guard outlook != .busy else {
            throw Refused(.noServerFits, .serversBusyStarting(vm: machine.name))
        }
        if outlook == .impossible, decision.chosen != nil { throw Refused(.noServerFits, .waitsForRebootedServer(vm: machine.name)) }
        let (server, _) = try state.placer.chosen(
            of: state.placer.shown(decision, to: state.visibility(beside: machine)), for: machine, .start)
        let form: RestartForm = RestartForm(of: machine, state)
        var step: MachineStep = form.machine.start(
            on: server.id, because: state.placer.explain(decision, beside: machine), task: state.context.newTask, isAutomatic: true,
            state.directory)
        for loss in form.losses {
            step.note(loss.kind, loss.message)
        }
        return step
    }

    func migrate(_ id: VirtualMachineID, _ wish: MigrationRequest, _ carriage: DiskCarriage, liftsUsersLimits: Bool = false)
        throws(Refused) -> (MachineStep, CarriedDisks?)
    {
        let machine = try machine(id, for: .migrate)
        if let bandwidth = wish.bandwidth, !(1...MigrationRequest.mostBandwidth).contains(bandwidth) {
            throw Refused(.invalidValue, .bandwidthOutOfRange(limit: MigrationRequest.mostBandwidth, bandwidth: bandwidth))
        }
        if let pause: Int = wish.pauseLimit?.milliseconds, !PauseLimit.range.contains(pause) {
            throw Refused(
                .invalidValue, .pauseLimitOutOfRange(least: PauseLimit.range.lowerBound, limit: PauseLimit.range.upperBound, pause: pause))
        }
        let wanted = try wish.target.map { (reference) throws(Refused) in try state.serverTable.host(reference).id }
        try machine.requireMovable()
        guard let placement = machine.placement, let source = state.servers[placement.server], source.isSessionOpen, source.isReachable,
            placement.session == source.session,
            let outlook = state.placer.migrationOutlook(of: machine, to: wanted, carriage, liftsUsersLimits: liftsUsersLimits)
        else {
            throw Refused(.machineStateForbids, .sourceUnreachable(server: serverName(of: machine), vm: machine.name))
        }
        if outlook.decision.chosen == nil { try DiskMoveReview(state).explainRefusal(of: machine, to: wanted, carriage) }
        let target = try state.placer.chosen(
            for: machine, state.placer.shown(outlook.decision, to: state.visibility(of: principal)), wanted)
        guard outlook.isLive || wish.pauseLimit == nil else {
            throw Refused(.machineStateForbids, .pauseLimitNeedsLiveMigration(vm: machine.name, server: source.name))
        }
        var moved = machine
        moved.migratedAt = state.poolTime
        let step = moved.migrate(
            to: target.id, isLive: outlook.isLive, bandwidth: wish.bandwidth, pauseLimit: wish.pauseLimit, task: state.context.newTask,
            state.directory)
        return (step, outlook.disks)
    }

    /// Returns the machine, if its state allows the operation and no unmanaged domain forbids it.
    func machine(_ id: VirtualMachineID, for operation: MachineOperation) throws(Refused) -> VirtualMachine {
        let machine = try state.machines.existing(id)
        try machine.require(operation, state.directory)
        try requireUnseen(machine, for: operation)
        if operation == .migrate || operation == .changeDevices, let task = state.diskMove(of: machine) {
            throw Refused(.machineStateForbids, .diskMoveUnderWay(task: task, vm: machine.name))
        }
        return machine
    }

    /// Refuses an operation that could run the machine twice, or hide that it runs.
    private func requireUnseen(_ machine: VirtualMachine, for operation: MachineOperation) throws(Refused) {
        guard operation.needsSoleDomain, let sighting = state.sightings(of: machine.id).first else { return }
        let server = state.directory[sighting.server]
        let remedy =
            server.isHeard
            ? .shutDownInstanceOnServer(domain: sighting.domain, server: server.name)
            : server.silenceAndRemedyOfUnmanagedDomain
        throw Refused(
            .machineRunsUnmanaged,
            .machineHasUnmanagedDomain(vm: machine.name, operation: operation, instance: sighting.message, remedy: remedy))
    }

    private func check(_ mode: ShutdownMode) throws(Refused) {
        guard case .askThenDestroy(let timeout) = mode, !PoolLimits.stopTimeout.contains(timeout) else { return }
        throw Refused(.invalidValue, .shutdownTimeoutOutOfRange)
    }

    /// The reason why the machine cannot start or resume now, whatever the servers are. Nil if there is none.
    ///
    /// - Parameters:
    ///   - without: servers that are assumed to be gone, with their machines.
    ///   - requirements: the size with which the machine would start.
    func refusalOfStart(
        of machine: VirtualMachine, without: [ServerID], needing requirements: MachineRequirements
    ) -> PoolRefusal? {
        do throws(Refused) {
            if machine.placement.map({ !without.contains($0.server) }) ?? true {
                // The refusal of a real start advises a reboot, which nobody wants who only asks for an explanation.
                guard machine.status != .running else {
                    throw Refused(.machineStateForbids, .machineAlreadyRuns(vm: machine.name, server: serverName(of: machine)))
                }
                try machine.require(machine.status == .suspended ? .resume : .start, state.directory)
            }
            try state.checkQuota(of: machine, needing: requirements)
            return nil
        } catch {
            return error.refusal
        }
    }

    /// Chooses a server for a machine. If no server can take it, the error has the reason of each one.
    private func choice(
        for machine: VirtualMachine, _ operation: MachineOperation
    ) throws(Refused) -> (server: Server, decision: PlacementDecision) {
        try state.placer.chosen(
            of: state.placer.shown(state.placer.decidePlacement(for: machine), to: state.visibility(of: principal)), for: machine, operation
        )
    }

    private func serverName(of machine: VirtualMachine) -> String { machine.placement.map { state.directory[$0.server].name } ?? "none" }

    // MARK: Size

    /// - Parameter isForced: whether the machine may lose more than half of its memory.
    func checkResize(_ machine: VirtualMachine, to new: MachineRequirements, isForced: Bool) throws(Refused) {
        try machine.require(.resize, state.directory)
        try machine.requireDevicesAtRest(before: .resize)
        guard new.memory >= min(Mebibytes(PoolLimits.runningMebibytes), machine.requirements.memory) else {
            throw Refused(.invalidValue, .memoryTooSmallForGuest(vm: machine.name, memory: new.memory, limit: PoolLimits.runningMebibytes))
        }
        try state.checkQuota(of: machine, needing: new, insteadOf: machine.reserved)
        if !isForced { try checkLoss(of: machine, to: new.memory) }
        try checkMaximum(machine, new)
        try checkRoom(for: machine, needing: new)
    }

    /// Refuses a new size for which the machine's server has no room.
    func checkRoom(for machine: VirtualMachine, needing new: MachineRequirements) throws(Refused) {
        guard let placement = machine.placement, let server = state.servers[placement.server], let facts = server.facts else { return }
        var reserved = state.reservations(on: server.id)
        reserved.remove(machine.reserved)
        reserved.add(new)
        let processors = facts.processors * state.settings.overcommitRatio
        // A smaller size is always allowed, even if the server has shrunk and its machines still need too much.
        let isMemoryMissing = new.memory > machine.reserved.memory && reserved.memory(on: facts) > facts.capacity
        let isProcessorMissing = new.virtualCPUs > machine.reserved.virtualCPUs && reserved.virtualCPUs > processors
        guard isMemoryMissing || isProcessorMissing else { return }
        throw Refused(
            .noServerFits,
            isMemoryMissing
                ? .noMemoryForResize(server: server.name, needed: reserved.memory(on: facts), limit: facts.capacity)
                : .noProcessorsForResize(server: server.name, needed: reserved.virtualCPUs, limit: processors))
    }

    /// Refuses a size above the limits with which the machine was started.
    private func checkMaximum(_ machine: VirtualMachine, _ new: MachineRequirements) throws(Refused) {
        let limits = machine.requirements
        guard new.memory <= limits.maximumMemory else {
            throw Refused(.machineStateForbids, .aboveMaximumMemory(vm: machine.name, wanted: new.memory, limit: limits.maximumMemory))
        }
        guard new.virtualCPUs <= limits.maximumVirtualCPUs else {
            throw Refused(
                .machineStateForbids, .aboveMaximumProcessors(vm: machine.name, wanted: new.virtualCPUs, limit: limits.maximumVirtualCPUs))
        }
    }

    /// Refuses a loss of more than half of the memory. The cause is often a wrong unit, and the guest would end its programs.
    private func checkLoss(of machine: VirtualMachine, to memory: Mebibytes) throws(Refused) {
        let present = machine.reserved.memory
        guard memory < machine.requirements.memory, memory + memory < present else { return }
        throw Refused(.forceNeeded, .memoryLossNeedsForce(vm: machine.name, present: present, memory: memory, mebibytes: memory.count))
    }
}
