import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

extension PoolAPI {
    func listRepositories(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let page = try ListPage(request) { RepositoryName($0) }
        return try await answerAside(request) { state, _ throws(APIRefusal) in
            let (repositories, next) = page.cut(state.repositories) { $0.name }
            return RepositoryListDocument(repositories: repositories.map { RepositoryDocument($0, state) }, next: next?.text)
        }
    }

    func showRepository(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await answer(request, Self.repository(request.parameter("name")))
    }

    private static func repository(_ name: String) -> View<RepositoryDocument> {
        { state, _ throws(APIRefusal) in RepositoryDocument(try state.repository(atPath: name), state) }
    }

    func createRepository(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(CreateRepositoryRequest.self, from: body)
        let name = try Self.newRepositoryName(wanted.name)
        let (kind, location): (RepositoryKind, String) =
            switch (wanted.path, wanted.thinPool) {
            case (let path?, nil): (.folder, path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path)
            case (nil, let pool?): (.thinPool, pool)
            default:
                throw APIRefusal(
                    .badRequest, cause: "A repository needs exactly one location.", cure: "Send either `path` or `thinPool`.")
            }
        let definition = RepositoryDefinition(
            name: name, place: RepositoryPlace(kind: kind, location: location, identity: MachineReading.randomIdentifier()),
            server: try wanted.server.map { (name) throws(APIRefusal) in try Self.server(named: name) })
        let written = try await write(.addRepository(definition), for: request, body: body)
        let made = try await lookAfter(written, Self.repository(name.text))
        return reply(
            made.document, made, status: 201, headers: [APIReply.Header("Location", "/v1/repositories/\(PercentText.encode(name.text))")])
    }

    func changeRepository(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = try RequestDocumentReading.read(ChangeRepositoryRequest.self, from: body)
        let name = try Self.newRepositoryName(wanted.name)
        let reference = try Self.repository(named: request.parameter("name"))
        let written = try await write(.repository(reference, .rename(name)), for: request, body: body)
        let read = try await lookAfter(written, Self.repository(name.text))
        return reply(read.document, read)
    }

    func removeRepository(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await writeEnding(.repository(try Self.repository(named: request.parameter("name")), .remove), for: request)
    }

    private static func newRepositoryName(_ text: String) throws(APIRefusal) -> RepositoryName {
        guard let name = RepositoryName(text) else {
            throw .badValue("name", text, expected: "1 to 63 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
        }
        return name
    }

    static func repository(named text: String) throws(APIRefusal) -> RepositoryReference {
        guard let name = RepositoryName(text) else { throw .notFound("repository", text, list: "GET /v1/repositories") }
        return .named(name)
    }

    // MARK: Files

    /// Lists the files of a repository. Only a server that sees the repository can do that, and all others name it.
    func listFiles(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let page = try ListPage(request, most: APILimits.filesOfRepository) { StoredPath($0) }
        let consistency = try Self.consistency(of: request)
        let name = request.parameter("name")
        let read = try await look(request, consistency) { state, context throws(APIRefusal) in
            let repository = try state.repository(atPath: name)
            try Self.requireSight(of: repository, for: request, state, context)
            return (state, repository)
        }
        let (state, repository) = read.document
        let files: [StoredFile]
        do throws(VolumeError) { files = try await volumes.files(in: repository.place) } catch { throw APIRefusal(error) }
        let names = Dictionary(state.volumes(of: repository.id).map { ($0.file, $0.name.text) }) { first, _ in first }
        // A file that the pool does not know can belong to anybody.
        let seen = state.isComplete ? files : files.filter { names[$0.file] != nil }
        let (shown, next) = page.cut(seen) { StoredPath(text: $0.file) }
        let documents = shown.map { file in
            StoredFileDocument(
                file: file.file, bytes: file.bytes, allocatedBytes: file.allocatedBytes, changedAt: APITime(file.changed),
                volume: names[file.file])
        }
        return reply(StoredFileListDocument(files: documents, next: next?.text), read, consistency)
    }

    /// Refuses a request if this server does not see the repository. The refusal has the address of one that does.
    static func requireSight(
        of repository: Repository, for request: APIRequest, _ state: PoolView, _ context: AnswerContext
    ) throws(APIRefusal) {
        let servers = state.servers(seeing: repository).filter { $0.isSessionOpen && $0.isReachable }
        guard !servers.contains(where: { $0.id == context.answeredBy }) else { return }
        guard let server = servers.first else { throw withoutSight(of: repository) }
        let query = request.query.sorted { $0.key < $1.key }.map { "\($0.key)=\(PercentText.encode($0.value))" }
        throw .elsewhere(
            server, request.path + (query.isEmpty ? "" : "?" + query.joined(separator: "&")),
            "This server cannot access repository \"\(repository.name)\".")
    }

    static func withoutSight(of repository: Repository) -> APIRefusal {
        var refusal = APIRefusal(
            .notReady, cause: "No server can access repository \"\(repository.name)\" at the moment.",
            cure: "Check that the storage is online and mounted on at least one server.")
        refusal.retryAfterSeconds = APILimits.eventStreamRetrySeconds
        return refusal
    }
}

/// The path of a file within a repository, as the key of a list.
private struct StoredPath: Comparable, Sendable {
    let text: String

    init(text: String) { self.text = text }

    /// Nil for an empty text.
    init?(_ text: String) {
        guard !text.isEmpty else { return nil }
        self.text = text
    }

    static func < (left: StoredPath, right: StoredPath) -> Bool { left.text.utf8.lexicographicallyPrecedes(right.text.utf8) }
}
