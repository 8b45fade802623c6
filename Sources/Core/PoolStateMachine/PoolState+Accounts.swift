import PoolModel

extension PoolState {
    mutating func createAccount(_ definition: AccountDefinition, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        try check(definition)
        let groups = try self.groups(definition.groups)
        let account = newAccount(definition, groups: groups)
        store(account)
        note(
            entry, .account, account.name, .accountCreated,
            .accountWasCreated(account: account.name, role: account.role, groups: names(of: groups)))
        return .account(account.id)
    }

    private func check(_ definition: AccountDefinition) throws(Refused) {
        guard NameRule.accepts(definition.name, longest: 64) else {
            throw Refused(.invalidValue, .accountNameInvalid)
        }
        guard account(named: definition.name) == nil else {
            throw Refused(.accountNameTaken, .accountExists(account: definition.name))
        }
        try check(lifetime: definition.lifetimeMilliseconds, isOfToken: false)
        let isKeyTaken = definition.certificateKey.map { account(withCertificateKey: $0) != nil } ?? false
        guard !isKeyTaken else {
            throw Refused(.invalidValue, .certificateKeyTaken)
        }
        if let token = definition.token { try checkIsNew(token) }
        if let identity = definition.externalIdentity { try check(identity) }
        guard accounts.count < PoolLimits.accounts else {
            throw Refused(.tooManyAccounts, .accountLimitReached(limit: PoolLimits.accounts))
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
    mutating func change(_ account: Account, _ kind: PoolEventKind, _ message: Message, _ entry: PoolEntry) throws(Refused) {
        guard let former = accounts[account.id], former != account else { return }
        if former.isLastingAdministrator, !account.isLastingAdministrator { try checkIsNotLast(account) }
        var changed = account
        changed.changedAt = appliedIndex
        store(changed)
        note(entry, .account, account.name, kind, message)
    }

    private func checkIsNotLast(_ account: Account) throws(Refused) {
        guard !accounts.values.contains(where: { $0.id != account.id && $0.isLastingAdministrator }) else { return }
        throw Refused(.lastAdministrator, .lastPermanentAdministrator(account: account.name))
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
        note(entry, .account, account.name, .accountRevoked, .accountWasDeleted(account: account.name))
        return .none
    }

    /// Deletes the unused join tokens that an account has created. A server that joins has all rights, so its owner must still be trusted.
    private mutating func forgetJoinTokens(of account: Account) {
        let creator = Principal.operator(name: account.name, account: account.id, token: nil)
        for token in tokens.values.filter({ $0.usedBy == nil && $0.createdBy.withoutToken == creator }).map(\.id) { tokens[token] = nil }
    }

    private mutating func setLocked(_ isLocked: Bool, _ account: Account, _ entry: PoolEntry) throws(Refused) {
        var changed = account
        changed.isLocked = isLocked
        // The sessions must not come back when the account is unlocked.
        if isLocked { changed.tokens.removeAll(where: \.isSession) }
        try change(
            changed, isLocked ? .accountLocked : .accountUnlocked,
            isLocked ? .accountWasLocked(account: account.name) : .accountWasUnlocked(account: account.name),
            entry)
        if isLocked { forgetJoinTokens(of: account) }
    }

    private mutating func setRole(
        _ role: OperatorRole, _ seesWholePool: Bool, of account: Account, _ entry: PoolEntry
    ) throws(Refused) {
        var changed = account
        changed.role = role
        changed.seesWholePool = seesWholePool
        let previous = role == account.role ? nil : account.role
        try change(
            changed, .accountChanged, .roleChanged(account: account.name, role: role, seesWholePool: seesWholePool, previous: previous),
            entry)
        if role != .administrator { forgetJoinTokens(of: account) }
    }

    private mutating func setGroups(
        adding added: [GroupReference], removing removed: [GroupReference], of account: Account, _ entry: PoolEntry
    ) throws(Refused) {
        let (entered, left) = (try groups(added), try groups(removed))
        if let both = entered.first(where: left.contains) {
            throw Refused(.invalidValue, .groupAddedAndRemoved(group: groups[both]?.name))
        }
        var changed = account
        changed.groups = Set(account.groups).union(entered).subtracting(left).sorted()
        try checkCount(of: changed.groups)
        let (added, removed) = (names(of: entered.filter { !account.groups.contains($0) }), names(of: left.filter(account.groups.contains)))
        try change(changed, .accountChanged, .accountGroupsChanged(account: account.name, added: added, removed: removed), entry)
        disown(objectsIn: left.filter(account.groups.contains), by: account.id)
    }

    private mutating func setExpiry(_ lifetime: Int64?, of account: Account, _ entry: PoolEntry) throws(Refused) {
        try check(lifetime: lifetime, isOfToken: false)
        var changed = account
        changed.expiry = expiry(after: lifetime)

        try change(changed, .accountChanged, .accountExpiryChanged(account: account.name, seconds: lifetime.map { $0 / 1_000 }), entry)
    }

    private mutating func setExternalIdentity(
        _ identity: ExternalIdentity?, of account: Account, _ entry: PoolEntry
    ) throws(Refused) {
        if let identity, identity != account.externalIdentity { try check(identity) }
        var changed = account
        changed.externalIdentity = identity
        try change(changed, .accountChanged, .singleSignOnChanged(account: account.name, removed: identity == nil), entry)
    }

    private func check(_ identity: ExternalIdentity) throws(Refused) {
        let limit = PoolLimits.externalIdentityBytes
        guard limit.contains(identity.issuer.utf8.count), limit.contains(identity.subject.utf8.count) else {
            guard limit.contains(identity.subject.utf8.count) else {
                throw Refused(.invalidValue, .identityLengthInvalid(limit: limit.upperBound))
            }
            throw Refused(.invalidValue, .issuerInvalid(limit: limit.upperBound))
        }
        if let other = account(withIdentity: identity) {
            throw Refused(.invalidValue, .identityTaken(account: other.name))
        }
    }

    // MARK: Lifetimes

    func check(lifetime: Int64?, isOfToken: Bool) throws(Refused) {
        guard let lifetime, !PoolLimits.accountLifetimeMilliseconds.contains(lifetime) else { return }
        throw Refused(.invalidValue, .lifetimeOutOfRange(ofToken: isOfToken))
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
