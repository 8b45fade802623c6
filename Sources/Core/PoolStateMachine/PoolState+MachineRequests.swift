import MachineLifecycle
import Placement
package import PoolModel

// The requests of operators to run machines. Each finds the machine, asks Placement and MachineLifecycle, and stores the result.
extension PoolState {
    mutating func start(_ id: VirtualMachineID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let machine = try machine(id, for: .start)
        if case .master = entry.principal { return try startAutomatically(machine, entry) }
        try checkQuota(of: machine, needing: machine.requirements)
        let (server, decision) = try choice(for: machine, "take", entry)
        return begin(machine.start(on: server.id, because: explain(decision, beside: machine), task: newTask, directory), entry)
    }

    mutating func resume(_ id: VirtualMachineID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let machine = try machine(id, for: .resume)
        try checkQuota(of: machine, needing: machine.requirements)
        let (server, decision) = try choice(for: machine, "resume", entry)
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
        throw Refused(.invalidValue, "The shutdown timeout is out of range. Choose 1 second to 1 day, or use `--force`.")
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
                    throw Refused(
                        .machineStateForbids, "Virtual machine \(machine.name) already runs on server \(serverName(of: machine)).")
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
        for machine: VirtualMachine, _ verb: String, _ entry: PoolEntry
    ) throws(Refused) -> (server: Server, decision: PlacementDecision) {
        try chosen(of: shown(decidePlacement(for: machine), to: visibility(of: entry.principal)), for: machine, verb)
    }

    func chosen(
        of decision: PlacementDecision, for machine: VirtualMachine, _ verb: String
    ) throws(Refused) -> (server: Server, decision: PlacementDecision) {
        guard let chosen = decision.chosen, let server = servers[chosen] else {
            let reasons = Self.reasons(of: decision, limit: 8)
            let remedy = remedy(of: decision, for: machine)
            throw Refused(.noServerFits, "No server can \(verb) virtual machine \(machine.name). \(reasons)\(remedy)")
        }
        return (server, decision)
    }

    /// Returns the advice for a decision that has chosen no server.
    ///
    /// - Parameter target: the requested target of a migration.
    func remedy(of decision: PlacementDecision, for machine: VirtualMachine, target: ServerID? = nil) -> String {
        // The operator has asked for an unsuitable server, but another one fits.
        if let best = decision.verdicts.first, case .score = best.finding { return "Choose another server, for example \(best.name)." }
        // No other advice helps a machine that is too large for every server. But a suspended machine cannot be resized.
        if machine.status != .suspended, let excess = excess(of: machine.requirements, preferring: machine.preferredServers) {
            return "Make the virtual machine smaller: `ovm vm set \(machine.name) \(excess.option)`."
        }
        return decision.remedy(for: machine.name, status: machine.status, source: machine.placement?.server, target: target)
    }

    /// One sentence for each of the first servers, with a space after it. The API finds these sentences by their first word, `Server`.
    static func reasons(of decision: PlacementDecision, limit: Int) -> String {
        let sentences = decision.verdicts.prefix(limit).compactMap { verdict -> String? in
            guard case .refused(let refusal) = verdict.finding else { return nil }
            return "Server \(verdict.name) \(refusal.message). "
        }
        let rest = decision.verdicts.dropFirst(limit)
        let subject = rest.first.map { rest.count == 1 ? "Server \($0.name)" : "Server \($0.name) and the remaining servers" }
        return sentences.joined() + (subject.map { "\($0) cannot take the machine either. " } ?? "")
    }

    /// Describes a decision, for a text that is stored with the machine.
    func explain(_ decision: PlacementDecision, beside machine: VirtualMachine) -> String {
        let shown = shown(decision, to: visibility(beside: machine))
        let flaws = shown.verdicts.prefix(1).flatMap { best in best.brokenRules.map { "Choosing \(best.name) breaks \($0.breach)" } }
        return ([decision.reasonOfChoice] + flaws).joined(separator: ". ")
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
        try machine.requireDevicesAtRest("resize the machine")
        guard new.memory >= min(Mebibytes(PoolLimits.runningMebibytes), machine.requirements.memory) else {
            throw Refused(
                .invalidValue,
                """
                Virtual machine \(machine.name) is running, and its guest would crash with only \(new.memory) of memory. \
                Choose at least \(PoolLimits.runningMebibytes) MiB.
                """)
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
        let (need, less) =
            isMemoryMissing
            ? ("\(reserved.memory) of memory, but the limit is \(facts.capacity)", "less memory")
            : ("\(reserved.virtualCPUs) virtual CPUs, but the limit is \(processors)", "fewer CPUs")
        throw Refused(
            .noServerFits,
            """
            Server \(server.name) has no room for this change. Its virtual machines would need \(need). Choose \(less), or stop another \
            virtual machine on that server.
            """)
    }

    /// Refuses a size above the limits with which the machine was started.
    private func checkMaximum(_ machine: VirtualMachine, _ new: MachineRequirements) throws(Refused) {
        let limits = machine.requirements
        let excess: (wanted: String, limit: String)? =
            if new.memory > limits.maximumMemory {
                ("\(new.memory)", "\(limits.maximumMemory) (`maxmem`)")
            } else if new.virtualCPUs > limits.maximumVirtualCPUs {
                ("\(new.virtualCPUs) virtual CPUs", "\(limits.maximumVirtualCPUs) (`maxvcpus`)")
            } else {
                nil
            }
        guard let excess else { return }
        throw Refused(
            .machineStateForbids,
            """
            Virtual machine \(machine.name) cannot grow to \(excess.wanted) while it runs, because it was started with a maximum of \
            \(excess.limit). Stop the machine (`ovm vm stop \(machine.name)`), then repeat the change.
            """)
    }

    /// Refuses a loss of more than half of the memory. The cause is often a wrong unit, and the guest would end its programs.
    private func checkLoss(of machine: VirtualMachine, to memory: Mebibytes) throws(Refused) {
        let present = machine.reserved.memory
        guard memory < machine.requirements.memory, memory + memory < present else { return }
        throw Refused(
            .forceNeeded,
            """
            Virtual machine \(machine.name) was not changed, because losing more than half of its memory (from \(present) to \(memory)) \
            could crash it. If you accept this risk, add `--force`: `ovm vm set \(machine.name) --memory \(memory.count)M --force`.
            """)
    }
}
