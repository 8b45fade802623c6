import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

struct RehearsalHandlers: Handlers {
    static let routes = [Route(RehearsalAPI.rehearse, rehearse)]

    let api: PoolAPI

    func rehearse(_ request: APIRequest, _ wanted: RehearsalRequest) async throws(APIRefusal) -> Reply<RehearsalDocument> {
        try Self.check(wanted)
        let read = try await reads.look(request, try RequestValues.consistency(of: request)) { state, _ throws(APIRefusal) in
            guard state.isComplete else {
                throw APIRefusal(
                    .forbidden, cause: "A rehearsal shows all virtual machines, and your account does not see the whole pool.",
                    remedy: "Ask an administrator for the rehearsal.")
            }
            _ = try state.servers(named: (wanted.powerOff ?? []) + (wanted.isolate ?? []))
        }
        do throws(RehearsalFailure) {
            guard let player = api.rehearsals else { throw .failed("This agent has no simulator.") }
            return Reply(try await api.pool.play(wanted, with: player), read)
        } catch {
            throw Self.refusal(of: error)
        }
    }

    private static func check(_ wanted: RehearsalRequest) throws(APIRefusal) {
        for (field, names) in [("powerOff", wanted.powerOff), ("isolate", wanted.isolate)] {
            try RequestValues.check(names?.count ?? 0, "The field `\(field)` can list", 0...PoolLimits.servers, "servers")
        }
        if let seconds = wanted.cutNetworkSeconds {
            return try RequestValues.check(seconds, "A cut of the network can last", 1...RehearsalAPI.longestCut, "seconds")
        }
        guard wanted.powerOff?.isEmpty == false, wanted.isolate?.isEmpty != false, wanted.keepsStorage != true else {
            throw APIRefusal(
                .badRequest, cause: "The rehearsal has no fault, or it has options for a cut of the network without such a cut.",
                remedy: "Send `cutNetworkSeconds`, or send only `powerOff`.")
        }
    }

    private static func refusal(of failure: RehearsalFailure) -> APIRefusal {
        switch failure {
        case .busy: .tooMany("This server plays one rehearsal at a time, and is busy now.", wait: .seconds(APILimits.retryAfterSeconds))
        case .tooSlow:
            APIRefusal(
                .internalError, cause: "The rehearsal has not ended within \(RehearsalAPI.timeLimit.components.seconds) s.",
                remedy: "Rehearse a shorter cut, or try again when the server has less to do.")
        case .failed(let cause): APIRefusal(.internalError, cause: cause, remedy: "The pool is not affected. Report this as a bug in ovm.")
        }
    }
}
