package import APIDocuments
import FoundationEssentials
import OpenSSLTransport
import PoolModel

extension PoolClient {
    /// All accounts, without their tokens.
    package func accounts() async throws(ClientError) -> Page<AccountDocument> { try await readAll(API.listAccounts) }

    package func account(_ name: String) async throws(ClientError) -> AccountDocument { try await call(API.showAccount, name) }

    /// The account of this client's token. Root on a server has none, and uses the certificate of the server.
    package func ownAccount() async throws(ClientError) -> AccountDocument {
        guard let own = try await accounts().elements.first(where: \.isYours) else {
            throw .taskFailed(
                cause: """
                    You are not logged in with an account, so ovm does not know which account you mean. Add the name of an account to the \
                    command (see --help). `ovm account ls` lists the accounts.
                    """)
        }
        return own
    }

    package func createAccount(_ request: CreateAccountRequest) async throws(ClientError) -> AccountDocument {
        try await call(API.createAccount, body: request)
    }

    package func changeAccount(_ name: String, _ request: ChangeAccountRequest) async throws(ClientError) -> AccountDocument {
        try await call(API.changeAccount, name, body: request)
    }

    package func setPassword(of name: String, _ request: SetPasswordRequest) async throws(ClientError) -> AccountDocument {
        try await call(API.setPassword, name, body: request)
    }

    /// The tokens of an account, without their texts.
    package func accessTokens(of name: String) async throws(ClientError) -> Page<AccessTokenDocument> {
        try await readAll(API.listAccessTokens, name)
    }

    package func addToken(to name: String, _ request: AddTokenRequest) async throws(ClientError) -> AccessTokenDocument {
        try await call(API.addAccessToken, name, body: request)
    }

    package func removeToken(_ number: UInt64, of name: String) async throws(ClientError) {
        _ = try await call(API.removeAccessToken, name, String(number))
    }

    /// Replaces all tokens of an account by one. The others become invalid.
    package func replaceToken(of name: String, with token: BearerToken) async throws(ClientError) -> AccountDocument {
        try await call(API.replaceToken, name, body: ReplaceTokenRequest(tokenDigest: token.digestText))
    }

    /// Replaces the token of this client's own account, also in its pool file.
    ///
    /// The new token is stored in the file before the pool gets it. At each moment one of the file's tokens is valid. After an interruption
    /// the next command finds out which.
    package func replaceOwnToken(of name: String, in store: PoolFileStore) async throws -> AccountDocument {
        let token = BearerToken()
        try store.change { $0.nextToken = token.text }
        let account = try await replaceToken(of: name, with: token)
        try store.change { file in
            file.token = token.text
            // The session has ended with the other tokens.
            file.session = nil
            if file.nextToken == token.text { file.nextToken = nil }
        }
        return account
    }

    /// Writes a pool file with `token` for another person, then calls `work`, which makes the token valid.
    ///
    /// The file is written first, because an account is useless if its token is lost. After a refusal the file is deleted.
    package func handOver(
        _ token: BearerToken, in path: String, from store: PoolFileStore, _ work: () async throws -> AccountDocument
    ) async throws -> AccountDocument {
        guard !FileManager.default.fileExists(atPath: path) else { throw PoolFileError.exists(path: path) }
        // Each answer updates the list of servers.
        _ = try await master()
        var file = try store.read()
        file.token = token.text
        file.nextToken = nil
        file.session = nil
        file.certificate = nil
        file.servers = file.servers.map { known in
            var server = PoolFile.Server(name: known.name, query: known.query, key: known.key)
            server.pooled = known.pooled
            return server
        }
        try file.write(to: path)
        do {
            return try await work()
        } catch let error as ClientError where error.exitCode != 4 {
            try FileManager.default.removeItem(atPath: path)
            throw error
        }
    }

    package func revokeAccount(_ name: String) async throws(ClientError) { _ = try await call(API.revokeAccount, name) }
}
