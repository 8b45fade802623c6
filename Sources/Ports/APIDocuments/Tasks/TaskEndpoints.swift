extension API {
    package static var listTasks: Endpoint<NoBody, Page<TaskDocument>> {
        Endpoint(
            .get, "/v1/tasks", for: .viewer, "The newest 1,000 tasks.",
            "Ordered by number.",
            kind: .list(by: .natural, hasHistory: true))
    }

    package static var showTask: Endpoint<NoBody, TaskDocument> {
        Endpoint(
            .get, "/v1/tasks/{id}", for: .viewer, "One task.",
            """
            While the task is `waiting` or `running`, `cause` says why it waits, and `progress` has the last report of its server. Repeat \
            the request, or watch the events of its target.
            """,
            query: [APIParameter("wait", .flag, "true answers when the task has ended, or after one second")], problems: [.notFound])
    }

    package static var cancelTask: Endpoint<NoBody, TaskDocument> {
        Endpoint(
            .delete, "/v1/tasks/{id}", for: .user, "Cancels a task that has not ended.",
            """
            A task that is still `waiting` ends immediately. If a start is cancelled, its new domain is destroyed. A migration can be \
            cancelled until the target takes over. An evacuation, a return or a rolling reboot ends with its unfinished migrations. Any \
            other running task cannot be cancelled.
            """,
            problems: [.notFound, .conflict])
    }
}
