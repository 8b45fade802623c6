import AgentPorts
import APIClient
import APIDocuments

/// The time limits of a run. They only end a wait for something that hangs, so they are far above each usual time.
enum SelfTestTimes {
    static let task: Duration = .seconds(600)
    static let guest: Duration = .seconds(300)
}

extension PoolClient {
    /// Waits for a task, and returns its duration in milliseconds. The removal of the run's objects cancels a task that takes too long.
    ///
    /// - Parameter id: nil if the request needed no task.
    @discardableResult
    func complete(_ id: UInt64?, within limit: Duration = SelfTestTimes.task) async throws -> Int {
        guard let id else { return 0 }
        var latest: TaskDocument?
        let ended: TaskDocument? = try await poll(for: limit, every: .milliseconds(20)) {
            let task: TaskDocument = try await call(API.showTask, String(id), query: ["wait": "true"])
            latest = task
            return task.hasEnded ? task : nil
        }
        guard let ended else {
            let opening: String = "Task \(id) has not ended within \(limit.components.seconds) s."
            throw TaskFailure(cause: opening + (latest?.cause.map { " \($0)" } ?? ""), remedy: latest?.remedy)
        }
        guard ended.status == "done" else { throw TaskFailure(cause: ended.cause ?? "Task \(id) has not succeeded.", remedy: ended.remedy) }
        return Int((ended.endedAt ?? ended.startedAt).milliseconds - ended.startedAt.milliseconds)
    }
}

/// Repeats `look` until it returns a value. Returns nil when the time is over.
func poll<Value>(for limit: Duration, every pause: Duration = .milliseconds(250), _ look: () async throws -> Value?) async throws -> Value?
{
    let end: ContinuousClock.Instant = ContinuousClock.now + limit
    repeat {
        if let value = try await look() { return value }
        guard await Cadence.wait(pause) else { throw ClientError.cancelled }
    } while ContinuousClock.now < end
    return nil
}

extension Duration {
    var roundedMilliseconds: Int { Int(self / Duration.milliseconds(1) + 0.5) }
}
