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
extension MachinePlacer {
    // MARK: Looking

    /// - Parameter planned: further starts that the caller will propose, by server.
    func outlook(ofStarting machine: VirtualMachine, planned: [ServerID: Int] = [:]) -> StartOutlook {
        obstacleAfterRecovery(to: machine) == nil ? decideAutomatically(machine, planned).outlook : .impossible
    }

    /// The reason why a recovered pool starts nothing by itself. Its log may lack the entries that moved a machine (hazard B21).
    func obstacleAfterRecovery(to machine: VirtualMachine) -> Message? {
        let names = state.servers.values.filter(\.mayRunFormerPool).map(\.name)
        return names.min().map { Message.waitingAfterRecovery(server: $0) }
            ?? NewerDescriptions.obstacle(toAutomaticStartOf: machine, state)
    }

    /// The reason why a machine is off although it should run, in one or two sentences. Nil for every other machine.
    ///
    /// - Parameter sight: the text has only names that this sight includes.
    func blockedReason(toStarting machine: VirtualMachine, seenBy visibility: Visibility = .everything) -> Message? {
        guard let awaited = machine.awaitedStart, machine.placement == nil else { return nil }
        if let defect = defect(ofDisksOf: machine) { return defect }
        if let obstacle = obstacleAfterRecovery(to: machine) { return obstacle }
        let (decision, outlook) = decideAutomatically(machine, [:])
        switch outlook {
        case .impossible:
            if decision.chosen != nil { return Message.waitsForRebootedServer(vm: machine.name) }
            if let excess = excess(of: machine.requirements, preferring: machine.preferredServers) {
                return .sequence([excess.cause, excess.remedy(for: machine.name)])
            }
            // This one reason excludes every server.
            if let copy = state.sightings(of: machine.id).first {
                return .alreadyRunsUnmanaged(domain: copy.domain, server: copy.name)
            }
            return StartObstacles.message(for: machine, decision, self, seenBy: visibility)
        case .busy: return .othersStartFirst
        case .ready: break
        }
        if let failure = awaited.failures.last {
            let server = state.directory[failure.server].name
            return .startWillBeRetried(server: server, cause: failure.cause)
        }
        if awaited.isRestart { return machine.status == .suspended ? .startsInAMoment : .restartsAfterPause }
        guard let order = machine.awaitedOrder, order != AwaitedStart.orderOfNew else {
            return .startsInAMoment
        }
        if let earlier = state.awaitedStarts.keys.filter({ $0 >= 0 && $0 < order }).min() {
            return .waitingForTurn(order: earlier)
        }
        let missing = state.activeServers.filter { $0.death == nil && $0.lease.fence == nil && !$0.isWitness }
            .filter { !state.directory[$0.id].isHeard }.map(\.name).sorted()
        guard let first = missing.first, order > 0, !awaited.isFailover else { return Message.startsInAMoment }
        return .waitingForServers(count: missing.count, server: first)
    }

    /// The reason why no server is large enough, even if nothing else runs there. Nil if one is, or if no server has reported its size.
    ///
    /// - Parameter preferred: the machine's preferred servers. The advised size fits on one of them.
    /// - Returns: the cause, and the options of `ovm vm set` with the greatest size that is free now. If all servers are full, the options
    ///   have the size of the largest server.
    func excess(of needs: MachineRequirements, preferring preferred: [ServerID]) -> SizeExcess? {
        let sizes = state.activeServers.filter { $0.roles.contains(.virtualMachine) && $0.death == nil }.compactMap { server in
            server.facts.map {
                (
                    memory: $0.capacity, virtualCPUs: $0.processors * state.settings.overcommitRatio,
                    used: state.reservations(on: server.id), facts: $0,
                    isAllowed: preferred.isEmpty || preferred.contains(server.id)
                )
            }
        }
        guard let memory = sizes.map(\.memory).max(), let virtualCPUs = sizes.map(\.virtualCPUs).max() else { return nil }
        let rooms = sizes.filter(\.isAllowed)
            .map { size -> (memory: Int, virtualCPUs: Int) in
                let free: Mebibytes = size.memory - size.used.memory(on: size.facts)
                return (size.facts.largestMemory(of: needs, in: free).count, size.virtualCPUs - size.used.virtualCPUs)
            }
            .filter { $0.memory > 0 && $0.virtualCPUs > 0 }
        guard sizes.allSatisfy({ $0.facts.memory(for: needs) > $0.memory }) else {
            guard needs.virtualCPUs > virtualCPUs else { return nil }
            let free = rooms.filter { $0.memory >= needs.memory.count }.map(\.virtualCPUs).max() ?? virtualCPUs
            let cause = Message.tooManyProcessorsForServers(virtualCPUs: needs.virtualCPUs, free: free)
            return SizeExcess(cause: cause, memory: nil, virtualCPUs: free)
        }
        // Both values come from one server, so that the smaller machine fits there.
        let largest: Mebibytes = sizes.map { $0.facts.largestMemory(of: needs, in: $0.memory) }.max() ?? memory
        let room = rooms.max { $0 < $1 } ?? (largest.count, virtualCPUs)
        let cause: Message =
            room.memory < memory.count
            ? .tooMuchMemoryForCapacity(memory: needs.memory, free: Mebibytes(room.memory))
            : .tooMuchMemoryForServers(memory: needs.memory, capacity: memory)
        guard needs.virtualCPUs > room.virtualCPUs else { return SizeExcess(cause: cause, memory: room.memory, virtualCPUs: nil) }
        return SizeExcess(
            cause: .tooLargeForServers(
                memory: needs.memory, virtualCPUs: needs.virtualCPUs, full: rooms.isEmpty, free: Mebibytes(room.memory),
                freeCPUs: room.virtualCPUs), memory: room.memory, virtualCPUs: room.virtualCPUs)
    }

