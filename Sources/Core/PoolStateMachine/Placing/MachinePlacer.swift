import MachineLifecycle
package import Placement
import PoolModel

/// The forecast for a migration.
package struct MigrationOutlook: Hashable, Sendable {
    /// The target, with the verdict on every server. The target is the requested server, or the best one if none was requested.
    package let decision: PlacementDecision
    /// Whether the guest keeps running during the migration. Otherwise it is paused from the beginning to the end.
    package let isLive: Bool
    /// Nil if no disk goes along.
    package let disks: CarriedDisks?

    package init(decision: PlacementDecision, isLive: Bool, disks: CarriedDisks? = nil) {
        self.disks = disks
        self.decision = decision
        self.isLive = isLive
    }
}

/// Asks Placement where a machine may run, and explains the answer. Commands and readers use the same functions.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct MachinePlacer {
    let state: PoolState
    private var liftsUsersRules: Bool = false

    init(_ state: PoolState) { self.state = state }

    /// Decides where a machine would start now, with the reason for every server. A start uses the same function.
    ///
    /// - Parameters:
    ///   - without: the servers to leave out, as if they did not exist.
    ///   - memory: another amount of memory to ask for.
    ///   - virtualCPUs: another number of virtual CPUs to ask for.
    func decidePlacement(
        for machine: VirtualMachine, without: [ServerID] = [], memory: Mebibytes? = nil, virtualCPUs: Int? = nil
    ) -> PlacementDecision {
        let strict: PlacementDecision = decide(machine, without: without, memory: memory, virtualCPUs: virtualCPUs, moving: nil)
        guard strict.chosen == nil, machine.protection == .on, machine.waitsForStart, machine.lastServer != nil,
            state.context.decides(by: .restartNeedsNoProtection)
        else { return strict }
        // Its former run has provably ended. It gets its protection back when its server can give it.
        var unprotected: VirtualMachine = machine
        unprotected.protection = .auto
        return decide(unprotected, without: without, memory: memory, virtualCPUs: virtualCPUs, moving: nil)
    }

    func decide(
        _ machine: VirtualMachine, without: [ServerID], memory: Mebibytes?, virtualCPUs: Int?, moving: MovePlace?,
        carrying: [ServerID: CarriedDisks] = [:]
    ) -> PlacementDecision {
        var requirements = machine.requirements
        if let memory { requirements.memory = memory }
        if let virtualCPUs { requirements.virtualCPUs = virtualCPUs }
        // A restart and the evacuation of a server take no more than the machine had.
        let isOwed =
            machine.awaitedStart != nil && machine.lastServer != nil
            || moving.flatMap { state.servers[$0.server] }.map { $0.isInMaintenance || $0.maintenance.isGoingDown } == true
        let share = isOwed ? nil : BridgeShare(of: machine, in: state)
        let candidates = state.activeServers.compactMap { $0.isWitness ? nil : candidate($0, asking: machine, share) }
        let question = PlacementQuestion(
            requirements: requirements, preferredServers: machine.preferredServers, candidates: candidates,
            overcommitRatio: state.settings.overcommitRatio, leftOut: without,
            rules: rules(of: machine, liftsUsersLimits: liftsUsersRules),
            sighting: state.sightings(of: machine.id).first { !without.contains($0.server) }, savedState: savedStatePlace(of: machine),
            move: moving, disks: diskSituation(of: machine, requirements.disks, isOpening: moving != nil, carrying: carrying),
            devices: state.devices.granted(to: machine))
        return PlacementPlanner.decide(question)
    }

    private func rules(of machine: VirtualMachine, liftsUsersLimits: Bool) -> [PlacementRule] {
        state.ruleTable.placementRules(of: machine, state.machines, RuleScopes(state), liftsUsersLimits: liftsUsersLimits)
    }

    /// Leaves out what a placed machine has reserved already, so that the machine does not compete with itself.
    private func candidate(_ server: Server, asking machine: VirtualMachine, _ share: BridgeShare?) -> PlacementCandidate {
        var reserved = state.reservations(on: server.id)
        if let placed = state.machines[machine.id], placed.placement?.server == server.id || placed.migration?.target == server.id {
            reserved.remove(placed.reserved)
        }
        if !machine.requirements.devices.isEmpty {
            for id in state.formerGuests(of: server.id) { reserved.devices.formUnion(state.machines[id]?.requirements.devices ?? []) }
        }
        var candidate = PlacementCandidate(
            server: server.id, name: server.name, availability: availability(of: server), roles: server.roles, facts: server.facts,
            reservations: share?.limiting(reserved, on: server, for: machine.requirements.interfaces) ?? reserved)
        candidate.lacksProtection =
            machine.protection == .on && state.protection.obstacle(on: server) != nil && state.protection.isAvailable
        return candidate
    }

    func availability(of server: Server) -> ServerAvailability {
        if server.death != nil { return .dead }
        if server.mustJoinAgain || server.lease.fence != nil || server.lease.order != nil { return .lost }
        if server.session == .none { return .joining }
        if !server.isSessionOpen || server.maintenance.isGoingDown { return .stopped }
        if !server.isReachable { return .lost }
        return server.isInMaintenance ? .inMaintenance : .active
    }

    func chosen(
        of decision: PlacementDecision, for machine: VirtualMachine, _ operation: MachineOperation
    ) throws(Refused) -> (server: Server, decision: PlacementDecision) {
        guard let chosen = decision.chosen, let server = state.servers[chosen] else {
            let listed: PlacementDecision = state.context.decides(by: .refusalNamesObstaclesFirst) ? decision.mostTellingFirst : decision
            let reasons = Self.reasons(of: listed, limit: 8)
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
        let advice = decision.remedy(for: machine.name, status: machine.status, source: machine.placement?.server, target: target)
        guard advice.code == Message.mountRepository.code, machine.placement == nil else { return advice }
        // No other server can mount a local repository.
        let needed = state.volumes(of: machine).compactMap { state.repositories[$0.repository]?.place.identity }
        for verdict in decision.verdicts {
            guard case .refused(.inMaintenance) = verdict.finding, let server = state.servers[verdict.server] else { continue }
            if needed.allSatisfy({ server.sees($0) }) { return Message.endMaintenance(server: server.name) }
        }
        return advice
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
        let shown = shown(decision, to: state.visibility(beside: machine))
        let flaws = shown.verdicts.prefix(1).flatMap { best in
            best.brokenRules.map { Message.choiceBreaksRule(server: best.name, breach: $0.breach) }
        }
        return .choiceExplained(reason: decision.reasonOfChoice, flaws: flaws)
    }

    // MARK: Migrations

    /// Decides where a placed machine would migrate to now, with the reason for every server. A migration uses the same function.
    ///
    /// - Parameter target: the only allowed target. Nil allows any server.
    /// - Returns: nil if the machine is not placed, or if its server has reported no facts.
    func migrationOutlook(of machine: VirtualMachine, to target: ServerID?, _ carriage: DiskCarriage) -> MigrationOutlook? {
        guard let source = machine.placement.flatMap({ state.servers[$0.server] }), let facts = source.facts else { return nil }
        let place = MovePlace(server: source.id, name: source.name, facts: facts, processor: machine.processor)
        let mustCarry = if case .into = carriage { true } else { false }
        func outlook(carrying plans: [ServerID: CarriedDisks]) -> MigrationOutlook {
            let found = decide(machine, without: [], memory: nil, virtualCPUs: nil, moving: place, carrying: plans)
            var chosen = found.chosen
            if target != nil || mustCarry {
                chosen =
                    found.verdicts.first { verdict in
                        guard case .score = verdict.finding else { return false }
                        return verdict.server == target ?? verdict.server && (!mustCarry || plans[verdict.server] != nil)
                    }?.server
            }
            return MigrationOutlook(
                decision: PlacementDecision(chosen: chosen, verdicts: found.verdicts),
                isLive: facts.processor?.liveDomainTypes.contains(machine.requirements.domainType) ?? false,
                disks: chosen.flatMap { plans[$0] })
        }
        let plain = outlook(carrying: [:])
        guard plain.decision.chosen == nil, case let plans = DiskMoveReview(state).plans(for: machine, carriage), !plans.isEmpty else {
            return plain
        }
        return outlook(carrying: plans)
    }

    /// - Parameter liftsUsersLimits: whether the machine may ignore a user's preferred servers and hard rules, if no server fits them.
    func migrationOutlook(of machine: VirtualMachine, to target: ServerID?, _ carriage: DiskCarriage, liftsUsersLimits: Bool)
        -> MigrationOutlook?
    {
        let strict: MigrationOutlook? = migrationOutlook(of: machine, to: target, carriage)
        guard liftsUsersLimits, strict?.decision.chosen == nil else { return strict }
        var free: VirtualMachine = machine
        if machine.isPinnedByUser {
            free.preferredServers = []
            if let unpinned = migrationOutlook(of: free, to: target, carriage), unpinned.decision.chosen != nil { return unpinned }
        }
        var lenient: MachinePlacer = self
        lenient.liftsUsersRules = true
        return lenient.migrationOutlook(of: free, to: target, carriage)
    }

    func chosen(
        for machine: VirtualMachine, _ decision: PlacementDecision, _ wanted: ServerID?
    ) throws(Refused) -> Server {
        if let chosen = decision.chosen, let server = state.servers[chosen] { return server }
        if let wanted, let verdict = decision.verdicts.first(where: { $0.server == wanted }),
            case .refused(let refusal) = verdict.finding
        {
            let ofRule: Message? = if case .brokenRule(let conflict) = refusal { conflict.remedy } else { nil }
            let remedy = ofRule ?? refusal.remedy(for: machine.name) ?? remedy(of: decision, for: machine, target: wanted)
            throw Refused(.noServerFits, .targetRefuses(vm: machine.name, target: verdict.name, reason: refusal.message, remedy: remedy))
        }
        let (server, _) = try self.chosen(of: decision, for: machine, .migrate)
        return server
    }

    /// Returns a reason against the handover that came up during the migration, as a sentence. The guest then resumes at the source.
    func hindrance(to machine: VirtualMachine, on target: Server) -> Message? {
        // The target would not run the guest beside an unmanaged domain, and the guest would be lost.
        if let sighting = state.sightings(of: machine.id).first { return Message.migrationBesideInstance(instance: sighting.message) }
        // During the transfer, rules and tags can change, and other members can start.
        let isForReboot: Bool = state.maintenanceJobs.contains { job in
            job.reboot != nil && job.running.contains { $0.machine == machine.id }
        }
        for rule in rules(of: machine, liftsUsersLimits: isForReboot) where rule.strength == .hard {
            guard let conflict = rule.conflict(on: target.id, named: { state.servers[$0]?.name }) else { continue }
            // The cause stays with the machine, also if it gets another owner later. So it names nothing.
            return .serverRefuses(server: target.name, reason: shown(.brokenRule(conflict), to: .nothing).message)
        }
        return nil
    }

    // MARK: Saved states

    /// The place for the memory of a machine, as a suspend would choose it now. Nil for a machine without a placement.
    func suspensionTarget(of machine: VirtualMachine) -> SavedState? {
        guard let placement = machine.placement else { return nil }
        let roots = (state.servers[placement.server]?.facts?.storageRoots ?? []).filter { root in
            root.isShared && root.capacity >= machine.reserved.memory + Self.savedStateOverhead
        }
        // The best place is beside one of its disks on shared storage: every server that starts the machine needs that storage anyway.
        let home = roots.first { root in machine.requirements.diskPaths.contains { $0.hasPrefix(root.path + "/") } }
        return SavedState(
            server: placement.server, epoch: placement.epoch, root: (home ?? roots.first)?.path, processor: placement.processor)
    }

    /// The size of a saved state without the guest's memory: page tables, and the state of an emulated computer.
    private static let savedStateOverhead = Mebibytes(128)

    /// The place of a suspended machine's saved state, from which Placement derives the servers that can resume it.
    func savedStatePlace(of machine: VirtualMachine) -> SavedStatePlace? {
        guard case .suspended(let savedState) = machine.phase, let server = state.servers[savedState.server] else { return nil }
        return SavedStatePlace(
            server: savedState.server, name: server.name, root: savedState.root,
            processor: savedState.processor ?? server.facts?.processor?.guest(machine.requirements.domainType),
            hypervisor: server.facts?.hypervisor)
    }

    // MARK: Names

    /// Returns a decision with only those names that its reader may see.
    func shown(_ decision: PlacementDecision, to visibility: Visibility) -> PlacementDecision {
        guard visibility != .everything else { return decision }
        return decision.naming(
            machines: { name in state.machine(named: name).map(visibility.sees) ?? false },
            rules: { name in state.rule(named: name).map { state.sees($0.definition, visibility) } ?? false })
    }

    /// Returns a refusal with only those names that its reader may see.
    func shown(_ refusal: PlacementRefusal, to visibility: Visibility) -> PlacementRefusal {
        guard visibility != .everything else { return refusal }
        return refusal.naming(
            machines: { name in state.machine(named: name).map(visibility.sees) ?? false },
            rules: { name in state.rule(named: name).map { state.sees($0.definition, visibility) } ?? false })
    }
}
