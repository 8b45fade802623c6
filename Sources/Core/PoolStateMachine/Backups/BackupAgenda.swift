package import PoolModel

/// Finds the commands about backups that the master has to propose. It looks at all machines, so it never runs on the event loop.
///
/// It stores nothing. A new master finds the same commands, and a repeated command changes nothing.
package struct BackupAgenda {
    /// A target that is never idle gets its retention after this time.
    private static let longestExpiryPause = Duration.seconds(24 * 3_600)

    private let state: PoolState
    private let time: PoolTime

    /// - Parameter time: the master's clock.
    package init(_ state: PoolState, at time: PoolTime) { (self.state, self.time) = (state, time) }

    /// The runs of plans that are due.
    ///
    /// - Parameter offsets: the minutes by which each time zone is ahead of UTC now. A plan whose zone is missing does not run.
    package func runs(offsets: [String: Int]) -> [BackupCommand] {
        state.backups.plansInOrder.compactMap { plan in
            guard let offset = offsets[plan.definition.schedule.timeZone] else { return nil }
            let minute = time.milliseconds / 60_000 + Int64(offset)
            return BackupRun.slots.contains(minute) && plan.newSlot(at: minute) != nil ? .runPlan(plan.name, minute: minute) : nil
        }
    }

    /// The jobs that can begin now. The machine with the oldest backup comes first, so a run that never ends starves none.
    package func jobs() -> [BackupCommand] {
        let (table, review) = (state.backups, BackupReview(state))
        var running = table.jobs.filter { $0.server != nil }
        let backups = table.jobs.filter { $0.work.machine != nil || $0.work.run != nil }
        var begun: [(work: BackupWork, target: BackupName)] = []
        for result in table.allResults.filter({ !$0.due.isEmpty }).sorted(by: { $0.since < $1.since }) {
            guard let due = result.due.first(where: { $0.failures == 0 || hasPassed(BackupLimits.retryPause, since: result.failedAt) }),
                running.count(where: { $0.target == result.target }) < BackupLimits.jobsOfTarget,
                !backups.contains(where: { $0.work.machine == result.machine && $0.target == result.target })
            else { continue }
            let freezes = table.plans[due.run.plan]?.definition.freezes ?? false
            let work: BackupWork = result.machine.map { .backUp($0, run: due.run, freezes: freezes) } ?? .savePool(due.run)
            var job = BackupJob(id: TaskID(0), target: result.target, work: work)
            switch review.opening(for: work, at: result.target, beside: running) {
            case .waits: continue
            case .impossible: guard begun.count < BackupLimits.jobsOfTarget else { continue }
            case .on(let server):
                job.server = server.id
                running.append(job)
            }
            begun.append((work, result.target))
        }
        for target in table.targetsInOrder where !table.jobs.contains(where: { $0.target == target.name && $0.work.isExclusive }) {
            guard target.writeObstacle == nil else { continue }
            let isIdle = !running.contains { $0.target == target.name && !$0.isAbandoned }
            // At a damaged target, the old backups may be the only ones that can be restored.
            if target.isExpiryDue, target.checkFailure.isEmpty, !target.isCheckDue, target.mayExpire,
                isIdle || target.expiredAt > .zero && hasPassed(Self.longestExpiryPause, since: target.expiredAt)
            {
                // The retention keeps the newest verified backup, so it deletes more after the reading.
                let isBeingRead: Bool = table.jobs.contains { $0.target == target.name && $0.work == .verify }
                if !isBeingRead { begun.append((target.isReadingDue ? .verify : .expire, target.name)) }
            } else if target.isCheckDue || hasPassed(target.checkInterval, since: target.checkedAt) {
                begun.append((.check(readsAll: false), target.name))
            }
        }
        // Only an entry moves the pool's time. A repeated command changes nothing else.
        for job in table.jobs where !job.isAbandoned && job.stop != .cancelled && table.targets[job.target]?.writeObstacle == nil {
            if let since = job.silentSince, since + BackupLimits.silence <= time { begun.append((job.work, job.target)) }
        }
        return begun.map { .begin($0.work, target: $0.target) }
    }

    private func hasPassed(_ span: Duration, since start: PoolTime) -> Bool { time.isFar(from: start, by: span) }
}

extension PoolTime {
    /// Whether two times differ by at least `span`. A time far in the future came from a wrong clock, and must not stop backups or alerts.
    func isFar(from other: PoolTime, by span: Duration) -> Bool { other + span <= self || self + span <= other }
}
