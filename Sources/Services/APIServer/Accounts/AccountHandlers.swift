import AgentCore
import AgentPorts
import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

// The client creates each token and sends only its digest. So a repeated request gets the same answer, and no answer contains a secret.

/// The accounts.
struct AccountHandlers: Handlers {
    static let routes = [
        Route(API.listAccounts, listAccounts),
        Route(API.createAccount, createAccount),
        Route(API.showAccount, showAccount),
        Route(API.changeAccount, changeAccount),
        Route(API.revokeAccount, revokeAccount),
        Route(API.replaceToken, replaceToken),
    ]

    let api: PoolAPI

    func listAccounts(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<AccountDocument>> {
        let page = try ListPage<String>(request) { NameRule.acceptsAccount($0) ? $0 : nil }
        let caller = try await callers.caller(of: request)
        // An earlier state has its own time, at which an account may not have expired yet.
        let now = request.query["at"] == nil ? clock.now().wall : PoolTime(milliseconds: 0)
        return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let (accounts, next) = page.cut(state.accounts.values) { $0.name }
            return Page(
                accounts.map { AccountDocument($0, state, at: max(state.poolTime, now), for: caller) }, next: next)
        }
    }

    func showAccount(_ request: APIRequest) async throws(APIRefusal) -> Reply<AccountDocument> {
        try await reads.answer(
            request, Self.account(request.parameter("name"), for: try await callers.caller(of: request), at: clock.now().wall))
    }

    func createAccount(_ request: APIRequest, _ wanted: CreateAccountRequest) async throws(APIRefusal) -> Reply<AccountDocument> {
        guard NameRule.acceptsAccount(wanted.name) else {
            throw .badValue(
                "name", wanted.name,
                expected: "1 to 64 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit, or a mail address of that length")
        }
        let groups = try References.groups(wanted.groups ?? [])
        let record: PasswordRecord? = if let password = wanted.password { try await api.passwords.record(of: password) } else { nil }
        let definition = AccountDefinition(
            name: wanted.name, role: try Self.role(wanted.role), seesWholePool: wanted.seesWholePool ?? groups.isEmpty,
            token: try wanted.tokenDigest.map { (text) throws(APIRefusal) in try Self.tokenDigest(text) },
            password: record, groups: groups,
            lifetimeMilliseconds: try wanted.ttlSeconds.map { (seconds) throws(APIRefusal) in try Self.accountLifetime(seconds) })
        var withoutPassword = wanted
        withoutPassword.password = nil
        var digested = request.content
        if let password = wanted.password {
            let substitute = try await api.passwords.substitute(for: password, in: request)
            do {
                digested = substitute + (try APIJSON.bytes(of: withoutPassword))
            } catch {
                preconditionFailure("a request of texts and integers can always be encoded")
            }
        }
        return try await writes.write(
            .createAccount(definition), for: request, body: digested, status: 201,
            headers: [.location(API.showAccount.path(wanted.name))],
            Self.account(wanted.name, for: try await callers.caller(of: request), at: clock.now().wall))
    }

