import APIDocuments
package import PoolModel

/// References to the objects that a request names. The state machine finds the objects when it applies the command, so a write needs no read
/// first.
package enum References {
    package static func newServerName(_ text: String) throws(APIRefusal) -> ServerName {
        guard let name = ServerName(text) else {
            throw .badValue("name", text, expected: "1 to 63 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
        }
        guard !name.isReserved else { throw .badValue("name", text, expected: "another name than any and auto, which options use") }
        return name
    }

    package static func server(named text: String) throws(APIRefusal) -> MemberReference {
        guard let name = ServerName(text) else { throw .notFound("server", text, list: .servers) }
        return .named(name)
    }

    package static func rule(named text: String) throws(APIRefusal) -> RuleReference {
        guard let name = RuleName(text) else { throw .notFound("rule", text, list: .rules) }
        return .named(name)
    }

    package static func account(named text: String) throws(APIRefusal) -> AccountReference {
        guard NameRule.acceptsAccount(text) else { throw .notFound("account", text, list: .accounts) }
        return .named(text)
    }

    package static func group(named text: String) throws(APIRefusal) -> GroupReference {
        guard let name = GroupName(text) else { throw .notFound("group", text, list: .groups) }
        return .named(name)
    }

    package static func groups(_ names: [String]) throws(APIRefusal) -> [GroupReference] {
        try RequestValues.check(names.count, "An account can be in", 0...PoolLimits.groupsPerAccount, "groups")
        var references: [GroupReference] = []
        for name in names { references.append(try group(named: name)) }
        return references
    }

    package static func repository(named text: String) throws(APIRefusal) -> RepositoryReference {
        guard let name = RepositoryName(text) else { throw .notFound("repository", text, list: .repositories) }
        return .named(name)
    }

    package static func volume(named text: String) throws(APIRefusal) -> VolumeReference {
        guard let name = VolumeName(text) else { throw .notFound("volume", text, list: .volumes) }
        return .named(name)
    }

    package static func template(named text: String) throws(APIRefusal) -> TemplateReference {
        guard let name = TemplateName(text) else { throw .notFound("template", text, list: .templates) }
        return .named(name)
    }
}
