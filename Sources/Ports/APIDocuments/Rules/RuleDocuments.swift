import PoolModel

package struct RuleDocument: PageElement {
    package var name: String
    package var id: UInt64
    package var kind: String
    package var strength: String
    package var machines: [String]
    package var tags: [String]
    package var members: [RuleMemberDocument]?
    package var broken: [RuleViolationDocument]
    package var scope: String?
    package var isUnconfirmed: Bool?
    package var author: String?

    package static let listKey = "rules"
    package static let schema = SchemaNotes(
        "Rule", "Keeps virtual machines together (affinity) or apart (anti-affinity).",
        [
            Field("name", "The rule's name."),
            Field("id", "The rule's number."),
            Field("kind", .ruleKind, "Whether the rule keeps its members together or apart."),
            Field("strength", .ruleStrength, "A `hard` rule prevents starts. A `soft` rule only influences the choice of the server."),
            Field("machines", "The names of the virtual machines that the rule lists."),
            Field("tags", .tagSelector, "Tag selectors `KEY` or `KEY=VALUE`. The rule also applies to all machines with such a tag."),
            Field("members", "The current members. Only in the answer about a single rule."),
            Field("broken", "The servers on which the rule is broken now. Running machines are not moved."),
            Field(
                "scope", .ruleScope,
                "With `group` the rule applies within each group separately, and with `pool` across groups. Absent in data format 1."),
            Field("isUnconfirmed", "True if the upgrade from 0.1.0 has weakened the rule, until a request names its strength or scope."),
            Field("author", .author, "Who has set the rule. A user cannot change a manager's rule. Absent for a rule from release 0.1.0."),
        ])

    package init(
        name: String, id: UInt64, kind: String, strength: String, machines: [String], tags: [String], members: [RuleMemberDocument]?,
        broken: [RuleViolationDocument]
    ) {
        self.name = name
        self.id = id
        self.kind = kind
        self.strength = strength
        self.machines = machines
        self.tags = tags
        self.members = members
        self.broken = broken
    }
}

package struct RuleMemberDocument: APIObject {
    package var vm: String
    package var server: String?

    package static let schema = SchemaNotes(
        "RuleMember", "A virtual machine to which a rule applies, and its server.",
        [
            Field("vm", "The name of the virtual machine."),
            Field("server", "The server of the machine's placement; absent without a placement."),
        ])

    package init(vm: String, server: String?) {
        self.vm = vm
        self.server = server
    }
}

package struct RuleViolationDocument: APIObject {
    package var server: String
    package var machines: [String]
    package var count: Int

    package static let schema = SchemaNotes(
        "RuleViolation", "A server on which a rule is broken.",
        [
            Field("server", "The server's name."),
            Field("machines", "The first of these machines, ordered by number."),
            Field("count", "The number of these machines."),
        ])

    package init(server: String, machines: [String], count: Int) {
        self.server = server
        self.machines = machines
        self.count = count
    }
}

package struct CreateRuleRequest: APIObject {
    package var name: String
    package var kind: String
    package var strength: String?
    package var machines: [String]?
    package var tags: [String]?
    package var scope: String?

    package static let schema = SchemaNotes(
        "CreateRule", "A new rule. It needs at least two machines or one tag.",
        [
            Field("name", .ruleName, "The rule's name."),
            Field("kind", .ruleKind, "Whether the rule keeps its members together or apart."),
            Field("strength", .ruleStrength, "Whether the rule prevents starts; `hard` if absent."),
            Field("machines", .machineName, count: 0...PoolLimits.machinesPerRule, "The names of the virtual machines."),
            Field(
                "tags", .tagSelector, count: 0...PoolLimits.tagsPerRule,
                "Tag selectors `KEY` or `KEY=VALUE`. The rule applies to all machines with such a tag."),
            Field(
                "scope", .ruleScope,
                """
                `pool` applies the rule across groups, and needs the role `manager`. If absent, a manager's rule gets `pool` if it has no \
                tags or lists machines of several groups. Each other rule gets `group`.
                """),
        ], leastElements: [("machines", 2), ("tags", 1)])

    package init(
        name: String, kind: String, strength: String? = nil, machines: [String]? = nil, tags: [String]? = nil, scope: String? = nil
    ) {
        self.scope = scope
        self.name = name
        self.kind = kind
        self.strength = strength
        self.machines = machines
        self.tags = tags
    }
}

