import PoolModel

// The tokens and the password of an account. A session is a token that a login has created.
extension PoolState {
    /// Makes a token with the present index as its number.
    func token(_ new: NewAccountToken) -> AccountToken {
        AccountToken(
            number: appliedIndex, digest: new.digest, label: new.label, scope: new.scope, expiry: expiry(after: new.lifetimeMilliseconds),
            isSession: new.isSession)
    }

    func checkIsNew(_ digest: SHA256Digest) throws(Refused) {
        guard accountsByToken[digest] == nil else {
            throw Refused(
                .accountTokenTaken,
                """
                The randomly generated token is already in use. Repeat the command to generate another one. If you call the API directly, \
                generate the token again.
                """)
        }
    }

    mutating func replaceTokens(of account: Account, with digest: SHA256Digest, _ entry: PoolEntry) throws(Refused) {
        // A client that did not receive the answer sends the same digest again.
        guard account.tokens.map(\.digest) != [digest] else { return }
        try checkIsActive(account)
        try checkIsNew(digest)
        var changed = account
        changed.tokens = [token(NewAccountToken(digest: digest))]
        changed.certificateKey = nil
        let replaced =
            account.certificateKey == nil
            ? "Its old token no longer works" : "The old token and the account's client certificate no longer work"
        try change(
            changed, .accountTokenReplaced,
            """
            Account \(account.name) has a new token. \(replaced).
            """,
            entry)
    }

    mutating func add(_ new: NewAccountToken, to account: Account, _ entry: PoolEntry) throws(Refused) {
        // A client that did not receive the answer sends the same digest again.
        guard !account.tokens.contains(where: { $0.digest == new.digest }) else { return }
        try checkIsActive(account)
        try checkIsNew(new.digest)
        try check(lifetime: new.lifetimeMilliseconds, of: "A token")
        guard new.label.utf8.count <= PoolLimits.tokenLabelBytes else {
            throw Refused(.invalidValue, "The token's label is longer than \(PoolLimits.tokenLabelBytes) bytes. Make it shorter.")
        }
        guard !new.isSession || new.lifetimeMilliseconds != nil else {
            throw Refused(.invalidValue, "A login session needs a lifetime. Choose how long the session is valid.")
        }
        var changed = account
        changed.tokens.removeAll { $0.hasExpired(at: poolTime) }
        if changed.tokens.count >= PoolLimits.tokensPerAccount {
            // Otherwise an operator who often logs in could not log in any more.
            guard new.isSession, let oldest = changed.tokens.firstIndex(where: \.isSession) else {
                throw Refused(
                    .tooManyTokens,
                    """
                    Account \(account.name) has reached its limit of \(PoolLimits.tokensPerAccount) tokens. Remove one first: \
                    `ovm account token rm NUMBER --account \(account.name)`.
                    """)
            }
            changed.tokens.remove(at: oldest)
        }
        changed.tokens.append(token(new))
        if new.isSession {
            try change(changed, .accountLoggedIn, "Account \(account.name) logged in.", entry)
        } else {
            try change(
                changed, .accountTokenAdded,
                """
                Account \(account.name) has a new token (number \(appliedIndex)). The token gives the rights of the role \
                `\(min(account.role, new.scope).word)`.
                """,
                entry)
        }
    }

    mutating func removeToken(_ number: LogIndex, of account: Account, _ entry: PoolEntry) throws(Refused) {
        guard let token = account.tokens.first(where: { $0.number == number }) else {
            throw Refused(
                .tokenNotFound,
                "Account \(account.name) has no token with the number \(number). List its tokens: `ovm account token ls \(account.name)`.")
        }
        var changed = account
        changed.tokens.removeAll { $0.number == number }
        if token.isSession {
            try change(changed, .accountLoggedOut, "A login session of account \(account.name) has ended.", entry)
        } else {
            try change(
                changed, .accountTokenRemoved, "Token \(number) of account \(account.name) was removed.", entry)
        }
    }

    mutating func setPassword(_ password: PasswordRecord?, of account: Account, _ entry: PoolEntry) throws(Refused) {
        guard password != account.password else { return }
        var used: LogIndex?
        var isReset = account.password != nil && password != nil
        if case .operator(_, account.id, let token) = entry.principal { (used, isReset) = (token, false) }
        var changed = account
        changed.password = password
        // A stolen password may have opened the other sessions, and these may have made tokens.
        changed.tokens.removeAll { isReset || $0.isSession && $0.number != used }
        let words = password == nil ? "no longer has a password" : "has a new password"
        let exception = changed.tokens.contains { $0.isSession } ? ", except the session that was used for this change" : ""
        try change(
            changed, .accountPasswordChanged,
            "Account \(account.name) \(words). The account's \(isReset ? "tokens and " : "")login sessions have ended\(exception).",
            entry)
    }

    private func checkIsActive(_ account: Account) throws(Refused) {
        guard account.hasExpired(at: poolTime) else { return }
        throw Refused(
            .accountExpired, "Account \(account.name) has expired. Extend it first: `ovm account set \(account.name) --expires 90d`.")
    }
}
