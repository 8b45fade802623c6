import MachineLifecycle
import PoolModel

/// Keeps a user from undoing what a manager has set for his machine. `AuthorKeeper` records the authors.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct AuthorReview {
    private let state: PoolState

    /// Nil unless the present command is that of a user.
    init?(_ state: PoolState) {
        guard state.presentAuthor == .user else { return nil }
        self.state = state
    }

    func check(_ request: MachineRequest, on id: VirtualMachineID) throws(Refused) {
        guard let machine = state.machines[id] else { return }
        if machine.authors[.lock] == .manager, request.isRefusedByLock || request == .lock(isOn: false) {
            throw Refused(request.isRefusedByLock ? .machineLocked : .notAllowed, .lockedByManager(vm: machine.name))
        }
        switch request {
        case .change(let change): try check(change, of: machine)
        case .putTag(let key, let value): try checkTag(key, becoming: value, of: machine)
        case .deleteTag(let key): try checkTag(key, becoming: nil, of: machine)
        case .assign(_, let group?):
            let target: GroupID = try state.accountTable.number(of: group)
            try checkPlans(of: machine, movingTo: target)
            guard target != machine.group, managersRules(of: machine).contains(where: { $0.scope == .group }) else { return }
            throw Refused(.notAllowed, .leavingRuleNeedsManager(vm: machine.name))
        case .pause: try checkPause(of: machine)
        case .delete: try checkDeletion(of: machine)
        default: break
        }
    }

    /// - Parameter machine: a new machine, which has no tags yet.
    func check(_ tags: [TagKey: String], ofNew machine: VirtualMachine) throws(Refused) {
        var tagged: VirtualMachine = machine
        tagged.tags = tags
        try state.ruleTable.requireNoRuleOfPool(selecting: tags, insteadOf: [:], of: machine.name)
        if tags.keys.contains(where: SkippedDisks.isTag) { try requireNoPlan(for: tagged) }
    }

    /// Checks a new vm.cfg, whichever command brings it.
    ///
    /// - Parameter createsDisks: whether a rollback or a restore replaces the disks.
    func check(_ machine: VirtualMachine, replacing former: VirtualMachine, createsDisks: Bool) throws(Refused) {
        guard machine.configuration != former.configuration || machine.nextStart != former.nextStart else { return }
        try checkLimits(of: machine, replacing: former)
        guard !createsDisks, !SkippedDisks.names(in: former, state).isEmpty else { return }
        let view: PoolView = PoolView(state, seenBy: .everything)
        let skipped: [String] = SkippedDisks(of: former, in: view).paths
        let restored: [VolumeID] = state.restores.jobs.flatMap { job -> [VolumeID] in
            if case .replace = job.purpose, job.machine == machine.id { job.volumes } else { [] }
        }
        for path in SkippedDisks(of: machine, in: view).paths where !skipped.contains(path) {
            if let volume = state.volumes.at(path), restored.contains(volume.id) { continue }
            try requireNoPlan(for: machine)
        }
    }

    /// Refuses a new name by which a tag would leave the disk out of a plan.
    func checkRename(of reference: VolumeReference, to name: VolumeName) throws(Refused) {
        guard let volume = state.volume(reference), volume.name != name else { return }
        for id in state.storage.machines(having: volume, in: state.machines) {
            guard let machine = state.machines[id], SkippedDisks.names(in: machine, state).contains(name.text) else { continue }
            try requireNoPlan(for: machine)
        }
    }

    // MARK: Settings

    private func check(_ change: MachineChange, of machine: VirtualMachine) throws(Refused) {
        if machine.authors[.preferredServers] == .manager, let named = change.preferredServers,
            try state.serverTable.preferred(named) != machine.preferredServers
        {
            throw refusal(.preferredServers, of: machine)
        }
        if machine.authors[.protection] == .manager, let wish = change.protection, wish != machine.protection {
            throw refusal(.protection, of: machine)
        }
        guard change.nextStart == .discard else { return }
        let kept: MachineLimits = machine.managersLimits
        let left: MachineLimits = MachineLimits(configuration: change.configuration?.configuration ?? machine.configuration)
        if let lost: LimitKind = kept.kinds.first(where: { left[$0] != kept[$0] }) { throw refusal(GuardedSetting(lost), of: machine) }
    }

    /// A manager's limit may still wait for the next start. The present vm.cfg then keeps its own one, or gets the new one.
    private func checkLimits(of machine: VirtualMachine, replacing former: VirtualMachine) throws(Refused) {
        let kept: MachineLimits = former.managersLimits
        guard !kept.isEmpty else { return }
        let next: MachineLimits = machine.nextLimits
        let present: MachineLimits = machine.limits
        let before: MachineLimits = former.limits
        for kind in kept.kinds {
            let keepsPresent: Bool = present[kind] == kept[kind] || present[kind] == before[kind]
            guard next[kind] == kept[kind], keepsPresent else { throw refusal(GuardedSetting(kind), of: machine) }
        }
    }

    private func refusal(_ setting: GuardedSetting, of machine: VirtualMachine) -> Refused {
        Refused(.notAllowed, .setByManager(setting: setting, vm: machine.name))
    }

    /// An older backup would bring the machine back without the manager's values.
    private func checkDeletion(of machine: VirtualMachine) throws(Refused) {
        if let setting = GuardedSetting.allCases.first(where: { $0 != .lock && machine.authors[$0] == .manager }) {
            throw Refused(.notAllowed, .deletionNeedsManager(setting: setting, vm: machine.name))
        }
        guard managersRules(of: machine).isEmpty else { throw Refused(.notAllowed, .deletionLeavesRule(vm: machine.name)) }
        for plan in state.backups.plansInOrder.map(\.definition) {
            guard let tag = plan.tags.first(where: { $0.selects(machine.tags) && machine.authors.tags[$0.key] == .manager }) else {
                continue
            }
            throw Refused(.notAllowed, .deletionLeavesPlan(plan: plan.name, vm: machine.name, tag: tag.key))
        }
    }

    /// The hard rules into which a manager has put the machine.
    private func managersRules(of machine: VirtualMachine) -> [RuleDefinition] {
        state.rules(of: machine).filter { $0.definition.strength == .hard && $0.author(ofMember: machine) == .manager }.map(\.definition)
    }

    /// A rolling reboot lets a paused guest run for its migration. A new pause in between would make the reboot fail.
    private func checkPause(of machine: VirtualMachine) throws(Refused) {
        guard let server = machine.placement?.server, let job = state.maintenanceJob(of: server), job.toPause.contains(machine.id) else {
            return
        }
        throw Refused(.machineStateForbids, .pauseDuringReboot(vm: machine.name, server: state.directory[server].name))
    }

    // MARK: Tags and plans

    private func checkTag(_ key: TagKey, becoming value: String?, of machine: VirtualMachine) throws(Refused) {
        let before: [TagKey: String] = machine.tags[key].map { [key: $0] } ?? [:]
        let after: [TagKey: String] = value.map { [key: $0] } ?? [:]
        try state.ruleTable.requireNoRuleOfPool(selecting: after, insteadOf: before, of: machine.name)
        if before.isEmpty, !after.isEmpty, SkippedDisks.isTag(key) { try requireNoPlan(for: machine) }
        guard machine.authors.tags[key] == .manager else { return }
        if state.ruleTable.hasHardRule(selecting: before, butNot: after) {
            throw Refused(.notAllowed, .leavingRuleNeedsManager(vm: machine.name, tag: key))
        }
        for plan in state.backups.plansInOrder {
            let tags: [TagSelector] = plan.definition.tags
            guard tags.contains(where: { $0.selects(before) }), !tags.contains(where: { $0.selects(after) }) else { continue }
            throw Refused(.notAllowed, .leavingPlanNeedsManager(plan: plan.name, vm: machine.name, tag: key))
        }
    }

    private func checkPlans(of machine: VirtualMachine, movingTo target: GroupID) throws(Refused) {
        guard let group = machine.group else { return }
        for plan in state.backups.plansInOrder.map(\.definition) where plan.groups.contains(group) && !plan.groups.contains(target) {
            guard !plan.machines.contains(machine.uuid) else { continue }
            throw Refused(.notAllowed, .leavingPlanNeedsManager(plan: plan.name, vm: machine.name))
        }
    }

    private func requireNoPlan(for machine: VirtualMachine) throws(Refused) {
        guard let plan = state.backups.plans(of: machine).first else { return }
        throw Refused(.notAllowed, .skippingDiskNeedsManager(vm: machine.name, plan: plan.name))
    }
}

extension PoolState {
    /// The author of the values that the present command sets. Nil for the pool's own commands, and in data format 1.
    var presentAuthor: Author? {
        guard context.decides(by: .settingsHaveAuthors), let role = role(of: context.principal) else { return nil }
        return role < .manager ? .user : .manager
    }

    /// Whether all agents know the authors of settings.
    package var knowsAuthors: Bool { context.decides(by: .settingsHaveAuthors) }
}

extension PoolView {
    package var knowsAuthors: Bool { state.knowsAuthors }
}
