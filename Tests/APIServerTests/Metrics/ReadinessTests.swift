import APIDocuments
import OpenSSLTransport
import Testing

@testable import APIServer
@testable import PoolRequests

@Suite("Readiness for load balancers")
struct ReadinessTests {
    @Test("a server that was recently up to date is ready without asking the master")
    func isReadyByRecentReads() async throws {
        let scene = try await Scene()
        await scene.gateway.setStaleAge(.milliseconds(1_900))

        let answer = try await scene.send("GET", "/readyz", as: nil)

        #expect(answer.status == 200 && answer.text == "ready\n")
        #expect(await scene.gateway.linearizableReads == 0)
    }

    @Test("a server that has not asked the master recently asks it now", arguments: [nil, Duration.milliseconds(2_001)])
    func asks(age: Duration?) async throws {
        let scene = try await Scene()
        await scene.gateway.setStaleAge(age)

        #expect(try await scene.send("GET", "/readyz", as: nil).status == 200)
        #expect(await scene.gateway.linearizableReads == 1)
    }

    @Test("if the master does not answer in time, the server is not ready and says why")
    func isNotReadyWithoutAnswer() async throws {
        let scene = try await Scene()
        await scene.gateway.silenceMaster()
        let service = PoolAPI(
            gateway: scene.gateway, archive: scene.archive, issuer: CurrentAuthority(scene.authority), clock: scene.gateway.clock,
            readyTimeout: .milliseconds(1))
        let request = try APIRequest(method: "GET", target: "/readyz", headers: [:], credential: .nothing) { _ in [] }

        await #expect(throws: APIRefusal.self) { try await HealthHandlers(api: service).readiness(request) }
        do throws(APIRefusal) {
            _ = try await HealthHandlers(api: service).readiness(request)
        } catch {
            #expect(error.problem.status == 503 && error.retryAfterSeconds == 1)
            #expect(error.problem.detail.contains("could not catch up with the Server Pool Master within"))
        }
    }

    @Test("a server whose agent is stopping is not ready, even if it is up to date")
    func isNotReadyWhileStopping() async throws {
        let scene = try await Scene()
        await scene.gateway.setStaleAge(.zero)
        #expect(try await scene.send("GET", "/readyz", as: nil).status == 200)

        await scene.gateway.beginStop()
        let answer = try await scene.send("GET", "/readyz", as: nil)

        #expect(answer.status == 503 && answer.problem?.detail.contains("Its agent is stopping") == true, "\(answer.text)")
        #expect(answer.headers["Retry-After"] == "1")
    }

    @Test("a server without a majority is not ready, with or without a known master")
    func isNotReadyWithoutMajority() async throws {
        let scene = try await Scene()
        await scene.gateway.setStaleAge(.seconds(60))

        await scene.gateway.refuseLinearizableReads("no majority of the servers answers")
        let unheard = try await scene.send("GET", "/readyz", as: nil)
        await scene.gateway.loseMaster()
        let masterless = try await scene.send("GET", "/readyz", as: nil)

        #expect(unheard.status == 503 && unheard.problem?.detail.contains("No majority of the servers answers") == true)
        #expect(masterless.status == 503 && masterless.problem?.detail.contains("It has no contact with a Server Pool Master") == true)
    }

    @Test("a server that has not applied any entry yet is not ready")
    func isNotReadyWithoutPool() async throws {
        let scene = try await Scene()
        await scene.gateway.fallBehind()

        #expect(try await scene.send("GET", "/readyz", as: nil).status == 503)
    }
}
