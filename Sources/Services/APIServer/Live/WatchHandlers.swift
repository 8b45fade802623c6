import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// The stream of changed documents for web pages.
struct WatchHandlers: Handlers {
    static let routes = [
        Route(API.watchPool, watchPool)
    ]

    let api: PoolAPI

    /// Streams the documents of the lists as they change. It works without a master, because pages must show the last known state then.
    func watchPool(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        let since = try RequestValues.since(request) ?? .zero
        let reader = try await callers.reader(of: request)
        let read = try await reads.look(request, .stale) { state, _ throws(APIRefusal) in
            guard since > .zero else { return }
            guard since <= state.appliedIndex else { throw PoolReads.beyondLog(since, state.appliedIndex) }
            // With other rights, the client would keep objects that it no longer sees, and miss others.
            if case .operator(_, let account, _, _) = reader.caller, let changed = state.accounts[account]?.changedAt, changed > since {
                throw Self.unwatchable(since)
            }
        }
        if since > .zero, await api.pool.catchUp(from: since) == .nothing { throw Self.unwatchable(since) }
        let headers =
            [APIReply.Header("Content-Type", "text/event-stream"), APIReply.Header("Cache-Control", "no-store")]
            + APIReply.headers(of: read.meta) + APIReply.headers(ofAge: read.age, .stale)
        // A stream has only a body, so a HEAD request needs no seat.
        guard request.method == "GET" else { return APIReply(status: 200, headers: headers, content: .bytes([])) }
        let permit = try await callers.keepPermit(among: api.watchLimit, for: reader.caller, "open connections for live updates")
        let feed = LiveFeed(service: api, request: request, visibility: reader.visibility, since: since, permit: permit)
        return APIReply(
            status: 200, headers: headers,
            content: .stream { sink in
                try await feed.run(into: &sink)
            })
    }

    static func unwatchable(_ index: LogIndex) -> APIRefusal {
        APIRefusal(
            .gone, cause: "This server cannot list all changes since index \(index).",
            remedy:
                """
                Read the current state again, for example the machines. Then start a new watch with `since` set to the index in that \
                response. If you read the state with several requests, use the lowest index in their responses.
                """
        )
    }
}
