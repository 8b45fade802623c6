import AgentCore
import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("Logins and passwords")
struct SessionRouteTests {
    private static let password = "correct horse battery"

    /// Logs in, and returns the credential of the session.
    private func logIn(_ scene: Scene, _ name: String, _ password: String = Self.password) async throws -> ShownCredential {
        let answer = try await scene.send("POST", "/v1/sessions", #"{"name": "\#(name)", "password": "\#(password)"}"#, as: nil)
        try #require(answer.status == 201, "\(answer.text)")
        return .bearer(Scene.digest(try answer.document(LoginDocument.self).token))
    }

    @Test("a login gives a token with the rights of the account, until the logout or for 12 hours")
    func session() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let set = try await scene.send("PUT", "/v1/accounts/ulla/password", #"{"password": "\#(Self.password)"}"#)

        let (first, second) = (try await logIn(scene, "ulla"), try await logIn(scene, "ulla"))
        let used = try await scene.send("GET", "/v1/accounts/ulla", credential: first)
        let denied = try await scene.send("PUT", "/v1/servers/beta/maintenance", credential: first)
        let ended = try await scene.send("DELETE", "/v1/sessions/current", credential: first)
        let late = try await scene.send("GET", "/v1/accounts/ulla", credential: first)
        let other = try await scene.send("GET", "/v1/accounts/ulla", credential: second)
        scene.gateway.clock.advance(by: 12 * 3_600_000)
        let expired = try await scene.send("GET", "/v1/accounts/ulla", credential: second)

        #expect(set.status == 200 && used.status == 200 && denied.status == 403)
        #expect(ended.status == 200 && late.status == 401)
        #expect(other.status == 200 && expired.status == 401)
        #expect(try await scene.send("DELETE", "/v1/sessions/current").status == 409, "the token of admin is not a session")
    }

    @Test("an unknown name, an account without a password and a wrong password get the same answer")
    func unknown() async throws {
        let scene = try await Scene()
        _ = try await scene.send("PUT", "/v1/accounts/ulla/password", #"{"password": "\#(Self.password)"}"#)

        var answers: [Scene.Answer] = []
        for name in ["ulla", "vera", "nobody", "not a name"] {
            answers.append(try await scene.send("POST", "/v1/sessions", #"{"name": "\#(name)", "password": "wrong"}"#, as: nil))
        }

        #expect(answers.map(\.status) == [401, 401, 401, 401])
        #expect(Set(answers.map(\.text)).count == 1)
    }

    @Test("a locked account cannot log in, and its sessions stay ended after it was unlocked")
    func locked() async throws {
        let scene = try await Scene()
        _ = try await scene.send("PUT", "/v1/accounts/ulla/password", #"{"password": "\#(Self.password)"}"#)
        let session = try await logIn(scene, "ulla")

        let locking = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"isLocked": true}"#)
        let refused = try await scene.send("POST", "/v1/sessions", #"{"name": "ulla", "password": "\#(Self.password)"}"#, as: nil)
        let token = try await scene.send("GET", "/v1/pool", as: "ulla")
        _ = try await scene.send("PATCH", "/v1/accounts/ulla", #"{"isLocked": false}"#)

        #expect(try locking.document(AccountDocument.self).status == "locked")
        #expect(refused.status == 401 && refused.problem?.detail.contains("Account ulla is locked.") == true)
        #expect(token.status == 401)
        #expect(try await scene.send("GET", "/v1/accounts/ulla", credential: session).status == 401)
        #expect(try await scene.send("GET", "/v1/accounts/ulla", as: "ulla").status == 200)
    }

    @Test("the owner of an account needs the present password for a new one; an administrator does not; other sessions end")
    func changes() async throws {
        let scene = try await Scene()
        _ = try await scene.send("PUT", "/v1/accounts/ulla/password", #"{"password": "\#(Self.password)"}"#)
        let (own, other) = (try await logIn(scene, "ulla"), try await logIn(scene, "ulla"))
        func set(_ body: String, _ name: String = "ulla") async throws -> Int {
            try await scene.send("PUT", "/v1/accounts/\(name)/password", body, credential: own).status
        }

        #expect(try await set(#"{"password": "another horse"}"#) == 403)
        #expect(try await set(#"{"password": "short", "oldPassword": "\#(Self.password)"}"#) == 400)
        #expect(try await set(#"{"password": "another horse"}"#, "vera") != 200)
        #expect(try await set(#"{"password": "another horse", "oldPassword": "\#(Self.password)"}"#) == 200)
        #expect(try await scene.send("GET", "/v1/accounts/ulla", credential: own).status == 200)
        #expect(try await scene.send("GET", "/v1/accounts/ulla", credential: other).status == 401)
        _ = try await logIn(scene, "ulla", "another horse")
    }

    @Test("the composed and the decomposed form of a letter are the same password")
    func normalises() async throws {
        let desk = PasswordDesk()

        let record = try await desk.record(of: "Schlo\u{308}sserstra\u{DF}e")

        #expect(try await desk.isRight("Schl\u{F6}sserstra\u{DF}e", for: record))
        #expect(try await !desk.isRight("Schlosserstra\u{DF}e", for: record))
    }

    @Test("after ten wrong passwords an address has to wait for each further one, but others do not")
    func delays() {
        let rateLimiter = LoginRateLimiter()
        let start = MonotonicInstant.zero + .seconds(1_000)
        let (attacker, other) = (ClientAddress("10.0.0.1"), ClientAddress("10.0.0.2"))

        let wrong = (0..<11).map { _ in rateLimiter.begin("ulla", from: attacker, at: start) }
        let owner = rateLimiter.begin("ulla", from: other, at: start)
        rateLimiter.forget("ulla", from: other)
        let right = (0..<40).map { _ in
            defer { rateLimiter.forget("ulla", from: other) }
            return rateLimiter.begin("ulla", from: other, at: start)
        }

        #expect(wrong.dropLast().allSatisfy { $0 == nil } && wrong.last == .seconds(10))
        #expect(owner == nil && right.allSatisfy { $0 == nil })
        #expect(rateLimiter.begin("ulla", from: attacker, at: start + .seconds(10)) == nil)
    }

    @Test("many addresses together can send only some wrong passwords for one name")
    func delaysNames() {
        let rateLimiter = LoginRateLimiter()
        let start = MonotonicInstant.zero + .seconds(1_000)

        let waits = (0..<100).map { rateLimiter.begin("ulla", from: ClientAddress("10.0.0.\($0)"), at: start) }

        #expect(waits.count { $0 == nil } == APILimits.guessesOfName)
        #expect(rateLimiter.begin("anna", from: ClientAddress("10.0.0.99"), at: start) == nil)
    }
}
