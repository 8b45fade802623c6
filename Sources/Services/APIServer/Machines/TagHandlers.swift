import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The tags of a virtual machine.
struct TagHandlers: Handlers {
    static let routes = [
        Route(API.listTags, listTags),
        Route(API.showTag, showTag),
        Route(API.putTag, putTag),
        Route(API.deleteTag, deleteTag),
    ]

    let api: PoolAPI

    func listTags(_ request: APIRequest) async throws(APIRefusal) -> Reply<TagListDocument> {
        let prefix = request.query["prefix"] ?? ""
        guard prefix.isEmpty || TagKey(prefix) != nil else {
            throw .badField(
                "prefix", prefix, expected: "only letters, digits, dots, underscores, slashes and hyphens, up to 128 characters")
        }
        let page = try ListPage(request) { TagKey($0) }
        return try await reads.answer(request) { state, _ throws(APIRefusal) in
            TagListDocument(try state.machine(atPath: request.parameter("name")), prefix: prefix, page)
        }
    }

    func showTag(_ request: APIRequest) async throws(APIRefusal) -> Reply<TagDocument> {
        let key = try Self.tagKey(request)
        return try await reads.answer(request) { state, _ throws(APIRefusal) in
            let machine = try state.machine(atPath: request.parameter("name"))
            guard let value = machine.tags[key] else {
                throw .notFound(
                    "tag", key.text, among: machine.tags.keys.map(\.text), list: .tags(of: machine.name.text)
                )
            }
            return TagDocument(key: key.text, value: value)
        }
    }

    func putTag(_ request: APIRequest, _ value: String) async throws(APIRefusal) -> Reply<TagDocument> {
        let key = try Self.tagKey(request)
        guard value.utf8.count <= APILimits.tagValueBytes else {
            throw APIRefusal(
                .tooLarge, cause: "A tag's value can have at most \(APILimits.tagValueBytes) bytes, but this one has \(value.utf8.count).",
                remedy: "Shorten the value.")
        }
        return try await writes.write(.machine(try References.machine(request), .putTag(key, value)), for: request) {
            _, _ throws(APIRefusal) in
            TagDocument(key: key.text, value: value)
        }
    }

    func deleteTag(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        let command = PoolCommand.machine(try References.machine(request), .deleteTag(try Self.tagKey(request)))
        return try await writes.write(command, for: request) { _, _ throws(APIRefusal) in DoneDocument() }
    }

    private static func tagKey(_ request: APIRequest) throws(APIRefusal) -> TagKey {
        let text = request.parameter("key")
        guard let key = TagKey(text) else { throw .badValue("tag key", text, expected: "1 to 128 characters (A-Z a-z 0-9 . _ / -)") }
        return key
    }
}

extension TagListDocument {
    init(_ machine: VirtualMachine, prefix: String, _ page: ListPage<TagKey>) {
        let (keys, next) = page.cut(machine.tags.keys.filter { $0.text.utf8.starts(with: prefix.utf8) }) { $0 }
        self.init(
            vm: machine.name.text, tags: keys.map { TagDocument(key: $0.text, value: machine.tags[$0] ?? "") }, next: next?.text)
    }
}
