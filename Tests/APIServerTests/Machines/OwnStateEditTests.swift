import APIDocuments
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer

@Suite("A change of a vm.cfg from the server's own state") struct OwnStateEditTests {
    private let scene: Scene

    init() async throws {
        scene = try await Scene()
        _ = try await scene.createMachine()
        await scene.gateway.setStaleAge(.zero)
    }

    private func change(_ body: String, of name: String = "web01", headers: [String: String] = [:]) async throws -> Int {
        try await scene.send("PATCH", "/v1/vms/\(name)", body, headers: headers).status
    }

    private func text(of number: UInt64 = 1) async -> String {
        await scene.gateway.state.machines[VirtualMachineID(number)]?.configuration ?? ""
    }

    @Test("only a server whose state no master has confirmed asks the master", arguments: [true, false])
    func asksMaster(isConfirmed: Bool) async throws {
        if !isConfirmed { await scene.gateway.setStaleAge(nil) }
        let before = await scene.gateway.linearizableReads

        let status = try await change(#"{"description": "shop"}"#)

        let reads = await scene.gateway.linearizableReads - before
        let stored = await text()
        #expect(status == 200 && stored.contains("shop"))
        #expect(reads == (isConfirmed ? 0 : 1))
    }

    @Test("a server that is behind undoes no change, and a repeated request changes nothing")
    func behind() async throws {
        let key = ["idempotency-key": Scene.pool]
        await scene.gateway.stopApplying()

        let first = try await change(#"{"maximumMemoryMiB": 3333}"#)
        let second = try await change(#"{"description": "shop"}"#, headers: key)
        let third = try await change(#"{"description": "store"}"#)
        let repeated = try await change(#"{"description": "shop"}"#, headers: key)

        let stored = await text()
        #expect([first, second, third, repeated] == [200, 200, 200, 200])
        #expect(stored.contains("3333") && stored.contains("store"))
    }

    @Test("a server that is behind finds a new machine")
    func newMachine() async throws {
        await scene.gateway.stopApplying()
        _ = try await scene.createMachine("web02")

        let status = try await change(#"{"description": "shop"}"#, of: "web02")

        let stored = await text(of: 2)
        #expect(status == 200 && stored.contains("shop"))
    }

    @Test("the client's own versions are still compared")
    func versions() async throws {
        let byHeader = try await change(#"{"description": "shop"}"#, headers: ["if-match": "\"1\""])
        let byField = try await change(#"{"description": "shop", "configurationVersion": "1"}"#)

        let stored = await text()
        #expect(byHeader == 412 && byField == 412 && !stored.contains("shop"))
    }

    @Test("a description needs no check of the room for one failure, but more memory does", arguments: [false, true])
    func admission(grows: Bool) async throws {
        let before = PoolView(await scene.gateway.state, seenBy: .everything)

        _ = try await change(grows ? #"{"description": "shop", "memoryMiB": 2048}"# : #"{"description": "shop"}"#)

        let entry = try #require(await scene.gateway.entries.last)
        #expect(before.keepsNeeds(entry.command) == !grows)
    }
}
