import PoolModel

// The author of a rule decides who may change the rule, and which rule gives way.
extension Rule {
    func requireChangeable(by changer: Author?) throws(Refused) {
        guard author == .manager, changer == .user else { return }
        throw Refused(.notAllowed, .ruleSetByManager(rule: definition.name))
    }

    /// A manager takes a rule over when he names its strength or its scope, or adds a member.
    func author(after change: RuleChange, by changer: Author?) -> Author? {
        guard changer == .manager else { return author ?? changer }
        let relies: Bool = change.strength != nil || change.scope != nil || !change.addedMachines.isEmpty || !change.addedTags.isEmpty
        return relies ? .manager : author
    }

    /// The author of a membership: that of the rule if it names the machine, otherwise that of the tag.
    func author(ofMember machine: VirtualMachine) -> Author? {
        guard !definition.machines.contains(machine.name) else { return author }
        let authors: [Author?] = definition.tags.filter { $0.selects(machine.tags) }.map { machine.authors.tags[$0.key] }
        if authors.contains(.manager) { return .manager }
        return authors.allSatisfy { $0 == .user } ? .user : nil
    }

    /// The rule after a change that the pool makes by itself.
    func with(_ definition: RuleDefinition, at index: LogIndex) -> Rule {
        Rule(id: id, definition: definition, changedAt: index, isUnconfirmed: isUnconfirmed, author: author)
    }
}

extension RuleDefinition {
    /// Empty for a soft rule.
    var hardTags: [TagSelector] { strength == .hard ? tags : [] }
}

extension RuleTable {
    func hasHardRule(selecting tags: [TagKey: String], butNot others: [TagKey: String] = [:]) -> Bool {
        rules.values.contains { rule in
            let selectors: [TagSelector] = rule.definition.hardTags
            return selectors.contains { $0.selects(tags) } && !selectors.contains { $0.selects(others) }
        }
    }

    /// Makes those hard rules of users soft that contradict a manager's hard rule. A user's rule has no tags.
    mutating func softenUsersRules(contradicting winner: Rule, _ machines: inout MachineTable, _ context: ApplyContext) -> [RuleTransition]
    {
        guard winner.author == .manager, winner.definition.strength == .hard else { return [] }
        var transitions: [RuleTransition] = []
        for rule in rulesInOrder where rule.author == .user {
            let former: RuleDefinition = rule.definition
            guard former.strength == .hard, former.kind != winner.definition.kind else { continue }
            let common: Int = machines.storedMembers(of: former).count {
                winner.definition.includes($0.machine.name, tags: $0.machine.tags)
            }
            guard common > 1 else { continue }
            let present: RuleDefinition = former.changed(by: RuleChange(strength: .soft))
            remove(rule, &machines)
            add(rule.with(present, at: context.index), &machines)
            transitions.append(RuleTransition(former: former, present: present, yields: true))
        }
        return transitions
    }
}
