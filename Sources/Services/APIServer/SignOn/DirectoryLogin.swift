import PoolMessages
import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// The account of a person whom the identity provider has identified.
struct DirectoryLogin: Handlers {
    let api: PoolAPI

    /// The reason in the events of such changes.
    private static let directoryReason = "login with the identity provider"

    /// Gives the account the rights of the directory, then begins a session.
    func beginSession(of person: DirectoryPerson, for request: APIRequest) async throws(APIRefusal) -> LoginDocument {
        guard person.role != .missing else {
            throw APIRefusal(
                .forbidden, cause: "None of your groups at the identity provider gives you access to this pool.",
                remedy: "Ask an administrator to add you to a group that has a role in this pool.")
        }
        // The account and its groups are compared with the directory, and not shown.
        let known = try await reads.look(.linearizable, seenBy: .everything) { state, context throws(APIRefusal) in
            KnownPerson(person, in: state, server: context.answeredBy)
        }.document
        if let account = known.account {
            // The rights are changed first. If the pool refuses that, nobody gets a session with rights that the directory has withdrawn.
            for change in known.changes { try await write(.account(.numbered(account), change), asAgentOf: known.server, request) }
        } else {
            try await createAccount(for: person, known, request)
        }
        let present = try await reads.look(.stale, seenBy: .everything) { state, _ throws(APIRefusal) in
            state.account(withIdentity: person.identity)
        }
        guard let account = present.document else { throw Self.unknown(person) }
        return try await SessionHandlers(api: api).openSession(of: account, for: request)
    }

    private func createAccount(for person: DirectoryPerson, _ known: KnownPerson, _ request: APIRequest) async throws(APIRefusal) {
        guard person.getsAccount else { throw Self.unknown(person) }
        guard let name = person.name else {
            throw APIRefusal(
                .forbidden, cause: "The identity provider sent no valid name for your new account.",
                remedy: "Ask an administrator to correct `nameClaim` in sso.json, or to create an account for you.")
        }
        let role: OperatorRole = if case .role(let given) = person.role { given } else { .viewer }
        // An account with this name may exist already. It belongs to somebody else until an administrator connects it.
        let definition = AccountDefinition(
            name: name, role: role, seesWholePool: false, groups: known.groups.map { .numbered($0) }, externalIdentity: person.identity)
        try await write(.createAccount(definition), asAgentOf: known.server, request)
    }

    /// The refusal for a person without an account. It has the subject, because an administrator needs it.
    static func unknown(_ person: DirectoryPerson) -> APIRefusal {
        let subject = APIRefusal.shown(person.identity.subject)
        return APIRefusal(
            .forbidden, cause: "No account of this pool is linked to your single sign-on identity (subject \(subject)).",
            remedy: RemedyDocument(
                "Send this message to an administrator, who can link your account", command: "account set NAME --sso SUBJECT",
                action: "account-set"))
    }

    /// Writes a command that the directory has decided. The agent is responsible for it, because the person may not change accounts.
    private func write(_ command: PoolCommand, asAgentOf server: ServerID, _ request: APIRequest) async throws(APIRefusal) {
        let written = await api.pool.write(
            command, principal: .root(server), reason: Self.directoryReason, idempotency: nil, expected: nil)
        switch written.answer {
        case .outcome(.done, let index): await api.audit.recordChange(command, by: .root(server), at: index, request, in: api.pool)
        case .outcome(.refused(let refusal), _): throw APIRefusal(refusal)
        case .notTaken(let cause): throw .notTaken(cause, written.context)
        case .unknown(let cause): throw .outcomeUnknown(cause.words)
        }
    }
}

/// The present state of a person's account.
private struct KnownPerson: Sendable {
    /// Nil if the person has no account.
    let account: AccountID?
    /// The changes that give the account the rights of the directory.
    let changes: [AccountRequest]
    /// The person's groups, without those that do not exist in the pool. They would prevent the login.
    let groups: [GroupID]
    /// The server that answers.
    let server: ServerID

    init(_ person: DirectoryPerson, in state: PoolView, server: ServerID) {
        self.server = server
        let groups = person.groups.compactMap { state.group(named: $0)?.id }
        self.groups = groups
        let account = state.account(withIdentity: person.identity)
        self.account = account?.id
        guard let account else {
            changes = []
            return
        }
        var changes: [AccountRequest] = []
        if case .role(let role) = person.role, role != account.role {
            changes.append(.setRole(role, seesWholePool: account.seesWholePool))
        }
        let managed = person.managedGroups.compactMap { state.group(named: $0)?.id }
        let joined = groups.filter { !account.groups.contains($0) }
        let left = managed.filter { !groups.contains($0) && account.groups.contains($0) }
        if !joined.isEmpty || !left.isEmpty {
            changes.append(.setGroups(add: joined.map { .numbered($0) }, remove: left.map { .numbered($0) }))
        }
        self.changes = changes
    }
}

extension PoolView {
    fileprivate func account(withIdentity identity: ExternalIdentity) -> Account? {
        accounts.values.first { $0.externalIdentity == identity }
    }
}
