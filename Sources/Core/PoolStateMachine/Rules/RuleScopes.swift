import PoolModel

/// Decides which members of a rule bind each other.
///
/// A *circle* is the machines that the same users manage: those of one group, those of one user without a group, or all others. In a rule
/// with the scope `group`, a machine binds only the members in its own circle. So no tag and no start of a user reaches another group.
struct RuleScopes {
    private let accounts: AccountTable

    init(_ state: PoolState) { accounts = state.accountTable }

    /// Nil for the machines that only managers manage.
    func circle(of tenant: Tenant?) -> Tenant? {
        guard case .account(let id)? = tenant else { return tenant }
        return accounts[id].flatMap { $0.role < .manager ? tenant : nil }
    }

    func circle(of machine: VirtualMachine) -> Tenant? { circle(of: Tenant(owner: machine.owner, group: machine.group)) }

    /// The members of a rule that bind a machine of this tenant.
    func part(of rule: RuleDefinition, around tenant: Tenant?) -> RulePart { rule.scope == .group ? .circle(circle(of: tenant)) : .all }

    func includes(_ tenant: Tenant?, in part: RulePart) -> Bool { part == .all || part == .circle(circle(of: tenant)) }

    /// The circles of the machines that a rule names.
    func circles(namedBy rule: RuleDefinition, _ machines: MachineTable) -> Set<Tenant?> {
        Set(rule.machines.compactMap { machines.machine(named: $0) }.map { circle(of: $0) })
    }
}

/// The members of a rule that bind each other.
enum RulePart: Hashable, Sendable {
    case all
    case circle(Tenant?)
}

/// Gives a new or changed rule its scope. Only a manager lets machines of different circles bind each other.
struct ScopeChoice {
    private let scopes: RuleScopes
    /// Nil in data format 1, whose rules have no scope.
    let author: Author?

    init(_ state: PoolState) {
        scopes = RuleScopes(state)
        let role: OperatorRole? = state.context.decides(by: .rulesHaveScopes) ? state.role(of: state.context.principal) : nil
        author = role.map { $0 < .manager ? .user : .manager }
    }

    /// - Parameters:
    ///   - rule: the rule after the command.
    ///   - former: nil for a new rule.
    ///   - wanted: the scope that the command names.
    func scope(of rule: RuleDefinition, after former: RuleDefinition?, wanted: RuleScope?, _ machines: MachineTable) throws(Refused)
        -> RuleScope?
    {
        guard let author else { return nil }
        let circles: Set<Tenant?> = scopes.circles(namedBy: rule, machines)
        let known: Set<Tenant?> = former.map { scopes.circles(namedBy: $0, machines) } ?? []
        guard author == .manager else {
            let addsMachines: Bool = !Set(rule.machines).isSubset(of: former?.machines ?? [])
            guard circles.count < 2 || !addsMachines, wanted != .pool || circles.count > 1 && former?.scope == .pool else {
                throw Refused(.notAllowed, .ruleAcrossGroupsNeedsManager)
            }
            return circles.count < 2 ? .group : wanted ?? former?.scope
        }
        if let wanted { return wanted }
        // A manager who names a machine means that machine, whichever group it has.
        if circles.count > 1, former?.scope == nil || !circles.isSubset(of: known) { return .pool }
        guard let former, let scope = former.scope else { return rule.tags.isEmpty ? .pool : .group }
        return circles.count < 2 && former.tags.isEmpty && !rule.tags.isEmpty ? .group : scope
    }
}

extension RuleTable {
    /// Refuses a user's tags that would take his machine into a rule with the scope `pool`, or out of one.
    func requireNoRuleOfPool(selecting tags: [TagKey: String], insteadOf former: [TagKey: String], of machine: VirtualMachineName)
        throws(Refused)
    {
        let selectors: [TagSelector] = rules.values.filter { $0.definition.scope == .pool }.flatMap(\.definition.tags)
        guard let key = selectors.filter({ $0.selects(tags) != $0.selects(former) }).map(\.key).min() else { return }
        throw Refused(.notAllowed, .tagOfRuleNeedsManager(tag: key, vm: machine))
    }
}
