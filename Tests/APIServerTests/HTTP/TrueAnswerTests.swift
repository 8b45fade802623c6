import APIDocuments
import Testing

@testable import APIServer

@Suite("Refusals say what is true")
struct TrueAnswerTests {
    @Test(
        "a committed write gets 504 and not 503 if the agent stops before the answer",
        arguments: [("PUT", "/v1/vms/web01/tags/a", "\"x\""), ("DELETE", "/v1/vms/web01", ""), ("POST", "/v1/vms/web01/start", "")])
    func stopsAfterCommit(method: String, path: String, body: String) async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        await scene.gateway.stopAfterNextWrite()

        #expect(try await scene.send(method, path, body).status == 504)
        #expect(try await scene.send(method, path, body).status == 503)
    }

    @Test("a stale read of an unknown name has the age of the state", arguments: ["/v1/vms/none", "/v1/servers/none", "/v1/rules/none"])
    func refusalHasAge(path: String) async throws {
        let scene = try await Scene()
        await scene.gateway.setStaleAge(.seconds(7))

        let stale = try await scene.send("GET", path + "?consistency=stale")

        #expect(stale.status == 404 && stale.headers[APIHeader.age] == "7000")
        #expect(try await scene.send("GET", path).headers[APIHeader.age] == nil)
    }
}
