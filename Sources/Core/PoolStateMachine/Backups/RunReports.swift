import PoolModel

/// Sends one message for each run of a plan that wants it.
enum RunReports {
    static func follow(_ state: inout PoolState) {
        for (plan, tally) in state.backups.takeEndedRuns() { send(tally, of: plan, &state) }
    }

    static func send(_ tally: BackupTally, of plan: BackupName, _ state: inout PoolState) {
        let message = Message.backupRunEnded(plan: plan, count: tally.wanted, missing: tally.wanted - tally.good)
        state.context.note(.backupPlan, plan.text, .backupPlanRan, message)
        state.alerts.notify(message, at: state.context.time)
    }
}
