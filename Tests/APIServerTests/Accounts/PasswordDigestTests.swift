import PoolModel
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
}
