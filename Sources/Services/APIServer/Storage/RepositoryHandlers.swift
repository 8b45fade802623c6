import AgentPorts
import AgentCore

import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The repositories.
struct RepositoryHandlers: Handlers {
    static let routes = [
        Route(API.listRepositories, listRepositories),
        Route(API.createRepository, createRepository),
        Route(API.showRepository, showRepository),
        Route(API.changeRepository, changeRepository),
        Route(API.removeRepository, removeRepository),
    ]

    let api: PoolAPI

    func listRepositories(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<RepositoryDocument>> {
        let page = try ListPage(request) { RepositoryName($0) }
        return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let (repositories, next) = page.cut(state.repositories) { $0.name }
            return Page(repositories.map { RepositoryDocument($0, state) }, next: next?.text)
        }
    }

    func showRepository(_ request: APIRequest) async throws(APIRefusal) -> Reply<RepositoryDocument> {
        try await reads.answer(request, Self.repository(request.parameter("name")))
    }

    private static func repository(_ name: String) -> View<RepositoryDocument> {
        { state, _ throws(APIRefusal) in RepositoryDocument(try state.repository(atPath: name), state) }
    }

    func createRepository(_ request: APIRequest, _ wanted: CreateRepositoryRequest) async throws(APIRefusal) -> Reply<RepositoryDocument> {
        let name = try Self.newRepositoryName(wanted.name)
        let (kind, location): (RepositoryKind, String) =
            switch (wanted.path, wanted.thinPool) {
            case (let path?, nil): (.folder, path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path)
            case (nil, let pool?): (.thinPool, pool)
            default:
                throw APIRefusal(
                    .badRequest, cause: "A repository needs exactly one location.", remedy: "Send either `path` or `thinPool`.")
            }
        let definition = RepositoryDefinition(
            name: name, place: RepositoryPlace(kind: kind, location: location, identity: MachineReading.randomIdentifier()),
            server: try wanted.server.map { (name) throws(APIRefusal) in try References.server(named: name) },
            takesOver: wanted.takeOver ?? false
        )
        let written = try await writes.write(.addRepository(definition), for: request)
        let made = try await writes.lookAfter(written) { state, context throws(APIRefusal) in
            var repository = try Self.repository(name.text)(state, context)
            if case .task(let task) = written.result, state.task(task)?.state != .done { repository.task = task.number }
            return repository
        }
        return Reply(
            made.document, made, status: 201, headers: [.location(API.showRepository.path(name.text))])
    }

    func changeRepository(_ request: APIRequest, _ wanted: ChangeRepositoryRequest) async throws(APIRefusal) -> Reply<RepositoryDocument> {
        let name = try wanted.name.map { (text) throws(APIRefusal) in try Self.newRepositoryName(text) }
        let reference = try References.repository(named: request.parameter("name"))
        if let percent = wanted.overcommitPercent {
            try RequestValues.check(percent, "overcommit limit", PoolLimits.overcommitPercents, unit: "%")
        }
        let changes = [wanted.overcommitPercent.map { RepositoryRequest.overcommit(percent: $0) }, name.map { .rename($0) }].compactMap {
            $0
        }
        var written: Written?
        for (number, change) in changes.enumerated() {
            written = try await writes.write(.repository(reference, change), for: request.part(number))
        }
        guard let written else { return try await showRepository(request) }
        let read = try await writes.lookAfter(written, Self.repository(name?.text ?? request.parameter("name")))
        return Reply(read.document, read)
    }

    func removeRepository(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.repository(try References.repository(named: request.parameter("name")), .remove), for: request)
    }

    private static func newRepositoryName(_ text: String) throws(APIRefusal) -> RepositoryName {
        guard let name = RepositoryName(text) else {
            throw .badValue("name", text, expected: "1 to 63 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
        }
        return name
    }

    /// Refuses a request if this server does not see the repository. The refusal has the address of one that does.
    static func requireVisibility(
        of repository: Repository, for request: APIRequest, _ state: PoolView, _ context: AnswerContext
    ) throws(APIRefusal) {
        let servers = state.servers(seeing: repository).filter { $0.isSessionOpen && $0.isReachable }
        guard !servers.contains(where: { $0.id == context.answeredBy }) else { return }
        guard let server = servers.first else { throw withoutVisibility(of: repository) }
        let query = request.query.sorted { $0.key < $1.key }.map { "\($0.key)=\(PercentText.encode($0.value))" }
        throw .elsewhere(
            server, request.path + (query.isEmpty ? "" : "?" + query.joined(separator: "&")),
            "This server cannot access repository \"\(repository.name)\".")
    }

    static func withoutVisibility(of repository: Repository) -> APIRefusal {
        var refusal = APIRefusal(
            .notReady, cause: "No server can access repository \"\(repository.name)\" at the moment.",
            remedy: "Check that the storage is online and mounted on at least one server.")
        refusal.retryAfterSeconds = APILimits.eventStreamRetrySeconds
        return refusal
    }
}
