import AgentPorts
import Dispatch
import ServerEnvironment
import Synchronization

/// Gives each repository threads of its own. So the questions to storage that hangs cannot use up those of other storage.
final class RepositoryThreads: Sendable {
    private let all = Mutex<[Set<String>: StorageThreads]>([:])

    /// - Parameter locations: those of the repositories that the work touches.
    func of(_ locations: Set<String>) -> StorageThreads {
        all.withLock { all -> StorageThreads in
            let threads = all[locations] ?? StorageThreads()
            all[locations] = threads
            return threads
        }
    }
}

/// Runs file work on threads of its own. A file server that does not answer may block such a thread for ever, but nothing else.
struct StorageThreads: Sendable {
    /// The time that cancelled work gets to end by itself.
    private static let grace: DispatchTimeInterval = .seconds(10)
    static let silent = StorageStop.other(
        "The storage does not answer. Check the file server and the network, then try again.")
    private static let busy = StorageStop.other(
        "Too many tasks are waiting for storage that does not answer. Check the file servers and the network, then try again.")

    private let threads = CallThreads(name: "ovm.storage", most: 64, mostWaiting: 256)

    /// Carries out `work` to its end. If the task is cancelled, `work` gets a stop sign, and a few seconds to obey it.
    func run<Value: Sendable>(
        _ work: @escaping @Sendable (StopSign) throws(StorageStop) -> Value
    ) async throws(StorageStop) -> Value {
        let stop = StopSign()
        let outcome = CallOutcome<Result<Value, StorageStop>>()
        let isAccepted = threads.submit {
            do throws(StorageStop) { outcome.finish(.success(.success(try work(stop)))) } catch {
                outcome.finish(.success(.failure(error)))
            }
        }
        guard isAccepted else { throw Self.busy }
        let end = await withTaskCancellationHandler {
            await outcome.wait()
        } onCancel: {
            stop.set()
            DispatchQueue.global().asyncAfter(deadline: .now() + Self.grace) { outcome.finish(.failure(.timedOut)) }
        }
        switch end {
        case .success(let result): return try result.get()
        case .failure: throw Self.silent
        }
    }

    /// Carries out `work` in the background. Nobody learns of a failure.
    func begin(_ work: @escaping @Sendable () throws(StorageStop) -> Void) {
        _ = threads.submit { do throws(StorageStop) { try work() } catch { return } }
    }

    /// Waits for an answer of the storage for a limited time. `work` may still end later.
    func ask<Value: Sendable>(
        within time: Duration, _ work: @escaping @Sendable () throws(StorageStop) -> Value
    ) async throws(StorageStop) -> Value {
        let result: Result<Value, StorageStop>
        do throws(CallEnd) {
            result = try await threads.run(timeout: time, slowness: time, onSlow: { _ in }) {
                do throws(StorageStop) { return .success(try work()) } catch { return .failure(error) }
            }
        } catch {
            throw error == .cancelled ? .cancelled : Self.silent
        }
        return try result.get()
    }
}
