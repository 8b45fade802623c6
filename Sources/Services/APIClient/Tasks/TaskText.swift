import PoolModel
package import APIDocuments

/// Tasks as text for people.
package enum TaskText {
    package static func table(of tasks: [TaskDocument]) -> TextTable {
        var table = TextTable([
            .init("ID", .right), .init("KIND"), .init("TARGET"), .init("STATUS", isStatus: true), .init("PROGRESS"), .init("STARTED"),
            .init("BY"),
            .init("ENDED", isWide: true),
            .init("DETAILS"),
        ])
        for task in tasks {
            table.add([
                String(task.id), task.kind, task.target, task.status, task.progress.map(progress) ?? "", QuantityText.time(task.startedAt),
                task.principal,
                task.endedAt.map(QuantityText.time) ?? "-", task.wholeCause ?? "",
            ])
        }
        return table
    }

    package static func properties(of task: TaskDocument) -> PropertyList {
        var list = PropertyList()
        list.add("task", String(task.id))
        list.add("kind", task.kind)
        list.add("target", task.target)
        list.add("status", status: task.status)
        list.add("details", task.wholeCause)
        list.add("progress", task.progress.map { "\(progress($0)), as of \(QuantityText.time($0.asOf))" })
        list.add("by", task.principal)
        list.add("started", QuantityText.time(task.startedAt))
        list.add("ended", task.endedAt.map(QuantityText.time))
        return list
    }

    /// The message after a task was cancelled. Its server may still have to remove something.
    package static func sentence(ofCancelled task: TaskDocument) -> String {
        let name = "Task \(task.id) (\(task.kind) \(task.target))"
        guard task.hasEnded else { return "\(name) is being cancelled. `ovm task watch \(task.id)` waits until it ends." }
        return task.status == "cancelled" ? "\(name) was cancelled." : "\(name) has ended with the status \(task.status)."
    }

    /// The error for a task that has failed or was cancelled. Many causes do not say what became of the task.
    package static func sentence(ofUnsuccessful task: TaskDocument) -> String {
        let outcome = "Task \(task.id) (\(task.kind) \(task.target)) \(task.status == "failed" ? "failed" : "was \(task.status)")."
        guard let cause = task.wholeCause else { return outcome }
        var code = task.code
        if code == Message.automaticStartWillRepeat.code, case .object(let first)? = task.arguments?["cause"] {
            code = if case .text(let inner)? = first["code"] { inner } else { nil }
        }
        return causesWithOutcome[task.status]?.contains { $0.code == code } == true ? cause : "\(outcome) \(cause)"
    }

    /// The causes that begin with the status of their task.
    private static let causesWithOutcome: [String: [Message]] = [
        PoolTaskState.failed.rawValue: [
            .startHasFailed, .startFailedWithoutCause, .startWasInterrupted,
            .operationFailed, .migrationEnded, .migrationEndedInPlace, .earlierStepFailed,
        ],
        PoolTaskState.cancelled.rawValue: [
            .taskWasCancelled, .startCancelled, .startWasCancelled, .cancelledBeforeDelivery, .cancelledPartway, .migrationCancelledByStop,
            .startCancelledOnServer, .storageTaskCancelled,
        ],
    ]

    /// The message after a deletion.
    ///
    /// - Parameter task: the task that deletes the files, if the command has not waited for it.
    package static func sentence(ofDeleted subject: String, pending task: UInt64?) -> String {
        task.map { "\(subject) is being deleted by task \($0)." } ?? "\(subject) was deleted."
    }

    /// The message after Ctrl-C for a command that waits for these tasks.
    package static func farewell(to ids: [UInt64]) -> String {
        let numbers = ids.map(String.init)
        guard let first = numbers.first, numbers.count == 1 else {
            return """
                The command was interrupted, but the tasks continue. To wait for them, run `ovm task watch \
                \(numbers.joined(separator: " "))`. To cancel one, run `ovm task cancel NUMBER`.
                """
        }
        return """
            Task \(first) continues. Wait for it with `ovm task watch \(first)`, or cancel it with \
            `ovm task cancel \(first)` if that is still possible.
            """
    }

    /// The message after Ctrl-C for a command that starts tasks for many virtual machines and waits for them.
    package static let farewellToMany = """
        The command was interrupted and will start no more tasks. Tasks that have already started continue.
        To wait for them, run `ovm task watch`.
        To cancel one, find its number with `ovm task ls`, then run `ovm task cancel NUMBER`.
        """

    /// `waiting for the guest to shut down, 35%`
    package static func progress(_ progress: TaskProgressDocument) -> String {
        progress.phase + (progress.permille.map { ", \($0 / 10)%" } ?? "")
    }
}
