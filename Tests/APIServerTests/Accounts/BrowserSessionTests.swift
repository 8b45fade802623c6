import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("The sessions of browsers")
struct BrowserSessionTests {
    private static let password = "correct horse battery"

    /// A browser, which keeps the cookie of its session.
    private struct Browser {
        let scene: Scene
        var cookie: String?

        mutating func send(
            _ method: String, _ target: String, _ body: String = "", headers: [String: String] = [:]
        ) async throws -> Scene.Answer {
            let fields = ["host": "alpha:4443"].merging(cookie.map { ["cookie": "a=b; \($0)"] } ?? [:]) { $1 }.merging(headers) { $1 }
            let credential = try ShownCredential(authorization: NamedTexts(fields).authorization, certificate: nil)
            let answer = try await scene.send(method, target, body, as: nil, headers: fields, credential: credential)
            if let field = answer.headers["Set-Cookie"] {
                #expect(field.hasPrefix("__Host-ovm-session=") && field.contains("; Path=/; Secure; HttpOnly; SameSite="))
                cookie = field.hasSuffix("Max-Age=0") ? nil : String(field.prefix { $0 != ";" })
            }
            return answer
        }

        mutating func account() async throws -> AccountDocument? {
            let answer = try await send("GET", "/v1/session")
            #expect(answer.status == 200)
            return try answer.document(BrowserSessionDocument.self).account
        }
    }

    @Test("a login with a password gives a cookie, which is a credential until the logout")
    func logsIn() async throws {
        let scene = try await Scene()
        _ = try await scene.send("PUT", "/v1/accounts/ulla/password", #"{"password": "\#(Self.password)"}"#)
        var browser = Browser(scene: scene)

        let stranger = try await browser.send("GET", "/v1/session")
        let wrong = try await browser.send("POST", "/v1/session", #"{"name": "ulla", "password": "wrong"}"#)
        let begun = try await browser.send("POST", "/v1/session", #"{"name": "ulla", "password": "\#(Self.password)"}"#)
        let cookie = try #require(browser.cookie)
        let token = String(cookie.drop { $0 != "=" }.dropFirst())

        let document = try stranger.document(BrowserSessionDocument.self)
        #expect(stranger.status == 200 && document.account == nil && !document.singleSignOn && document.features.contains("storage"))
        #expect(wrong.status == 401)
        #expect(begun.status == 201 && !token.isEmpty && !begun.text.contains(token))
        #expect(begun.headers["Cache-Control"] == "no-store")
        #expect(try await browser.account()?.name == "ulla")
        #expect(try await browser.send("GET", "/v1/accounts/ulla").status == 200)
        #expect(try await browser.send("DELETE", "/v1/session").status == 200)
        #expect(browser.cookie == nil)
        browser.cookie = cookie
        #expect(try await browser.account() == nil, "the session has ended in the pool, too")
    }

    @Test("strangers cannot ask for sessions without a limit", arguments: ["GET", "DELETE"])
    func countsStrangers(method: String) async throws {
        let scene = try await Scene()
        var browser = Browser(scene: scene)
        var statuses: Set<Int> = []

        for _ in 0...APILimits.failureBurst { statuses.insert(try await browser.send(method, "/v1/session").status) }

        #expect(statuses == [200, 429])
    }

    @Test("a login with a token keeps the scope of the token, and a logout does not remove it")
    func logsInWithToken() async throws {
        let scene = try await Scene()
        let token = #"{"tokenDigest": "\#(Scene.digest("t0ken").hexadecimal)", "scope": "viewer", "ttlSeconds": 600}"#
        _ = try await scene.send("POST", "/v1/accounts/admin/tokens", token)
        var browser = Browser(scene: scene)

        let begun = try await browser.send("POST", "/v1/session", #"{"token": "t0ken"}"#)

        #expect(begun.headers["Set-Cookie"]?.hasSuffix("Max-Age=600") == true)
        #expect(try await browser.account()?.role == "viewer")
        #expect(try await browser.send("DELETE", "/v1/accounts/ulla").status == 403)
        #expect(try await browser.send("DELETE", "/v1/session").status == 200)
        #expect(browser.cookie == nil)
        #expect(try await browser.send("POST", "/v1/session", #"{"token": "t0ken"}"#).status == 201)
    }

    @Test(
        "an incomplete login, an unknown token and one that no cookie can have are refused",
        arguments: [
            (#"{}"#, 400), (#"{"name": "ulla"}"#, 400), (#"{"token": "admin-secret", "name": "admin"}"#, 400), (#"{"token": "none"}"#, 401),
            (#"{"token": ""}"#, 401), (#"{"token": "admin-secret; Domain=evil"}"#, 401), (#"{"token": "a\r\nSet-Cookie: b"}"#, 401),
        ])
    func refuses(body: String, status: Int) async throws {
        var browser = Browser(scene: try await Scene())

        #expect(try await browser.send("POST", "/v1/session", body).status == status)
        #expect(browser.cookie == nil)
    }

    @Test("a page of another site can do nothing: no write, no login, no logout, no console, and it can read no answer")
    func refusesForeignPages() async throws {
        let scene = try await Scene(consoles: FakeConsoles())
        _ = try await scene.createMachine()
        var browser = Browser(scene: scene)
        _ = try await browser.send("POST", "/v1/session", #"{"token": "admin-secret"}"#)
        let before = await scene.gateway.state.appliedIndex
        let foreign = [
            ["origin": "https://evil.example"], ["origin": "https://alpha:8080"], ["origin": "http://alpha:4443"], ["origin": "null"],
            ["sec-fetch-site": "cross-site"], ["sec-fetch-site": "same-site"],
        ]

        for route in PoolAPI.routes where route.method != "GET" {
            let path = route.pattern.replacing(/\{[a-z.]+\}/, with: "web01")
            for headers in foreign {
                #expect(try await browser.send(route.method, path, "{}", headers: headers).status == 403, "\(route.operation)")
            }
            // Pages can send these types without asking the server first.
            for type in ["text/plain", "application/x-www-form-urlencoded", "multipart/form-data; boundary=a"] {
                #expect(
                    try await browser.send(route.method, path, "{}", headers: ["content-type": type]).status == 415, "\(route.operation)")
            }
        }
        for headers in foreign.prefix(4) {
            for path in ["console", "display"] {
                let opening = ConsoleRouteTests.upgrade.merging(headers) { $1 }
                #expect(try await browser.send("GET", "/v1/vms/web01/\(path)", headers: opening).status == 403)
            }
            let read = try await browser.send("GET", "/v1/vms", headers: headers)
            #expect(!read.headers.keys.contains { $0.lowercased().hasPrefix("access-control-") })
        }

        #expect(browser.cookie != nil)
        #expect(await scene.gateway.state.appliedIndex == before)
    }
}
