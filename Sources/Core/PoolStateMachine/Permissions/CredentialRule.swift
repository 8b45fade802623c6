import PoolModel

/// A credential never makes a longer or a stronger one without a fresh login. So a stolen session is worthless after its end.
enum CredentialRule {
    /// Checks a command of an account.
    ///
    /// - Parameter token: the token that the caller has shown. Nil for a certificate, and at a login.
    static func check(_ command: PoolCommand, by account: Account, showing token: AccountToken?, in state: PoolState) throws(Refused) {
        let now = state.poolTime
        // The lifetime of the new credential in milliseconds, or nil if it has no end.
        let lifetime: Int64?
        switch command {
        case .account(_, .addToken(let new)): lifetime = new.lifetimeMilliseconds
        case .account(let target, .setPassword(.some)) where target == .numbered(account.id) || target == .named(account.name):
            // The server that got the request has compared the present password.
            guard account.password == nil else { return }
            guard account.externalIdentity == nil else {
                throw Refused(.notAllowed, .singleSignOnHasNoPassword(account: account.name))
            }
            lifetime = nil
        // The server that got the request has compared the password of the account's owner.
        case .account(let target, .secondFactor) where target == .numbered(account.id) || target == .named(account.name): return
        case .account(_, .secondFactor): lifetime = nil
        case .createAccount(let new): lifetime = new.lifetimeMilliseconds
        case .account(_, .setExpiry(let new)): lifetime = new
        // A server that joins stays in the pool.
        case .account(_, .replaceToken), .account(_, .setPassword(.some)), .account(_, .setExternalIdentity(.some)), .createToken:
            lifetime = nil
        // The credentials that the other account has already get stronger, or work again.
        case .account(let target, .setRole(let role, _)):
            guard role > (try state.accountTable.existing(target)).role else { return }
            lifetime = nil
        case .account(_, .setLocked(false)): lifetime = nil
        default: return
        }
        try checkScope(of: command, showing: token)
        try checkEnd(of: account, for: command, lasting: lifetime, in: state)
        guard let token, let end = token.expiry else { return }
        let rest = end.time.milliseconds - now.milliseconds
        if let lifetime, lifetime <= rest { return }
        if token.isSession, .milliseconds(end.lifetimeMilliseconds - rest) <= PoolLimits.freshLogin { return }
        throw Refused(.notAllowed, .freshLoginNeeded(session: token.isSession, minutes: PoolLimits.freshLogin.components.seconds / 60))
    }

    /// An account gives no access beyond its own end, also after a fresh login. Otherwise a token could make an account with a short life,
    /// log in to it, and make it permanent.
    private static func checkEnd(of account: Account, for command: PoolCommand, lasting lifetime: Int64?, in state: PoolState)
        throws(Refused)
    {
        guard let end = account.expiresAt else { return }
        if let lifetime, lifetime <= end.milliseconds - state.poolTime.milliseconds { return }
        switch command {
        case .account(_, .setExpiry): break
        // A credential ends with its account.
        case .account(let target, _): if let other = try state.accountTable.existing(target).expiresAt, other <= end { return }
        default: break
        }
        throw Refused(.notAllowed, .accountEndsEarlier)
    }

    /// A token with a low scope must not make a credential that gains more when its account gets a higher role.
    private static func checkScope(of command: PoolCommand, showing token: AccountToken?) throws(Refused) {
        guard let token, case .account(_, let request) = command else { return }
        let scope: OperatorRole = if case .addToken(let new) = request { new.scope } else { .administrator }
        guard scope > token.scope else { return }
        throw Refused(.notAllowed, .scopeTooLow(scope: token.scope))
    }
}
