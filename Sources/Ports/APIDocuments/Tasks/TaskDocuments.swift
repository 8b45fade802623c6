package struct TaskDocument: PageElement {
    package var id: UInt64
    package var kind: String
    package var target: String
    package var principal: String
    package var status: String
    package var cause: String?
    package var code: String?
    package var arguments: [String: JSONValue]?
    package var remedy: RemedyDocument?
    package var startedAt: APITime
    package var endedAt: APITime?
    package var progress: TaskProgressDocument?
    package var pauseMilliseconds: Int64?

    package static let listKey = "tasks"
    package static let schema = SchemaNotes(
        "Task", "An operation that continues after its request is answered.",
        [
            Field("id", "The task's number."),
            Field("kind", .taskKind, "The operation, such as `start`."),
            Field("target", "The object of the operation, such as the name of a virtual machine."),
            Field("principal", .principal, "The originator, such as `operator admin`."),
            Field("status", .taskStatus, "Whether the task waits, runs or has ended."),
            Field("cause", "A sentence about the cause of a failure, or about what the task waits for. Absent if there is none."),
            Field("code", "The stable code of `cause`, such as `start-has-failed`. Absent without a cause."),
            Field("arguments", "The values in the sentence, by their names. Absent if there are none."),
            Field("remedy", "The advice that follows `cause`. Absent if there is none."),
            Field("startedAt", "The time at which the task began."),
            Field("endedAt", "The time at which the task ended. Absent until the task has ended."),
            Field(
                "progress",
                "The progress that the server reported. Absent if the task has ended or if there was no report in the last seconds."),
            Field("pauseMilliseconds", "The time for which a migration has paused the guest. Absent if it was not measured."),
        ])

    package init(
        id: UInt64, kind: String, target: String, principal: String, status: String, cause: String?, startedAt: APITime,
        endedAt: APITime?, progress: TaskProgressDocument? = nil
    ) {
        self.id = id
        self.kind = kind
        self.target = target
        self.principal = principal
        self.status = status
        self.cause = cause
        self.startedAt = startedAt
        self.endedAt = endedAt
        self.progress = progress
    }

    /// The cause and its advice, for a terminal.
    package var wholeCause: String? { cause?.followed(by: remedy) }

    /// Whether the task has ended, successfully or not.
    package var hasEnded: Bool { ["done", "failed", "cancelled"].contains(status) }
}

package struct TaskProgressDocument: APIObject {
    package var phase: String
    package var permille: Int?
    package var asOf: APITime

    package static let schema = SchemaNotes(
        "TaskProgress", "The progress of a task in its last report.",
        [
            Field("phase", "The current phase, such as `creating domain`. Later versions may add phases."),
            Field("permille", "The completed part of the phase, 0 to 1,000; absent if unknown."),
            Field("asOf", "The time at which the master received the report."),
        ])

    package init(phase: String, permille: Int?, asOf: APITime) {
        self.phase = phase
        self.permille = permille
        self.asOf = asOf
    }
}

package struct TaskBegunDocument: APIObject {
    package var task: TaskDocument

    package static let schema = SchemaNotes(
        "TaskBegun", "A new task.",
        [
            Field("task", "The task. `Location` has its path.")
        ])

    package init(task: TaskDocument) {
        self.task = task
    }
}
