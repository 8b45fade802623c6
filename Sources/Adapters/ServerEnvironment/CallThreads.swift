import Synchronization
import SystemBasics

/// Threads for blocking calls. Their number is limited. Further calls wait in a queue, and a full queue rejects them.
///
/// A hanging call blocks its own thread only. Other calls continue on the other threads.
package final class CallThreads: Sendable {
    private struct State {
        var running = 0
        var waiting: [@Sendable () -> Void] = []
    }

    private let name: String
    private let most: Int
    private let mostWaiting: Int
    private let state = Mutex(State())

    /// The stack size of a thread in bytes. libxl uses a part of it.
    private static let stackBytes = 4 * 1_024 * 1_024

    /// - Parameter name: the name of the threads, for debuggers.
    package init(name: String = "ovm.call", most: Int, mostWaiting: Int) {
        self.name = name
        self.most = most
        self.mostWaiting = mostWaiting
    }

    /// Runs `job` on a thread, now or as soon as one is free.
    ///
    /// - Returns: false if the queue is full, or the system refuses a thread. `job` then never runs.
    package func submit(_ job: @escaping @Sendable () -> Void) -> Bool {
        enum Way { case now, later, never }
        let way: Way = state.withLock { state in
            if state.running < most {
                state.running += 1
                return .now
            }
            guard state.waiting.count < mostWaiting else { return .never }
            state.waiting.append(job)
            return .later
        }
        return way == .now ? start(job) : way == .later
    }

    private func start(_ job: @escaping @Sendable () -> Void) -> Bool {
        let isStarted = SystemThread.start(name: name, stackBytes: Self.stackBytes) {
            var next: (@Sendable () -> Void)? = job
            while let now = next {
                now()
                next = self.takeNext()
            }
        }
        if !isStarted { state.withLock { $0.running -= 1 } }
        return isStarted
    }

    private func takeNext() -> (@Sendable () -> Void)? {
        state.withLock { state in
            guard state.waiting.isEmpty else { return state.waiting.removeFirst() }
            state.running -= 1
            return nil
        }
    }
}
