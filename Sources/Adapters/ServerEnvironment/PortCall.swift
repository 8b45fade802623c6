import Dispatch
import Synchronization

/// Lets a blocking thread call a port. The call has a queue of its own, so it needs no free thread of Swift's pool.
package final class PortCall: TaskExecutor {
    private final class Outcome<Value: Sendable>: Sendable {
        let value = Mutex<Value?>(nil)
        let bell = DispatchSemaphore(value: 0)
    }

    private static let executor = PortCall()
    private let queue = DispatchQueue(label: "ovm.port")

    package static func wait<Value: Sendable>(_ call: @escaping @Sendable () async -> Value) -> Value {
        let outcome = Outcome<Value>()
        Task(executorPreference: executor) {
            let value = await call()
            outcome.value.withLock { $0 = .some(value) }
            outcome.bell.signal()
        }
        outcome.bell.wait()
        guard let value = outcome.value.withLock({ $0 }) else { preconditionFailure("the call has ended without a value") }
        return value
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let unowned = UnownedJob(job)
        queue.async { unowned.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
