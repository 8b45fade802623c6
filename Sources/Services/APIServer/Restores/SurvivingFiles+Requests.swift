import PoolRequests
import PoolStateMachine
import Restores

extension SurvivingFiles {
    /// Reads all repositories for a restore. Each user can ask for that, so it needs a seat.
    static func find(in state: PoolView, for request: APIRequest, _ api: PoolAPI) async throws(APIRefusal) -> SurvivingFiles {
        let ticket = try await api.callers.keepPermit(
            among: api.restoreLimit, for: try await api.callers.caller(of: request), "requests that read a backup",
            remedy: "Wait until one of them has an answer, then try again.")
        _ = await api.restoreLimit.take(ticket)
        let survivors = await SurvivingFiles(in: state.repositories, api.volumes, state)
        await api.restoreLimit.leave(ticket)
        return survivors
    }
}
