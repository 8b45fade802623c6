import AgentPorts
import APIDocuments
import PoolModel

extension SignOnSettings {
    /// Converts the claims of a checked ID token into a person with rights.
    ///
    /// - Parameter userInfo: has the groups if the token lacks them.
    /// - Returns: nil if the claims have no subject.
    func person(_ claims: [String: JSONValue], userInfo: [String: JSONValue] = [:]) -> DirectoryPerson? {
        guard let subject = claims["sub"]?.text else { return nil }
        let memberships = Set(directoryGroups(in: claims) ?? directoryGroups(in: userInfo) ?? [])
        let managed = Set((groups ?? [:]).values.compactMap { GroupName($0) })
        let joined = Set((groups ?? [:]).filter { memberships.contains($0.key) }.values.compactMap { GroupName($0) })
        return DirectoryPerson(
            identity: ExternalIdentity(issuer: issuer, subject: subject), name: name(in: claims), role: role(of: memberships),
            groups: joined.sorted(), managedGroups: managed.sorted(), getsAccount: createsAccounts ?? false)
    }

    /// Whether the person's groups in the directory decide anything.
    var usesGroups: Bool { roles != nil || groups?.isEmpty == false }

    /// Nil if the claim is absent.
    func directoryGroups(in claims: [String: JSONValue]) -> [String]? {
        guard let value = Self.value(groupsClaimName, in: claims), value != JSONValue.null else { return nil }
        return value.texts
    }

    /// The refusal of a login for which the provider has sent no groups. Nil if the person may log in as a member of none.
    func refusal(withoutGroups claims: [String: JSONValue]) -> SignOnFailure? {
        // Entra ID sends one of these marks instead of more than 200 groups.
        let isMarked: Bool = groupsClaimName == "groups" && claims["hasgroups"] == JSONValue.boolean(true)
        if isMarked || Self.value("_claim_names.\(groupsClaimName)", in: claims) != nil {
            return .mismatched(
                cause: "The identity provider did not send your groups, because you are a member of too many.",
                remedy: "Ask an administrator to let the identity provider send only the groups that are assigned to this application.")
        }
        // Many providers omit the claim for a person without groups.
        guard roles != nil else { return nil }
        return .mismatched(
            cause: """
                The identity provider sent no claim `\(groupsClaimName)` with your groups. Either it is not set up to send them, or you are \
                in none.
                """,
            remedy: "Ask an administrator to check your groups, the claims of this application, and `groupsClaim` and `scopes` in sso.json."
        )
    }

    private var groupsClaimName: String { groupsClaim ?? "groups" }

    /// The highest role of all groups counts.
    private func role(of memberships: Set<String>) -> DirectoryRole {
        guard let roles else { return .unmanaged }
        let given = roles.filter { memberships.contains($0.key) }.values.compactMap { OperatorRole(word: $0) }
        return given.max().map { .role($0) } ?? .missing
    }

    /// Returns the name for a new account. A mail address stays whole, because two domains can each have an `anna`.
    private func name(in claims: [String: JSONValue]) -> String? {
        let name = Self.value(nameClaim ?? "preferred_username", in: claims)?.text ?? ""
        return NameRule.acceptsAccount(name) ? name : nil
    }

    /// Finds a claim by its name. Some providers put claims into objects, so `realm_access.roles` is a path if no claim has that name.
    private static func value(_ name: String, in claims: [String: JSONValue]) -> JSONValue? {
        if let value = claims[name] { return value }
        guard let dot = name.firstIndex(of: "."), case .object(let inner) = claims[String(name[..<dot])] else { return nil }
        return value(String(name[name.index(after: dot)...]), in: inner)
    }
}
