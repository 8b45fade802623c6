import MachineLifecycle
import Placement
package import PoolModel

// The requests of operators to run machines. Each finds the machine, asks Placement and MachineLifecycle, and stores the result.
extension PoolState {
    mutating func start(_ id: VirtualMachineID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let machine = try machine(id, for: .start)
        if case .master = entry.principal { return try startAutomatically(machine, entry) }
        try checkQuota(of: machine, needing: machine.requirements)
        let (server, decision) = try choice(for: machine, .start, entry)
        return begin(machine.start(on: server.id, because: explain(decision, beside: machine), task: newTask, directory), entry)
    }

    mutating func resume(_ id: VirtualMachineID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let machine = try machine(id, for: .resume)
        try checkQuota(of: machine, needing: machine.requirements)
        let (server, decision) = try choice(for: machine, .resume, entry)
        return begin(machine.start(on: server.id, because: explain(decision, beside: machine), task: newTask, directory), entry)
    }

    mutating func stop(_ id: VirtualMachineID, _ mode: ShutdownMode, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let machine = try machine(id, for: .stop)
        try check(mode)
        let (step, task) = try machine.stop(mode, task: newTask, directory)
        commit(step, entry)
        return .task(task)
    }

    mutating func reboot(_ id: VirtualMachineID, _ mode: ShutdownMode, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let machine = try machine(id, for: .reboot)
        try check(mode)
        return begin(machine.reboot(mode, task: newTask, directory), entry)
    }

    mutating func pause(_ id: VirtualMachineID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        begin(try machine(id, for: .pause).pause(task: newTask, directory), entry)
    }

    mutating func unpause(_ id: VirtualMachineID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        begin(try machine(id, for: .unpause).unpause(task: newTask, directory), entry)
    }

    mutating func suspend(_ id: VirtualMachineID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let machine = try machine(id, for: .suspend)
        guard let savedState = suspensionTarget(of: machine) else { return .none }
        try checkQuota(of: machine.group, for: machine.reserved.memory)
        return begin(try machine.suspend(to: savedState, task: newTask, directory), entry)
    }

    mutating func resetStatus(_ id: VirtualMachineID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        commit(try machine(id, for: .resetStatus).resetStatus(directory), entry)
        return .none
    }

    /// Returns the machine, if its state allows the operation and no unmanaged domain forbids it.
    func machine(_ id: VirtualMachineID, for operation: MachineOperation) throws(Refused) -> VirtualMachine {
        let machine = try existing(id)
        try machine.require(operation, directory)
        try requireUnseen(machine, for: operation)
        return machine
    }

