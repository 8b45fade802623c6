import AgentPorts
import Dispatch
import Synchronization

/// The right to change one LUN: first a lock file of this server, then the lock in the pool's log.
struct MetadataLock: Sendable {
    private let location: String
    private let port: (any RepositoryLockPort)?
    private let file: LockFile

    init(location: String, port: (any RepositoryLockPort)?, folder: String) {
        self.location = location
        self.port = port
        file = LockFile(folder: folder, name: "san-\(location)")
    }

    /// - Parameter work: passes the file on to each program that it starts, because that program can outlive the agent.
    func holding<Value>(_ work: (OpenFile) throws(StorageStop) -> Value) throws(StorageStop) -> Value {
        guard let port else { throw .other("Only the agent of a pool can change the LUN \(location). Report this as a bug in ovm.") }
        return try file.holding { (held) throws(StorageStop) -> Value in
            let failure = PortCall.wait { () async -> VolumeError? in
                do throws(VolumeError) { try await port.acquire(location) } catch { return error }
                return nil
            }
            if let failure { throw StorageStop.failed(failure) }
            defer { PortCall.wait { await port.release(location) } }
            return try work(held)
        }
    }

    /// Gives back a lock under which nothing runs: that of a former agent, of a late answer, or of a failed release.
    func releaseIfUnused() {
        guard let port, PortCall.wait({ await port.held() }).contains(location) else { return }
        do throws(StorageStop) {
            try file.holding(within: .zero) { (_) throws(StorageStop) in PortCall.wait { await port.release(location) } }
        } catch { return }
    }
}

/// Lets a blocking thread call a port. The call has a queue of its own, so it needs no free thread of Swift's pool.
private final class PortCall: TaskExecutor {
    private final class Outcome<Value: Sendable>: Sendable {
        let value = Mutex<Value?>(nil)
        let bell = DispatchSemaphore(value: 0)
    }

    private static let executor = PortCall()
    private let queue = DispatchQueue(label: "ovm.san.lock")

    static func wait<Value: Sendable>(_ call: @escaping @Sendable () async -> Value) -> Value {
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

    func enqueue(_ job: consuming ExecutorJob) {
        let unowned = UnownedJob(job)
        queue.async { unowned.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
