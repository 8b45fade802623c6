import PoolModel

/// A rule before and after a change.
struct RuleTransition {
    let former: RuleDefinition
    let present: RuleDefinition
    /// Whether a user's rule has become soft for that of a manager.
    var yields: Bool = false
}

extension RuleTable {
    mutating func changeRule(
        _ id: RuleID, _ change: RuleChange, seenBy visibility: Visibility, _ choice: ScopeChoice, _ machines: inout MachineTable,
        _ context: inout ApplyContext
    ) throws(Refused) -> CommandResult {
        let rule = try existingRule(id)
        for transition in try apply(change, to: rule, seenBy: visibility, choice, &machines, context) { note(transition, &context) }
        return .none
    }

    /// Adds a machine to rules by its name, and removes it from others. If one rule refuses, no rule changes.
    ///
    /// - Returns: the rules that changed.
    mutating func changeRules(
        of machine: VirtualMachine, by change: MachineChange, seenBy visibility: Visibility, _ choice: ScopeChoice,
        _ machines: inout MachineTable, _ context: ApplyContext
    ) throws(Refused) -> [RuleTransition] {
        guard change.addedRules.count + change.removedRules.count <= PoolLimits.rulesPerChange else {
            throw Refused(.invalidValue, .tooManyRuleChanges(limit: PoolLimits.rulesPerChange))
        }
        // The rules change one after the other, because two of them can contradict each other through this very machine.
        let former = (self, machines.ruleIndex)
        var transitions: [RuleTransition] = []
        do throws(Refused) {
            let (added, removed) = (try rules(change.addedRules), try rules(change.removedRules))
            for id in added.union(removed).sorted() {
                let rule = try existingRule(id)
                let isAdded = added.contains(id)
                if isAdded { try checkEntering(machine, rule.definition) } else { try checkLeaving(machine, rule.definition) }
                let difference = RuleChange(
                    addedMachines: isAdded ? [machine.name] : [],
                    removedMachines: removed.contains(id) ? [machine.name] : [])
                transitions += try apply(difference, to: rule, seenBy: visibility, choice, &machines, context)
            }
        } catch {
            (self, machines.ruleIndex) = former
            throw error
        }
        return transitions
    }

    private func rules(_ references: [RuleReference]) throws(Refused) -> Set<RuleID> {
        var found: Set<RuleID> = []
        for reference in references { found.insert(try number(of: reference)) }
        return found
    }

    /// Renames a machine in the rules that name it.
    mutating func renameMember(
        _ former: VirtualMachineName, to name: VirtualMachineName, _ machines: inout MachineTable, _ context: inout ApplyContext
    ) {
        for rule in machines.ruleIndex.rules(of: former, [:]).compactMap({ rules[$0] }) {
            let present = rule.definition.changed(by: RuleChange(addedMachines: [name], removedMachines: [former]))
            remove(rule, &machines)
            add(rule.with(present, at: context.index), &machines)
            context.note(.rule, present.name.text, .ruleChanged, .ruleMemberRenamed(rule: present.name, former: former, vm: name))
        }
    }

    /// Removes a deleted machine from the rules that name it. A rule without any member is deleted.
    mutating func removeMember(_ name: VirtualMachineName, _ machines: inout MachineTable, _ context: inout ApplyContext) {
        for rule in machines.ruleIndex.rules(of: name, [:]).compactMap({ rules[$0] }) {
            let present = rule.definition.changed(by: RuleChange(removedMachines: [name]))
            remove(rule, &machines)
            guard !present.machines.isEmpty || !present.tags.isEmpty else {
                context.note(.rule, present.name.text, .ruleDeleted, .emptyRuleDeleted(rule: present.name, vm: name))
                continue
            }
            add(rule.with(present, at: context.index), &machines)
            note(RuleTransition(former: rule.definition, present: present), &context)
        }
    }

    /// Adds an event with the change and the rule's effect.
    func note(_ transition: RuleTransition, _ context: inout ApplyContext) {
        let sentences = Self.differences(transition) + [Message.ruleEffect(effect: Self.effect(of: transition.present, isNew: false))]
        context.note(.rule, transition.present.name.text, .ruleChanged, .sequence(sentences))
    }

    // MARK: One rule

