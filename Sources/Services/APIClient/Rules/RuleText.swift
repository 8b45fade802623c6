package import APIDocuments

/// Rules between virtual machines as text for people.
package enum RuleText {
    package static func table(of rules: [RuleDocument], heading: String = "NAME") -> TextTable {
        var table = TextTable([
            .init(heading), .init("KIND"), .init("STRENGTH"), .init("OVER"), .init("BROKEN BY"), .init("SCOPE", isWide: true),
            .init("ID", .right, isWide: true),
        ])
        for rule in rules {
            table.add([
                rule.name, rule.kind, rule.strength, over(rule), rule.broken.map(text(of:)).joined(separator: "; "), rule.scope ?? "",
                String(rule.id),
            ])
        }
        return table
    }

    package static func properties(of rule: RuleDocument) -> PropertyList {
        var list = PropertyList()
        list.add("name", "\(rule.name) (\(rule.id))")
        list.add("kind", rule.kind)
        list.add("strength", rule.strength)
        list.add("scope", rule.scope.map { $0 == "pool" ? "pool (across groups)" : "group (within each group separately)" })
        list.add("set by", rule.author.map { $0 == "manager" ? "a manager (only a manager can change the rule)" : "a user" })
        if rule.isUnconfirmed == true {
            list.add("upgrade", "The upgrade has weakened the rule. Choose its strength or its scope with `ovm rule set \(rule.name)`.")
        }
        list.add("machines", rule.machines)
        list.add("tags", rule.tags)
        let members = rule.members ?? []
        list.add("members", members.map { member in member.vm + (member.server.map { " on \($0)" } ?? "") })
        list.add("broken by", rule.broken.map(text(of:)))
        return list
    }

    /// The message after a change of a rule.
    package static func sentence(of rule: RuleDocument, _ verb: String = "created") -> String {
        let breaches = rule.broken.map(text(of:)).joined(separator: "; ")
        let broken =
            breaches.isEmpty
            ? ""
            : """
             Some virtual machines already violate the rule (\(breaches)). They stay where they are until they next start, resume or \
            migrate. To move one now, run `ovm vm migrate NAME --to SERVER`.
            """
        let scope: String = rule.scope == "group" && !rule.tags.isEmpty ? " It applies within each group separately." : ""
        return "Rule \"\(rule.name)\" was \(verb)." + scope + broken
    }

    private static func over(_ rule: RuleDocument) -> String {
        let shown = rule.machines.prefix(4) + (rule.machines.count > 4 ? ["\(rule.machines.count - 4) more"] : [])
        return (shown + rule.tags.map { "tag \($0)" }).joined(separator: ",")
    }

    /// `web01, web02 and web03 on alpha`
    private static func text(of breach: RuleViolationDocument) -> String {
        let more = breach.count > breach.machines.count ? ["\(breach.count - breach.machines.count) more"] : []
        let names = breach.machines + more
        let list = names.count > 1 ? "\(names.dropLast().joined(separator: ", ")) and \(names[names.count - 1])" : names.joined()
        return "\(list) on \(breach.server)"
    }
}
