import APIDocuments
import AgentCore
import AgentPorts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The choice between a repository's storage and its copies.
struct OldCopyHandlers: Handlers {
    static let routes = [
        Route(API.acceptStorage, acceptStorage)
    ]

    let api: PoolAPI

    /// The copy is gone from the state a moment after the write, so the answer comes from the state before it.
    func acceptStorage(_ request: APIRequest, _ wanted: AcceptStorageRequest) async throws(APIRefusal) -> Reply<AcceptedStorageDocument> {
        let name: String = request.parameter("name")
        let server: MemberReference? = try wanted.server.map { (name) throws(APIRefusal) in try References.server(named: name) }
        let before: Reading<AcceptedStorageDocument> = try await reads.look(request, .linearizable) { [api] state, _ throws(APIRefusal) in
            let repository: Repository = try state.repository(atPath: name)
            let holder: Server? = state.servers(withOldCopyOf: repository).first { holder in
                wanted.server.map { $0 == holder.name.text } ?? (holder.isSessionOpen && holder.isReachable)
            }
            var copy: OldCopyDocument? = holder.flatMap { OldCopyDocument(of: repository, on: $0) }
            copy?.isAccepted = true
            return AcceptedStorageDocument(
                repository: repository.name.text, copy: copy,
                ageSeconds: holder?.oldCopy(of: repository.place.identity)?.age(at: api.clock.now().wall),
                machines: RepositoryDocument(repository, state).strayMachines ?? [])
        }
        let written: Written = try await writes.write(.repository(try References.repository(named: name), .accept(server)), for: request)
        let after: Reading<AcceptedStorageDocument> = try await writes.lookAfter(written) { _, _ throws(APIRefusal) in before.document }
        return Reply(after.document, after)
    }
}
