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
        let site = try await findSite(of: wanted, named: name, for: request)
        var definition = RepositoryDefinition(
            name: name, place: RepositoryPlace(kind: site.kind, location: site.location, identity: MachineReading.randomIdentifier()),
            server: try wanted.server.map { (name) throws(APIRefusal) in try References.server(named: name) },
            takesOver: wanted.takeOver ?? false
        )
        definition.source = site.source
        let written = try await writes.write(.addRepository(definition), for: request)
        let made = try await writes.lookAfter(written) { state, context throws(APIRefusal) in
            var repository = try Self.repository(name.text)(state, context)
            if case .task(let task) = written.result, state.task(task)?.state != .done { repository.task = task.number }
            repository.warnings = site.caveats.isEmpty ? nil : site.caveats.map { FindingDocument($0.message) }
            return repository
        }
        return Reply(
            made.document, made, status: 201, headers: [.location(API.showRepository.path(name.text))])
    }

    private struct Site: Sendable {
        let kind: RepositoryKind
        let location: String
        var source: StorageSource?
        var caveats: [StorageCaveat] = []
    }

    private func findSite(
        of wanted: CreateRepositoryRequest, named name: RepositoryName, for request: APIRequest
    ) async throws(APIRefusal) -> Site {
        var folder = wanted.path
        if let path = folder, path.count > 1, path.hasSuffix("/") { folder = String(path.dropLast()) }
        let source: StorageSource
        switch (folder, wanted.thinPool, wanted.source) {
        case (let path?, nil, nil): return Site(kind: .folder, location: path)
        case (nil, let pool?, nil): return Site(kind: .thinPool, location: pool)
        case (_, nil, let given?): source = try StorageSearch.source(given)
        default:
            throw APIRefusal(.badRequest, cause: "A repository needs exactly one location.", remedy: "Send `path`, `thinPool` or `source`.")
        }
        let kind = source.kind.repositoryKind
        if kind.hasFiles, folder == nil { folder = "/srv/ovm/\(name.text)" }
        let tried = try await StorageSearch(api: api).require(source, at: folder, for: request)
        guard tried.offer.content != .otherPool || wanted.takeOver == true else {
            throw APIRefusal(
                .conflict, cause: "The storage \(source) belongs to another pool.",
                remedy: RemedyDocument(
                    text: "Take it over only if no machine of that pool runs any more.", action: nil, target: nil,
                    commandLine: "If no machine of that pool runs any more, repeat the command with --take-over."))
        }
        return Site(kind: kind, location: folder ?? tried.offer.location, source: tried.source, caveats: tried.offer.caveats)
    }

    /// Tries new hosts or credentials on all servers. They must lead to the same storage.
    private func newSource(_ given: StorageSourceRequest, for request: APIRequest) async throws(APIRefusal) -> StorageSource {
        let name = request.parameter("name")
        let read: Reading<Repository> = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
            try state.repository(atPath: name)
        }
        let place = read.document.place
        let other = APIRefusal(
            .conflict, cause: "The address does not lead to the storage of repository \"\(read.document.name)\".",
            remedy: "Change only the hosts or the credentials. Add other storage as a new repository.")
        guard let known = read.document.source else { throw other }
        var completed = given
        if given.portals == nil, known.kind == .san { completed.portals = known.hosts }
        completed.user = given.user ?? known.user
        // The stored secret must not go to new hosts without somebody who knows it.
        guard completed.user == "" || given.secret != nil else {
            throw APIRefusal(.badRequest, cause: "The storage has a user.", remedy: "Give the password or the key of that user too.")
        }
        let source = try StorageSearch.source(completed)
        guard source.kind == known.kind, source.path == known.path else { throw other }
        // The mount point is in use, so the trial does not look at it.
        let tried = try await StorageSearch(api: api).require(source, at: nil, for: request)
        guard tried.offer.content == .thisPool, place.kind.hasFiles || tried.offer.location == place.location else { throw other }
        return tried.source
    }

    func changeRepository(_ request: APIRequest, _ wanted: ChangeRepositoryRequest) async throws(APIRefusal) -> Reply<RepositoryDocument> {
        let name = try wanted.name.map { (text) throws(APIRefusal) in try Self.newRepositoryName(text) }
        let reference = try References.repository(named: request.parameter("name"))
        if let percent = wanted.overcommitPercent {
            try RequestValues.check(percent, "overcommit limit", PoolLimits.overcommitPercents, unit: "%")
        }
        if let limit: Int = wanted.copyLimitMiBPerSecond {
            try RequestValues.check(limit, "copy limit", PoolLimits.copyLimits, unit: "MiB/s")
        }
        var changes: [RepositoryRequest] = []
        if let given = wanted.source { changes.append(.source(try await newSource(given, for: request))) }
        if let percent = wanted.overcommitPercent { changes.append(.overcommit(percent: percent)) }
        if let limit: Int = wanted.copyLimitMiBPerSecond { changes.append(.limitCopies(mebibytesPerSecond: limit)) }
        if let name { changes.append(.rename(name)) }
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
        throw .elsewhere(server, request.pathAndQuery, "This server cannot access repository \"\(repository.name)\".")
    }

    static func withoutVisibility(of repository: Repository) -> APIRefusal {
        var refusal = APIRefusal(
            .notReady, cause: "No server can access repository \"\(repository.name)\" at the moment.",
            remedy: "Check that the storage is online and mounted on at least one server.")
        refusal.retryAfterSeconds = APILimits.eventStreamRetrySeconds
        return refusal
    }
}

extension APIRequest {
    /// The target of the same request on another server.
    var pathAndQuery: String {
        let pairs = query.sorted { $0.key < $1.key }.map { "\($0.key)=\(PercentText.encode($0.value))" }
        return pairs.isEmpty ? path : "\(path)?\(pairs.joined(separator: "&"))"
    }
}
