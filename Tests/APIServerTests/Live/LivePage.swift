import APIDocuments
import Foundation

@testable import APIServer

/// Does the same as a web page with a stream of documents: it replaces them by `id`, and drops those that are gone.
struct LivePage {
    /// The documents by the name of their list and their number.
    private(set) var documents: [String: [Int64: JSONValue]] = [:]
    private(set) var pool: JSONValue?
    /// The text of all messages.
    private(set) var text = ""
    let stream: Task<Void, any Error>
    private var messages: AsyncStream<String>.Iterator

    static let lists = [
        "machines": "/v1/vms", "servers": "/v1/servers", "tasks": "/v1/tasks", "rules": "/v1/rules", "repositories": "/v1/repositories",
        "volumes": "/v1/volumes", "templates": "/v1/templates",
    ]

    private struct Sink: TextSink {
        let messages: AsyncStream<String>.Continuation
        mutating func write(_ text: String) async throws { messages.yield(text) }
    }

    init(_ scene: Scene, since: UInt64 = 0, as account: String = "admin") async throws {
        let reply = try await scene.reply("GET", "/v1/watch?since=\(since)", as: account)
        guard reply.status == 200, case .stream(let write) = reply.content else { throw Scene.Unexpected.stream }
        let (messages, continuation) = AsyncStream.makeStream(of: String.self)
        self.messages = messages.makeAsyncIterator()
        stream = Task {
            defer { continuation.finish() }
            var sink: any TextSink = Sink(messages: continuation)
            try await write(&sink)
        }
    }

    /// Takes the next message, and returns its members. Nil at the end of the stream.
    @discardableResult
    mutating func next() async throws -> [String: JSONValue]? {
        guard let message = await messages.next() else { return nil }
        text += message
        let data = message.split(separator: "\n").first { $0.hasPrefix("data: ") }?.dropFirst(6) ?? ""
        guard case .object(let members) = try APIJSON.decode(JSONValue.self, from: Data(data.utf8)) else { return [:] }
        for name in Self.lists.keys {
            if case .list(let changed) = members[name] { documents[name, default: [:]].merge(Self.byNumber(changed)) { $1 } }
        }
        if case .object(let gone) = members["gone"] {
            for (name, numbers) in gone {
                guard case .list(let numbers) = numbers else { continue }
                for case .integer(let number) in numbers { documents[name]?[number] = nil }
            }
        }
        pool = members["pool"] ?? pool
        return members
    }

    /// Reads messages until the page shows the same as the lists.
    mutating func becomesEqual(to scene: Scene, as account: String = "admin") async throws -> Bool {
        var expected: [String: [Int64: JSONValue]] = [:]
        for (name, path) in Self.lists {
            let answer = try await scene.send("GET", "\(path)?consistency=stale", as: account)
            guard case .object(let members) = try answer.document(JSONValue.self), case .list(let list) = members[name] else {
                return false
            }
            expected[name] = Self.byNumber(list)
        }
        guard case .object(var whole) = try await scene.send("GET", "/v1/pool", as: account).document(JSONValue.self) else { return false }
        (whole["meta"], whole["time"]) = (nil, nil)
        while documents.filter({ !$0.value.isEmpty }) != expected.filter({ !$0.value.isEmpty }) || pool != .object(whole) {
            guard try await next() != nil else { return false }
        }
        return true
    }

    private static func byNumber(_ list: [JSONValue]) -> [Int64: JSONValue] {
        var found: [Int64: JSONValue] = [:]
        for document in list {
            if case .object(let members) = document, case .integer(let number) = members["id"] { found[number] = document }
        }
        return found
    }
}
