import MachineLifecycle
import Placement
package import PoolModel

/// Whether an automatic start could succeed now.
package enum StartOutlook: Hashable, Sendable {
    case ready(on: ServerID)
    /// Each server that could take the machine is starting other machines automatically.
    case busy
    /// No server can take the machine.
    case impossible
}

// After a server was off, the pool starts its machines again by itself. The master proposes each start. The state decides when the start is
// applied, as for every start.
extension PoolState {
    // MARK: Looking

    /// The machines that wait for an automatic start, and those whose automatic start is under way, by their start order.
    package var awaitedStarts: [Int: Set<VirtualMachineID>] { machines.awaited }

    /// - Parameter planned: further starts that the caller will propose, by server.
    package func outlook(ofStarting machine: VirtualMachine, planned: [ServerID: Int] = [:]) -> StartOutlook {
        decideAutomatically(machine, planned).outlook
    }

    /// The reason why a machine is off although it should run, in one or two sentences. Nil for every other machine.
    ///
    /// - Parameter sight: the text has only names that this sight includes.
    package func blockedReason(toStarting machine: VirtualMachine, seenBy visibility: Visibility = .everything) -> String? {
        guard let awaited = machine.awaitedStart, machine.placement == nil else { return nil }
        guard !awaited.isGivenUp else { return machine.cause }
        if let defect = defect(ofDisksOf: machine) { return defect }
        let (decision, outlook) = decideAutomatically(machine, [:])
        switch outlook {
        case .impossible:
            if let excess = excess(of: machine.requirements, preferring: machine.preferredServers) {
                return "\(excess.cause) Make the virtual machine smaller: `ovm vm set \(machine.name) \(excess.option)`."
            }
            // This one reason excludes every server.
            if let copy = sightings(of: machine.id).first {
                return "The virtual machine already runs outside the pool's control, as domain \(copy.domain) on server \(copy.name)."
            }
            let reasons = Self.reasons(of: shown(decision, to: visibility), limit: 3)
            return "No server can take the virtual machine now. \(reasons)`ovm vm explain \(machine.name)` shows all servers."
        case .busy: return "The pool is starting other virtual machines first, and will start this one afterwards."
        case .ready: break
        }
        if let failure = awaited.failures.last {
            let server = directory[failure.server].name
            return "The pool will retry the start. The last attempt, on \(server), ended with this error: \"\(failure.cause)\""
        }
        guard let order = machine.awaitedOrder, order != AwaitedStart.orderOfNew else {
            return "The pool will start the virtual machine in a moment."
        }
        if let earlier = awaitedStarts.keys.filter({ $0 >= 0 && $0 < order }).min() {
            return "This machine is waiting for its turn. The pool is still trying to start the machines with start order \(earlier)."
        }
        let missing = activeServers.filter { $0.death == nil && !directory[$0.id].isHeard }.map(\.name).sorted()
        guard let first = missing.first, order > 0 else { return "The pool will start the virtual machine in a moment." }
        let absent = missing.count > 1 ? "\(missing.count) servers, including \(first), are" : "Server \(first) is"
        return "\(absent) not connected to the pool yet. The pool waits a short time for missing servers before it starts this machine."
    }

    /// The reason why no server is large enough, even if nothing else runs there. Nil if one is, or if no server has reported its size.
    ///
    /// - Parameter preferred: the machine's preferred servers. The advised size fits on one of them.
    /// - Returns: the cause, and the options of `ovm vm set` with the greatest size that is free now. If all servers are full, the options
    ///   have the size of the largest server.
    func excess(of needs: MachineRequirements, preferring preferred: [ServerID]) -> (cause: String, option: String)? {
        let sizes = activeServers.filter { $0.roles.contains(.virtualMachine) && $0.death == nil }.compactMap { server in
            server.facts.map {
                (
                    memory: $0.capacity, virtualCPUs: $0.processors * settings.overcommitRatio, used: reservations(on: server.id),
                    isAllowed: preferred.isEmpty || preferred.contains(server.id)
                )
            }
        }
        guard let memory = sizes.map(\.memory).max(), let virtualCPUs = sizes.map(\.virtualCPUs).max() else { return nil }
        let rooms = sizes.filter(\.isAllowed)
            .map { (memory: $0.memory.count - $0.used.memory.count, virtualCPUs: $0.virtualCPUs - $0.used.virtualCPUs) }
            .filter { $0.memory > 0 && $0.virtualCPUs > 0 }
        guard needs.memory > memory else {
            guard needs.virtualCPUs > virtualCPUs else { return nil }
            let free = rooms.filter { $0.memory >= needs.memory.count }.map(\.virtualCPUs).max() ?? virtualCPUs
            let cause =
                "The virtual machine needs \(needs.virtualCPUs) virtual CPUs, but no suitable server has room for more than \(free)."
            return (cause, "--vcpus \(free)")
        }
        // Both values come from one server, so that the smaller machine fits there.
        let room = rooms.max { $0 < $1 } ?? (memory.count, virtualCPUs)
        let limit =
            room.memory < memory.count
            ? "no suitable server has room for more than \(room.memory) MiB" : "the largest server has only \(memory) for virtual machines"
        let cause = "The virtual machine needs \(needs.memory) of memory, but \(limit)."
        guard needs.virtualCPUs > room.virtualCPUs else { return (cause, "--memory \(room.memory)M") }
        let supply = rooms.isEmpty ? "No server has more than" : "The best available server has room for only"
        return (
            """
            The virtual machine needs \(needs.memory) of memory and \(needs.virtualCPUs) virtual CPUs. \(supply) \(room.memory) MiB and \
            \(room.virtualCPUs) virtual CPUs.
            """,
            "--memory \(room.memory)M --vcpus \(room.virtualCPUs)"
        )
    }

