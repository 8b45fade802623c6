import AgentCore
import APIDocuments
import OpenSSLTransport
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("Authentication")
struct AuthenticationTests {
    @Test("a request with an unknown credential or none gets 401")
    func unknown() async throws {
        let scene = try await Scene()

        for credential in [ShownCredential.nothing, .bearer(Scene.digest("wrong"))] {
            let answer = try await scene.send("GET", "/v1/pool", credential: credential)
            #expect(answer.status == 401)
            #expect(answer.headers["WWW-Authenticate"] == "Bearer")
            #expect(answer.problem?.kind == .unauthenticated)
        }
    }

    @Test("a server that has not applied any entry yet asks the pool about a credential")
    func behind() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        await scene.gateway.fallBehind()

        #expect(try await scene.send("GET", "/v1/vms/web01", as: "vera").status == 200)
        #expect(try await scene.send("PUT", "/v1/vms/web01/tags/a", "\"b\"", as: "vera").status == 403)
        #expect(try await scene.send("GET", "/v1/pool", credential: .bearer(Scene.digest("wrong"))).status == 401)
        await scene.gateway.refuseReads("nobody leads")
        #expect(try await scene.send("GET", "/v1/vms/web01", as: "vera").status == 503)
    }

    @Test("the body of an unknown caller is not read")
    func bodyLast() async throws {
        let scene = try await Scene()

        let answer = try await scene.send("POST", "/v1/vms", bytes: Array(repeating: 0, count: 2_000_000), as: nil)

        #expect(answer.status == 401)
    }

    @Test("a viewer can read everything and write nothing")
    func viewer() async throws {
        let scene = try await Scene()
        try await scene.shareMachines()
        _ = try await scene.createMachine()

        #expect(try await scene.send("GET", "/v1/vms/web01", as: "vera").status == 200)
        #expect(try await scene.send("POST", "/v1/vms/web01/start", as: "vera").status == 403)
        #expect(try await scene.send("PUT", "/v1/vms/web01/tags/a", "\"b\"", as: "vera").status == 403)
        #expect(try await scene.send("POST", "/v1/vms/web01/start", as: "ulla").status == 202)
    }

    @Test("a revoked account is unknown at once")
    func revoked() async throws {
        let scene = try await Scene()
        let vera = try #require(await scene.gateway.state.accounts.values.first { $0.name == "vera" }).id

        await scene.gateway.apply(.revokeAccount(vera), Scene.admin)

        #expect(try await scene.send("GET", "/v1/pool", as: "vera").status == 401)
    }

    @Test("an account expires also in a quiet pool")
    func expired() async throws {
        let scene = try await Scene()
        let definition = AccountDefinition(
            name: "temp", role: .viewer, token: Scene.digest("temp-secret"), lifetimeMilliseconds: 60_000)
        await scene.gateway.apply(.createAccount(definition), Scene.admin)

        let before = try await scene.send("GET", "/v1/pool", as: "temp")
        scene.gateway.clock.advance(by: 60_000)
        let after = try await scene.send("GET", "/v1/pool", as: "temp")

        #expect(before.status == 200 && after.status == 401)
        #expect(after.problem?.detail.contains("Account temp has expired.") == true)
    }

    @Test("a monitor can read only the metrics")
    func monitor() async throws {
        let scene = try await Scene()
        let definition = AccountDefinition(name: "prometheus", role: .monitor, token: Scene.digest("prometheus-secret"))
        await scene.gateway.apply(.createAccount(definition), Scene.admin)

        #expect(try await scene.send("GET", "/metrics", as: "prometheus").status == 200)
        for path in ["/v1/pool", "/v1/vms", "/v1/events", "/v1/accounts"] {
            #expect(try await scene.send("GET", path, as: "prometheus").status == 403, "\(path)")
        }
        #expect(try await scene.send("PUT", "/v1/servers/beta/maintenance", as: "prometheus").status == 403)
    }

    @Test("only the key of an operator's certificate counts, and not its name")
    func operatorCertificates() async throws {
        let scene = try await Scene()
        let key = scene.operatorKey.publicKeyFingerprint
        let name = CertificateIdentity.operator(pool: Scene.pool, name: "admin")

        let known = try await scene.send("PUT", "/v1/servers/beta/maintenance", credential: .certificate(name, key: key))
        let writer = await scene.gateway.entries.last?.principal
        let forged = try await scene.send("GET", "/v1/pool", credential: .certificate(name, key: Scene.digest("forged")))
        await scene.gateway.apply(.replaceToken(AccountID(1), Scene.digest("new")), Scene.admin)
        let replaced = try await scene.send("GET", "/v1/pool", credential: .certificate(name, key: key))

        #expect(known.status == 200 && writer == Scene.admin)
        #expect(forged.status == 401 && replaced.status == 401)
    }

    @Test("root on a member has the rights of an administrator with the member's certificate, until the member is removed")
    func serverCertificates() async throws {
        let scene = try await Scene()
        func shown(_ id: UInt64, key: String) -> ShownCredential {
            .certificate(.server(pool: Scene.pool, id: id), key: Scene.digest(key))
        }
        let beta = shown(2, key: "key of beta")

        #expect(try await scene.send("GET", "/v1/pool", credential: beta).status == 200)
        #expect(try await scene.send("GET", "/v1/pool", credential: shown(2, key: "forged")).status == 401)
        #expect(try await scene.send("GET", "/v1/pool", credential: shown(1, key: "key of beta")).status == 401)
        #expect(try await scene.send("PUT", "/v1/servers/beta/maintenance", credential: beta).status == 200)
        #expect(await scene.gateway.entries.last?.principal == .root(ServerID(2)))
        let events = try await scene.send("GET", "/v1/events?principal=root/beta").document(EventListDocument.self)
        #expect(events.events.map(\.principal) == ["root beta"])
        #expect(try await scene.send("DELETE", "/v1/servers/beta").status == 200)
        #expect(try await scene.send("GET", "/v1/pool", credential: beta).status == 401)
        #expect(try await scene.send("GET", "/v1/pool", credential: shown(9, key: "key of beta")).status == 401)
    }

    @Test("a bearer token is used before the connection's certificate, and other types of authorization are refused")
    func order() throws {
        let identity = CertificateIdentity.operator(pool: Scene.pool, name: "admin")
        let digest = SHA256Digest(of: Array("key".utf8))
        let certificate = PeerIdentity(identity: identity, publicKeyFingerprint: digest, certificateFingerprint: digest)

        #expect(try ShownCredential(authorization: "bearer  secret", certificate: certificate) == .bearer(Scene.digest("secret")))
        #expect(try ShownCredential(authorization: nil, certificate: certificate) == .certificate(identity, key: Scene.digest("key")))
        #expect(throws: APIRefusal.self) { try ShownCredential(authorization: "Basic YTpi", certificate: certificate) }
        #expect(throws: APIRefusal.self) { try ShownCredential(authorization: "", certificate: certificate) }
    }
}

