import Placement
import PoolModel

/// The rules about which machines run together.
///
/// `MachineTable.ruleIndex` follows the rules, the tags and the placements. So a change of a rule gets the machines, and changes only that index.
struct RuleTable: Sendable {
    private(set) var rules: [RuleID: Rule] = [:]

    init() {}

    init(restoring parts: PoolStateParts) throws(PoolStateRestoringError) {
        for restored in parts.rules {
            guard rules[restored.id] == nil, rule(named: restored.definition.name) == nil else {
                throw PoolStateRestoringError(message: "The rule \"\(restored.definition.name)\" appears twice.")
            }
            rules[restored.id] = restored
        }
    }

    // MARK: Create and delete

    mutating func createRule(
        _ wanted: RuleDefinition, seenBy visibility: Visibility, _ choice: ScopeChoice, _ machines: inout MachineTable,
        _ context: inout ApplyContext
    ) throws(Refused) -> CommandResult {
        var definition: RuleDefinition = wanted
        definition.formerAuthor = nil
        let former: FormerAuthor? = choice.author == .manager ? wanted.formerAuthor : nil
        let author: Author? = (former ?? FormerAuthor(choice.author)).author
        definition.scope = try choice.scope(of: wanted, after: nil, wanted: wanted.scope, machines)
        if let other = rule(named: definition.name) {
            guard machines.sees(other.definition, visibility) else {
                throw Refused(.ruleNameTaken, .ruleNameIsTaken(rule: definition.name))
            }
            throw Refused(.ruleNameTaken, .ruleExists(rule: definition.name))
        }
        guard rules.count < PoolLimits.rules else {
            throw Refused(.tooManyRules, .ruleLimitReached(limit: PoolLimits.rules))
        }
        try check(definition, new: definition.machines, machines)
        try checkContradiction(of: definition, by: author, seenBy: visibility, machines)
        let created: Rule = Rule(id: RuleID(context.index.number), definition: definition, author: author)
        add(created, &machines)
        context.note(
            .rule, definition.name.text, .ruleCreated,
            .ruleWasCreated(
                rule: definition.name, members: Self.memberList(of: definition), effect: Self.effect(of: definition, isNew: true)))
        for transition in softenUsersRules(contradicting: created, &machines, context) { note(transition, &context) }
        return .rule(created.id)
    }

    func existingRule(_ id: RuleID) throws(Refused) -> Rule {
        guard let rule = rules[id] else { throw Refused.notFound(RuleReference.numbered(id)) }
        return rule
    }

    /// Stores a rule, and adds the placed machines that it selects to the index.
    mutating func add(_ rule: Rule, _ machines: inout MachineTable) {
        rules[rule.id] = rule
        // A rule without tags needs no look at all machines. The rename of a machine adds all its rules again.
        let placed =
            rule.definition.tags.isEmpty
            ? []
            : machines.stored.compactMap { stored in
                stored.summary.server.map { server in
                    RuleIndex.PlacedMachine(
                        id: stored.machine.id, tags: stored.machine.tags,
                        tenant: Tenant(owner: stored.machine.owner, group: stored.machine.group), server: server)
                }
            }
        machines.ruleIndex.add(rule, placed: placed)
    }

    mutating func remove(_ rule: Rule, _ machines: inout MachineTable) {
        rules[rule.id] = nil
        machines.ruleIndex.remove(rule)
    }

    mutating func deleteRule(_ id: RuleID, by author: Author?, _ machines: inout MachineTable, _ context: inout ApplyContext)
        throws(Refused) -> CommandResult
    {
        let rule = try existingRule(id)
        try rule.requireChangeable(by: author)
        remove(rule, &machines)
        context.note(.rule, rule.definition.name.text, .ruleDeleted, .ruleWasDeleted(rule: rule.definition.name))
        return .none
    }

    /// - Parameter new: the names that were added now. Machines with older names may have been deleted since.
    func check(_ definition: RuleDefinition, new: [VirtualMachineName], _ machines: MachineTable) throws(Refused) {
        guard definition.machines.count <= PoolLimits.machinesPerRule, definition.tags.count <= PoolLimits.tagsPerRule else {
            throw Refused(
                .invalidValue,
                definition.machines.count > PoolLimits.machinesPerRule
                    ? .tooManyMachinesInRule(limit: PoolLimits.machinesPerRule)
                    : .tooManyTagsInRule(limit: PoolLimits.tagsPerRule))
        }
        guard definition.machines.count > 1 || !definition.tags.isEmpty else {
            throw Refused(.invalidValue, .ruleNeedsMembers)
        }
        guard definition.tags.allSatisfy({ ($0.value?.utf8.count ?? 0) <= PoolLimits.tagValueBytes }) else {
            throw Refused(.invalidValue, .ruleTagValueTooLong(limit: PoolLimits.tagValueBytes))
        }
        // Unknown names are refused although the machine could be created later. Otherwise nobody would notice a typing error.
        if let unknown = new.first(where: { machines.named($0) == nil }) {
            throw Refused(.machineNotFound, .noSuchRuleMember(vm: unknown))
        }
    }

