import PoolModel

/// A user manages only the machines, volumes and templates of the account and of its groups. Everything else does not exist for a user: the
/// refusal is the same as for a name that was never used.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct OwnershipReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    private var principal: Principal { state.context.principal }

    /// Checks the command of a user below the role manager.
    func check(_ command: PoolCommand) throws(Refused) {
        guard case .operator(_, let id, _) = principal, let account = state.accounts[id] else { return }
        let reach = Reach(visibility: state.visibility(of: principal), own: state.usableMachines(of: principal))
        switch command {
        case .machine(let machine, let request):
            guard let found = state.machine(machine), reach.visibility.sees(found) else { throw Refused.notFound(machine) }
            guard reach.own.sees(found) else { throw Refused.notOwner(of: PoolObjectKind.machine, principal) }
            // A manager can give a machine to an account outside its group. That account must not take the machine away from the group.
            if case .assign = request, let group = found.group, !account.groups.contains(group) {
                throw Refused.notAllowed(principal, without: .manager)
            }
            try check(request, reach, account)
        case .backup(.backUp(let machine, _, _, _)):
            guard let found = state.machine(machine), reach.visibility.sees(found) else { throw Refused.notFound(machine) }
            guard reach.own.sees(found) else { throw Refused.notOwner(of: PoolObjectKind.machine, principal) }
        case .backup(.forget(_, _, let owners?)):
            guard reach.own.sees(owners) else { throw Refused.notOwner(of: PoolObjectKind.machine, principal) }
        case .createMachine(let definition): try check(definition.group, of: account)
        case .createVolume(let definition): try check(definition.group, of: account)
        case .createTemplate(let definition): try check(definition.group, of: account)
        case .volume(let reference, let request):
            guard let volume = state.volume(reference), reach.visibility.sees(volume) else { throw Refused.notFound(reference) }
            guard reach.own.sees(volume.owners) else { throw Refused.notOwner(of: volume.kind, principal) }
            guard case .assign(let group) = request else { return }
            guard volume.group.map(account.groups.contains) ?? true else { throw Refused.notAllowed(principal, without: .manager) }
            try check(group, of: account)
        case .template(let reference, _):
            guard let template = state.template(reference), reach.visibility.sees(template) else { throw Refused.notFound(reference) }
            guard reach.own.sees(template.owners) else { throw Refused.notOwner(of: PoolObjectKind.template, principal) }
        case .rule(let rule, let request):
            try check(rule, reach)
            guard state.context.decides(by: .ruleIsReviewedAfterChange), case .change(let change) = request else { return }
            if let changed = state.rule(rule)?.definition.changed(by: change) { try check(changed, reach) }
        case .restore(let restore): for part in restore.implied { try check(part) }
        case .createRule(let definition): try check(definition, reach)
        case .cancelTask(let task):
            guard let found = state.tasks[task], let owners = owners(of: found), reach.visibility.sees(owners) else {
                throw Refused.notFound(task)
            }
            if state.backups.job(task)?.work.run != nil { throw Refused.notAllowed(principal, without: .manager) }
            // One user must not keep a server from being emptied and patched.
            let isOfMaintenance = state.maintenanceJobs.contains { $0.running.contains { $0.task == task } }
            guard reach.own.sees(owners), !isOfMaintenance else { throw Refused.notAllowed(principal, without: .manager) }
        default: break
        }
    }

    /// The owners of the object that a task is about. Nil if it has none, or if it was deleted. A machine can have got other owners since
    /// the task began.
    private func owners(of task: PoolTask) -> ObjectOwners? {
        task.machine.flatMap { state.machines[$0] }.map { ObjectOwners(owner: $0.owner, group: $0.group) } ?? task.owners
    }

    /// The machines that a user sees, and those that the user manages. They differ only for a manager whose token has a lower scope.
    private struct Reach {
        let visibility: Visibility
        let own: Visibility
    }

    private func check(_ request: MachineRequest, _ reach: Reach, _ account: Account) throws(Refused) {
        switch request {
        case .assign(_, let group): try check(group, of: account)
        case .change(let change): for rule in change.addedRules + change.removedRules { try check(rule, reach) }
        default: break
        }
    }

    /// Refuses a group of which the account is no member.
    private func check(_ group: GroupReference?, of account: Account) throws(Refused) {
        guard let group else { return }
        guard account.groups.contains(try state.accountTable.number(of: group)) else { throw Refused.notFound(group) }
    }

    private func check(_ reference: RuleReference, _ reach: Reach) throws(Refused) {
        guard let rule = state.rule(reference), state.sees(rule.definition, reach.visibility) else { throw Refused.notFound(reference) }
        let isOwn = rule.definition.machines.allSatisfy { state.machine(named: $0).map(reach.own.sees) ?? true }
        guard isOwn, rule.definition.tags.isEmpty else { throw Refused.notAllowed(principal, without: .manager) }
    }

    private func check(_ definition: RuleDefinition, _ reach: Reach) throws(Refused) {
        for name in definition.machines {
            guard let machine = state.machine(named: name), reach.visibility.sees(machine) else {
                throw Refused.notFound(MachineReference.named(name))
            }
            guard reach.own.sees(machine) else { throw Refused.notAllowed(principal, without: .manager) }
        }
        guard definition.tags.isEmpty else {
            throw Refused(.notAllowed, .tagsInRuleNeedManager)
        }
    }
}