    /// Refuses a new machine that should start by itself, and never could.
    func requireLargeServer(for definition: MachineDefinition, preferring preferred: [ServerID]) throws(Refused) {
        guard definition.startsWhenReady, let excess = excess(of: definition.requirements, preferring: preferred) else { return }
        throw Refused(
            .noServerFits,
            "\(excess.cause) Use `\(excess.option)`, or omit `--start` to create \(definition.name) without starting it.")
    }

    /// The reason why a disk keeps the machine from its start, wherever it is. Nil if all of its volumes are complete.
    private func defect(ofDisksOf machine: VirtualMachine) -> String? {
        for volume in volumes(of: machine) {
            switch volume.state {
            case .ready, .resizing: continue
            case .making(let task):
                return "The virtual machine will start when its \(volume.mention) is ready. `ovm task watch \(task)` shows the progress."
            case .deleting: return "The virtual machine cannot start, because its \(volume.mention) is being deleted."
            case .failed(let cause): return "\(volume.subject) of the virtual machine could not be created. \(cause)"
            }
        }
        return nil
    }

    // MARK: Starting

    /// Starts a machine in the name of the master. Only machines that wait for that come here (`authorise`).
    mutating func startAutomatically(_ machine: VirtualMachine, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let (decision, outlook) = decideAutomatically(machine, [:])
        guard outlook != .busy else {
            throw Refused(
                .noServerFits,
                """
                Virtual machine \(machine.name) must wait, because all suitable servers are busy starting other machines. \
                The pool will try again in a moment.
                """)
        }
        let (server, _) = try chosen(of: shown(decision, to: visibility(beside: machine)), for: machine, "take")
        return begin(
            machine.start(on: server.id, because: explain(decision, beside: machine), task: newTask, isAutomatic: true, directory), entry)
    }

    /// Chooses the best server that is not starting too many machines. A server where the start has failed comes last.
    private func decideAutomatically(
        _ machine: VirtualMachine, _ planned: [ServerID: Int]
    ) -> (decision: PlacementDecision, outlook: StartOutlook) {
        let found = decidePlacement(for: machine)
        let able = found.verdicts.filter { if case .score = $0.finding { true } else { false } }
        let failed = machine.awaitedStart?.failures.map(\.server) ?? []
        let untried = able.filter { !failed.contains($0.server) }
        let candidates = untried.isEmpty ? able : untried
        guard let best = candidates.first else { return (found, .impossible) }
        // The machine rather waits for a moment than breaks another soft rule.
        let isFree = { (verdict: PlacementVerdict) in
            machines.automaticStarts(on: verdict.server) + (planned[verdict.server] ?? 0) < PoolLimits.automaticStartsOfServer
                && verdict.brokenRules.count == best.brokenRules.count
        }
        guard let free = candidates.first(where: isFree) else { return (found, .busy) }
        let others = found.verdicts.filter { $0.server != free.server }
        return (PlacementDecision(chosen: free.server, verdicts: [free] + others), .ready(on: free.server))
    }

    // MARK: Settings and storage

    func check(_ autostart: AutostartSettings) throws(Refused) {
        guard PoolLimits.startOrders.contains(autostart.order) else {
            throw Refused(
                .invalidValue,
                "The start order must be from 0 (first) to 9, but the request has \(autostart.order). Choose an order in this range.")
        }
        let (delay, longest) = (autostart.delay.components, PoolLimits.startDelaySeconds.upperBound)
        guard delay.attoseconds == 0, (0...longest).contains(Int(clamping: delay.seconds)) else {
            throw Refused(.invalidValue, "The start delay is out of range. Choose 0 to \(longest) whole seconds.")
        }
    }

    /// The storage roots that hold disks of the machine and are shared, sorted.
    ///
    /// - Parameter facts: the facts of the server where the machine runs.
    static func sharedRoots(of machine: VirtualMachine, _ facts: ServerFacts?) -> [String] {
        guard let facts else { return [] }
        let roots = machine.requirements.diskPaths.compactMap { PlacementPlanner.root(of: $0, facts) }
        return Set(roots.filter(\.isShared).map(\.path)).sorted()
    }
}

extension AutostartSettings {
    /// The settings as a sentence about their machine.
    var words: String {
        guard isOn else { return "Automatic start is now turned off." }
        let pause = delay > .zero ? ", start delay \(delay.components.seconds) s" : ""
        return "It now starts automatically (start order \(order)\(pause))."
    }
}