    /// Refuses a hard rule that contradicts another one. Such rules have opposite kinds, and a common tag or two common machines.
    ///
    /// Later tags and machines can also cause a contradiction. It is found when a machine starts.
    ///
    /// - Parameters:
    ///   - author: the rules of users do not count against that of a manager.
    ///   - visibility: the refusal names only objects that it includes.
    func checkContradiction(of definition: RuleDefinition, by author: Author?, seenBy visibility: Visibility, _ machines: MachineTable)
        throws(Refused)
    {
        guard definition.strength == .hard else { return }
        let opposites = rulesInOrder.filter { $0.definition.strength == .hard && $0.definition.kind != definition.kind }
        guard !opposites.isEmpty else { return }

        func refusal(_ other: RuleDefinition, _ common: Message) -> Refused {
            guard machines.sees(other, visibility) else {
                return Refused(.ruleContradicts, .contradictsHiddenRule(rule: definition.name))
            }
            return Refused(
                .ruleContradicts, .contradictsRule(rule: definition.name, machines: common, kind: definition.kind, other: other.name))
        }
        for opposite in opposites {
            for tag in definition.tags {
                guard let common = opposite.definition.tags.first(where: { $0.covers(tag) || tag.covers($0) }) else { continue }
                throw refusal(opposite.definition, Self.machines(with: common.covers(tag) ? tag : common))
            }
        }
        var firstCommon: [RuleID: VirtualMachineName] = [:]
        for stored in machines.storedMembers(of: definition) {
            let name = stored.machine.name
            for id in machines.ruleIndex.rules(of: name, stored.machine.tags) {
                guard let other = rules[id]?.definition, other.strength == .hard, other.kind != definition.kind else { continue }
                guard author != .manager || rules[id]?.author != .user else { continue }
                if let first = firstCommon[id] { throw refusal(other, .twoMachines(vm: first, other: name)) }
                firstCommon[id] = name
            }
        }
    }

    /// Describes the machines that a tag selects. A tag's value can be any text, so it is shown only if it looks like a name.
    private static func machines(with tag: TagSelector) -> Message { .machinesWithTag(tag: shown(tag)) }

    static func shown(_ tag: TagSelector) -> String {
        shownValue(of: tag).map { "\(tag.key)=\($0)" } ?? tag.key.text
    }

    /// The tag's value, if it is short and plain enough for a message.
    private static func shownValue(of tag: TagSelector) -> String? { tag.value.flatMap { NameRule.accepts($0, longest: 32) ? $0 : nil } }

    /// Describes a rule for people: `tries to keep its virtual machines on different servers`.
    static func effect(of definition: RuleDefinition, isNew: Bool) -> Message {
        if definition.tags.isEmpty, definition.machines.count == 1, let only = definition.machines.first {
            return .ruleHasOneMember(vm: only)
        }
        return .ruleKeeps(strength: definition.strength, new: isNew, kind: definition.kind)
    }

    /// Lists a rule's members for people: `web01, web02 and machines with the tag "role=web"`.
    private static func memberList(of definition: RuleDefinition) -> [Message] {
        let named = definition.machines.prefix(8).map { Message.ruleMemberMachine(vm: $0) }
        let rest = definition.machines.count - named.count
        let more: [Message] = rest > 0 ? [.otherMachines(count: rest)] : []
        return named + more + definition.tags.map(machines(with:))
    }

    // MARK: Looking

    /// The rules by name.
    var rulesInOrder: [Rule] { rules.values.sorted { $0.definition.name < $1.definition.name } }

    /// The rule of this name.
    func rule(named name: RuleName) -> Rule? { rules.values.first { $0.definition.name == name } }

    /// The rules of a machine, by name.
    func rules(of machine: VirtualMachine, _ machines: MachineTable) -> [Rule] {
        machines.ruleIndex.rules(of: machine.name, machine.tags).compactMap { rules[$0] }.sorted { $0.definition.name < $1.definition.name }
    }

    /// The rules of a machine for Placement. They are collected once for a decision, not once for each server.
    ///
    /// - Parameter liftsUsersLimits: whether a hard rule binds only the machines that no user has put into it.
    func placementRules(of machine: VirtualMachine, _ machines: MachineTable, _ scopes: RuleScopes, liftsUsersLimits: Bool = false)
        -> [PlacementRule]
    {
        rules(of: machine, machines).map { rule in
            let part: RulePart = scopes.part(of: rule.definition, around: Tenant(owner: machine.owner, group: machine.group))
            var members = machines.placedMembers(of: rule.definition, in: part, scopes)
            // Anti-affinity also counts members that are migrating to a server. Affinity counts them only after they have arrived.
            if rule.definition.kind == .antiAffinity {
                members.merge(machines.comingMembers(of: rule.definition, in: part, scopes)) { $0.merged(with: $1) }
            }
            var strength: RuleStrength = rule.definition.strength
            if liftsUsersLimits, rule.author(ofMember: machine) == .user { strength = .soft }
            if liftsUsersLimits, strength == .hard {
                members = members.mapValues { ids in ids.filter { id in machines[id].flatMap { rule.author(ofMember: $0) } != .user } }
            }
            let others = members.compactMapValues { machines.placedOthers(among: $0, than: machine.id) }
            return PlacementRule(name: rule.definition.name, kind: rule.definition.kind, strength: strength, others: others)
        }
    }

    func number(of reference: RuleReference) throws(Refused) -> RuleID {
        if case .numbered(let id) = reference { return id }
        guard let rule = rule(reference) else { throw Refused.notFound(reference) }
        return rule.id
    }

    /// The rule that a request names. It looks for a rule with this name, then for a rule with this number.
    func rule(_ reference: RuleReference) -> Rule? {
        switch reference {
        case .numbered(let id): rules[id]
        case .named(let name): rule(named: name) ?? UInt64(name.text).flatMap { rules[RuleID($0)] }
        }
    }
}
