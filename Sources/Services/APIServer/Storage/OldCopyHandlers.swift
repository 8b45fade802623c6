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
        if let copy = before.document.copy { try await awaitMark(in: copy, of: name, request) }
        let after: Reading<AcceptedStorageDocument> = try await writes.lookAfter(written) { _, _ throws(APIRefusal) in before.document }
        return Reply(after.document, after)
    }

    /// No machine can start on a copy before its server has marked it.
    private func awaitMark(in accepted: OldCopyDocument, of name: String, _ request: APIRequest) async throws(APIRefusal) {
        await reads.wait(request, atMost: api.settleTimeout) { (state: PoolView) throws(APIRefusal) -> Bool in
            try Self.copies(of: name, state).contains { $0.server == accepted.server && $0.isAccepted }
        }
        let left: Reading<[OldCopyDocument]> = try await reads.look(request, .stale) { state, _ throws(APIRefusal) in
            try Self.copies(of: name, state)
        }
        guard !left.document.contains(where: { $0.server == accepted.server }) else {
            throw APIRefusal(
                .conflict,
                cause: "Server \(accepted.server) has not written its mark into the copy of repository \(APIRefusal.shown(name)).",
                remedy: """
                    Check that the copy is writable, that a `.ovm-marks` there is a regular file, and that no machine runs on other \
                    storage of the repository. Then accept the copy again.
                    """)
        }
        // The other servers with this copy find the mark within seconds. Starts before that would all go to one server.
        await reads.wait(request, atMost: api.reportTimeout) { (state: PoolView) throws(APIRefusal) -> Bool in
            try Self.copies(of: name, state).contains { $0.writtenAt == accepted.writtenAt }
        }
    }

    private static func copies(of name: String, _ state: PoolView) throws(APIRefusal) -> [OldCopyDocument] {
        let repository: Repository = try state.repository(atPath: name)
        return state.servers(withOldCopyOf: repository).compactMap { OldCopyDocument(of: repository, on: $0) }
    }
}