    /// - Returns: the task that the step begins.
    mutating func begin(_ step: MachineStep, _ entry: PoolEntry) -> CommandResult {
        commit(step, entry)
        return .task(newTask)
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
                try machine.require(machine.status == .suspended ? .resume : .start, directory)
            }
            try checkQuota(of: machine, needing: requirements)
            return nil
        } catch {
            return error.refusal
        }
    }

    // MARK: Placement

    /// Chooses a server for a machine. If no server can take it, the error has the reason of each one.
    private func choice(
        for machine: VirtualMachine, _ operation: MachineOperation, _ entry: PoolEntry
    ) throws(Refused) -> (server: Server, decision: PlacementDecision) {
        try chosen(of: shown(decidePlacement(for: machine), to: visibility(of: entry.principal)), for: machine, operation)
    }

    func chosen(
        of decision: PlacementDecision, for machine: VirtualMachine, _ operation: MachineOperation
    ) throws(Refused) -> (server: Server, decision: PlacementDecision) {
        guard let chosen = decision.chosen, let server = servers[chosen] else {
            let reasons = Self.reasons(of: decision, limit: 8)
            let remedy = remedy(of: decision, for: machine)
            throw Refused(.noServerFits, .noServerFits(operation: operation, vm: machine.name, reasons: reasons, remedy: remedy))
        }
        return (server, decision)
    }

    /// Returns the advice for a decision that has chosen no server.
    ///
    /// - Parameter target: the requested target of a migration.
    func remedy(of decision: PlacementDecision, for machine: VirtualMachine, target: ServerID? = nil) -> Message {
        // The operator has asked for an unsuitable server, but another one fits.
        if let best = decision.verdicts.first, case .score = best.finding { return Message.chooseAnotherServer(server: best.name) }
        // No other advice helps a machine that is too large for every server. But a suspended machine cannot be resized.
        if machine.status != .suspended, let excess = excess(of: machine.requirements, preferring: machine.preferredServers) {
            return excess.remedy(for: machine.name)
        }
        return decision.remedy(for: machine.name, status: machine.status, source: machine.placement?.server, target: target)
    }

    /// One sentence for each of the first servers, with a space after it. The API finds these sentences by their first word, `Server`.
    static func reasons(of decision: PlacementDecision, limit: Int) -> Message {
        let sentences = decision.verdicts.prefix(limit).compactMap { verdict -> Message? in
            guard case .refused(let refusal) = verdict.finding else { return nil }
            return .serverRefuses(server: verdict.name, reason: refusal.message)
        }
        let rest = decision.verdicts.dropFirst(limit)
        let others = rest.first.map { Message.furtherServersRefuse(server: $0.name, others: rest.count > 1) }
        return .sequence(sentences + [others ?? .empty])
    }

    /// Describes a decision, for a text that is stored with the machine.
    func explain(_ decision: PlacementDecision, beside machine: VirtualMachine) -> Message {
        let shown = shown(decision, to: visibility(beside: machine))
        let flaws = shown.verdicts.prefix(1).flatMap { best in
            best.brokenRules.map { Message.choiceBreaksRule(server: best.name, breach: $0.breach) }
        }
        return .choiceExplained(reason: decision.reasonOfChoice, flaws: flaws)
    }

    /// The place for the memory of a machine, as a suspend would choose it now. Nil for a machine without a placement.
    package func suspensionTarget(of machine: VirtualMachine) -> SavedState? {
        guard let placement = machine.placement else { return nil }
        let roots = (servers[placement.server]?.facts?.storageRoots ?? []).filter { root in
            root.isShared && root.capacity >= machine.reserved.memory + Self.savedStateOverhead
        }
        // The best place is beside one of its disks on shared storage: every server that starts the machine needs that storage anyway.
        let home = roots.first { root in machine.requirements.diskPaths.contains { $0.hasPrefix(root.path + "/") } }
        return SavedState(server: placement.server, epoch: placement.epoch, root: (home ?? roots.first)?.path)
    }

    /// The size of a saved state without the guest's memory: page tables, and the state of an emulated computer.
    private static let savedStateOverhead = Mebibytes(128)

    /// The place of a suspended machine's saved state, from which Placement derives the servers that can resume it.
    func savedStatePlace(of machine: VirtualMachine) -> SavedStatePlace? {
        guard case .suspended(let savedState) = machine.phase, let server = servers[savedState.server] else { return nil }
        return SavedStatePlace(
            server: savedState.server, name: server.name, root: savedState.root, processor: server.facts?.processor,
            hypervisor: server.facts?.hypervisor)
    }

    // MARK: Size

    /// - Parameter isForced: whether the machine may lose more than half of its memory.
    func checkResize(_ machine: VirtualMachine, to new: MachineRequirements, isForced: Bool) throws(Refused) {
        try machine.require(.resize, directory)
        try machine.requireDevicesAtRest(before: .resize)
        guard new.memory >= min(Mebibytes(PoolLimits.runningMebibytes), machine.requirements.memory) else {
            throw Refused(.invalidValue, .memoryTooSmallForGuest(vm: machine.name, memory: new.memory, limit: PoolLimits.runningMebibytes))
        }
        try checkQuota(of: machine, needing: new, insteadOf: machine.reserved)
        if !isForced { try checkLoss(of: machine, to: new.memory) }
        try checkMaximum(machine, new)
        guard let placement = machine.placement, let server = servers[placement.server], let facts = server.facts else { return }
        var reserved = reservations(on: server.id)
        reserved.remove(machine.reserved)
        reserved.add(new)
        let processors = facts.processors * settings.overcommitRatio
        // A smaller size is always allowed, even if the server has shrunk and its machines still need too much.
        let isMemoryMissing = new.memory > machine.reserved.memory && reserved.memory > facts.capacity
        let isProcessorMissing = new.virtualCPUs > machine.reserved.virtualCPUs && reserved.virtualCPUs > processors
        guard isMemoryMissing || isProcessorMissing else { return }
        throw Refused(
            .noServerFits,
            isMemoryMissing
                ? .noMemoryForResize(server: server.name, needed: reserved.memory, limit: facts.capacity)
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
