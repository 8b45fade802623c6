package import PoolModel

/// The part of the pool that a principal sees. All views of the pool are filtered by it.
package enum Visibility: Hashable, Sendable {
    case everything
    /// The virtual machines of an account and of its groups, and the things that belong to them.
    case some(account: AccountID, groups: [GroupID])
    case nothing

    package func sees(_ machine: VirtualMachine) -> Bool { sees(owner: machine.owner, group: machine.group) }

    func sees(_ stored: StoredMachine) -> Bool { sees(owner: stored.machine.owner, group: stored.machine.group) }

    /// Whether a volume is visible. All accounts see an approved one.
    package func sees(_ volume: Volume) -> Bool {
        sees(volume.owners) || volume.isApproved && self != .nothing
    }

    /// Whether a template is visible. All accounts see an approved one.
    package func sees(_ template: Template) -> Bool {
        sees(template.owners) || template.isApproved && self != .nothing
    }

    func sees(_ owners: ObjectOwners) -> Bool { sees(owner: owners.owner, group: owners.group) }

    /// Whether an object with this owner and this group is visible.
    package func sees(owner: AccountID?, group: GroupID?) -> Bool {
        switch self {
        case .everything: true
        case .some(let account, let groups): owner == account || group.map(groups.contains) ?? false
        case .nothing: false
        }
    }
}

extension PoolState {
    /// The sight for a text that is stored with a machine: the part of the pool that all readers of the machine see.
    func visibility(beside machine: VirtualMachine) -> Visibility {
        let owner = machine.owner.flatMap { accounts[$0] }
        let ofOwner = owner.map { visibility(of: .operator(name: $0.name, account: $0.id, token: nil)) } ?? .everything
        // Without a group, only the owner and readers of the whole pool see the machine.
        guard let group = machine.group else { return ofOwner }
        guard ofOwner == .everything || owner?.groups.contains(group) ?? true else { return .nothing }
        // No account has the number 0.
        return .some(account: AccountID(0), groups: [group])
    }

    /// Whether a task is visible: its machine is visible or, if it has none, its owners are.
    package func sees(_ task: PoolTask, _ visibility: Visibility) -> Bool {
        if visibility == .everything { return true }
        if let machine = task.machine.flatMap({ machines[$0] }) { return visibility.sees(machine) }
        return task.owners.map(visibility.sees) ?? false
    }

    /// Whether an event is visible. The owner and the group at the time of the event count, because its text was written for them. Events
    /// about other things need sight of everything.
    package func sees(_ event: PoolEvent, _ visibility: Visibility) -> Bool {
        if visibility == .everything { return true }
        guard let subject = event.subject else { return false }
        return visibility.sees(owner: subject.owner, group: subject.group)
    }

    package func visibility(of principal: Principal) -> Visibility { rights(of: principal).seen }

    func usableMachines(of principal: Principal) -> Visibility { rights(of: principal).usable }

    /// Returns what a principal sees now, and what it may use.
    package func rights(of principal: Principal) -> (seen: Visibility, usable: Visibility) {
        accountTable.rights(of: principal, at: poolTime)
    }

    func role(of principal: Principal) -> OperatorRole? { accountTable.role(of: principal, at: poolTime) }

    /// Whether a person may choose everything in a configuration. Such a person is root on every server. A manager is not, and neither is
    /// the token of an administrator with a lower scope.
    func mayReachHosts(_ principal: Principal) -> Bool { role(of: principal) == .administrator }

    func sees(_ rule: RuleDefinition, _ visibility: Visibility) -> Bool { machines.sees(rule, visibility) }
}
