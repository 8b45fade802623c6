import AgentCore
import AgentPorts
import APIDocuments
import FoundationEssentials
import PoolMessages
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// Lets each server scan or try storage. Nothing of that is in the log.
struct StorageSearch: Handlers {
    static let routes = [
        Route(API.scanStorage, scanStorage),
        Route(API.tryStorage, tryStorage),
    ]

    let api: PoolAPI

    private struct Question: Sendable {
        let source: StorageSource
        let folder: String?
        let isTrial: Bool
    }

    private struct Setting: Sendable {
        let servers: [Server]
        let own: ServerID
    }

    func scanStorage(_ request: APIRequest, _ wanted: StorageSearchRequest) async throws(APIRefusal) -> Reply<StorageSearchDocument> {
        var source = StorageSource(kind: .san, hosts: [], path: "")
        if let given = wanted.source { source = try Self.source(given) }
        source.path = ""
        let read = try await setting(of: request, isLocal: wanted.local == true)
        let answers = await ask(Question(source: source, folder: nil, isTrial: false), read.document)
        return Reply(StorageSearchDocument(servers: answers), read)
    }

    func tryStorage(_ request: APIRequest, _ wanted: StorageSearchRequest) async throws(APIRefusal) -> Reply<StorageSearchDocument> {
        guard let given = wanted.source else {
            throw APIRefusal(.badRequest, cause: "The request names no storage.", remedy: "Send `source`.")
        }
        let question = try Self.trial(of: try Self.source(given), at: wanted.path)
        let read = try await setting(of: request, isLocal: wanted.local == true)
        let answers = await ask(question, read.document)
        return Reply(StorageSearchDocument(servers: answers), read)
    }

    /// Tries a source on each server that is up, and refuses it unless all of them can use it. Only administrators may do that.
    ///
    /// - Parameter folder: the future mount point. Nil for block storage.
    /// - Returns: the source with the version of NFS that all servers have, and their findings together.
    func require(
        _ source: StorageSource, at folder: String?, for request: APIRequest
    ) async throws(APIRefusal) -> (source: StorageSource, offer: StorageOffer) {
        let caller = try await callers.caller(of: request)
        guard caller.role == .administrator else {
            throw APIRefusal(PoolRefusal(.notAllowed, .roleNeeded(requester: caller.principal.subject, role: OperatorRole.administrator)))
        }
        let question = try Self.trial(of: source, at: folder)
        let read = try await setting(of: request, isLocal: false)
        let answers = await ask(question, read.document)
        let offer = try StorageVerdict.offer(of: source.description, from: answers)
        guard source.version.isEmpty || offer.version == source.version else {
            throw APIRefusal(
                .conflict, cause: "With NFS \(source.version), a server does not read back what it has written to \(source).",
                remedy: "End the address with `?version=4.1`.")
        }
        var tried = source
        tried.version = offer.version
        return (tried, offer)
    }

    static func source(_ given: StorageSourceRequest) throws(APIRefusal) -> StorageSource {
        let read = StorageSource(address: given.address, portals: given.portals ?? [], user: given.user ?? "", secret: given.secret ?? "")
        guard let read else { throw badAddress }
        if let fault = read.fault { throw APIRefusal(PoolRefusal(.invalidValue, fault)) }
        return read
    }

    /// The refusal does not repeat the address, because somebody may have written a password into it.
    private static let badAddress = APIRefusal(
        .badRequest, cause: "The address of the storage is not valid.",
        remedy: "Use nfs://HOST/EXPORT, smb://HOST/SHARE, san:WWN or ceph://MONITORS/POOL. Only a LUN has portals.")

    private static func trial(of source: StorageSource, at folder: String?) throws(APIRefusal) -> Question {
        guard !source.path.isEmpty else { throw badAddress }
        if let fault = source.fault { throw APIRefusal(PoolRefusal(.invalidValue, fault)) }
        if let folder {
            guard source.kind.repositoryKind.hasFiles else {
                throw APIRefusal(.badRequest, cause: "A LUN or a pool of Ceph has no mount point.", remedy: "Omit the path.")
            }
            guard folder.hasPrefix("/"), folder.utf8.allSatisfy({ $0 >= 0x20 }), !folder.split(separator: "/").contains("..") else {
                throw .badValue("mount point", folder, expected: "an absolute path without `..`")
            }
        }
        return Question(source: source, folder: folder, isTrial: true)
    }

