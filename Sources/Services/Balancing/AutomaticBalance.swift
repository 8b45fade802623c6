import AgentCore
package import AgentPorts
import PoolModel
package import PoolRequests
import PoolStateMachine

/// Lets the master apply the plan of the balance by itself, if an administrator has switched that on. `BalanceTimer` decides when.
package struct AutomaticBalance {
    private let pool: PoolAccess
    private let capacity: CapacityDesk
    private let clock: any ClockPort
    private var timer = BalanceTimer()

    package init(_ pool: PoolAccess, capacity: CapacityDesk, clock: any ClockPort) {
        self.pool = pool
        self.capacity = capacity
        self.clock = clock
    }

    /// Looks at the pool until the task is cancelled.
    package func run() async {
        var balance = self
        while true {
            do { try await Task.sleep(for: .seconds(15)) } catch { return }
            await balance.look()
        }
    }

    package mutating func look() async {
        guard case .value(let state, let context) = await pool.read(.stale, seenBy: .everything, { state, _ in state }) else { return }
        var plan: BalancePlan?
        if context.mastership.isMaster, state.settings.capacity.isBalanceAutomatic, state.reasonAgainstBalance == nil,
            let balance = await capacity.balance(in: state, on: context.answeredBy, mayBeOlder: false), balance.missing.isEmpty
        {
            plan = balance.plan
        }
        guard timer.isDue(plan, state.settings.capacity, lastMigration: state.lastMigration, at: clock.now().monotonic), let plan else {
            return
        }
        // After a refusal or an unknown outcome, the next quiet time ends with a new plan.
        _ = await pool.write(plan.command, principal: .master(context.answeredBy), reason: "", idempotency: nil, expected: nil)
    }
}
