import PoolModel
import PoolStateMachine

/// The promises of evacuations, shutdowns and rolling reboots.
struct MaintenanceChecks {
    private var ordered: Set<ServerID> = []
    /// The orders to reboot that each server has got and has not carried out.
    private var unused: [ServerID: Int] = [:]

    /// Looks at the state after a committed command.
    ///
    /// - Returns: a sentence about a broken promise.
    mutating func follow(_ state: PoolState) -> String? {
        let down = state.servers.values.filter(\.maintenance.isGoingDown).sorted { $0.id < $1.id }
        let now = Set(down.filter(\.maintenance.isRebootOrdered).map(\.id))
        for server in now.subtracting(ordered) { unused[server, default: 0] += 1 }
        ordered = now
        if now.count > 1 { return "Several servers have the order to reboot." }
        for server in down {
            if !state.machines(comingTo: server.id).isEmpty { return "A machine migrates to server \(server.id), which is going down." }
            if now.contains(server.id), !state.machines(on: server.id).isEmpty {
                return "Server \(server.id) must reboot, but is not empty."
            }
        }
        for job in state.maintenanceJobs {
            if state.tasks[job.task]?.state != .running { return "The job of task \(job.task) has outlived its task." }
            if job.stage != .stopping, job.running.count > job.atOnce { return "Task \(job.task) has too many migrations at once." }
        }
        return nil
    }

    /// - Returns: a sentence if the server reboots more often than it was ordered to.
    mutating func carriedOut(by server: ServerID) -> String? {
        unused[server, default: 0] -= 1
        return unused[server, default: 0] < 0 ? "Server \(server) reboots without an order." : nil
    }
}
