import PoolModel

extension PoolState {
    mutating func createToken(_ token: JoinToken, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard PoolLimits.tokenLifetimeMilliseconds.contains(token.lifetimeMilliseconds) else {
            throw Refused(.invalidValue, .joinTokenLifetimeOutOfRange)
        }
        guard !token.roles.isEmpty else { throw Refused(.invalidValue, .joinTokenNeedsRole) }
        for expired in tokens.values.filter({ $0.expiresAt <= poolTime }).map(\.id).sorted() where tokens.count >= PoolLimits.tokens {
            tokens[expired] = nil
        }
        guard tokens.count < PoolLimits.tokens else {
            throw Refused(.tooManyTokens, .joinTokenLimitReached(limit: PoolLimits.tokens))
        }
        let id = TokenID(appliedIndex.number)
        tokens[id] = StoredToken(
            id: id, token: token, expiresAt: PoolTime(milliseconds: poolTime.milliseconds + token.lifetimeMilliseconds),
            createdBy: entry.principal)
        note(entry, .token, id.description, .tokenCreated, .joinTokenCreated(token: id, roles: token.roles.words))
        return .token(id)
    }

    mutating func revokeToken(_ id: TokenID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard tokens[id] != nil else {
            throw Refused(.tokenNotFound, .noSuchJoinToken(token: id))
        }
        tokens[id] = nil
        note(entry, .token, id.description, .tokenRevoked, .joinTokenRevoked(token: id))
        return .none
    }

    mutating func join(_ request: JoinRequest, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard let stored = tokens[request.token], !stored.isRevoked else {
            throw Refused(.tokenNotFound, .joinTokenUnknown)
        }
        guard stored.token.secret == request.secret else {
            throw Refused(.tokenSecretWrong, .joinTokenSecretWrong)
        }
        guard stored.expiresAt > poolTime else {
            throw Refused(.tokenExpired, .joinTokenExpired)
        }
        if let usedBy = stored.usedBy, let server = stored.server {
            guard usedBy == request.server.key else {
                throw Refused(.tokenUsed, .joinTokenUsed)
            }
            guard servers[server]?.isRemoved == false else {
                throw Refused(.tokenUsed, .joinTokenOfRemovedServer)
            }
            return .server(server)
        }
        try checkJoiner(request.server)
        let new = NewServer(
            name: request.server.name, peerAddress: request.server.peerAddress, apiAddress: request.server.apiAddress,
            roles: stored.token.roles, key: request.server.key, storage: request.server.storage, hardware: request.server.hardware)
        let id = add(new)
        tokens[request.token]?.usedBy = request.server.key
        tokens[request.token]?.server = id
        note(entry, .server, new.name.text, .serverJoined, .serverHasJoined(server: new.name, number: id))
        return .server(id)
    }

    private func checkJoiner(_ joiner: NewServer) throws(Refused) {
        let active = activeServers
        guard !active.contains(where: { $0.name == joiner.name }) else {
            throw Refused(.serverNameTaken, .serverExists(server: joiner.name))
        }
        if let taken = active.first(where: { $0.peerAddress == joiner.peerAddress || $0.apiAddress == joiner.apiAddress }) {
            let (address, option) = taken.peerAddress == joiner.peerAddress ? (taken.peerAddress, "address") : (taken.apiAddress, "query")
            throw Refused(.serverNameTaken, .serverAddressTaken(server: taken.name, address: address, option: option))
        }
        if let known = active.first(where: { $0.storage == joiner.storage || $0.key == joiner.key }) {
            throw Refused(.serverNameTaken, .dataDirectoryTaken(server: known.name))
        }
        guard active.count < PoolLimits.servers else {
            throw Refused(.tooManyServers, .serverLimitReached(limit: PoolLimits.servers))
        }
        try check(ServerAddresses(peer: joiner.peerAddress, query: joiner.apiAddress))
    }

    func check(_ addresses: ServerAddresses) throws(Refused) {
        for address in [addresses.peer, addresses.query] {
            guard (3...PoolLimits.addressBytes).contains(address.utf8.count), address.utf8.allSatisfy({ $0 > 32 && $0 < 127 }) else {
                throw Refused(.invalidValue, .serverAddressInvalid(address: address.prefix(64)))
            }
        }
    }
}