package struct ChangeRuleRequest: APIObject {
    package var strength: String?
    package var addMachines: [String]?
    package var removeMachines: [String]?
    package var addTags: [String]?
    package var removeTags: [String]?
    package var scope: String?

    package static let schema = SchemaNotes(
        "ChangeRule", "A change of a rule. Absent values stay unchanged.",
        [
            Field("strength", .ruleStrength, "The new strength."),
            Field("addMachines", .machineName, count: 0...PoolLimits.machinesPerRule, "The names of the virtual machines to add."),
            Field("removeMachines", .machineName, count: 0...PoolLimits.machinesPerRule, "The names of the virtual machines to remove."),
            Field("addTags", .tagSelector, count: 0...PoolLimits.tagsPerRule, "The tag selectors to add: `KEY` or `KEY=VALUE`."),
            Field("removeTags", .tagSelector, count: 0...PoolLimits.tagsPerRule, "The tag selectors to remove."),
            Field("scope", .ruleScope, "The new scope. `pool` needs the role `manager`."),
        ])

    package init(
        strength: String? = nil, addMachines: [String]? = nil, removeMachines: [String]? = nil, addTags: [String]? = nil,
        removeTags: [String]? = nil, scope: String? = nil
    ) {
        self.scope = scope
        self.strength = strength
        self.addMachines = addMachines
        self.removeMachines = removeMachines
        self.addTags = addTags
        self.removeTags = removeTags
    }
}

package struct BrokenRuleDocument: APIObject {
    package var rule: String
    package var message: String

    package static let schema = SchemaNotes(
        "BrokenRule", "A soft rule that a start on this server would break.",
        [
            Field("rule", "The rule's name."),
            Field("message", "A sentence that names the machines."),
        ])

    package init(rule: String, message: String) {
        self.rule = rule
        self.message = message
    }
}

package struct ExplainRequest: APIObject {
    package var configuration: String
    package var preferredServers: [String]?
    package var name: String?
    package var tags: [String]?
    package var memoryMiB: Int?
    package var virtualCPUs: Int?
    package var without: [String]?

    package static let schema = SchemaNotes(
        "Explain", "A virtual machine that does not exist yet.",
        [
            Field("configuration", .configuration, "The vm.cfg text, at most 64 KiB."),
            Field(
                "preferredServers", .serverName, count: 0...PoolLimits.servers,
                "The names of the preferred servers; all servers of the pool if absent or empty."),
            Field(
                "name", .newMachineName,
                """
                The name of the machine; from the configuration if absent. The name of an existing machine asks where that machine would \
                start with this configuration.
                """),
            Field(
                "tags", .tagSelector, count: 0...APILimits.explainedTags,
                "Tags of the machine as `KEY` or `KEY=VALUE`, since rules can select machines by tag."),
            Field("memoryMiB", .memory, "The memory to assume instead, in MiB."),
            Field("virtualCPUs", .virtualCPUs, "The number of virtual CPUs to assume instead."),
            Field("without", .serverName, count: 0...PoolLimits.servers, "Servers that are assumed to be gone."),
        ])

    package init(
        configuration: String, preferredServers: [String]? = nil, name: String? = nil, tags: [String]? = nil, memoryMiB: Int? = nil,
        virtualCPUs: Int? = nil, without: [String]? = nil
    ) {
        self.configuration = configuration
        self.preferredServers = preferredServers
        self.name = name
        self.tags = tags
        self.memoryMiB = memoryMiB
        self.virtualCPUs = virtualCPUs
        self.without = without
    }
}
