import Placement
import PoolModel

// The names of other virtual machines and of rules in texts about a virtual machine.
extension PoolState {
    /// Returns a decision with only those names that its reader may see.
    func shown(_ decision: PlacementDecision, to visibility: Visibility) -> PlacementDecision {
        guard visibility != .everything else { return decision }
        return decision.naming(
            machines: { name in machine(named: name).map(visibility.sees) ?? false },
            rules: { name in rule(named: name).map { sees($0.definition, visibility) } ?? false })
    }

    /// Whether a rule is visible: it names only visible machines. A rule with tags can select every machine, so it needs sight of
    /// everything. Deleted machines do not count.
    func sees(_ rule: RuleDefinition, _ visibility: Visibility) -> Bool {
        guard visibility != .everything else { return true }
        let members = rule.machines.compactMap { machine(named: $0) }
        return rule.tags.isEmpty && !members.isEmpty && members.allSatisfy(visibility.sees)
    }
}
