import PoolModel

/// The tokens with which servers join the pool.
struct JoinTokenTable: Sendable {
    private(set) var tokens: [TokenID: StoredToken] = [:]

    init() {}

    init(restoring parts: PoolStateParts) {
        for token in parts.tokens { tokens[token.id] = token }
    }

    mutating func createToken(_ token: JoinToken, _ context: inout ApplyContext) throws(Refused) -> CommandResult {
        guard PoolLimits.tokenLifetimeMilliseconds.contains(token.lifetimeMilliseconds) else {
            throw Refused(.invalidValue, .joinTokenLifetimeOutOfRange)
        }
        guard !token.roles.isEmpty else { throw Refused(.invalidValue, .joinTokenNeedsRole) }
        for expired in tokens.values.filter({ $0.expiresAt <= context.time }).map(\.id).sorted() where tokens.count >= PoolLimits.tokens {
            tokens[expired] = nil
        }
        guard tokens.count < PoolLimits.tokens else {
            throw Refused(.tooManyTokens, .joinTokenLimitReached(limit: PoolLimits.tokens))
        }
        let id = TokenID(context.index.number)
        tokens[id] = StoredToken(
            id: id, token: token, expiresAt: PoolTime(milliseconds: context.time.milliseconds + token.lifetimeMilliseconds),
            createdBy: context.principal)
        context.note(.token, id.description, .tokenCreated, .joinTokenCreated(token: id, roles: token.roles.words))
        return .token(id)
    }

    mutating func revokeToken(_ id: TokenID, _ context: inout ApplyContext) throws(Refused) -> CommandResult {
        guard tokens[id] != nil else {
            throw Refused(.tokenNotFound, .noSuchJoinToken(token: id))
        }
        tokens[id] = nil
        context.note(.token, id.description, .tokenRevoked, .joinTokenRevoked(token: id))
        return .none
    }

    /// Returns the token of a request. If it names a server, the same joiner has used it before.
    func accepted(for request: JoinRequest, _ servers: ServerTable, at time: PoolTime) throws(Refused) -> StoredToken {
        guard let stored = tokens[request.token], !stored.isRevoked else {
            throw Refused(.tokenNotFound, .joinTokenUnknown)
        }
        guard stored.token.secret == request.secret else {
            throw Refused(.tokenSecretWrong, .joinTokenSecretWrong)
        }
        guard stored.expiresAt > time else {
            throw Refused(.tokenExpired, .joinTokenExpired)
        }
        if let usedBy = stored.usedBy, let server = stored.server {
            guard usedBy == request.server.key else {
                throw Refused(.tokenUsed, .joinTokenUsed)
            }
            guard servers[server]?.isRemoved == false else {
                throw Refused(.tokenUsed, .joinTokenOfRemovedServer)
            }
        }
        return stored
    }

    mutating func use(_ id: TokenID, for server: ServerID, key: SHA256Digest) {
        tokens[id]?.usedBy = key
        tokens[id]?.server = server
    }

    /// Deletes the unused tokens that an account has created. A server that joins has all rights, so its owner must still be trusted.
    mutating func forgetUnused(of account: Account) {
        let creator = Principal.operator(name: account.name, account: account.id, token: nil)
        tokens = tokens.filter { $0.value.usedBy != nil || $0.value.createdBy.withoutToken != creator }
    }

    mutating func forgetUnused() { tokens = tokens.filter { $0.value.usedBy != nil } }

    /// Lets the lifetimes begin again, after the pool's time was set back.
    mutating func limitExpiry(at time: PoolTime) {
        for token in tokens.values {
            tokens[token.id]?.expiresAt = min(token.expiresAt, time + .milliseconds(token.token.lifetimeMilliseconds))
        }
    }
}
