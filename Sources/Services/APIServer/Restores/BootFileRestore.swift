import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import Restores

extension MachineRestore {
    /// Only for administrators, because the answer tells which files this server has.
    mutating func findLostBootFiles(for request: APIRequest, _ api: PoolAPI) async throws(APIRefusal) {
        let paths: [String] = bootFiles.filter { $0.hasPrefix("/") }
        guard !paths.isEmpty else { return }
        let server: ServerID = try await api.reads.look(request, .stale) { _, context throws(APIRefusal) in context.answeredBy }.document
        do throws(VolumeError) { lostBootFiles = Set(paths).subtracting(try await api.volumes.targets(of: paths, on: server).keys) } catch {
            throw APIRefusal(error)
        }
    }
}

extension PoolAPI {
    /// Makes the boot files of a machine that is not restored yet. So a failure leaves no machine that cannot start.
    func restoreBootFiles(_ commands: [PoolCommand], for request: APIRequest) async throws(APIRefusal) {
        for command in commands {
            let written: Written = try await writes.write(command, for: request.with(idempotencyKey: nil))
            guard case .task(let id) = written.result else { continue }
            let task: PoolTask? = try await awaitEnd(of: written, within: .seconds(120), request)
            guard task?.state != .done else { continue }
            throw APIRefusal(
                .conflict, cause: "Task \(id) has not restored the machine's kernel or ramdisk.",
                remedy: RemedyDocument(
                    text: "Read the cause in that task. Then repeat the restore, or use another backup.",
                    commandLine: "Read the cause with `ovm task show \(id)`. Then repeat the restore, or use another backup."))
        }
    }

    /// Returns the task of a command after its end, or when the time is over. Nil if the command has none.
    @discardableResult
    func awaitEnd(of written: Written, within time: Duration, _ request: APIRequest) async throws(APIRefusal) -> PoolTask? {
        guard case .task(let id) = written.result else { return nil }
        let end: MonotonicInstant = clock.now().monotonic + time
        while true {
            let state: PoolView = try await reads.look(request, .stale) { state, _ throws(APIRefusal) in state }.document
            let task: PoolTask? = state.task(id)
            guard task?.state.hasEnded == false, clock.now().monotonic < end, !Task.isCancelled else { return task }
            await pool.appliedIndexes().change(from: state.appliedIndex, within: .milliseconds(500))
        }
    }
}
