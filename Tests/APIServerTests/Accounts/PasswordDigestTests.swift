import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("Passwords in requests with an idempotency key")
struct PasswordDigestTests {
    @Test(
        "the log has no fast digest of the password, and the key still tells a repetition from another password",
        arguments: [
            ("POST", "/v1/accounts", #"{"name":"nina","role":"user","password":"SECRET"}"#),
            ("PUT", "/v1/accounts/ulla/password", #"{"password":"SECRET"}"#),
        ])
    func hidesPassword(method: String, path: String, form: String) async throws {
        let scene = try await Scene()
        let headers = ["idempotency-key": "11111111-2222-4333-8444-555555555555"]
        let body = form.replacing("SECRET", with: "the first long password")

        let first = try await scene.send(method, path, body, headers: headers)
        let stored = try #require(await scene.gateway.entries.last?.idempotency)
        let repeated = try await scene.send(method, path, body, headers: headers)
        let other = try await scene.send(method, path, form.replacing("SECRET", with: "the second long password"), headers: headers)

        #expect(stored != PoolWrites.idempotencyKey(stored.key, method, path, body: Array(body.utf8)))
        #expect(first.status < 300 && repeated.status == first.status)
        #expect(other.status >= 400)
    }

    @Test("the key does not choose the salt of the stored hash")
    func saltsAtRandom() async throws {
        var salts: Set<[UInt8]> = []
        for _ in 0..<2 {
            let scene = try await Scene()
            let headers = ["idempotency-key": "11111111-2222-4333-8444-555555555555"]
            _ = try await scene.send("PUT", "/v1/accounts/ulla/password", #"{"password":"the same long password"}"#, headers: headers)
            salts.insert(try #require(await scene.gateway.state.accounts.values.first { $0.name == "ulla" }?.password).salt)
        }

        #expect(salts.count == 2)
    }

    @Test("a common password is refused", arguments: ["password123", "Administrator1!", "1234567890", "aaaaaaaaaaab", "qwertyuiop"])
    func refusesCommon(password: String) async throws {
        let scene = try await Scene()

        #expect(try await scene.send("PUT", "/v1/accounts/ulla/password", #"{"password":"\#(password)"}"#).status == 400)
    }
}
