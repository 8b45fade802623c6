import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

// The tokens of an account. Everybody may manage their own, and administrators those of all accounts.
extension PoolAPI {
    func listAccessTokens(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let page = try ListPage<UInt64>(request)
        let (name, caller, now) = (request.parameter("name"), try await caller(of: request), clock.now().wall)
        return try await answer(request) { state, _ throws(APIRefusal) in
            let account = try state.account(atPath: name)
            if caller.payer != .account(account.id) { try Self.checkIsAdministrator(caller) }
            let (tokens, next) = page.cut(account.tokens) { $0.number.number }
            return AccessTokenListDocument(
                tokens: tokens.map { AccessTokenDocument($0, of: account, at: max(state.poolTime, now)) }, next: next.map { String($0) })
        }
    }

    func addAccessToken(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(AddTokenRequest.self, from: body)
        let digest = try Self.tokenDigest(wanted.tokenDigest)
        let label = wanted.label ?? ""
        guard label.utf8.count <= PoolLimits.tokenLabelBytes, label.utf8.allSatisfy({ (0x20...0x7E).contains($0) }) else {
            throw .badValue("label", label, expected: "one line of at most \(PoolLimits.tokenLabelBytes) ASCII characters")
        }
        let token = NewAccountToken(
            digest: digest, label: label,
            scope: try wanted.scope.map { (word) throws(APIRefusal) in try Self.role(word) } ?? .administrator,
            lifetimeMilliseconds: try wanted.ttlSeconds.map { (seconds) throws(APIRefusal) in
                try Self.accountLifetime(seconds, of: "A token")
            })
        let (name, now) = (request.parameter("name"), clock.now().wall)
        let list = "/v1/accounts/\(PercentText.encode(name))/tokens"
        let written = try await write(.account(try Self.account(request), .addToken(token)), for: request, body: body)
        let read = try await lookAfter(written) { state, _ throws(APIRefusal) in
            let account = try state.account(atPath: name)
            guard let stored = account.tokens.first(where: { $0.digest == digest }) else {
                throw .notFound("token", label, list: "GET \(list)")
            }
            return AccessTokenDocument(stored, of: account, at: max(state.poolTime, now))
        }
        return reply(read.document, read, status: 201, headers: [APIReply.Header("Location", "\(list)/\(read.document.number)")])
    }

    func removeAccessToken(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let text = request.parameter("id")
        guard let number = UInt64(text) else {
            throw .notFound("token", text, list: "GET /v1/accounts/\(PercentText.encode(request.parameter("name")))/tokens")
        }
        return try await write(.account(try Self.account(request), .removeToken(LogIndex(number))), for: request) {
            _, _ throws(APIRefusal) in DoneDocument()
        }
    }
}

extension AccessTokenDocument {
    init(_ token: AccountToken, of account: Account, at time: PoolTime) {
        self.init(
            number: token.number.number, label: token.label, scope: token.scope.word, role: account.role(with: token).word,
            status: (token.hasExpired(at: time) ? AccountStatusWord.expired : .active).rawValue,
            expiresAt: token.expiresAt.map { APITime($0) }, isSession: token.isSession)
    }
}