    /// Makes the changes one after another, each as a command of its own. If one is refused, the ones before it stay.
    func changeAccount(_ request: APIRequest, _ wanted: ChangeAccountRequest) async throws(APIRefusal) -> Reply<AccountDocument> {
        let (account, caller) = (try References.account(request), try await callers.caller(of: request))
        let now = clock.now().wall
        let present = try await reads.look(request, .linearizable, Self.account(request.parameter("name"), for: caller, at: now))
        var newest = present
        var changes = try Self.changes(wanted)
        if let subject = wanted.ssoSubject { changes.append(.setExternalIdentity(try await identity(subject))) }
        let changesRole = wanted.role != nil || wanted.seesWholePool != nil
        if changesRole {
            let view = Self.account(request.parameter("name"), for: caller, at: now)
            let written = try await writes.change(for: request) { () async throws(APIRefusal) in
                let (former, version) = try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in
                    (try view(state, context), try state.account(atPath: request.parameter("name")).changedAt)
                }.document
                let role = try Self.role(wanted.role ?? former.role)
                return (.account(account, .setRole(role, seesWholePool: wanted.seesWholePool ?? former.seesWholePool)), version)
            }
            newest = try await writes.lookAfter(written, view)
        }
        for (number, change) in changes.enumerated() {
            let written = try await writes.write(.account(account, change), for: request.part(changesRole ? number + 1 : number))
            newest = try await writes.lookAfter(written, Self.account(request.parameter("name"), for: caller, at: now))
        }
        return Reply(newest.document, newest)
    }

    private static func changes(_ wanted: ChangeAccountRequest) throws(APIRefusal) -> [AccountRequest] {
        var changes: [AccountRequest] = []
        let (added, removed) = (try References.groups(wanted.addGroups ?? []), try References.groups(wanted.removeGroups ?? []))
        if !added.isEmpty || !removed.isEmpty { changes.append(.setGroups(add: added, remove: removed)) }
        if wanted.isPermanent == true {
            changes.append(.setExpiry(lifetimeMilliseconds: nil))
        } else if let seconds = wanted.ttlSeconds {
            changes.append(.setExpiry(lifetimeMilliseconds: try accountLifetime(seconds)))
        }
        if let isLocked = wanted.isLocked { changes.append(.setLocked(isLocked)) }
        return changes
    }

    /// The identity of a person at this server's identity provider; nil for an empty subject.
    private func identity(_ subject: String) async throws(APIRefusal) -> ExternalIdentity? {
        guard !subject.isEmpty else { return nil }
        let issuer = try await SignOnHandlers(api: api).asking { port throws(SignOnFailure) in try await port.issuer() }
        return ExternalIdentity(issuer: issuer, subject: subject)
    }

    func replaceToken(_ request: APIRequest, _ wanted: ReplaceTokenRequest) async throws(APIRefusal) -> Reply<AccountDocument> {
        let digest = try Self.tokenDigest(wanted.tokenDigest)
        return try await writes.write(
            .account(try References.account(request), .replaceToken(digest)), for: request,
            Self.account(request.parameter("name"), for: try await callers.caller(of: request), at: clock.now().wall))
    }

    func revokeAccount(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.write(.account(try References.account(request), .revoke), for: request) { _, _ throws(APIRefusal) in DoneDocument()
        }
    }

    static func account(_ name: String, for caller: Caller, at now: PoolTime) -> View<AccountDocument> {
        { state, _ throws(APIRefusal) in
            AccountDocument(try state.account(atPath: name), state, at: max(state.poolTime, now), for: caller)
        }
    }

    // MARK: Values

    static func role(_ word: String) throws(APIRefusal) -> OperatorRole {
        guard let role = OperatorRole(word: word) else {
            throw .badValue("role", word, expected: "one of " + OperatorRole.allCases.map(\.word).joined(separator: ", "))
        }
        return role
    }

    static func tokenDigest(_ text: String) throws(APIRefusal) -> SHA256Digest {
        guard let digest = SHA256Digest(hexadecimal: text) else {
            // The error does not repeat the text, because a client may have sent the token itself.
            throw APIRefusal(
                .badRequest, cause: "`tokenDigest` is not a SHA-256 digest.",
                remedy: "Compute the SHA-256 digest of the token, and send that digest as 64 hexadecimal digits.")
        }
        return digest
    }

    /// - Parameter subject: the thing that lives so long, for the error message.
    static func accountLifetime(_ seconds: Int64, of subject: String = "An account") throws(APIRefusal) -> Int64 {
        try RequestValues.lifetime(seconds, of: subject, within: PoolLimits.accountLifetimeMilliseconds)
    }
}

/// The status of an account. The first case that applies is used.
enum AccountStatusWord: String, CaseIterable {
    case active
    case locked
    case expired
}

extension AccountDocument {
    fileprivate init(_ account: Account, _ state: PoolView, at time: PoolTime, for caller: Caller) {
        let status: AccountStatusWord = account.isLocked ? .locked : account.hasExpired(at: time) ? .expired : .active
        self.init(
            name: account.name, role: account.role.word, status: status.rawValue,
            seesWholePool: account.role >= .manager || account.role == .viewer && account.seesWholePool,
            groups: account.groups.compactMap { state.groups[$0]?.name.text }.sorted(), expiresAt: account.expiresAt.map { APITime($0) },
            hasPassword: account.password != nil, hasCertificate: account.certificateKey != nil,
            tokenCount: account.tokens.count(where: { !$0.hasExpired(at: time) }), isYours: caller.payer == .account(account.id),
            ssoSubject: caller.role == .administrator || caller.payer == .account(account.id) ? account.externalIdentity?.subject : nil)
        (hasSecondFactor, recoveryCodeCount) = (account.secondFactor != nil, account.secondFactor?.recoveryCodes.count)
    }
}
