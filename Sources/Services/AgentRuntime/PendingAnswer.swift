import Synchronization

/// The answer of the loop for one task. The answer may come before the task waits.
final class PendingAnswer<Value: Sendable>: Sendable {
    private let state = Mutex<(value: Value?, waiter: CheckedContinuation<Value, Never>?)>((nil, nil))

    var isGiven: Bool { state.withLock { $0.value != nil } }

    /// Only the first answer counts.
    func give(_ value: Value) {
        let waiter = state.withLock { state in
            if state.value == nil { state.value = value }
            return state.waiter.take()
        }
        waiter?.resume(returning: value)
    }

    /// Only one task may call this.
    nonisolated(nonsending) func value() async -> Value {
        await withCheckedContinuation { continuation in
            let value = state.withLock { state in
                if state.value == nil { state.waiter = continuation }
                return state.value
            }
            if let value { continuation.resume(returning: value) }
        }
    }
}
