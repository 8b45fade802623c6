import APIDocuments
import Foundation
import NIOHTTP1
import NIOPosix
import OpenSSLTransport
import Testing

@testable import APIClient

@Suite("The operations of the query port as functions")
struct PoolClientTests {
    private static let begun = #"{"task":\#(task("waiting"))}"#
    private static func task(_ status: String) -> String {
        #"{"id":7,"kind":"start","target":"web01","principal":"operator admin","status":"\#(status)","#
            + #""startedAt":"2011-06-30T08:05:09.120Z"}"#
    }

    @Test("a start begins a task, and the client waits until it has ended")
    func startsAndWaits() async throws {
        try await withClient { request, count in
            switch (request.path, count) {
            case ("/v1/vms/web01/start", _): .answer(status: 202, body: Self.begun)
            case (_, 1): .answer(status: 200, body: Self.task("waiting"))
            case (_, 2): .answer(status: 200, body: Self.task("running"))
            default: .answer(status: 200, body: Self.task("done"))
            }
        } claim: { client, server in
            let begun = try await client.startMachine("web01")
            let looks = Locked<[String]>([])

            let ended = try await client.waitForTask(begun.id) { task in looks.withLockedValue { $0.append(task.status) } }

            #expect(ended.status == "done")
            #expect(looks.withLockedValue { $0 } == ["waiting", "running", "done"])
            #expect(server.heard.map(\.path) == ["/v1/vms/web01/start"] + Array(repeating: "/v1/tasks/7?wait=true", count: 3))
            #expect(server.heard.first?.headers.first(name: APIHeader.reason) == "because")
        }
    }

