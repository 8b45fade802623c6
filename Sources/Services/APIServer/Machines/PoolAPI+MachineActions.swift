import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine

extension PoolAPI {
    func startMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await beginTask(.start, request)
    }

    func stopMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await end(request) { .stop($0) }
    }

    func rebootMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await end(request) { .reboot($0) }
    }

    private func end(
        _ request: APIRequest, _ operation: (ShutdownMode) -> MachineRequest
    ) async throws(APIRefusal) -> APIReply {
        let body = try await request.body()
        let wanted = body.isEmpty ? StopMachineRequest() : try RequestDocumentReading.read(StopMachineRequest.self, from: body)
        if let seconds = wanted.timeoutSeconds { try Self.check(seconds, "timeout in seconds", 1...86_400) }
        let timeout = wanted.timeoutSeconds.map { Duration.seconds($0) }
        return try await beginTask(operation(ShutdownMode(force: wanted.force ?? false, timeout: timeout)), request, body: body)
    }

    func pauseMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await beginTask(.pause, request)
    }

    func unpauseMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await beginTask(.unpause, request)
    }

    func suspendMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await beginTask(.suspend, request)
    }

    func resumeMachine(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await beginTask(.resume, request)
    }

    func resetMachineStatus(_ request: APIRequest) async throws(APIRefusal) -> APIReply {
        try await write(.machine(try Self.machine(request), .resetStatus), for: request) { state, _ throws(APIRefusal) in
            self.completeDocument(of: try state.machine(atPath: request.parameter("name")), state, for: request)
        }
    }

    func changeLock(_ request: APIRequest, isOn: Bool) async throws(APIRefusal) -> APIReply {
        try await write(.machine(try Self.machine(request), .lock(isOn: isOn)), for: request) { state, _ throws(APIRefusal) in
            self.completeDocument(of: try state.machine(atPath: request.parameter("name")), state, for: request)
        }
    }

    /// Writes a command that starts a task. The answer is 202 with the path of the task.
    func beginTask(_ operation: MachineRequest, _ request: APIRequest, body: [UInt8] = []) async throws(APIRefusal) -> APIReply {
        let written = try await write(.machine(try Self.machine(request), operation), for: request, body: body)
        guard case .task(let id) = written.result else {
            throw APIRefusal(
                .internalError, cause: "Because of an internal error, the pool did not report whether it started a task for this request.",
                remedy: "Check the tasks with GET /v1/tasks.")
        }
        let read = try await lookAfter(written) { state, _ throws(APIRefusal) in
            TaskBegunDocument(task: TaskDocument(try state.task(atPath: id.description), state))
        }
        return .json(
            Answered(read.document, meta: read.meta), status: 202,
            headers: [APIReply.Header("Location", "/v1/tasks/\(id)")] + APIReply.headers(of: read.meta))
    }
}
