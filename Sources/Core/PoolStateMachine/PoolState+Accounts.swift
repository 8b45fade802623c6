import PoolModel

extension PoolState {
    mutating func createAccount(_ definition: AccountDefinition, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        try check(definition)
        let groups = try self.groups(definition.groups)
        let account = newAccount(definition, groups: groups)
        store(account)
        note(
            entry, .account, account.name, .accountCreated,
            "Account \(account.name) was created with the role `\(account.role.word)`\(Self.words(for: names(of: groups), "and is in")).")
        return .account(account.id)
    }

    private func check(_ definition: AccountDefinition) throws(Refused) {
        guard NameRule.accepts(definition.name, longest: 64) else {
            throw Refused(.invalidValue, "This account name is not allowed. Use 1 to 64 letters, digits, dots, hyphens or underscores.")
        }
        guard account(named: definition.name) == nil else {
            throw Refused(
                .accountNameTaken,
                """
                There is already an account named \(definition.name). Choose another name, or delete that account first: \
                `ovm account revoke \(definition.name)`.
                """)
        }
        try check(lifetime: definition.lifetimeMilliseconds, of: "An account")
        let isKeyTaken = definition.certificateKey.map { account(withCertificateKey: $0) != nil } ?? false
        guard !isKeyTaken else {
            throw Refused(.invalidValue, "Another account already has a certificate with the same key. Use a new key for this account.")
        }
        if let token = definition.token { try checkIsNew(token) }
        if let identity = definition.externalIdentity { try check(identity) }
        guard accounts.count < PoolLimits.accounts else {
            throw Refused(
                .tooManyAccounts,
                "The pool has reached its limit of \(PoolLimits.accounts) accounts. Delete an account first: `ovm account revoke NAME`.")
        }
    }

    /// Makes an account with the present index as its number. Its first token has the same number.
    func newAccount(_ definition: AccountDefinition, groups: [GroupID]) -> Account {
        var account = Account(
            id: AccountID(appliedIndex.number), name: definition.name, role: definition.role, seesWholePool: definition.seesWholePool)
        account.expiry = expiry(after: definition.lifetimeMilliseconds)
        account.password = definition.password
        account.certificateKey = definition.certificateKey
        account.groups = groups
        account.externalIdentity = definition.externalIdentity
        if let digest = definition.token { account.tokens = [token(NewAccountToken(digest: digest))] }
        return account
    }

    /// Stores an account, and updates the index of the tokens.
    mutating func store(_ account: Account) {
        for token in accounts[account.id]?.tokens ?? [] { accountsByToken[token.digest] = nil }
        accounts[account.id] = account
        for token in account.tokens { accountsByToken[token.digest] = account.id }
    }

    // MARK: Changes

    mutating func carryOut(_ request: AccountRequest, on id: AccountID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard let account = accounts[id] else { throw Self.notFound(AccountReference.numbered(id)) }
        switch request {
        case .revoke: return try revoke(account, entry)
        case .replaceToken(let digest): try replaceTokens(of: account, with: digest, entry)
        case .addToken(let new): try add(new, to: account, entry)
        case .removeToken(let number): try removeToken(number, of: account, entry)
        case .setPassword(let password): try setPassword(password, of: account, entry)
        case .setLocked(let isLocked): try setLocked(isLocked, account, entry)
        case .setRole(let role, let seesWholePool): try setRole(role, seesWholePool, of: account, entry)
        case .setGroups(let added, let removed): try setGroups(adding: added, removing: removed, of: account, entry)
        case .setExpiry(let lifetime): try setExpiry(lifetime, of: account, entry)
        case .setExternalIdentity(let identity): try setExternalIdentity(identity, of: account, entry)
        }
        return .none
    }

    /// Stores a changed account with an event. Does nothing if the account has not changed, because a client may repeat its request.
    mutating func change(_ account: Account, _ kind: PoolEventKind, _ text: String, _ entry: PoolEntry) throws(Refused) {
        guard let former = accounts[account.id], former != account else { return }
        if former.isLastingAdministrator, !account.isLastingAdministrator { try checkIsNotLast(account) }
        var changed = account
        changed.changedAt = appliedIndex
        store(changed)
        note(entry, .account, account.name, kind, text)
    }

    private func checkIsNotLast(_ account: Account) throws(Refused) {
        guard !accounts.values.contains(where: { $0.id != account.id && $0.isLastingAdministrator }) else { return }
        throw Refused(
            .lastAdministrator,
            """
            Account \(account.name) is the last permanent administrator, and the pool needs one. First create another administrator \
            account that does not expire: `ovm account create NAME --role administrator`.
            """)
    }

    private mutating func revoke(_ account: Account, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        if account.isLastingAdministrator { try checkIsNotLast(account) }
        for token in account.tokens { accountsByToken[token.digest] = nil }
        accounts[account.id] = nil
        forgetJoinTokens(of: account)
        // Without this, the machines would name an account that nobody can look up.
        for id in machines.keys.sorted() where machines[id]?.owner == account.id {
            guard var machine = machines[id] else { continue }
            machine.owner = nil
            store(machine)
        }
        note(entry, .account, account.name, .accountRevoked, "Account \(account.name) was deleted.")
        return .none
    }

    /// Deletes the unused join tokens that an account has created. A server that joins has all rights, so its owner must still be trusted.
    private mutating func forgetJoinTokens(of account: Account) {
        let creator = Principal.operator(name: account.name, account: account.id, token: nil).description
        for token in tokens.values.filter({ $0.usedBy == nil && $0.createdBy == creator }).map(\.id) { tokens[token] = nil }
    }

