import APIDocuments
import PoolModel
import Testing

@testable import APIServer

@Suite("Requests for accounts")
struct AccountTests {
    private static func digest(_ name: String) -> String { Scene.digest("\(name)-secret").description }

    private func create(_ scene: Scene, _ name: String, _ role: String = "user", more: String = "", as who: String = "admin") async throws
        -> Scene.Answer
    {
        try await scene.send(
            "POST", "/v1/accounts", #"{"name": "\#(name)", "role": "\#(role)", "tokenDigest": "\#(Self.digest(name))"\#(more)}"#, as: who)
    }

    @Test("an account can be created and used, gets another token, and is revoked")
    func lives() async throws {
        let scene = try await Scene()

        let created = try await create(scene, "anna", "viewer", more: #", "ttlSeconds": 3600"#)
        let own = try await scene.send("GET", "/v1/accounts/anna", as: "anna").document(AccountDocument.self)
        let list = try await scene.send("GET", "/v1/accounts", as: "anna")
        let body = #"{"tokenDigest": "\#(Self.digest("new"))"}"#
        let replaced = try await scene.send("PUT", "/v1/accounts/anna/token", body, as: "anna")
        let former = try await scene.send("GET", "/v1/pool", as: "anna")
        let present = try await scene.send("GET", "/v1/pool", as: "new")
        let revoked = try await scene.send("DELETE", "/v1/accounts/anna")

        #expect(created.status == 201 && created.headers["Location"] == "/v1/accounts/anna")
        #expect(own.isYours && own.role == "viewer" && own.status == "active" && !own.hasCertificate)
        #expect(own.expiresAt == APITime(milliseconds: FakeClock.start + 3_600_000))
        #expect(try list.document(Page<AccountDocument>.self).elements.map(\.name) == ["admin", "anna", "ulla", "vera"])
        #expect(!list.text.contains(Self.digest("anna")))
        #expect(replaced.status == 200 && former.status == 401 && present.status == 200 && revoked.status == 200)
        #expect(try await scene.send("GET", "/v1/pool", as: "new").status == 401)
        #expect(try await scene.send("GET", "/v1/accounts/anna").status == 404)
        let events = try await scene.send("GET", "/v1/events?object=account/anna")
        #expect(
            try events.document(EventListDocument.self).events.map(\.kind) == [
                "account-created", "account-token-replaced", "account-revoked",
            ])
        #expect(!events.text.contains(Self.digest("new")))
    }

    @Test("a repeated creation gets the same answer, because the answer has no secrets")
    func repeats() async throws {
        let scene = try await Scene()
        let key = ["idempotency-key": "11111111-2222-4333-8444-555555555555"]
        let body = #"{"name": "anna", "role": "user", "tokenDigest": "\#(Self.digest("anna"))"}"#

        let first = try await scene.send("POST", "/v1/accounts", body, headers: key)
        let second = try await scene.send("POST", "/v1/accounts", body, headers: key)
        let other = try await scene.send("POST", "/v1/accounts", body)

        #expect(first.status == 201 && second.status == 201)
        #expect(try first.document(AccountDocument.self) == second.document(AccountDocument.self))
        #expect(other.status == 409)
    }

    @Test("only administrators manage accounts, but all users can replace their own token")
    func roles() async throws {
        let scene = try await Scene()
        let body = #"{"tokenDigest": "\#(Self.digest("other"))"}"#

        #expect(try await create(scene, "anna", as: "ulla").status == 403)
        #expect(try await scene.send("DELETE", "/v1/accounts/vera", as: "ulla").status == 403)
        #expect(try await scene.send("PUT", "/v1/accounts/vera/token", body, as: "ulla").status == 403)
        #expect(try await scene.send("PUT", "/v1/accounts/ulla/token", body, as: "ulla").status == 200)
    }

    @Test(
        "invalid accounts are refused",
        arguments: [
            #"{"name": "a b", "role": "user", "tokenDigest": "DIGEST"}"#, #"{"name": "a", "role": "king", "tokenDigest": "DIGEST"}"#,
            #"{"name": "a", "role": "user", "tokenDigest": "the-token-itself"}"#, #"{"name": "a"}"#,
            #"{"name": "a", "role": "user", "tokenDigest": "DIGEST", "ttlSeconds": 59}"#,
            #"{"name": "a", "role": "user", "tokenDigest": "DIGEST", "ttlSeconds": 9223372036854775807}"#,
        ])
    func refuses(body: String) async throws {
        let scene = try await Scene()

        let answer = try await scene.send("POST", "/v1/accounts", body.replacing("DIGEST", with: Self.digest("a")))

        #expect(answer.status == 400)
        #expect(!answer.text.contains("the-token-itself"))
    }
}