    @Test("if no server answers any more, the outcome of the client's own start is unknown, but a read of another task is not")
    func losesSightOfTask() async throws {
        try await withClient { request, _ in
            request.path == "/v1/vms/web01/start" ? .answer(status: 202, body: Self.begun) : .hangUp
        } claim: { client, _ in
            let begun = try await client.startMachine("web01")

            let own = await #expect(throws: ClientError.self) {
                try await PoolClient.asking(afterBegun: begun.id) { () throws(ClientError) in try await client.waitForTask(begun.id) }
            }
            let another = await #expect(throws: ClientError.self) { try await client.waitForTask(begun.id) }

            #expect(own?.exitCode == 4 && own?.message.contains("Task 7 was started") == true, "\(own?.message ?? "")")
            #expect(another?.exitCode == 3)
        }
    }

    @Test("names are escaped in paths, except the slashes in a tag's key")
    func escapesNames() async throws {
        try await withClient { _, _ in
            .answer(status: 200, body: #"{"key":"a/b c","value":"v"}"#)
        } claim: { client, server in
            _ = try await client.putTag("a/b c", "v", on: "web/0?1")

            #expect(server.heard.map(\.path) == ["/v1/vms/web%2F0%3F1/tags/a/b%20c"])
            #expect(server.heard.map(\.method) == [.PUT])
            #expect(server.heard.map(\.body) == ["\"v\""])
        }
    }

    @Test("a list is read to its last page")
    func followsPages() async throws {
        try await withClient { request, _ in
            switch request.path {
            case "/v1/vms/web01/tags?prefix=a":
                .answer(status: 200, body: #"{"vm":"web01","tags":[{"key":"a/b","value":"1"}],"next":"a/b"}"#)
            default: .answer(status: 200, body: #"{"vm":"web01","tags":[{"key":"a/c","value":"2"}]}"#)
            }
        } claim: { client, server in
            let list = try await client.tags(of: "web01", prefix: "a")

            #expect(list.tags.map(\.key) == ["a/b", "a/c"] && list.next == nil)
            #expect(server.heard.map(\.path) == ["/v1/vms/web01/tags?prefix=a", "/v1/vms/web01/tags?prefix=a&after=a%2Fb"])
        }
    }

    @Test("an endless list is an error")
    func givesUpEndlessLists() async throws {
        try await withClient { _, _ in
            .answer(status: 200, body: #"{"servers":[],"next":"a"}"#)
        } claim: { client, _ in
            let cause = "The command read 1000 pages of the list /v1/servers without reaching the last page."
            await #expect(throws: ClientError.badAnswer(cause: cause, remedy: "Report this as a bug in ovm.")) {
                try await client.servers()
            }
        }
    }

    @Test("a what-if request has the assumed memory and the missing servers")
    func asksWhatIf() async throws {
        try await withClient { _, _ in
            .answer(status: 200, body: #"{"vm":"web01","servers":[]}"#)
        } claim: { client, server in
            let explanation = try await client.explain("web01", memoryMiB: 65_536, without: ["alpha", "beta"])

            #expect(explanation == ExplanationDocument(vm: "web01", chosen: nil, servers: []))
            #expect(server.heard.map(\.path) == ["/v1/vms/web01/explain?memoryMiB=65536&without=alpha%2Cbeta"])
        }
    }

    @Test("event filters and history indexes are part of the URL query")
    func asksForThePast() async throws {
        try await withClient { request, _ in
            .answer(status: request.path.hasPrefix("/v1/events") ? 200 : 410, body: #"{"events":[],"through":9}"#)
        } claim: { client, server in
            let filter = EventFilterText(
                object: "vm/web01", principal: "operator/admin", kinds: "vm-placed,tag-set", from: APITime(milliseconds: 0))
            _ = try await client.events(since: 4, filter: filter)
            _ = try await client.events()
            await #expect(throws: ClientError.self) { try await client.poolState(at: 7) }
            await #expect(throws: ClientError.self) { try await client.poolState(at: nil) }
            await #expect(throws: ClientError.self) { try await client.poolDiff(from: 4, to: 9) }
            await #expect(throws: ClientError.self) { try await client.poolDiff(from: 4, to: nil) }

            #expect(
                server.heard.map(\.path) == [
                    "/v1/events?since=4&object=vm%2Fweb01&principal=operator%2Fadmin&kind=vm-placed%2Ctag-set"
                        + "&from=1970-01-01T00%3A00%3A00.000Z", "/v1/events", "/v1/pool/state?at=7", "/v1/pool/state",
                    "/v1/pool/diff?from=4&to=9", "/v1/pool/diff?from=4",
                ])
        }
    }

    @Test("all pages of the pool's state are read and combined")
    func followsState() async throws {
        @Sendable func page(_ name: String, next: String?) -> String {
            #"{"index":7,"time":"1970-01-01T00:00:00.000Z","pool":{"id":"","name":"demo","authority":"","formatVersion":1,"#
                + #""time":"1970-01-01T00:00:00.000Z","settings":{"overcommitRatio":4,"voterLimit":5,"#
                + #""voterReplacementSeconds":600,"changedAt":0},"#
                + #""servers":{"total":0,"reachable":0,"inMaintenance":0},"machines":{"total":0,"byStatus":{}},"#
                + #""capacity":{"memoryMiB":0,"virtualCPUs":0,"networkKbps":0},"free":{"memoryMiB":0,"virtualCPUs":0,"networkKbps":0}},"#
                + #""servers":[],"machines":[],"rules":[],"tags":[{"vm":"\#(name)","key":"k","value":"v"}],"tagCount":2,"#
                + #""ruleCount":0,"meta":{"term":1,"index":9}"# + (next.map { #","next":"\#($0)"}"# } ?? "}")
        }
        try await withClient { request, _ in
            .answer(status: 200, body: request.path.contains("after") ? page("b", next: nil) : page("a", next: "7/tag/a/k"))
        } claim: { client, server in
            let state = try await client.poolState(at: 7)

            #expect(state.document.tags.map(\.vm) == ["a", "b"])
            #expect(state.document.next == nil)
            #expect(server.heard.map(\.path) == ["/v1/pool/state?at=7", "/v1/pool/state?after=7%2Ftag%2Fa%2Fk"])
        }
    }

    @Test("each write has its own key, and reads have none")
    func keysWrites() async throws {
        try await withClient { request, _ in
            .answer(status: 200, body: request.method == .GET ? #"{"tasks":[]}"# : "{}")
        } claim: { client, server in
            try await client.deleteMachine("a")
            try await client.deleteMachine("a")
            _ = try await client.tasks()

            let keys = server.heard.map { $0.headers.first(name: APIHeader.idempotencyKey) }
            #expect(Set(keys).count == 3)
            #expect(keys.last == .some(nil))
        }
    }

    @Test("an unreadable answer to a write means an unknown outcome, not a refusal")
    func readsNonsense() async throws {
        try await withClient { _, _ in
            .answer(status: 200, body: "<html>")
        } claim: { client, _ in
            let writing = await #expect(throws: ClientError.self) { try await client.createToken(CreateTokenRequest()) }
            let reading = await #expect(throws: ClientError.self) { try await client.tokens() }

            #expect(writing?.exitCode == 4)
            #expect(reading?.exitCode == 1)
        }
    }

    private func withClient(
        _ script: @escaping StandInServer.Script, claim: (PoolClient, StandInServer) async throws -> Void
    ) async throws {
        let pool = try StandInPool()
        let server = try await StandInServer(pool, script: script)
        let file = pool.file(["alpha": server])
        let client = try PoolClient(
            file: file, reason: "because", eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
        try await claim(client, server)
        await client.shutdown()
        try await server.stop()
    }
}
