import AgentCore
import AgentPorts
import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolRequests
import PoolStateMachine

/// The sessions of the web UI. The token is in a cookie that scripts cannot read, and never in an answer.
struct BrowserSessionHandlers: Handlers {
    static let routes = [
        Route(API.showBrowserSession, showBrowserSession),
        Route(API.beginBrowserSession, beginBrowserSession),
        Route(API.endBrowserSession, endBrowserSession),
    ]

    let api: PoolAPI

    /// The parts of the API that the pages show only if the server has them.
    private static let features = ["storage", "usage"]

    /// Shows who is logged in. Strangers may ask too, because browsers report each error status of a first visit as an error of the page.
    func showBrowserSession(_ request: APIRequest) async throws(APIRefusal) -> Reply<BrowserSessionDocument> {
        guard try await count(request) else { return try await browserSession(of: nil) }
        let account: AccountDocument?
        do throws(APIRefusal) { account = try await ownAccount(of: request) } catch { account = nil }
        return try await browserSession(of: account)
    }

    func beginBrowserSession(_ request: APIRequest, _ wanted: BeginBrowserSessionRequest) async throws(APIRefusal) -> Reply<
        BrowserSessionDocument
    > {
        let token: String
        var recoveryCodes: [String]?
        switch (wanted.name, wanted.password, wanted.token) {
        case (let name?, let password?, nil):
            let login = BeginSessionRequest(name: name, password: password, code: wanted.code, secret: wanted.secret)
            let session = try await SessionHandlers(api: api).logIn(login, for: request)
            (token, recoveryCodes) = (session.token, session.recoveryCodes)
        case (nil, nil, let given?) where wanted.code == nil && wanted.secret == nil:
            // The pool knows only the digests of tokens, so any text could be one. A cookie can only have some characters.
            guard SessionCookie.canHave(given) else { throw Self.unfitToken }
            token = given
        default:
            throw APIRefusal(
                .badRequest, cause: "The credentials are incomplete.", remedy: "Send either `name` and `password`, or `token`.")
        }
        let credential = ShownCredential.bearer(SHA256Digest(of: Array(token.utf8)))
        let session = request.with(credential: credential)
        let account = try await ownAccount(of: session)
        let lifetime = min(await callers.remainingLife(of: session) ?? APILimits.sessionLifetime, APILimits.sessionLifetime)
        let cookie = SessionCookie.field(token: token, lifetimeSeconds: Int(lifetime.components.seconds))
        return try await browserSession(of: account, status: 201, cookie, recoveryCodes: recoveryCodes)
    }

    /// Ends the session, and removes the cookie in any case. The pool cannot end a session without a master, and never ends other tokens.
    func endBrowserSession(_ request: APIRequest) async throws(APIRefusal) -> Reply<BrowserSessionDocument> {
        let isKnown = try await count(request)
        let answer = try await browserSession(of: nil, SessionCookie.end)
        guard isKnown else { return answer }
        do throws(APIRefusal) { _ = try await SessionHandlers(api: api).endSession(request) } catch { return answer }
        return answer
    }

    /// Counts a request whose caller may be unknown.
    ///
    /// - Returns: whether the caller is known.
    private func count(_ request: APIRequest) async throws(APIRefusal) -> Bool {
        let known: Caller?
        do throws(APIRefusal) { known = try await callers.caller(of: request) } catch { known = nil }
        if let known { try callers.admit(known) } else { try callers.admitStranger(request) }
        return known != nil
    }

    /// Reads the account of a request's caller.
    private func ownAccount(of request: APIRequest) async throws(APIRefusal) -> AccountDocument? {
        let caller = try await callers.caller(of: request)
        // Root on a server has no account.
        guard case .operator(let name, _, _, let role) = caller else { return nil }
        // An account with the role monitor does not even see itself in the pool's state.
        var account = try await reads.look(.stale, seenBy: .everything, AccountHandlers.account(name, for: caller, at: clock.now().wall))
            .document
        account.role = role.word
        return account
    }

    private func browserSession(
        of account: AccountDocument?, status: Int = 200, _ cookie: APIReply.Header? = nil, recoveryCodes: [String]? = nil
    ) async throws(APIRefusal) -> Reply<BrowserSessionDocument> {
        var isSignOnReady = true
        do throws(SignOnFailure) { _ = try await api.signOn.issuer() } catch { isSignOnReady = false }
        var document = BrowserSessionDocument(features: Self.features, singleSignOn: isSignOnReady, account: account)
        document.recoveryCodes = recoveryCodes
        let read = try await reads.look(.stale, seenBy: .nothing) { [document] _, _ throws(APIRefusal) in document }
        let headers = [APIReply.Header("Cache-Control", "no-store")] + (cookie.map { [$0] } ?? [])
        return Reply(read.document, read, status: status, headers: headers)
    }

    private static let unfitToken = APIRefusal(
        .unauthenticated, cause: "The pool does not know this token.",
        remedy: "Copy the whole token again, or log in with a password.")
}
