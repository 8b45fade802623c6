import AgentPorts
import Glibc
import ServerEnvironment
import Synchronization

/// Runs blocking work on threads of its own.
struct ImageThreads: Sendable {
    private static let most = 16
    private static let mostWaiting = 256

    private let threads = CallThreads(name: "ovm.images", most: most, mostWaiting: mostWaiting)

    /// Waits until `work` has ended. If the task is cancelled, `work` finds that out from its argument, and should end soon.
    func run<Value: Sendable>(
        _ work: @escaping @Sendable (StopSign) throws(VolumeError) -> Value
    ) async throws(VolumeError) -> Value {
        let stop = StopSign()
        let outcome = CallOutcome<Result<Value, VolumeError>>()
        let isAccepted = threads.submit {
            do throws(VolumeError) { outcome.finish(.success(.success(try work(stop)))) } catch {
                outcome.finish(.success(.failure(error)))
            }
        }
        guard isAccepted else {
            throw VolumeError(
                .other, "Too many disk images are being read at once. Wait for a task to finish (`ovm task ls`), then try again.")
        }
        let end = await withTaskCancellationHandler {
            await outcome.wait()
        } onCancel: {
            stop.set()
        }
        switch end {
        case .success(let result): return try result.get()
        case .failure: throw StopSign.cancelled
        }
    }
}

/// Tells work on a thread that nobody wants its result any more.
final class StopSign: Sendable {
    static let cancelled = VolumeError(.other, "The task was cancelled.")

    private let isSet = Atomic(false)

    func set() { isSet.store(true, ordering: .relaxed) }
    var isOff: Bool { !isSet.load(ordering: .relaxed) }
    func check() throws(VolumeError) { guard isOff else { throw Self.cancelled } }

    /// Blocks this thread for a time, or until the sign is set.
    ///
    /// - Parameter other: another reason to end the wait.
    func wait(for time: Duration, checking other: () throws(VolumeError) -> Void) throws(VolumeError) {
        let end: ContinuousClock.Instant = .now + time
        try check()
        while ContinuousClock.now < end {
            poll(nil, 0, 5)
            try check()
            try other()
        }
    }
}
