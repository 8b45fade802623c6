import Synchronization
import SystemBasics

/// Runs blocking jobs one after the other, on a thread that exists only while there is work.
final class WorkQueue: Sendable {
    private static let limit = 1_024

    /// The first job is the running one.
    private let jobs = Mutex<[@Sendable () -> Void]>([])

    /// Nil if the queue is full or the system refuses a thread. The job then never runs.
    func run<Value: Sendable>(_ job: @escaping @Sendable () -> Value) async -> Value? {
        await withCheckedContinuation { continuation in
            let isAccepted = jobs.withLock { jobs in
                guard jobs.count < Self.limit, !jobs.isEmpty || SystemThread.start(name: "ovm-seeds", { self.work() }) else { return false }
                jobs.append { continuation.resume(returning: job()) }
                return true
            }
            if !isAccepted { continuation.resume(returning: nil) }
        }
    }

    private func work() {
        var next = jobs.withLock { $0.first }
        while let job = next {
            job()
            next = jobs.withLock { jobs in
                jobs.removeFirst()
                return jobs.first
            }
        }
    }
}
