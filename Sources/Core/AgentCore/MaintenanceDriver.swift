import PoolModel
import PoolStateMachine

/// The master's part of maintenance jobs: it proposes their steps, and ends those that wait too long.
///
/// The log has the jobs, but no times. A new master continues each job, and begins its waits again.
struct MaintenanceDriver: Sendable {
    /// The master's knowledge of Raft.
    struct Followers {
        let master: ServerID
        let voters: [ServerID]
        /// Whether a server has nearly the whole log.
        let isFollowing: (ServerID) -> Bool
    }

    /// The time since which a job has had its present step, without work of its own.
    private var idle: [TaskID: (step: Int, since: MonotonicInstant)] = [:]

    /// Servers that shut down together report that within this time. No migration should begin between them.
    private static let shutdownDelay = Duration.seconds(2)
    /// The time for the other voters to catch up.
    private static let majorityLimit = Duration.seconds(60)

    mutating func forget() { idle = [:] }

    /// The commands that are due.
    mutating func commands(_ state: PoolState, _ followers: Followers, at now: MonotonicInstant) -> [(TaskID, MaintenanceCommand)] {
        let former = idle
        idle = [:]
        return state.maintenanceJobs.compactMap { job in
            let next = Self.nextServer(of: job, master: followers.master)
            let action = Self.action(of: job, next: next, state, followers)
            guard action != .work else { return nil }
            let since = former[job.task].flatMap { $0.step == job.step ? $0.since : nil } ?? now
            idle[job.task] = (job.step, since)
            if case .wait(let cause, let limit) = action {
                guard now - since >= limit else { return nil }
                return (job.task, .giveUp(job.task, step: job.step, cause: .waitedInVain(seconds: limit.components.seconds, cause: cause)))
            }
            if job.kind == .shutDownServer, job.step == 0, now - since < Self.shutdownDelay { return nil }
            return (job.task, .advance(job.task, step: job.step, next: next))
        }
    }

    /// The server whose turn can begin. The master comes last. Nil during a turn.
    private static func nextServer(of job: MaintenanceJob, master: ServerID) -> ServerID? {
        guard job.server == nil, let reboot = job.reboot else { return nil }
        let remaining = job.update?.remaining ?? reboot.remaining
        return remaining.first { $0 != master } ?? remaining.first
    }

    /// Adds the conditions that the log does not show.
    private static func action(of job: MaintenanceJob, next: ServerID?, _ state: PoolState, _ followers: Followers) -> JobAction {
        let action = state.nextAction(of: job)
        guard action == .endStage, job.stage.needsMaster, let server = next ?? job.server, let reboot = job.reboot else { return action }
        if job.stage == .installing {
            let name = state.servers[server]?.name
            guard job.server == nil else {
                if followers.isFollowing(server) { return action }
                return .wait(.logBehindAfterUpdate(server: name), limit: .seconds(reboot.timeoutSeconds))
            }
            // One or two voters can never do without one of them. Such a pool waits for the restart of the agent.
            let obstacle = state.majorityObstacle(without: server, voters: followers.voters, isFollowing: followers.isFollowing)
            guard followers.voters.count > 2, obstacle != nil else { return action }
            return .wait(.updateLosesMajority(server: name), limit: majorityLimit)
        }
        if job.stage == .choosing, let wait = state.waitForCopies(on: server) { return wait }
        guard job.stage == .rebooting else {
            let obstacle = state.majorityObstacle(without: server, voters: followers.voters, isFollowing: followers.isFollowing)
            return obstacle.map { .wait($0, limit: majorityLimit) } ?? action
        }
        if followers.isFollowing(server) { return action }
        return .wait(.logNotCaughtUp(server: state.servers[server]?.name), limit: .seconds(reboot.timeoutSeconds))
    }
}