    /// Refuses a new machine that should start by itself, and never could.
    func requireLargeServer(for definition: MachineDefinition, preferring preferred: [ServerID]) throws(Refused) {
        guard definition.startsWhenReady, let excess = excess(of: definition.requirements, preferring: preferred) else { return }
        throw Refused(
            .noServerFits,
            .tooLargeToStart(cause: excess.cause, mebibytes: excess.memory, virtualCPUs: excess.virtualCPUs, vm: definition.name))
    }

    /// The reason why a disk keeps the machine from its start, wherever it is. Nil if all of its volumes are complete.
    private func defect(ofDisksOf machine: VirtualMachine) -> Message? {
        for volume in state.volumes(of: machine) {
            switch volume.state {
            case .ready, .resizing, .moving: continue
            case .making(let task):
                return .startsWhenVolumeReady(kind: volume.kind, volume: volume.name, task: task)
            case .deleting: return .volumeOfMachineDeleted(kind: volume.kind, volume: volume.name)
            case .failed(let cause): return .volumeOfMachineFailed(kind: volume.kind, volume: volume.name, cause: cause)
            }
        }
        return nil
    }

    // MARK: Starting

    /// The pauses up to here last about half a minute together.
    static let doublingsOfLongFault = 5

    /// Chooses the best server that is not starting too many machines. A server where the start has failed comes last.
    func decideAutomatically(
        _ machine: VirtualMachine, _ planned: [ServerID: Int]
    ) -> (decision: PlacementDecision, outlook: StartOutlook) {
        let machine: VirtualMachine = RestartForm(of: machine, state).machine
        let found = decidePlacement(for: machine)
        var able = found.verdicts.filter { if case .score = $0.finding { true } else { false } }
        if !machine.requirements.devices.isEmpty { able = avoidingSecondStop(of: machine, among: able) }
        // A start that hangs cannot be taken back. So a server with one gets a machine only after the others have failed for a while.
        let prompt = able.filter { !state.machines.automaticStarts(on: $0.server).hasOverdue }
        let hasFailedLong = machine.awaitedStart.map { !$0.failures.isEmpty && $0.doublings >= Self.doublingsOfLongFault } ?? false
        if !prompt.isEmpty, !hasFailedLong { able = prompt }
        if !hasFailedLong { able = avoidingFaultyStorage(of: machine, among: able) }
        var failed = machine.awaitedStart?.failures.map(\.server) ?? []
        // A fenced server can be back at once, and may have the same fault again.
        if machine.awaitedStart?.isFailover == true, failed.isEmpty, let fenced = machine.lastServer { failed = [fenced] }
        let untried = able.filter { !failed.contains($0.server) }
        // The servers take turns, because the fault may last on the best one.
        let candidates = untried.isEmpty ? failed.compactMap { server in able.first { $0.server == server } } : untried
        guard let best = candidates.first else { return (found, .impossible) }
        // The machine rather waits for a moment than breaks another soft rule.
        let isFree = { (verdict: PlacementVerdict) in
            state.machines.automaticStarts(on: verdict.server).timely.count + (planned[verdict.server] ?? 0)
                < PoolLimits.automaticStartsOfServer
                && verdict.brokenRules.count == best.brokenRules.count
        }
        guard let free = candidates.first(where: isFree) else { return (found, .busy) }
        let others = found.verdicts.filter { $0.server != free.server }
        return (PlacementDecision(chosen: free.server, verdicts: [free] + others), .ready(on: free.server))
    }

    /// A start on a repository that hangs would hang too. The check may be old, so such a server is still better than none.
    private func avoidingFaultyStorage(of machine: VirtualMachine, among able: [PlacementVerdict]) -> [PlacementVerdict] {
        guard state.context.decides(by: .startAvoidsFaultyStorage) else { return able }
        let sound: [PlacementVerdict] = able.filter { verdict in
            guard let faulty = state.servers[verdict.server]?.facts?.failedChecks.repositories, !faulty.isEmpty else { return true }
            return !state.repositories.values.map(\.place).contains { place in
                faulty.contains(place.identity) && machine.requirements.diskPaths.contains(where: place.encloses)
            }
        }
        return sound.isEmpty ? able : sound
    }

    /// A guest with a device cannot migrate. So a rolling reboot would stop it again on each server whose turn is still to come.
    private func avoidingSecondStop(of machine: VirtualMachine, among able: [PlacementVerdict]) -> [PlacementVerdict] {
        guard let job = state.maintenanceJobs.first(where: { $0.toStop.contains(machine.id) }), let reboot = job.reboot,
            let home = job.server.flatMap({ state.servers[$0] }), machine.lastServer == home.id,
            machine.awaitedStart?.failures.isEmpty == true
        else { return able }
        let rebooted = able.filter { $0.server == home.id || !reboot.remaining.contains($0.server) }
        let mayReturn = job.stage != .moving && machine.requirements.devices.allSatisfy { state.devices.works($0, on: home) }
        return rebooted.isEmpty && !mayReturn ? able : rebooted
    }
}

/// Why a virtual machine is larger than each server, and the size that would fit.
package struct SizeExcess {
    let cause: Message
    /// In MiB. Nil if the memory fits.
    let memory: Int?
    /// Nil if the virtual CPUs fit.
    let virtualCPUs: Int?

    func remedy(for machine: VirtualMachineName) -> Message {
        .makeSmaller(vm: machine, mebibytes: memory, virtualCPUs: virtualCPUs)
    }
}

extension AutostartSettings {
    /// The settings as a sentence about their machine.
    var message: Message {
        guard isOn else { return .autostartOff }

        return .autostartOn(order: order, seconds: delay.components.seconds)
    }
}
