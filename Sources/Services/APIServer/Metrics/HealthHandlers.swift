import PoolMessages
import AgentCore
import AgentPorts
import APIDocuments
import PoolRequests
import PoolStateMachine

/// The checks for load balancers and supervisors.
struct HealthHandlers: Handlers {
    static let routes = [
        Route(API.health, health),
        Route(API.readiness, readiness),
    ]

    let api: PoolAPI

    /// Shows that the process responds. Nothing else is checked.
    func health(_: APIRequest) async throws(APIRefusal) -> APIReply { .text("ok\n") }

    /// Checks whether this server can serve clients. Its agent must run and know a master. It must also have applied a state that a
    /// majority has just confirmed.
    ///
    /// The master is asked only if the last answer is too old, so frequent checks cost it little. The time limit is short, because a load
    /// balancer sends no requests to any server while it waits.
    func readiness(_: APIRequest) async throws(APIRefusal) -> APIReply {
        let present = await api.pool.read(.stale, seenBy: .nothing) { state, _ in state.pool != nil }
        guard case .value(let isFounded, let context) = present else { throw Self.notReady("its agent has stopped handling requests") }
        // This check comes first. A load balancer must choose another server while this agent still answers.
        guard !context.isStopping else { throw Self.notReady("its agent is stopping") }
        guard isFounded else { throw Self.notReady("it has not received the pool's state yet") }
        guard context.mastership.master != nil else { throw Self.notReady("it has no contact with a Server Pool Master") }
        if let age = context.age, age <= APILimits.readyAge { return .text("ready\n") }
        if let cause = await causeOfStaleness() { throw Self.notReady(cause) }
        return .text("ready\n")
    }

    /// Returns the reason why this server is not up to date; nil if it is.
    private func causeOfStaleness() async -> String? {
        let (pool, timeout) = (api.pool, api.readyTimeout)
        return await withTaskGroup(of: String?.self) { group in
            group.addTask {
                switch await pool.read(.linearizable, seenBy: .nothing, { _, _ in true }) {
                case .value: nil
                case .refused(let cause, _): cause.words
                }
            }
            group.addTask {
                do {
                    try await Task.sleep(for: timeout)
                } catch {
                    return nil
                }
                return "it could not catch up with the Server Pool Master within \(SentenceText.span(timeout))"
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }

    /// - Parameter cause: becomes the sentence after "This server is not ready."
    static func notReady(_ cause: String) -> APIRefusal {
        var refusal = APIRefusal(
            .noMaster, cause: "This server is not ready. \(SentenceText.of(cause))",
            remedy: "Use another server. If all servers report this, check the agents: `systemctl status ovm-agent`.")
        refusal.retryAfterSeconds = APILimits.retryAfterSeconds
        return refusal
    }
}