@Suite("Repeated writes and unknown outcomes")
struct WritingTests {
    @Test(
        "a write whose session has ended may have been applied, so it gets 504 and no refusal",
        arguments: [PoolRefusal(.staleSession, .requestOfEndedSession), PoolRefusal(.alreadyAnswered, .resultForgotten)])
    func doubtsForgottenWrites(refusal: PoolRefusal) async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        await scene.gateway.answerWrites(with: .outcome(.refused(refusal), index: LogIndex(9)))
        let answer = try await scene.send("POST", "/v1/vms/web01/start")

        #expect(answer.status == 504)
        #expect(answer.problem?.type == "urn:ovm:problem:outcome-unknown")
    }

    @Test("a write without a master gets 503, and one with an unknown outcome gets 504")
    func outcomes() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        await scene.gateway.answerWrites(with: .notTaken(cause: .foreign("no master was found within 10 s")))
        let notTaken = try await scene.send("POST", "/v1/vms/web01/start")
        await scene.gateway.answerWrites(with: .unknown(cause: .foreign("no answer came within 10 s")))
        let unknown = try await scene.send("POST", "/v1/vms/web01/start")

        #expect(notTaken.status == 503)
        #expect(notTaken.headers["Retry-After"] == "1")
        #expect(unknown.status == 504)
        #expect(unknown.problem?.type == "urn:ovm:problem:outcome-unknown")
        #expect(unknown.problem?.arguments?["reason"] == "No answer came within 10 s.")
    }

    @Test("a repeated request with the same key is carried out once, and gets the same answer")
    func replay() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let key = ["idempotency-key": "11111111-2222-4333-8444-555555555555"]

        let first = try await scene.send("POST", "/v1/vms/web01/start", headers: key)
        let second = try await scene.send("POST", "/v1/vms/web01/start", headers: key)
        let other = try await scene.send("POST", "/v1/vms/web01/stop", headers: key)
        let bad = try await scene.send("POST", "/v1/vms/web01/start", headers: ["idempotency-key": "1"])

        #expect(first.status == 202)
        #expect(second.status == 202)
        #expect(first.headers["Location"] == second.headers["Location"])
        #expect(other.problem?.kind == .keyReused)
        #expect(other.status == 422)
        #expect(bad.status == 400)
        #expect(await scene.gateway.state.tasks.count == 1)
    }

    @Test("a repeated deletion with the same key gets the same answer")
    func replayedDeletion() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()

        for (target, key) in [("/v1/vms/web01", "1"), ("/v1/servers/beta", "2")] {
            let headers = ["idempotency-key": "11111111-2222-4333-8444-55555555555\(key)"]
            let other = ["idempotency-key": "11111111-2222-4333-8444-66666666666\(key)"]
            #expect(try await scene.send("DELETE", target, headers: headers).status == 200)
            #expect(try await scene.send("DELETE", target, headers: headers).status == 200)
            #expect(try await scene.send("DELETE", target, headers: other).status == 404)
        }
    }
}
