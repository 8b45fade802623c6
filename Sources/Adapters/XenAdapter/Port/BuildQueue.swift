import AgentCore
import PoolModel

/// Lets the builds of domains begin in their order, and no faster than Domain-0 can work. DESIGN.md explains the rules.
actor BuildQueue {
    /// The end of one attempt to build a domain.
    struct Outcome: Sendable {
        let result: DomainOperationResult
        /// Whether the attempt failed at a time limit of libxl. libxl has then destroyed the unfinished domain.
        let hasTimedOut: Bool
    }

    /// The time for which one observation looks at Domain-0.
    static let window = Duration.milliseconds(500)
    /// The number of observations after which a build begins on a busy server too: one minute.
    static let mostObservations = 120
    static let mostAttempts = 5
    /// The idle time at which Domain-0 has room for more work, in thousandths of one CPU.
    private static let room = 500

    private let processors: Int
    private let observe: @Sendable () async -> Int
    private var running = 0
    /// Whether a build is first in the queue. Only that one observes Domain-0.
    private var hasFirst = false
    private var observation: Task<Int, Never>?
    private var waiting: [CheckedContinuation<Void, Never>] = []

    /// - Parameters:
    ///   - processors: the CPUs of Domain-0, at least 1.
    ///   - observe: waits for `window`, and returns the idle time of Domain-0 meanwhile, in thousandths of one CPU. It ends early if
    ///     its task is cancelled.
    init(processors: Int, observe: @escaping @Sendable () async -> Int) {
        self.processors = processors
        self.observe = observe
    }

    /// Waits for the turn of a build, and repeats a build that was too slow for libxl.
    func run(_ build: @Sendable () async -> Outcome) async -> DomainOperationResult {
        var attempts = 0
        while true {
            await awaitTurn()
            let outcome = await build()
            running -= 1
            if running < processors { observation?.cancel() }
            attempts += 1
            guard outcome.hasTimedOut, attempts < Self.mostAttempts, !Task.isCancelled else { return outcome.result }
        }
    }

    private func awaitTurn() async {
        if hasFirst { await withCheckedContinuation { waiting.append($0) } }
        hasFirst = true
        var observations = 0
        while running >= processors, observations < Self.mostObservations, !Task.isCancelled, await idleTime() < Self.room {
            observations += 1
        }
        running += 1
        if waiting.isEmpty { hasFirst = false } else { waiting.removeFirst().resume() }
    }

    private func idleTime() async -> Int {
        let task = Task { [observe] in await observe() }
        observation = task
        return await task.value
    }
}
