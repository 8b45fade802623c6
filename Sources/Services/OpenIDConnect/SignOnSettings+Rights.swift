import AgentPorts
import APIDocuments
import PoolModel

extension SignOnSettings {
    /// Converts the claims of a checked ID token into a person with rights.
    ///
    /// - Returns: nil if the claims have no subject.
    func person(_ claims: [String: JSONValue]) -> DirectoryPerson? {
        guard let subject = claims["sub"]?.text else { return nil }
        let memberships = Set(Self.value(groupsClaim ?? "groups", in: claims)?.texts ?? [])
        let managed = Set((groups ?? [:]).values.compactMap { GroupName($0) })
        let joined = Set((groups ?? [:]).filter { memberships.contains($0.key) }.values.compactMap { GroupName($0) })
        return DirectoryPerson(
            identity: ExternalIdentity(issuer: issuer, subject: subject), name: name(in: claims), role: role(of: memberships),
            groups: joined.sorted(), managedGroups: managed.sorted(), getsAccount: createsAccounts ?? false)
    }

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