    /// - Returns: the rules that have changed. Empty if the change has no effect.
    private mutating func apply(
        _ change: RuleChange, to rule: Rule, seenBy visibility: Visibility, _ choice: ScopeChoice, _ machines: inout MachineTable,
        _ context: ApplyContext
    ) throws(Refused) -> [RuleTransition] {
        try check(change, to: rule.definition)
        let former = rule.definition
        var present = former.changed(by: change)
        let isUnconfirmed: Bool = rule.isUnconfirmed && change.strength == nil && change.scope == nil
        let author: Author? = rule.author(after: change, by: choice.author)
        let isTakenOver: Bool = author == .manager && rule.author != .manager
        guard present != former || isUnconfirmed != rule.isUnconfirmed || isTakenOver else { return [] }
        try rule.requireChangeable(by: choice.author)
        present.scope = try choice.scope(of: present, after: former, wanted: change.scope, machines)
        try check(present, new: change.addedMachines.filter { !former.machines.contains($0) }, machines)
        // A change that only loosens a rule is always allowed. Later tags may have made rules contradict each other, and the change may fix
        // that.
        let isTightened =
            present.strength == .hard
            && (former.strength == .soft || !Set(present.machines).isSubset(of: former.machines)
                || !Set(present.tags).isSubset(of: former.tags))
        if isTightened { try checkContradiction(of: present, by: author, seenBy: visibility, machines) }
        remove(rule, &machines)
        let changed: Rule = Rule(id: rule.id, definition: present, changedAt: context.index, isUnconfirmed: isUnconfirmed, author: author)
        add(changed, &machines)
        return [RuleTransition(former: former, present: present)] + softenUsersRules(contradicting: changed, &machines, context)
    }

    private func check(_ change: RuleChange, to rule: RuleDefinition) throws(Refused) {
        if let both = change.addedMachines.first(where: change.removedMachines.contains) {
            throw Refused(.invalidValue, .machineAddedAndRemoved(vm: both, rule: rule.name))
        }
        if let both = change.addedTags.first(where: change.removedTags.contains) {
            throw Refused(.invalidValue, .tagAddedAndRemoved(tag: both.key, rule: rule.name))
        }
        // The removal of an unknown member is refused: it is more often a typing error than a repeated request.
        if let stranger = change.removedMachines.first(where: { !rule.machines.contains($0) }) {
            throw Refused(.ruleMembership, .machineNotInRule(rule: rule.name, vm: stranger))
        }
        if let stranger = change.removedTags.first(where: { !rule.tags.contains($0) }) {
            throw Refused(.ruleMembership, .tagNotInRule(tag: Self.shown(stranger), rule: rule.name))
        }
    }

    private func checkEntering(_ machine: VirtualMachine, _ rule: RuleDefinition) throws(Refused) {
        guard rule.machines.isEmpty else { return }
        let tags = rule.tags.prefix(4).map { Self.shown($0) }
        throw Refused(.ruleMembership, .ruleSelectsByTag(rule: rule.name, vm: machine.name, tags: tags))
    }

    private func checkLeaving(_ machine: VirtualMachine, _ rule: RuleDefinition) throws(Refused) {
        guard !rule.machines.contains(machine.name), let tag = rule.tags.first(where: { $0.selects(machine.tags) }) else { return }
        throw Refused(.ruleMembership, .machineInRuleByTag(vm: machine.name, rule: rule.name, tag: tag.key))
    }

    // MARK: Texts

    /// Describes a change in sentences. The first one names the rule.
    private static func differences(_ transition: RuleTransition) -> [Message] {
        let (former, present) = (transition.former, transition.present)
        func members(of definition: RuleDefinition, without other: RuleDefinition) -> [Message] {
            let (machines, tags) = (Set(other.machines), Set(other.tags))
            let members: [Message] =
                definition.machines.filter { !machines.contains($0) }.map { Message.ruleMemberMachine(vm: $0 as VirtualMachineName) }
                + definition.tags.filter { !tags.contains($0) }.map { Message.ruleMemberTag(tag: shown($0)) }
            return members.count > 8 ? members.prefix(8) + [.more(count: members.count - 8)] : members
        }
        let before = former.strength == present.strength ? nil : former.strength
        let (added, removed) = (members(of: present, without: former), members(of: former, without: present))
        let sentences: [Message] = [
            .ruleWasChanged(rule: present.name, former: before, strength: present.strength),
            added.isEmpty ? .empty : .addedToRule(members: added),
            removed.isEmpty ? .empty : .removedFromRule(members: removed),
            present.scope == former.scope ? .empty : .ruleHasScope(scope: present.scope),
        ]
        return transition.yields ? sentences + [Message.ruleYieldsToManager] : sentences
    }
}
