import AgentCore
import AgentPorts
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The operations on a virtual machine, and its lock.
struct MachineActionHandlers: Handlers {
    static let routes = [
        Route(API.startMachine, startMachine),
        Route(API.stopMachine, stopMachine),
        Route(API.rebootMachine, rebootMachine),
        Route(API.pauseMachine, pauseMachine),
        Route(API.unpauseMachine, unpauseMachine),
        Route(API.suspendMachine, suspendMachine),
        Route(API.resumeMachine, resumeMachine),
        Route(API.resetMachineStatus, resetMachineStatus),
        Route(API.lockMachine, lockMachine),
        Route(API.unlockMachine, unlockMachine),
    ]

    let api: PoolAPI

    func startMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await beginTask(.start, request)
    }

    func stopMachine(_ request: APIRequest, _ wanted: StopMachineRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await end(request, wanted) { .stop($0) }
    }

    func rebootMachine(_ request: APIRequest, _ wanted: StopMachineRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await end(request, wanted) { .reboot($0) }
    }

    private func end(
        _ request: APIRequest, _ wanted: StopMachineRequest, _ operation: (ShutdownMode) -> MachineRequest
    ) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        if let seconds = wanted.timeoutSeconds { try RequestValues.check(seconds, "timeout in seconds", 1...86_400) }
        let timeout = wanted.timeoutSeconds.map { Duration.seconds($0) }
        return try await beginTask(operation(ShutdownMode(force: wanted.force ?? false, timeout: timeout)), request)
    }

    func pauseMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await beginTask(.pause, request)
    }

    func unpauseMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await beginTask(.unpause, request)
    }

    func suspendMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await beginTask(.suspend, request)
    }

    func resumeMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await beginTask(.resume, request)
    }

    func resetMachineStatus(_ request: APIRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await writes.write(.machine(try References.machine(request), .resetStatus), for: request) { state, _ throws(APIRefusal) in
            api.review.completeDocument(of: try state.machine(atPath: request.parameter("name")), state, usable: request.usable)
        }
    }

    func lockMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<MachineDocument> { try await changeLock(request, isOn: true) }

    func unlockMachine(_ request: APIRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await changeLock(request, isOn: false)
    }

    private func changeLock(_ request: APIRequest, isOn: Bool) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await writes.write(.machine(try References.machine(request), .lock(isOn: isOn)), for: request) { state, _ throws(APIRefusal) in
            api.review.completeDocument(of: try state.machine(atPath: request.parameter("name")), state, usable: request.usable)
        }
    }

    /// Writes a command that starts a task. The answer is 202 with the path of the task.
    func beginTask(_ operation: MachineRequest, _ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        try await beginTask(.machine(try References.machine(request), operation), request)
    }

    /// Writes a command that always begins a task, and answers with the task.
    func beginTask(_ command: PoolCommand, _ request: APIRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        let written = try await writes.write(command, for: request)
        guard case .task(let id) = written.result else {
            throw APIRefusal(
                .internalError, cause: "Because of an internal error, the pool did not report whether it started a task for this request.",
                remedy: ListHint.tasks.remedy("Check the tasks.") { "Check the tasks with \($0)." })
        }
        let read = try await writes.lookAfter(written) { state, _ throws(APIRefusal) in
            TaskBegunDocument(task: TaskDocument(try state.task(atPath: id.description), state))
        }
        return Reply(read.document, read, status: 202, headers: [.location(API.showTask.path(id.description))])
    }
}
