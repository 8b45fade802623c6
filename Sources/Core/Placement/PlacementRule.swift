package import PoolModel

/// A rule that has the virtual machine as a member, with the servers of the other members.
package struct PlacementRule: Hashable, Sendable {
    package let name: RuleName
    package let kind: RuleKind
    package let strength: RuleStrength
    private let others: [ServerID: PlacedMembers]
    /// The server with the lowest number that has members. Affinity refusals name this server and one of its members.
    private let home: ServerID?
    private let count: Int

    /// - Parameter others: the other members that are placed, by server.
    package init(name: RuleName, kind: RuleKind, strength: RuleStrength, others: [ServerID: PlacedMembers]) {
        self.name = name
        self.kind = kind
        self.strength = strength
        self.others = others
        home = others.keys.min()
        count = others.values.reduce(0) { $0 + $1.count }
    }

    /// Returns the same rule without these servers and without the members placed on them.
    func leavingOut(_ servers: [ServerID]) -> PlacementRule {
        guard servers.contains(where: { others[$0] != nil }) else { return self }
        return PlacementRule(name: name, kind: kind, strength: strength, others: others.filter { !servers.contains($0.key) })
    }

    /// Returns the conflict between the rule and the machine on this server. Nil if there is none.
    ///
    /// If the members already run on several servers, an affinity rule accepts each of these servers.
    package func conflict(on server: ServerID, named name: (ServerID) -> ServerName?) -> RuleConflict? {
        switch kind {
        case .antiAffinity:
            guard let here = others[server] else { return nil }
            return RuleConflict(rule: self.name, kind: kind, machine: here.first, count: here.count, server: nil)
        case .affinity:
            guard others[server] == nil, let home, let members = others[home] else { return nil }
            return RuleConflict(rule: self.name, kind: kind, machine: members.first, count: count, server: name(home))
        }
    }
}

/// The members of a rule that are placed on one server.
package struct PlacedMembers: Hashable, Sendable {
    /// One of the members, for messages.
    package let first: VirtualMachineName
    /// The number of members. At least one.
    package let count: Int

    package init(first: VirtualMachineName, count: Int) {
        precondition(count > 0, "a server without members was named")
        self.first = first
        self.count = count
    }
}

/// A conflict between a rule and a virtual machine on a server.
package struct RuleConflict: Hashable, Sendable {
    /// Nil if the reader may not see the rule.
    package let rule: RuleName?
    package let kind: RuleKind
    /// One of the machines that the rule keeps apart from this one, or together with it. Nil if the reader may not see it.
    package let machine: VirtualMachineName?
    /// The number of these machines.
    package let count: Int
    /// The server of `machine` if it is another server. Nil also for a server that the pool no longer knows.
    package let server: ServerName?

    package init(rule: RuleName?, kind: RuleKind, machine: VirtualMachineName?, count: Int, server: ServerName?) {
        self.rule = rule
        self.kind = kind
        self.machine = machine
        self.count = count
        self.server = server
    }

    /// The reason for refusing a server, as a text that follows its name.
    package var refusal: Message {
        switch (kind, machine) {
        case (.antiAffinity, let machine?): .hostsOpponent(vm: machine, others: count - 1, rule: rule)
        case (.affinity, let machine?): .lacksPartner(vm: machine, others: count - 1, server: server, rule: rule)
        case (_, nil): .isForbiddenByRule(kind: kind, rule: rule)
        }
    }

    /// The command that lifts the refusal. Nil if the reader may not see the rule.
    package var remedy: Message? { rule.map { Message.makeRuleSoft(rule: $0 as RuleName) } }

    /// The broken soft rule and the reason, as a text that follows "breaks".
    package var breach: Message {
        guard let machine else { return .softRule(rule: rule) }
        return switch kind {
        case .antiAffinity: .softRuleKeepsApart(rule: rule, vm: machine, others: count - 1)
        case .affinity: .softRuleKeepsTogether(rule: rule, vm: machine, others: count - 1, server: server)
        }
    }

}
