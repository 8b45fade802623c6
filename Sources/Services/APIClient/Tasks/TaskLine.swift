package import APIDocuments
import PoolModel

/// The progress on standard error while a command waits for a task. On a terminal, it is one line that is updated. Otherwise, it is one
/// line for each phase of the task. If the task is delayed, another line has the cause.
package struct TaskLine: Hashable, Sendable {
    private let isTerminal: Bool
    /// Whether the command waits for other tasks at the same time. Then only the causes of delays are shown.
    private let isOneOfMany: Bool
    private var said: String?
    /// The last cause of a delay that was shown.
    private var explained: String?
    private var isDrawn = false

    /// No progress is shown before this time has passed.
    private static let timeout = Duration.seconds(1)

    package init(isTerminal: Bool, isOneOfMany: Bool = false) {
        self.isTerminal = isTerminal
        self.isOneOfMany = isOneOfMany
    }

    /// Returns the text to write after the task was read again; nil for none.
    ///
    /// - Parameter elapsed: the time since the wait began.
    package mutating func text(of task: TaskDocument, after elapsed: Duration) -> String? {
        let cause = newCause(of: task, after: elapsed).map { isTerminal ? Self.erase + $0 : $0 }
        if isOneOfMany { return cause }
        let progress = isTerminal ? drawn(task, after: elapsed) : plain(task, after: elapsed)
        return cause.map { $0 + (progress ?? "") } ?? progress
    }

    private mutating func newCause(of task: TaskDocument, after elapsed: Duration) -> String? {
        guard elapsed >= Self.timeout, let cause = Self.causeOfDelay(task), cause != explained else { return nil }
        explained = cause
        return TextTable.printable("Task \(task.id) (\(task.kind) \(task.target)): \(cause)") + "\n"
    }

    /// The phases in which the task makes no progress.
    private static let idlePhases: Set = [TaskPhase.retrying.rawValue, TaskPhase.serverSilent.rawValue]

    /// The tasks that consist of other tasks. Their cause says what they do now.
    private static let jobs = [PoolTaskKind.evacuate, .bringBack, .shutDownServer, .rebootPool, .checkUpdates, .updatePool, .balance]
        .map(\.rawValue)

    /// The reason why the task has not started, repeats a step or waits for its server; nil while the task makes progress.
    private static func causeOfDelay(_ task: TaskDocument) -> String? {
        if jobs.contains(task.kind) { return task.hasEnded ? nil : task.wholeCause }
        let isIdle = task.progress.map { idlePhases.contains($0.phase) } ?? false
        return task.status == PoolTaskState.waiting.rawValue || isIdle ? task.wholeCause : nil
    }

    private mutating func drawn(_ task: TaskDocument, after elapsed: Duration) -> String? {
        if task.hasEnded {
            defer { isDrawn = false }
            return isDrawn ? Self.erase : nil
        }
        guard elapsed >= Self.timeout else { return nil }
        isDrawn = true
        let doing = task.progress.map(TaskText.progress) ?? task.status
        return Self.erase + TextTable.printable("\(task.kind) \(task.target): \(doing), \(elapsed.components.seconds) s")
    }

    /// Moves the cursor to the beginning of the line and clears the line.
    private static let erase = "\r\u{1B}[K"

    private mutating func plain(_ task: TaskDocument, after elapsed: Duration) -> String? {
        guard !task.hasEnded, elapsed >= Self.timeout, Self.causeOfDelay(task) == nil, let phase = task.progress?.phase, phase != said
        else { return nil }
        said = phase
        return TextTable.printable("\(task.kind) \(task.target): \(phase)") + "\n"
    }
}
