import AgentCore
import AgentPorts
import APIDocuments
import Diagnostics
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The load of the last minute, and the bottleneck of a virtual machine.
struct DiagnosisHandlers: Handlers {
    static let routes = [
        Route(DiagnosisAPI.showRecentUsage, showRecentUsage),
        Route(DiagnosisAPI.diagnoseMachine, diagnoseMachine),
    ]

    let api: PoolAPI

    func showRecentUsage(_ request: APIRequest) async throws(APIRefusal) -> Reply<RecentUsageDocument> {
        let isLocal: Bool = try RequestValues.isSet("local", request)
        let read = try await reads.look(request, .stale) { state, context throws(APIRefusal) in (state, context.answeredBy) }
        let (state, here) = read.document
        let whole: PoolView = try await wholePool()
        if isLocal { return Reply(await api.recentUsage.own(on: here, in: whole).seen(in: state), read) }
        return try await UsageHandlers(api: api).counting(request) { () async throws(APIRefusal) -> Reply<RecentUsageDocument> in
            Reply(await api.recentUsage.all(on: here, in: whole).seen(in: state), read)
        }
    }

    func diagnoseMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<DiagnosisDocument> {
        let name: String = request.parameter("name")
        let read = try await reads.look(request, .stale) { state, context throws(APIRefusal) in
            (state, try state.machine(atPath: name), context.answeredBy)
        }
        let (state, machine, here) = read.document
        let whole: PoolView = try await wholePool()
        return try await UsageHandlers(api: api).counting(request) { () async throws(APIRefusal) -> Reply<DiagnosisDocument> in
            Reply(await api.recentUsage.diagnosis(of: machine, seenIn: state, on: here, in: whole), read)
        }
    }

    /// The load of a repository includes the machines that the reader does not see.
    private func wholePool() async throws(APIRefusal) -> PoolView {
        try await reads.look(.stale, seenBy: .everything) { state, _ throws(APIRefusal) in state }.document
    }
}
