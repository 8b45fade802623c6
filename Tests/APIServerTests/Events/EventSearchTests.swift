import APIDocuments
import Testing

@testable import APIServer

@Suite("The text search in events")
struct EventSearchTests {
    private let scene: Scene

    /// Admin creates web01, which ulla does not see. Ulla creates a machine with a reason.
    init() async throws {
        scene = try await Scene()
        _ = try await scene.createMachine("web01")
        _ = try await scene.send(
            "POST", "/v1/vms", #"{"name": "db01", "memoryMiB": 64}"#, as: "ulla", headers: ["ovm-reason": "Ticket 4711"])
    }

    private func targets(_ text: String, as account: String = "admin") async throws -> [String] {
        let answer = try await scene.send("GET", "/v1/events?kind=vm-created&text=\(text)", as: account)
        return try answer.document(EventListDocument.self).events.map(\.target)
    }

    @Test(
        "an event must have all words, in any of its texts and in any case",
        arguments: [
            ("WEB0", ["vm web01"]), ("ulla", ["vm db01"]), ("ticket%20db01", ["vm db01"]), ("4711+created", ["vm db01"]),
            ("ticket+web01", []), ("%20", ["vm web01", "vm db01"]), (String(repeating: "x", count: 200), []),
        ] as [(String, [String])])
    func finds(text: String, expected: [String]) async throws {
        #expect(try await targets(text) == expected)
    }

    @Test("letters beyond ASCII match in any case too")
    func foldsCase() throws {
        let words = try #require(try SearchWords("ÜBER"))

        #expect(words.areAll(in: ["a", "darüber"]) && !words.areAll(in: ["üb", "er"]))
    }

    @Test("the search finds only events that the account sees")
    func sight() async throws {
        #expect(try await targets("01", as: "ulla") == ["vm db01"])
    }

    @Test("a long text is refused")
    func limit() async throws {
        #expect(try await scene.send("GET", "/v1/events?text=\(String(repeating: "x", count: 201))").status == 400)
    }
}
