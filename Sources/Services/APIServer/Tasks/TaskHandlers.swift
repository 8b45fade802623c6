import AgentCore
import AgentPorts
import APIDocuments
import MachineLifecycle
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The tasks.
struct TaskHandlers: Handlers {
    static let routes = [
        Route(API.listTasks, listTasks),
        Route(API.showTask, showTask),
        Route(API.cancelTask, cancelTask),
    ]

    let api: PoolAPI

    func listTasks(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<TaskDocument>> {
        let page = try ListPage<UInt64>(request)
        let consistency = try RequestValues.consistency(of: request)
        let read = try await reads.look(request, consistency) { state, _ throws(APIRefusal) in state }
        let earlier = try await reads.earlierState(for: request, before: read.document)
        let state = earlier ?? read.document
        let (tasks, next) = page.cut(state.tasks) { $0.id.number }
        var list = Page(tasks.map { TaskDocument($0, state) }, next: next.map { String($0) })
        if earlier == nil { await addProgress(to: &list.elements) }
        return Reply(list, read, consistency)
    }

    func showTask(_ request: APIRequest) async throws(APIRefusal) -> Reply<TaskDocument> {
        let consistency = try RequestValues.consistency(of: request)
        if try RequestValues.isSet("wait", request) {
            await reads.wait(request, atMost: APILimits.taskWait) { (state: PoolView) throws(APIRefusal) -> Bool in
                try state.task(atPath: request.parameter("id")).endedAt == nil
            }
        }
        let read = try await reads.look(request, consistency) { state, _ throws(APIRefusal) in
            [TaskDocument(try state.task(atPath: request.parameter("id")), state)]
        }
        var tasks = read.document
        await addProgress(to: &tasks)
        return Reply(tasks[0], read, consistency)
    }

    /// Adds the progress of running tasks, as the master knows it. If all tasks have ended, the master is not asked.
    private func addProgress(to tasks: inout [TaskDocument]) async {
        guard tasks.contains(where: { !$0.hasEnded }) else { return }
        let known = await progressDocuments()
        for position in tasks.indices where !tasks[position].hasEnded {
            // The last report of a server that went silent says nothing about the present.
            guard tasks[position].progress == nil else { continue }
            tasks[position].progress = known[tasks[position].id]
        }
    }

    /// The progress of all running tasks, by number, as the master knows it.
    func progressDocuments() async -> [UInt64: TaskProgressDocument] {
        let known = await api.pool.taskProgress()
        let time = clock.now().wall
        return Dictionary(known.map { ($0.task.number, TaskProgressDocument($0, at: time)) }) { first, _ in first }
    }

    func cancelTask(_ request: APIRequest) async throws(APIRefusal) -> Reply<TaskDocument> {
        let id = request.parameter("id")
        guard let number = UInt64(id) else { throw .notFound("task", id, list: .tasks) }
        return try await writes.write(.cancelTask(TaskID(number)), for: request) { state, _ throws(APIRefusal) in
            TaskDocument(try state.task(atPath: id), state)
        }
    }
}

extension PoolView {
    /// Finds the task that a path names.
    func task(atPath text: String) throws(APIRefusal) -> PoolTask {
        guard let number = UInt64(text), let task = self.task(TaskID(number)) else {
            throw .notFound("task", text, list: .tasks)
        }
        return task
    }
}

extension TaskProgressDocument {
    fileprivate init(_ progress: TaskProgress, at time: PoolTime) {
        self.init(
            phase: progress.phase.rawValue, permille: progress.permille,
            asOf: APITime(milliseconds: time.milliseconds - max(0, progress.age.wholeNanoseconds) / 1_000_000))
    }
}

extension TaskDocument {
    init(_ task: PoolTask, _ state: PoolView) {
        let shown = task.cause.shown
        self.init(
            id: task.id.number, kind: task.kind.rawValue, target: task.subjectName, principal: state.shown(principal: task.principal),
            status: task.state.rawValue, cause: shown.sentence, startedAt: APITime(task.startedAt),
            endedAt: task.endedAt.map { APITime($0) })
        code = task.cause.isEmpty ? nil : task.cause.code
        arguments = task.cause.argumentsDocument
        remedy = shown.remedy
        if case .number(let milliseconds)? = task.cause["pauseMilliseconds"] { pauseMilliseconds = milliseconds }
        if let job = state.maintenanceJob(task.id) { progress = TaskProgressDocument(job, state) }
        guard task.state == .running, let machine = task.machine.flatMap({ state.machine($0) }), let placement = machine.placement,
            placement.order?.task == task.id
        else { return }
        if !state.directory[placement.server].isHeard {
            progress = TaskProgressDocument(phase: TaskPhase.serverSilent.rawValue, permille: nil, asOf: APITime(state.poolTime))
        } else if !placement.isStarted, !state.awaitedRepositories(of: machine).isEmpty {
            progress = TaskProgressDocument(phase: TaskPhase.storageSilent.rawValue, permille: nil, asOf: APITime(state.poolTime))
        }
    }
}
