import APIDocuments
package import PoolModel
package import PoolRequests
package import PoolStateMachine

extension RuleDocument {
    /// - Parameter isComplete: whether to include the members. This needs a look at every virtual machine.
    package init(_ rule: Rule, _ state: PoolView, isComplete: Bool) {
        let definition = rule.definition
        let members = isComplete ? state.members(of: definition) : nil
        self.init(
            name: definition.name.text, id: rule.id.number, kind: definition.kind.rawValue, strength: definition.strength.rawValue,
            machines: definition.machines.map(\.text), tags: definition.tags.map(\.description),
            members: members?.map { machine in
                RuleMemberDocument(vm: machine.name.text, server: machine.placement.map { state.name(of: $0.server) })
            },
            broken: state.breaches(of: definition).map { breach in
                RuleViolationDocument(
                    server: state.name(of: breach.server),
                    machines: breach.machines.prefix(APILimits.namedBreaches).map(\.name.text),
                    count: breach.machines.count)
            })
        scope = definition.scope?.rawValue
        isUnconfirmed = rule.isUnconfirmed ? true : nil
        author = rule.author?.rawValue
    }
}

extension PoolView {
    /// The rule with this name or number; nil if there is none.
    package func ruleIfAny(atPath text: String) -> Rule? {
        if let name = RuleName(text), let rule = rule(named: name) { return rule }
        return UInt64(text).flatMap { rule(RuleID($0)) }
    }

    /// The rule in a path, by its name or number.
    ///
    /// - Parameter machine: the virtual machine that the request adds to the rule; nil if there is none.
    package func rule(atPath text: String, for machine: VirtualMachineName? = nil) throws(APIRefusal) -> Rule {
        if let rule = ruleIfAny(atPath: text) { return rule }
        throw .notFound(
            "rule", text, among: rules.map(\.definition.name.text),
            remedy: machine.map {
                RemedyDocument(text: "", commandLine: "To create the rule, run `ovm rule create \(text) --anti-affinity --vm \($0),OTHER`.")
            },
            list: .rules)
    }
}
