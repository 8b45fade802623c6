import APIDocuments
import Foundation
import NIOPosix
import OpenSSLTransport
import Testing

@testable import APIClient

@Suite("Names for a shell's completion")
struct NameCompletionTests {
    @Test("the pool is asked for names of the right kind")
    func completes() async throws {
        try await withPool { request in
            switch request.path {
            case "/v1/servers": .answer(status: 200, body: #"{"servers":[]}"#)
            case "/v1/vms/web01/tags":
                .answer(status: 200, body: #"{"vm":"web01","tags":[{"key":"owner","value":"a"},{"key":"e\u001b","value":"b"}]}"#)
            case "/v1/tasks": .answer(status: 200, body: #"{"tasks":[\#(Self.task(7, "done")),\#(Self.task(8, "running"))]}"#)
            default: .answer(status: 404, body: "{}")
            }
        } claim: { path in
            #expect(await Self.names(.server, ["ovm", "server", "show", "--pool", path, ""]) == [])
            #expect(await Self.names(.tag, ["ovm", "vm", "tag", "show", "--pool=\(path)", "web01", "-o", "json", ""]) == ["owner"])
            #expect(await Self.names(.task, ["ovm", "task", "show", "--pool", path, ""]) == ["7", "8"])
            #expect(await Self.names(.openTask, ["ovm", "task", "cancel", "--pool", path, ""]) == ["8"])
            #expect(await Self.names(.machine, ["ovm", "vm", "show", "--pool", path, ""]) == [])
        }
    }

    @Test("a list is completed after its last comma, without the names that it already has")
    func completesLists() async throws {
        try await withPool { _ in
            .answer(status: 200, body: #"{"vm":"web01","tags":[{"key":"a","value":""},{"key":"b","value":""}]}"#)
        } claim: { path in
            let words = ["ovm", "vm", "--pool", path, "web01", "a,"]
            let completion = Self.completion(words)

            #expect(await completion.list(of: .tag, typed: "a,") == ["a,b"])
            #expect(await completion.list(of: .tag, typed: "") == ["a", "b"])
        }
    }

    @Test("if the pool does not answer within a second, nothing is offered", .timeLimit(.minutes(1)))
    func isQuiet() async throws {
        try await withPool { _ in
            .silence
        } claim: { path in
            let words = ["ovm", "vm", "show", "--pool", path, ""]
            let standard = NameCompletion(words: words, cursor: 5, environment: [:], eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
            // The client's own timeouts last an hour here, so only the end of this sleep can end the completion.
            var expired = Self.completion(words)
            expired.sleep = { _ in }

            #expect(standard.timeout == .seconds(1))
            #expect(await standard.names(of: .machine) == [])
            #expect(await expired.names(of: .machine) == [])
            #expect(await Self.names(.machine, ["ovm", "vm", "show", "--pool", path + "x", ""]) == [])
        }
    }

    @Test("the name before the cursor is found among options and their values")
    func readsWords() {
        let words = CommandWords(["ovm", "vm", "tag", "show", "web01", "--reason", "x", "-o", "json", "ow"], cursor: 9)

        #expect(words.operandBeforeCursor == "web01")
        #expect(words.value(of: "--reason") == "x")
        #expect(words.value(of: "--pool") == nil)
        #expect(CommandWords([], cursor: 5).operandBeforeCursor == nil)
    }

    private static func task(_ id: Int, _ status: String) -> String {
        #"{"id":\#(id),"kind":"start","target":"a","principal":"b","status":"\#(status)","startedAt":"2011-06-30T08:05:09.120Z"}"#
    }

    private static func completion(_ words: [String]) -> NameCompletion {
        NameCompletion(
            words: words, cursor: words.count - 1, environment: ["OVM_COMPLETION_SECONDS": "3600"],
            eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
    }

    private static func names(_ noun: NameCompletion.Noun, _ words: [String]) async -> [String] {
        await completion(words).names(of: noun)
    }

    private func withPool(
        _ script: @escaping @Sendable (HeardRequest) -> StandInReply, claim: (String) async throws -> Void
    ) async throws {
        let pool = try StandInPool()
        let server = try await StandInServer(pool) { request, _ in script(request) }
        let path = FileManager.default.temporaryDirectory.appending(path: "ovm-\(UUID().uuidString).json").path
        defer { unlink(path) }
        let file = pool.file(["alpha": server])
        try file.write(to: path)
        try await claim(path)
        try await server.stop()
    }
}
