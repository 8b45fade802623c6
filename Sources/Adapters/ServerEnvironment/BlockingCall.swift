import Synchronization

/// The reason why a blocking call has no result.
package enum CallEnd: Error, Hashable, Sendable {
    /// All threads hang and the queue is full. The call was not started.
    case refused
    /// The call exceeded its timeout. It may still finish.
    case timedOut
    /// The caller stopped waiting. The call may still finish.
    case cancelled
}

/// The result of one call. The call may finish before somebody waits for the result, or long after.
package final class CallOutcome<Value: Sendable>: Sendable {
    private enum State {
        case open
        case awaited(CheckedContinuation<Result<Value, CallEnd>, Never>)
        case over(Result<Value, CallEnd>)
    }

    private let state = Mutex(State.open)

    package init() {}

    /// Stores the first result and ignores later ones.
    package func finish(_ result: Result<Value, CallEnd>) {
        let waiter: CheckedContinuation<Result<Value, CallEnd>, Never>? = state.withLock { state in
            switch state {
            case .open:
                state = .over(result)
                return nil
            case .awaited(let continuation):
                state = .over(result)
                return continuation
            case .over: return nil
            }
        }
        waiter?.resume(returning: result)
    }

    /// Waits for the result. Call this once only.
    package func wait() async -> Result<Value, CallEnd> {
        await withCheckedContinuation { continuation in
            let early: Result<Value, CallEnd>? = state.withLock { state in
                if case .over(let result) = state { return result }
                state = .awaited(continuation)
                return nil
            }
            if let early { continuation.resume(returning: early) }
        }
    }
}

extension CallThreads {
    /// Runs `work` on a thread and waits for the result. The wait ends at the timeout or when the task is cancelled.
    ///
    /// - Parameters:
    ///   - patience: the timeout. Nil waits for ever.
    ///   - onSlow: called every `slowness` while the call runs, with the time since its start.
    package func run<Value: Sendable>(
        timeout: Duration?, slowness: Duration, onSlow: @escaping @Sendable (Duration) -> Void, _ work: @escaping @Sendable () -> Value
    ) async throws(CallEnd) -> Value {
        let outcome = CallOutcome<Value>()
        guard submit({ outcome.finish(.success(work())) }) else { throw .refused }
        let result = await withTaskCancellationHandler {
            await withTaskGroup(of: Void.self) { group in
                // Both group tasks end with the result: it ends the wait, and the watch is then cancelled.
                group.addTask { await Self.watch(outcome, timeout: timeout, slowness: slowness, onSlow: onSlow) }
                let result = await outcome.wait()
                group.cancelAll()
                return result
            }
        } onCancel: {
            outcome.finish(.failure(.cancelled))
        }
        return try result.get()
    }

    private static func watch<Value>(
        _ outcome: CallOutcome<Value>, timeout: Duration?, slowness: Duration, onSlow: @escaping @Sendable (Duration) -> Void
    ) async {
        let begin = ContinuousClock.now
        while !Task.isCancelled {
            let passed = ContinuousClock.now - begin
            let rest = timeout.map { min($0 - passed, slowness) } ?? slowness
            do { try await Task.sleep(for: max(rest, .milliseconds(1))) } catch { return }
            let now = ContinuousClock.now - begin
            if let timeout, now >= timeout {
                outcome.finish(.failure(.timedOut))
                return
            }
            onSlow(now)
        }
    }
}
