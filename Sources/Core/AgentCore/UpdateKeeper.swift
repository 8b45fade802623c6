import PoolModel

/// Repeats this server's order to the package manager until it has an outcome.
///
/// The package manager works outside the agent, and carries out each order once. So the next run of the agent only has to ask again.
struct UpdateKeeper: Sendable {
    private static let interval = Duration.seconds(1)

    private var isAsking = false
    private var lastAsked: MonotonicInstant?
    private var ended: (task: TaskID, outcome: UpdateOutcome)?

    /// Whether the agent must give the order to the package manager now.
    mutating func asks(_ order: UpdateOrder, at now: MonotonicInstant) -> Bool {
        guard !isAsking, ended?.task != order.task else { return false }
        if let lastAsked, now - lastAsked < Self.interval { return false }
        isAsking = true
        lastAsked = now
        return true
    }

    mutating func take(_ outcome: UpdateOutcome?, of task: TaskID) {
        isAsking = false
        if let outcome { ended = (task, outcome) }
    }

    /// The report that the log lacks.
    func report(for order: UpdateOrder?) -> PowerReport? {
        guard let ended, ended.task == order?.task else { return nil }
        return .updateEnded(ended.task, ended.outcome)
    }
}
