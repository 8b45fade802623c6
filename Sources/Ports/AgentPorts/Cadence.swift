import AgentCore
package import PoolModel
import PoolStateMachine

/// Lets the periodic duties of an agent wake at the same instants. Most of them find no work, so the wake-up is their main cost.
package enum Cadence {
    private static let step = Duration.milliseconds(500)
    private static let origin = ContinuousClock.now

    /// Waits for about `time`. The wait can be a quarter of a second shorter or longer. A time below half a second is exact.
    ///
    /// - Returns: false if the task is cancelled.
    package static func wait(_ time: Duration) async -> Bool {
        let deadline = origin + end(of: time, after: ContinuousClock.now - origin)
        do { try await ContinuousClock().sleep(until: deadline) } catch { return false }
        return true
    }

    /// Waits as `wait(_:)` does. An idle duty then sleeps until the pool's state changes, or until the time for a review has passed.
    ///
    /// - Parameter idleAt: the index of the state in which the duty has no work. Nil if it has work, or does not know.
    package static func wait(_ time: Duration, idleAt: LogIndex?, in pool: any PoolGateway, review: Duration = .seconds(30)) async -> Bool {
        guard await wait(time) else { return false }
        guard let idleAt, case .value(let index, _) = await pool.read(.stale, { state, _ in state.appliedIndex }), index == idleAt else {
            return true
        }
        await pool.appliedIndexes().change(from: idleAt, within: review)
        return !Task.isCancelled
    }

    /// The end of a wait that begins at `passed`. Both count from the origin.
    package static func end(of time: Duration, after passed: Duration) -> Duration {
        guard time >= step else { return passed + time }
        let steps: Double = (passed + time) / step
        return step * Int(steps + 0.5)
    }
}
