import PoolModel
import PoolStateMachine

/// Checks the tasks that balance the load, and the plans behind them.
enum BalanceChecks {
    /// - Parameter state: the state after the command.
    /// - Returns: a sentence if a check fails.
    static func violation(after entry: PoolEntry, _ state: PoolState) -> String? {
        guard case .maintain(let command) = entry.command else { return nil }
        for job in state.maintenanceJobs where job.kind == .balance {
            if job.running.count > 1 { return "Task \(job.task) balances the pool with several migrations at once." }
            for part in job.running where part.task.number == state.appliedIndex.number && state.machines[part.machine]?.isLocked == true {
                return "Task \(job.task) has moved virtual machine \(part.machine), which is locked."
            }
        }
        guard case .balance = command, let move = state.balancePlan(measured: [:], at: state.poolTime).moves.first else { return nil }
        let migration = PoolEntry(
            command: .migrateMachine(move.machine, MigrationRequest(target: move.target)), principal: .root(move.target),
            proposedAt: state.poolTime)
        guard state.refusal(of: migration)?.type == .noServerFits else { return nil }
        return "A balance plans to move virtual machine \(move.machine) to server \(move.target), which cannot take it."
    }
}
