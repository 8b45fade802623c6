import APIDocuments
import PoolModel
import Testing

@testable import APIServer

@Suite("Requests that are refused")
struct RefusedWriteTests {
    @Test("the writes of a viewer never reach the log")
    func keepsViewersOut() async throws {
        let scene = try await Scene()
        _ = try await scene.createMachine()
        let before = await scene.gateway.entries.count

        for _ in 0..<20 { #expect(try await scene.send("POST", "/v1/vms/web01/start", as: "vera").status == 403) }

        #expect(await scene.gateway.entries.count == before)
    }

    @Test("only the first refused write of a user reaches the log, and the user can still write")
    func limitsUsers() async throws {
        let scene = try await Scene()
        try await scene.shareMachines()
        _ = try await scene.createMachine()
        let before = await scene.gateway.entries.count

        for _ in 0..<20 { #expect(try await scene.send("POST", "/v1/vms/unknown/start", as: "ulla").status == 404) }

        #expect(await scene.gateway.entries.count == before + 1)
        #expect(try await scene.send("POST", "/v1/vms/web01/start", as: "ulla").status == 202)
    }

    @Test("a user's changes have a rate, so that they cannot push the events of others out at once")
    func pacesUsers() async throws {
        let scene = try await Scene()
        try await scene.shareMachines()
        _ = try await scene.createMachine()
        var statuses: Set<Int> = []

        for number in 0..<600 {
            statuses.insert(try await scene.send(number % 2 == 0 ? "PUT" : "DELETE", "/v1/vms/web01/lock", as: "ulla").status)
        }

        #expect(statuses == [200, 429])
        #expect(try await scene.send("PUT", "/v1/vms/web01/lock").status == 200)
    }

    @Test("requests without a credential are counted")
    func countsStrangers() async throws {
        let scene = try await Scene()
        var statuses: [Int] = []

        for _ in 0...APILimits.failureBurst { statuses.append(try await scene.send("GET", "/v1/vms/a", as: nil).status) }

        #expect(statuses.first == 401 && statuses.last == 429)
        #expect(try await scene.send("GET", "/v1/vms").status == 200)
    }
}
