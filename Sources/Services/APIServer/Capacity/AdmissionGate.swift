import AgentCore
import AgentPorts
import APIDocuments
import Balancing
import PoolModel
import PoolRequests
import PoolStateMachine
import Synchronization

/// Checks whether a request would take away the room for one failure, before the request reaches the log.
///
/// This is no rule of the state machine. Two starts at once may both pass, and the pool's own restarts never come here.
final class AdmissionGate: Sendable {
    private let pool: PoolAccess
    /// Each account has its own, so that no account can use up the checks of another one.
    private let budgets = Mutex<[Caller.Payer: WorkBudget]>([:])

    init(_ pool: PoolAccess) { self.pool = pool }

    /// - Returns: the warning for a request that takes the room away. There is none while the account's budget is used up.
    /// - Throws: the refusal of such a request, if the pool's settings ask for that.
    func check(_ entry: PoolEntry, by caller: Caller, seenBy visibility: Visibility) async throws(APIRefusal) -> Message? {
        guard entry.command.needsAdmission, case .value(let local, _) = await pool.read(.stale, seenBy: visibility, { state, _ in state }),
            local.restartsAfterFailures, !local.keepsNeeds(entry.command)
        else { return nil }
        let wait = budgets.withLock { $0[caller.payer]?.wait() ?? .zero }
        guard local.settings.capacity.admission == .refuse else {
            guard wait <= .zero, let found = cause(of: entry, in: local, caller) else { return nil }
            return Message.capacityWasTaken(cause: found, device: found.includes(.cannotGiveDevice))
        }
        try await waitForBudget(of: caller)
        switch await pool.read(.linearizable, seenBy: visibility, { state, _ in state }) {
        case .refused(let cause, let context): throw .notTaken(cause, context)
        case .value(let state, _):
            guard let cause = cause(of: entry, in: state, caller) else { return nil }
            throw APIRefusal(.conflict, .capacityWouldBeTaken(cause: cause, device: cause.includes(.cannotGiveDevice)))
        }
    }

    private func waitForBudget(of caller: Caller) async throws(APIRefusal) {
        let deadline = ContinuousClock.now + .seconds(5)
        while case let wait = budgets.withLock({ $0[caller.payer]?.wait() ?? .zero }), wait > .zero {
            let busy = APIRefusal.tooMany("Your requests need too many checks of the room for one failure.", wait: wait)
            guard .now + wait < deadline else { throw busy }
            do { try await Task.sleep(for: wait) } catch { throw busy }
        }
    }

    private func cause(of entry: PoolEntry, in state: PoolView, _ caller: Caller) -> Message? {
        let began = ContinuousClock.now
        defer {
            budgets.withLock { budgets in
                // The budgets of deleted accounts must not pile up.
                if budgets.count >= APILimits.payers { budgets = [:] }
                budgets[caller.payer, default: WorkBudget()].note(.now - began)
            }
        }
        return state.roomLost(by: entry)?.cause
    }
}