    private mutating func setLocked(_ isLocked: Bool, _ account: Account, _ entry: PoolEntry) throws(Refused) {
        var changed = account
        changed.isLocked = isLocked
        // The sessions must not come back when the account is unlocked.
        if isLocked { changed.tokens.removeAll(where: \.isSession) }
        try change(
            changed, isLocked ? .accountLocked : .accountUnlocked,
            isLocked ? "Account \(account.name) was locked, and its login sessions have ended." : "Account \(account.name) was unlocked.",
            entry)
        if isLocked { forgetJoinTokens(of: account) }
    }

    private mutating func setRole(
        _ role: OperatorRole, _ seesWholePool: Bool, of account: Account, _ entry: PoolEntry
    ) throws(Refused) {
        var changed = account
        changed.role = role
        changed.seesWholePool = seesWholePool
        let scope = seesWholePool ? "the whole pool" : "only its own virtual machines and those of its groups"
        let part = role == .viewer ? " and can see \(scope)" : ""
        let previous = role == account.role ? "" : " The previous role was `\(account.role.word)`."
        try change(
            changed, .accountChanged,
            "Account \(account.name) now has the role `\(role.word)`\(part).\(previous)", entry)
        if role != .administrator { forgetJoinTokens(of: account) }
    }

    private mutating func setGroups(
        adding added: [GroupReference], removing removed: [GroupReference], of account: Account, _ entry: PoolEntry
    ) throws(Refused) {
        let (entered, left) = (try groups(added), try groups(removed))
        if let both = entered.first(where: left.contains) {
            throw Refused(
                .invalidValue,
                "The request adds the account to group \(names(of: [both])) and also removes it from that group. Name the group only once.")
        }
        var changed = account
        changed.groups = Set(account.groups).union(entered).subtracting(left).sorted()
        try checkCount(of: changed.groups)
        let news = [
            Self.words(for: names(of: entered.filter { !account.groups.contains($0) }), "is now in"),
            Self.words(for: names(of: left.filter(account.groups.contains)), "is no longer in"),
        ]
        try change(changed, .accountChanged, "Account \(account.name)\(news.filter { !$0.isEmpty }.joined(separator: " and")).", entry)
        disown(objectsIn: left.filter(account.groups.contains), by: account.id)
    }

    private mutating func setExpiry(_ lifetime: Int64?, of account: Account, _ entry: PoolEntry) throws(Refused) {
        try check(lifetime: lifetime, of: "An account")
        var changed = account
        changed.expiry = expiry(after: lifetime)
        let end = lifetime.map { "expires in \(Self.words(forLifetime: $0))" } ?? "no longer expires"
        try change(changed, .accountChanged, "Account \(account.name) \(end).", entry)
    }

    /// Rounds down to the largest unit of which there are at least two.
    static func words(forLifetime milliseconds: Int64) -> String {
        let seconds = milliseconds / 1_000
        return switch seconds {
        case (2 * 86_400)...: "\(seconds / 86_400) days"
        case (2 * 3_600)...: "\(seconds / 3_600) hours"
        case 120...: "\(seconds / 60) minutes"
        default: "\(seconds) s"
        }
    }

    private mutating func setExternalIdentity(
        _ identity: ExternalIdentity?, of account: Account, _ entry: PoolEntry
    ) throws(Refused) {
        if let identity, identity != account.externalIdentity { try check(identity) }
        var changed = account
        changed.externalIdentity = identity
        let words = identity == nil ? "is no longer allowed to use single sign-on" : "can now log in with single sign-on"
        try change(changed, .accountChanged, "Account \(account.name) \(words).", entry)
    }

    private func check(_ identity: ExternalIdentity) throws(Refused) {
        let limit = PoolLimits.externalIdentityBytes
        guard limit.contains(identity.issuer.utf8.count), limit.contains(identity.subject.utf8.count) else {
            guard limit.contains(identity.subject.utf8.count) else {
                throw Refused(.invalidValue, "The identity for `--sso` must be 1 to \(limit.upperBound) bytes long. Correct it.")
            }
            throw Refused(
                .invalidValue,
                """
                This server's single sign-on settings are not valid. In sso.json in the server's data directory, set `issuer` to an \
                address of at most \(limit.upperBound) bytes.
                """)
        }
        if let other = account(withIdentity: identity) {
            throw Refused(
                .invalidValue,
                """
                This SSO identity already belongs to another account, \(other.name). Remove the identity from \(other.name) first: \
                `ovm account set \(other.name) --sso ''`.
                """)
        }
    }

    // MARK: Lifetimes

    func check(lifetime: Int64?, of subject: String) throws(Refused) {
        guard let lifetime, !PoolLimits.accountLifetimeMilliseconds.contains(lifetime) else { return }
        throw Refused(.invalidValue, "\(subject)'s lifetime must be between 1 minute and 3,650 days. Choose a lifetime in this range.")
    }

    func expiry(after lifetime: Int64?) -> Expiry? {
        lifetime.map { Expiry(time: PoolTime(milliseconds: poolTime.milliseconds + $0), lifetimeMilliseconds: $0) }
    }
}

extension Account {
    /// Whether this administrator can always use the pool. The pool keeps at least one such account. A directory that is out of order must
    /// not lock everybody out, so an external identity does not count.
    fileprivate var isLastingAdministrator: Bool {
        guard role == .administrator, !isLocked, expiry == nil else { return false }
        return password != nil || certificateKey != nil || tokens.contains { $0.expiry == nil && $0.scope == .administrator }
    }
}
