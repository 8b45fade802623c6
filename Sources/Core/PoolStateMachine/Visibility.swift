import Placement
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
    /// Returns a refusal with only those names that its reader may see.
    func shown(_ refusal: PlacementRefusal, to visibility: Visibility) -> PlacementRefusal {
        guard visibility != .everything else { return refusal }
        return refusal.naming(
            machines: { name in machine(named: name).map(visibility.sees) ?? false },
            rules: { name in rule(named: name).map { sees($0.definition, visibility) } ?? false })
    }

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

    /// Returns what a principal sees now, and the machines that it may change and whose consoles it may open. A viewer sees more than it
    /// may use, and so does the token of a manager with a lower scope.
    ///
    /// An account that is locked, expired or revoked sees nothing. A monitor sees nothing either, because it reads only the metrics.
    package func rights(of principal: Principal) -> (seen: Visibility, usable: Visibility) {
        switch principal {
        case .root: return (.everything, .everything)
        case .server, .master: return (.everything, .nothing)
        case .joiner: return (.nothing, .nothing)
        case .operator(_, let id, let token):
            guard let account = activeAccount(id, token: token) else { return (.nothing, .nothing) }
            let role = account.role(with: token.flatMap { account.token($0, at: poolTime) })
            guard role != .monitor else { return (.nothing, .nothing) }
            let own = Visibility.some(account: id, groups: account.groups)
            let seesAll = account.role >= .manager || account.role == .viewer && account.seesWholePool
            return (seesAll ? .everything : own, role < .user ? .nothing : role < .manager ? own : .everything)
        }
    }

    package func visibility(of principal: Principal) -> Visibility { rights(of: principal).seen }
    func usableMachines(of principal: Principal) -> Visibility { rights(of: principal).usable }

    /// The permissions of a person now: the lower one of the account's role and the token's scope. Root on a server is an administrator.
    /// Nil for an account that may not act now, and for the pool's own agents.
    func role(of principal: Principal) -> OperatorRole? {
        switch principal {
        case .operator(_, let id, let token):
            activeAccount(id, token: token).map { account in account.role(with: token.flatMap { account.token($0, at: poolTime) }) }
        case .root: .administrator
        case .server, .joiner, .master: nil
        }
    }

    /// The account with this number, if it may act now, with this token.
    func activeAccount(_ id: AccountID, token: LogIndex?) -> Account? {
        guard let account = accounts[id], !account.isLocked, !account.hasExpired(at: poolTime) else { return nil }
        if let token, account.token(token, at: poolTime) == nil { return nil }
        return account
    }
}
