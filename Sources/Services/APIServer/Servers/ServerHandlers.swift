import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The servers of the pool.
struct ServerHandlers: Handlers {
    static let routes = [
        Route(API.listServers, listServers),
        Route(API.showServer, showServer),
        Route(API.renameServer, renameServer),
        Route(API.removeServer, removeServer),
        Route(API.beginMaintenance, beginMaintenance),
        Route(API.endMaintenance, endMaintenance),
        Route(API.declareServerDead, declareServerDead),
        Route(ProtectionAPI.fenceServer, fenceServer),
    ]

    let api: PoolAPI

    func listServers(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<ServerDocument>> {
        let page = try ListPage(request) { ServerName($0) }
        return try await reads.answerAside(request) { state, context throws(APIRefusal) in
            let (servers, next) = page.cut(state.activeServers) { $0.name }
            return Page(
                servers.map { ServerDocument($0, state, master: context.mastership.master, voters: context.voters) },
                next: next?.text)
        }
    }

    func showServer(_ request: APIRequest) async throws(APIRefusal) -> Reply<ServerDocument> {
        let consistency = try RequestValues.consistency(of: request)
        let read = try await reads.look(request, consistency, Self.outlook(of: request))
        return Reply(read.document.document, read, consistency)
    }

    func renameServer(_ request: APIRequest, _ wanted: RenameServerRequest) async throws(APIRefusal) -> Reply<ServerDocument> {
        let name = try References.newServerName(wanted.name)
        let written = try await writes.write(.server(try References.server(request), .rename(name)), for: request)
        let read = try await writes.lookAfter(written, about: .server(name.text)) { state, context throws(APIRefusal) in
            // Somebody may have renamed the server again.
            guard case .server(let id) = written.result, let server = state.server(id) else {
                throw .notFound("server", name.text, list: .servers)
            }
            return ServerOutlook(server: server, state: state, master: context.mastership.master, voters: context.voters)
        }
        return Reply(read.document.document, read)
    }

    func beginMaintenance(_ request: APIRequest) async throws(APIRefusal) -> Reply<ServerDocument> {
        try await changeMaintenance(request, isOn: true)
    }

    func endMaintenance(_ request: APIRequest) async throws(APIRefusal) -> Reply<ServerDocument> {
        try await changeMaintenance(request, isOn: false)
    }

    private func changeMaintenance(_ request: APIRequest, isOn: Bool) async throws(APIRefusal) -> Reply<ServerDocument> {
        let written = try await writes.write(.server(try References.server(request), .maintenance(isOn: isOn)), for: request)
        let read = try await reads.look(.stale, seenBy: written.visibility, about: request.subject, Self.outlook(of: request))
        return Reply(read.document.document, read)
    }

    func declareServerDead(_ request: APIRequest, _ wanted: DeclareDeadRequest) async throws(APIRefusal) -> Reply<ServerDocument> {
        try await endSession(wanted.session, request, by: MemberRequest.declareDead)
    }

    func fenceServer(_ request: APIRequest, _ wanted: FenceServerRequest) async throws(APIRefusal) -> Reply<ServerDocument> {
        try await endSession(wanted.session, request, by: MemberRequest.fence)
    }

    private func endSession(
        _ session: UInt64, _ request: APIRequest, by ending: (SessionNumber) -> MemberRequest
    ) async throws(APIRefusal) -> Reply<ServerDocument> {
        guard session > 0 else {
            throw APIRefusal(
                .badRequest, cause: "The field `session` in the request cannot be 0.",
                remedy: "Use the server's `session.number`. A server that never had a session runs no machines.")
        }
        let written = try await writes.write(.server(try References.server(request), ending(SessionNumber(session))), for: request)
        let read = try await reads.look(.stale, seenBy: written.visibility, about: request.subject, Self.outlook(of: request))
        return Reply(read.document.document, read)
    }

    private static func outlook(of request: APIRequest) -> View<ServerOutlook> {
        let name = request.parameter("name")
        return { state, context throws(APIRefusal) in
            ServerOutlook(server: try state.server(atPath: name), state: state, master: context.mastership.master, voters: context.voters)
        }
    }

    func removeServer(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.write(.server(try References.server(request), .remove), for: request) { _, _ throws(APIRefusal) in DoneDocument() }
    }
}
