import AgentCore
import AgentPorts
import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolRequests
import PoolStateMachine

// Logins with the identity provider of the organisation. A browser is sent there and comes back with a code. The command line shows an
// address, and asks for the result. Both get the same session as after a login with a password.

/// Single sign-on.
struct SignOnHandlers: Handlers {
    static let routes = [
        Route(API.beginBrowserLogin, beginBrowserLogin),
        Route(API.finishBrowserLogin, finishBrowserLogin),
        Route(API.beginDeviceLogin, beginDeviceLogin),
        Route(API.finishDeviceLogin, finishDeviceLogin),
    ]

    let api: PoolAPI

    /// Sends a browser to the provider.
    func beginBrowserLogin(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try callers.admitStranger(request)
        let path = request.query["to"]
        if let path, !LoginCookie.isLocal(path) {
            throw .badValue("`to` parameter", path, expected: "a URL path that begins with a slash, such as /ui/vms")
        }
        let login = LoginCookie.begin(answerAddress: try Self.answerAddress(request))
        let address = try await asking { port throws(SignOnFailure) in try await port.address(of: login) }
        return Self.redirect(to: address, [LoginCookie.field(for: login, path: path)])
    }

    /// Receives a browser from the provider, and begins its session.
    func finishBrowserLogin(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try callers.admitStranger(request)
        do throws(APIRefusal) {
            guard let (login, path) = LoginCookie.read(request.headers, answerAddress: try Self.answerAddress(request)) else {
                throw Self.otherBrowser
            }
            let person = try await person(of: login, request)
            let session = try await DirectoryLogin(api: api).beginSession(of: person, for: request)
            let seconds = Int(max(0, session.expiresAt.milliseconds - clock.now().wall.milliseconds) / 1_000)
            return Self.redirect(
                to: path ?? "/ui/", [LoginCookie.end, SessionCookie.field(token: session.token, lifetimeSeconds: seconds)])
        } catch {
            var reply = APIReply(error)
            reply.headers += [LoginCookie.end, APIReply.Header("Cache-Control", "no-store")]
            return reply
        }
    }

    private func person(of login: BrowserLogin, _ request: APIRequest) async throws(APIRefusal) -> DirectoryPerson {
        // Without this check, a page could log somebody into the account of its author.
        guard let state = request.query["state"], Cryptography.areEqual(Array(state.utf8), Array(login.state.utf8)) else {
            throw Self.otherBrowser
        }
        if let error = request.query["error"] {
            let cause = "The identity provider refused the login: \(APIRefusal.shown(error))."
            throw APIRefusal(SignOnFailure.refused(cause: cause))
        }
        guard let code = request.query["code"], !code.isEmpty else {
            throw APIRefusal(.badRequest, cause: "The identity provider sent no authorization code.", remedy: "Log in again.")
        }
        return try await asking { port throws(SignOnFailure) in
            // The answer can name its provider (RFC 9207). Another one could have sent the browser here to get the code.
            if let issuer = request.query["iss"] {
                guard try await port.issuer() == issuer else {
                    throw .refused(cause: "The login response came from an identity provider other than the `issuer` in sso.json.")
                }
            }
            return try await port.person(of: login, code: code)
        }
    }

    private static let otherBrowser = APIRefusal(
        .forbidden, cause: "The login took longer than 10 minutes, or it began in another browser.",
        remedy: "Log in again at /v1/sso/login.")

    /// The address of this server as the browser knows it. The provider sends browsers only to addresses that it has in its settings.
    private static func answerAddress(_ request: APIRequest) throws(APIRefusal) -> String {
        let host = request.headers["host"] ?? ""
        guard NetworkAddress(host) != nil || NetworkAddress("\(host):443") != nil else {
            throw .badValue("`Host` header", host, expected: "the name and port of this server")
        }
        return "https://\(host)\(API.finishBrowserLogin.path())"
    }

    private static func redirect(to address: String, _ headers: [APIReply.Header]) -> APIReply {
        let fixed = [
            APIReply.Header("Location", address), APIReply.Header("Cache-Control", "no-store"),
            // The address of the present page has the code.
            APIReply.Header("Referrer-Policy", "no-referrer"),
        ]
        return APIReply(status: 303, headers: fixed + headers, content: .bytes([]))
    }

    // MARK: Programs without a browser

    func beginDeviceLogin(_ request: APIRequest) async throws(APIRefusal) -> Reply<DeviceLoginDocument> {
        try callers.admitStranger(request)
        let login = try await asking { port throws(SignOnFailure) in try await port.beginDeviceLogin() }
        return try await secretReply(
            DeviceLoginDocument(
                deviceCode: login.deviceCode, userCode: login.userCode, address: login.address, completeAddress: login.completeAddress,
                intervalSeconds: login.interval.components.seconds, lifetimeSeconds: login.lifetime.components.seconds))
    }

    func finishDeviceLogin(_ request: APIRequest, _ wanted: DeviceResultRequest) async throws(APIRefusal) -> Reply<DeviceResultDocument> {
        let answer: DeviceAnswer
        do throws(SignOnFailure) {
            answer = try await api.signOn.person(ofDevice: wanted.deviceCode)
        } catch {
            // A client asks again if the provider is unavailable. These failures would stay, so they end the login.
            switch error {
            case .notConfigured: throw APIRefusal(.forbidden, cause: APIRefusal.invalidSignOnSettings, remedy: error.remedy)
            case .unsuitable: throw APIRefusal(.forbidden, cause: error.cause, remedy: error.remedy)
            default: throw APIRefusal(error)
            }
        }
        switch answer {
        case .waiting(let slowDown): return try await secretReply(DeviceResultDocument(slowDown: slowDown))
        case .confirmed(let person):
            return try await secretReply(
                DeviceResultDocument(session: try await DirectoryLogin(api: api).beginSession(of: person, for: request)))
        }
    }

    /// Answers with a secret, which no cache may store.
    private func secretReply<Document: Encodable>(_ document: Document) async throws(APIRefusal) -> Reply<Document> {
        let read = try await reads.look(.stale, seenBy: .nothing) { _, _ throws(APIRefusal) in DoneDocument() }
        return Reply(document, read, headers: [APIReply.Header("Cache-Control", "no-store")])
    }

    func asking<Value: Sendable>(
        _ body: (any SignOnPort) async throws(SignOnFailure) -> Value
    ) async throws(APIRefusal) -> Value {
        do throws(SignOnFailure) { return try await body(api.signOn) } catch { throw APIRefusal(error) }
    }
}

extension APIRefusal {
    /// The real cause can name files of this server, and the caller is still unknown. The log has it.
    fileprivate static let invalidSignOnSettings: String = "This server's single sign-on settings (sso.json) are not valid."

    init(_ failure: SignOnFailure) {
        switch failure {
        case .absent: self.init(.notFound, cause: failure.cause, remedy: failure.remedy)
        case .notConfigured: self.init(.providerUnavailable, cause: Self.invalidSignOnSettings, remedy: failure.remedy)
        case .unavailable, .unsuitable: self.init(.providerUnavailable, cause: failure.cause, remedy: failure.remedy)
        case .refused, .mismatched: self.init(.forbidden, cause: failure.cause, remedy: failure.remedy)
        case .tooMany:
            self.init(.tooMany, cause: failure.cause, remedy: failure.remedy)
            retryAfterSeconds = 5
        }
    }
}
