import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

extension PoolAPI {
    func listServers(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let page = try ListPage(request) { ServerName($0) }
        return try await answerAside(request) { state, context throws(APIRefusal) in
            let (servers, next) = page.cut(state.activeServers) { $0.name }
            return ServerListDocument(
                servers: servers.map { ServerDocument($0, state, master: context.mastership.master, voters: context.voters) },
                next: next?.text)
        }
    }

    func showServer(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let consistency = try Self.consistency(of: request)
        let read = try await look(request, consistency, Self.outlook(of: request))
        return reply(read.document.document, read, consistency)
    }

    func changeMaintenance(_ request: APIRequest, isOn: Bool) async throws(APIRefusal) -> APIReply {
        let written = try await write(.server(try Self.server(request), .maintenance(isOn: isOn)), for: request)
        let read = try await look(.stale, seenBy: written.visibility, about: request.subject, Self.outlook(of: request))
        return reply(read.document.document, read)
    }

    func declareServerDead(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let declaration = try RequestDocumentReading.read(DeclareDeadRequest.self, from: body)
        guard declaration.session > 0 else {
            throw APIRefusal(
                .badRequest, cause: "The field `session` in the request cannot be 0.",
                remedy: "Send `GET /v1/servers/NAME`, and copy `session.number` from the answer.")
        }
        let written = try await write(
            .server(try Self.server(request), .declareDead(SessionNumber(declaration.session))), for: request, body: body)
        let read = try await look(.stale, seenBy: written.visibility, about: request.subject, Self.outlook(of: request))
        return reply(read.document.document, read)
    }

    private static func outlook(of request: APIRequest) -> View<ServerOutlook> {
        let name = request.parameter("name")
        return { state, context throws(APIRefusal) in
            ServerOutlook(server: try state.server(atPath: name), state: state, master: context.mastership.master, voters: context.voters)
        }
    }

    func removeServer(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await write(.server(try Self.server(request), .remove), for: request) { _, _ throws(APIRefusal) in DoneDocument() }
    }
}
