import MachineLifecycle
import PoolModel

/// The messages of a maintenance job's task.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct JobReport {
    private let job: MaintenanceJob
    private let state: PoolState

    init(_ job: MaintenanceJob, _ state: PoolState) {
        self.job = job
        self.state = state
    }

    private var server: String? { job.server.map { state.directory[$0].name } }

    private var serversToUpdate: [String] { (job.update?.remaining ?? []).map { state.directory[$0].name } }

    /// The work that is under way.
    var progress: Message {
        let moving = JobReview(state).names(job.running.map(\.machine))
        let stage: Message =
            switch job.stage {
            case .choosing: .choosingNextServer
            case .checking: .checkingUpdates(servers: serversToUpdate)
            case .installing where job.server == nil: .choosingNextServer
            case .installing: .installingUpdates(server: server)
            case .leaving: .machinesAreLeaving(server: server, moved: job.moved, vms: moving)
            case .stopping: .machinesAreStopping(server: server, vms: moving)
            case .emptied, .rebooting: .serverIsRebooting(server: server)
            case .moving: .machinesAreMoving(server: server, moved: job.moved, vms: moving)
            }
        guard let reboot = job.reboot else { return stage }
        let done = (job.update?.done ?? reboot.done).count
        let remaining = (job.update?.remaining ?? reboot.remaining).count
        guard remaining > 0 else { return stage }
        return .rebootProgress(number: done + 1, count: done + remaining, stage: stage)
    }

    /// The end of a job that has nothing left to do.
    var result: (state: PoolTaskState, cause: Message) {
        let left = job.server.map(state.machines(on:)) ?? []
        switch job.stage {
        case .stopping:
            return (.done, .shutdownPrepared(server: server, moved: job.moved, stopped: job.toStop.count, left: left.count))
        case .leaving where left.isEmpty: return (.done, .serverWasEvacuated(server: server, moved: job.moved))
        case .leaving:
            return (.failed, .machinesCannotLeave(server: server, vms: JobReview(state).names(left), count: left.count, cause: job.failure))
        default:
            guard !job.failed.isEmpty else { return (.done, .machinesWereMoved(server: server, moved: job.moved)) }
            let names = JobReview(state).names(job.failed)
            return (.failed, .machinesWereNotMoved(server: server, vms: names, count: job.failed.count, cause: job.failure))
        }
    }

    /// The cause of a failure or a cancellation, with the state in which the job leaves its server.
    func interruption(by cause: Message) -> Message {
        let present = job.server.flatMap { state.servers[$0] }
        guard let reboot = job.reboot else { return cause }
        if let update = job.update {
            let isInstalling = job.server.flatMap { state.updateOrder(for: $0) } != nil
            return .updateStopped(done: update.done.count, servers: serversToUpdate, server: isInstalling ? server : nil, cause: cause)
        }
        return .rebootStopped(
            done: reboot.done.count, servers: reboot.remaining.map { state.directory[$0].name },
            server: present?.isInMaintenance == true ? server : nil, rebooting: present?.maintenance.isRebootOrdered, cause: cause)
    }
}
