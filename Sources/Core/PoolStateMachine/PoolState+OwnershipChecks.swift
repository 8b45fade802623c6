import PoolModel

// A user manages only the machines, volumes and templates of the account and of its groups. Everything else does not exist for a user: the
// refusal is the same as for a name that was never used.
extension PoolState {
    /// Checks the command of a user below the role manager.
    func checkOwnership(_ entry: PoolEntry) throws(Refused) {
        guard case .operator(_, let id, _) = entry.principal, let account = accounts[id] else { return }
        let reach = Reach(visibility: visibility(of: entry.principal), own: usableMachines(of: entry.principal))
        switch entry.command {
        case .machine(let machine, let request):
            guard let found = self.machine(machine), reach.visibility.sees(found) else { throw Self.notFound(machine) }
            guard reach.own.sees(found) else { throw Self.notOwner(of: PoolObjectKind.machine, entry) }
            // A manager can give a machine to an account outside its group. That account must not take the machine away from the group.
            if case .assign = request, let group = found.group, !account.groups.contains(group) {
                throw Self.notAllowed(entry, without: .manager)
            }
            try check(request, reach, account, entry)
        case .createMachine(let definition): try check(definition.group, of: account)
        case .createVolume(let definition): try check(definition.group, of: account)
        case .createTemplate(let definition): try check(definition.group, of: account)
        case .volume(let reference, let request):
            guard let volume = volume(reference), reach.visibility.sees(volume) else { throw Self.notFound(reference) }
            guard reach.own.sees(volume.owners) else { throw Self.notOwner(of: volume.kind, entry) }
            guard case .assign(let group) = request else { return }
            guard volume.group.map(account.groups.contains) ?? true else { throw Self.notAllowed(entry, without: .manager) }
            try check(group, of: account)
        case .template(let reference, _):
            guard let template = template(reference), reach.visibility.sees(template) else { throw Self.notFound(reference) }
            guard reach.own.sees(template.owners) else { throw Self.notOwner(of: PoolObjectKind.template, entry) }
        case .rule(let rule, _): try check(rule, reach, entry)
        case .createRule(let definition): try check(definition, reach, entry)
        case .cancelTask(let task):
            guard let found = tasks[task], let owners = owners(of: found), reach.visibility.sees(owners) else { throw Self.notFound(task) }
            guard reach.own.sees(owners) else { throw Self.notAllowed(entry, without: .manager) }
        default: break
        }
    }

    /// The owners of the object that a task is about. Nil if it has none, or if it was deleted. A machine can have got other owners since
    /// the task began.
    private func owners(of task: PoolTask) -> ObjectOwners? {
        task.machine.flatMap { machines[$0] }.map { ObjectOwners(owner: $0.owner, group: $0.group) } ?? task.owners
    }

    /// The machines that a user sees, and those that the user manages. They differ only for a manager whose token has a lower scope.
    private struct Reach {
        let visibility: Visibility
        let own: Visibility
    }

    private func check(_ request: MachineRequest, _ reach: Reach, _ account: Account, _ entry: PoolEntry) throws(Refused) {
        switch request {
        case .assign(_, let group): try check(group, of: account)
        case .change(let change): for rule in change.addedRules + change.removedRules { try check(rule, reach, entry) }
        default: break
        }
    }

    /// Refuses a group of which the account is no member.
    private func check(_ group: GroupReference?, of account: Account) throws(Refused) {
        guard let group else { return }
        guard account.groups.contains(try number(of: group)) else { throw Self.notFound(group) }
    }

    private func check(_ reference: RuleReference, _ reach: Reach, _ entry: PoolEntry) throws(Refused) {
        guard let rule = rule(reference), sees(rule.definition, reach.visibility) else { throw Self.notFound(reference) }
        let isOwn = rule.definition.machines.allSatisfy { machine(named: $0).map(reach.own.sees) ?? true }
        guard isOwn, rule.definition.tags.isEmpty else { throw Self.notAllowed(entry, without: .manager) }
    }

    private func check(_ definition: RuleDefinition, _ reach: Reach, _ entry: PoolEntry) throws(Refused) {
        for name in definition.machines {
            guard let machine = machine(named: name), reach.visibility.sees(machine) else {
                throw Self.notFound(MachineReference.named(name))
            }
            guard reach.own.sees(machine) else { throw Self.notAllowed(entry, without: .manager) }
        }
        guard definition.tags.isEmpty else {
            throw Refused(.notAllowed, .tagsInRuleNeedManager)
        }
    }
}
