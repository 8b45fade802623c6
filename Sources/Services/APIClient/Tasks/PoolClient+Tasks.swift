package import APIDocuments

extension PoolClient {
    /// The pause between two requests for a task. The server holds each request, so this only matters if it answers at once.
    private static let pause = Duration.milliseconds(20)

    /// The newest 1,000 tasks, the oldest first.
    package func tasks() async throws(ClientError) -> Page<TaskDocument> { try await readAll(API.listTasks) }

    package func task(_ id: UInt64) async throws(ClientError) -> TaskDocument { try await call(API.showTask, String(id)) }

    package func cancelTask(_ id: UInt64) async throws(ClientError) -> TaskDocument { try await call(API.cancelTask, String(id)) }

    /// Asks for the result of a task that this client started.
    ///
    /// - Throws: `.taskOutOfReach` if no server answers. The task may be running or done, so "nothing was changed" would be wrong.
    package static func asking<Value>(
        afterBegun task: UInt64, _ ask: () async throws(ClientError) -> Value
    ) async throws(ClientError) -> Value {
        do throws(ClientError) {
            return try await ask()
        } catch {
            guard error.meansNothingDone else { throw error }
            throw .taskOutOfReach(task)
        }
    }

    /// A late answer shows a busy server. The requests for many tasks would take the time that the server needs for these tasks.
    ///
    /// - Parameter spent: the time of a request that the server has held.
    static func pauseAmongMany(after spent: Duration) -> Duration {
        let delay = spent - APILimits.taskWait
        return min(max(delay * MachineBulk.width, pause), .seconds(4))
    }

    /// Waits until a task has ended, with success or not.
    ///
    /// - Parameters:
    ///   - isOneOfMany: whether the caller waits for other tasks at the same time.
    ///   - progress: called with the task after each request, including the last one.
    package func waitForTask(
        _ id: UInt64, isOneOfMany: Bool = false, progress: (TaskDocument) -> Void = { _ in }
    ) async throws(ClientError) -> TaskDocument {
        while true {
            let start = ContinuousClock.now
            let task = try await call(API.showTask, String(id), query: ["wait": "true"])
            progress(task)
            if task.hasEnded { return task }
            do {
                try await Task.sleep(for: isOneOfMany ? Self.pauseAmongMany(after: ContinuousClock.now - start) : Self.pause)
            } catch {
                throw .cancelled
            }
        }
    }
}
