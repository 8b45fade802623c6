package import PoolModel

extension PoolView {
    /// The rules in no order.
    package var rules: [Rule] { isComplete ? Array(state.rules.values) : state.rules.values.compactMap { seen($0) } }

    /// The rules by name.
    package var rulesInOrder: [Rule] { rules.sorted { $0.definition.name < $1.definition.name } }

    package func rule(_ id: RuleID) -> Rule? { seen(state.rules[id]) }
    package func rule(named name: RuleName) -> Rule? { seen(state.rule(named: name)) }

    /// Returns a rule if the reader sees it. A rule also keeps the names of deleted machines, which may have belonged to others.
    private func seen(_ rule: Rule?) -> Rule? {
        guard !isComplete, let rule else { return rule }
        guard state.sees(rule.definition, visibility) else { return nil }
        let (definition, machines) = (rule.definition, rule.definition.machines.filter { machine(named: $0) != nil })
        return Rule(
            id: rule.id,
            definition: RuleDefinition(
                name: definition.name, kind: definition.kind, strength: definition.strength, machines: machines, scope: definition.scope),
            changedAt: rule.changedAt, isUnconfirmed: rule.isUnconfirmed, author: rule.author)
    }

    /// The rules of a machine, by name.
    package func rules(of machine: VirtualMachine) -> [Rule] { state.rules(of: machine).compactMap { seen($0) } }

    /// The members of a rule, by name.
    package func members(of definition: RuleDefinition) -> [VirtualMachine] { state.members(of: definition).filter(visibility.sees) }

    /// The places where a rule is broken now, with the machines that the reader sees there.
    package func breaches(of definition: RuleDefinition) -> [(server: ServerID, machines: [VirtualMachine])] {
        state.breaches(of: definition).map { (server: $0.server, machines: $0.machines.compactMap { machine($0) }) }
    }
}
