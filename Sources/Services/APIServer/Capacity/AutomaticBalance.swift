import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine

/// Lets the master apply the plan of the balance by itself, if an administrator has switched that on. `BalanceTimer` decides when.
struct AutomaticBalance {
    private let api: PoolAPI
    private var timer = BalanceTimer()

    init(_ api: PoolAPI) { self.api = api }

    /// Looks at the pool until the task is cancelled.
    static func run(_ api: PoolAPI) async {
        var balance = AutomaticBalance(api)
        while true {
            do { try await Task.sleep(for: .seconds(15)) } catch { return }
            await balance.look()
        }
    }

    mutating func look() async {
        guard case .value(let state, let context) = await api.pool.read(.stale, seenBy: .everything, { state, _ in state }) else { return }
        var plan: BalancePlan?
        if context.mastership.isMaster, state.settings.capacity.isBalanceAutomatic, state.reasonAgainstBalance == nil,
            let balance = await api.capacity.balance(in: state, on: context.answeredBy, mayBeOlder: false), balance.missing.isEmpty
        {
            plan = balance.plan
        }
        guard timer.isDue(plan, state.settings.capacity, lastMigration: state.lastMigration, at: api.clock.now().monotonic), let plan else {
            return
        }
        // After a refusal or an unknown outcome, the next quiet time ends with a new plan.
        _ = await api.pool.write(plan.command, principal: .master(context.answeredBy), reason: "", idempotency: nil, expected: nil)
    }
}
