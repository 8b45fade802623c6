import PoolModel

extension PoolState {
    mutating func createToken(_ token: JoinToken, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard PoolLimits.tokenLifetimeMilliseconds.contains(token.lifetimeMilliseconds) else {
            throw Refused(.invalidValue, "The join token's lifetime is out of range. Choose 1 minute to 30 days.")
        }
        guard !token.roles.isEmpty else { throw Refused(.invalidValue, "A join token needs a role. Choose `vm`, `utility` or both.") }
        for expired in tokens.values.filter({ $0.expiresAt <= poolTime }).map(\.id).sorted() where tokens.count >= PoolLimits.tokens {
            tokens[expired] = nil
        }
        guard tokens.count < PoolLimits.tokens else {
            throw Refused(
                .tooManyTokens,
                "The pool has reached its limit of \(PoolLimits.tokens) join tokens. Revoke some, or wait until they expire.")
        }
        let id = TokenID(appliedIndex.number)
        tokens[id] = StoredToken(
            id: id, token: token, expiresAt: PoolTime(milliseconds: poolTime.milliseconds + token.lifetimeMilliseconds),
            createdBy: entry.principal.description)
        note(
            entry, .token, id.description, .tokenCreated,
            """
            A join token with the ID \(id) was created. The server that joins with it gets the \
            \(token.roles.words.count == 1 ? "role" : "roles") \(Self.enumeration(token.roles.words.map { "`\($0)`" })).
            """)
        return .token(id)
    }

    mutating func revokeToken(_ id: TokenID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard tokens[id] != nil else {
            throw Refused(.tokenNotFound, "There is no join token with the ID \(id). `ovm pool token ls` lists the join tokens.")
        }
        tokens[id] = nil
        note(entry, .token, id.description, .tokenRevoked, "The join token with the ID \(id) was revoked. No server can join with it now.")
        return .none
    }

    mutating func join(_ request: JoinRequest, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        let advice = "Create a new token on a server of the pool: `ovm pool token create`."
        guard let stored = tokens[request.token], !stored.isRevoked else {
            throw Refused(.tokenNotFound, "The pool does not know this join token. \(advice)")
        }
        guard stored.token.secret == request.secret else {
            throw Refused(
                .tokenSecretWrong,
                "The join token's secret is wrong. Copy the whole token, or create a new one with `ovm pool token create`.")
        }
        guard stored.expiresAt > poolTime else {
            throw Refused(.tokenExpired, "The join token has expired. \(advice)")
        }
        if let usedBy = stored.usedBy, let server = stored.server {
            guard usedBy == request.server.key else {
                throw Refused(.tokenUsed, "The join token was used by another server. \(advice)")
            }
            guard servers[server]?.isRemoved == false else {
                throw Refused(.tokenUsed, "This server was removed from the pool, and cannot join again with its old token. \(advice)")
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
        note(entry, .server, new.name.text, .serverJoined, "Server \(new.name) joined the pool as server number \(id).")
        return .server(id)
    }

    private func checkJoiner(_ joiner: NewServer) throws(Refused) {
        let active = activeServers
        guard !active.contains(where: { $0.name == joiner.name }) else {
            throw Refused(
                .serverNameTaken,
                """
                The pool already has a server named \(joiner.name). Choose another name with `--server-name`, or remove the old server: \
                `ovm server remove \(joiner.name)`.
                """)
        }
        if let taken = active.first(where: { $0.peerAddress == joiner.peerAddress || $0.apiAddress == joiner.apiAddress }) {
            let (address, option) = taken.peerAddress == joiner.peerAddress ? (taken.peerAddress, "address") : (taken.apiAddress, "query")
            throw Refused(.serverNameTaken, "Server \(taken.name) already uses \(address). Use another address: `--\(option) HOST:PORT`.")
        }
        if let known = active.first(where: { $0.storage == joiner.storage || $0.key == joiner.key }) {
            throw Refused(
                .serverNameTaken,
                "The joining server's data directory already belongs to server \(known.name). Join with an empty data directory.")
        }
        guard active.count < PoolLimits.servers else {
            throw Refused(.tooManyServers, "The pool has reached its limit of \(PoolLimits.servers) servers. Remove one first.")
        }
        try check(ServerAddresses(peer: joiner.peerAddress, query: joiner.apiAddress))
    }

    func check(_ addresses: ServerAddresses) throws(Refused) {
        for address in [addresses.peer, addresses.query] {
            guard (3...PoolLimits.addressBytes).contains(address.utf8.count), address.utf8.allSatisfy({ $0 > 32 && $0 < 127 }) else {
                throw Refused(
                    .invalidValue, "The address \(address.prefix(64)) is invalid. Enter HOST:PORT in plain ASCII, without spaces.")
            }
        }
    }
}
