import PoolModel

/// The maintenance jobs that have not ended: at most one for each server, and one of each kind without a server.
struct JobTable: Sendable {
    /// Sorted by task.
    private(set) var all: [MaintenanceJob] = []

    init() {}

    init(restoring parts: PoolStateParts) { all = parts.maintenanceJobs }

    subscript(task: TaskID) -> MaintenanceJob? { all.first { $0.task == task } }

    /// Adds a job and its task.
    mutating func begin(_ job: MaintenanceJob, about subject: TaskSubject, named name: String, _ context: inout ApplyContext) {
        all.append(job)
        context.add(
            PoolTask(
                id: job.task, kind: job.kind, subject: subject, subjectName: name, principal: context.principal, startedAt: context.time,
                state: .running, cause: .empty, changedAt: context.index))
    }

    mutating func store(_ job: MaintenanceJob, cause: Message, _ context: inout ApplyContext) {
        guard let position = all.firstIndex(where: { $0.task == job.task }) else { return }
        all[position] = job
        context.setTask(job.task, .running, cause: cause.bounded)
    }

    /// Removes a job, and ends its task.
    mutating func end(_ task: TaskID, _ state: PoolTaskState, cause: Message, _ context: inout ApplyContext) {
        all.removeAll { $0.task == task }
        context.note(.task, task.description, .maintenanceTaskEnded, cause)
        context.endTask(task, state, cause: cause.bounded)
    }
}