    private func setting(of request: APIRequest, isLocal: Bool) async throws(APIRefusal) -> Reading<Setting> {
        try await reads.look(request, .linearizable) { state, context throws(APIRefusal) in
            let own = context.answeredBy
            let up = state.activeServers.filter { !$0.isWitness && $0.isSessionOpen && $0.isReachable }
            return Setting(servers: isLocal ? up.filter { $0.id == own } : up, own: own)
        }
    }

    private func ask(_ question: Question, _ setting: Setting) async -> [ServerOffersDocument] {
        await withTaskGroup(of: ServerOffersDocument.self, returning: [ServerOffersDocument].self) { group in
            for server in setting.servers { group.addTask { await self.answer(to: question, of: server, isOwn: server.id == setting.own) } }
            var answers: [ServerOffersDocument] = []
            for await found in group { answers.append(found) }
            return answers.sorted { $0.server < $1.server }
        }
    }

    private func answer(to question: Question, of server: Server, isOwn: Bool) async -> ServerOffersDocument {
        guard !isOwn else { return await ownAnswer(to: question, as: server.name.text) }
        let silence = ServerOffersDocument(
            server: server.name.text, fault: "no-answer", cause: "The agent does not answer. Check it with `systemctl status ovm-agent`.",
            offers: [])
        let path = question.isTrial ? API.tryStorage.path() : API.scanStorage.path()
        do {
            let wanted = StorageSearchRequest(source: Self.request(for: question.source), path: question.folder, local: true)
            let body = try APIJSON.bytes(of: wanted)
            guard let bytes = await api.monitoring.members?.post(body, to: path, of: MemberDocument(server)) else { return silence }
            return try APIJSON.decode(StorageSearchDocument.self, from: Data(bytes)).servers.first ?? silence
        } catch {
            return silence
        }
    }

    /// The inverse of `source`. Nil for a scan of the present LUNs.
    static func request(for source: StorageSource) -> StorageSourceRequest? {
        var wanted = StorageSourceRequest(address: source.addressWithVersion, user: source.user, secret: source.secret)
        guard source.kind == .san else { return wanted }
        if source.path.isEmpty {
            guard !source.hosts.isEmpty else { return nil }
            wanted.address = "iscsi://" + source.hosts.joined(separator: ",")
        } else {
            wanted.portals = source.hosts
        }
        return wanted
    }

    private func ownAnswer(to question: Question, as name: String) async -> ServerOffersDocument {
        var found = ServerOffersDocument(server: name, offers: [])
        do throws(ConnectionFailure) {
            if question.isTrial {
                found.offers = [Self.document(of: try await api.volumes.trial(of: question.source, at: question.folder))]
            } else {
                found.offers = try await api.volumes.scan(question.source).map { Self.document(of: $0) }
            }
        } catch {
            let finding = FindingDocument(error.message(address: Self.request(for: question.source)?.address))
            found.fault = error.fault.rawValue
            found.cause = finding.cause.followed(by: finding.remedy)
        }
        let initiator = api.volumes.connectionFacts().initiator
        found.initiator = initiator.isEmpty ? nil : initiator
        return found
    }

    private static func document(of offer: StorageOffer) -> StorageOfferDocument {
        func given(_ text: String) -> String? { text.isEmpty ? nil : text }
        return StorageOfferDocument(
            address: offer.address, location: given(offer.location), content: offer.content.rawValue, detail: given(offer.detail),
            capacityMiB: offer.capacity?.count, paths: offer.paths > 0 ? offer.paths : nil, version: given(offer.version),
            warnings: offer.caveats.map { FindingDocument($0.message) })
    }
}
