import APIClient
import APIDocuments
import ArgumentParser

/// `ovm task`
struct TaskCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "task", abstract: "Show, cancel or wait for tasks, such as migrations and disk copies.",
        subcommands: [List.self, Show.self, Watch.self, Cancel.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the last 1,000 tasks, with the newest at the end.",
            discussion: """
                  ovm task ls
                  ovm task ls --watch
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.tasks()
                try console.show(list) { TaskText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a task.",
            discussion: """
                  ovm task show 42
                  ovm task show 42 --watch
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The task's number.", completion: .taskNumbers) var id: UInt64

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let task = try await client.task(id)
                try console.show(task) { TaskText.properties(of: task) }
            }
        }
    }

    struct Watch: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "watch", abstract: "Wait for tasks to finish.",
            discussion: """
                The progress is printed to standard error. Exit status 0: all tasks succeeded. Exit status 1: a task failed or was \
                cancelled.

                  ovm task watch 42
                  ovm task watch 42 43
                  ovm task watch
                """)

        @OptionGroup var options: ClientOptions
        @Argument(help: "The tasks' numbers (default: all unfinished tasks).", completion: .taskNumbers) var ids: [UInt64] = []

        func run() async throws {
            try await ClientSession.run(options) { client, console in
                if ids.count == 1 {
                    let task = try await client.finish(ids[0], isOwn: false)
                    return try console.show(task) { TaskText.properties(of: task) }
                }
                try await finishAll(client, console)
            }
        }

        /// Waits for the tasks one after the other. All have ended when the last wait is over.
        private func finishAll(_ client: PoolClient, _ console: Console) async throws {
            for id in ids { _ = try await client.task(id) }
            var waiting = ids
            if waiting.isEmpty { waiting = try await client.tasks().elements.filter { !$0.hasEnded }.map(\.id) }
            let ended = try await Interruption.explained(by: TaskText.farewell(to: waiting)) {
                var ended: [TaskDocument] = []
                for id in waiting { ended.append(try await client.follow(id)) }
                return ended
            }
            if !ReportCollector.takesResults { try console.show(Page(ended)) { TaskText.table(of: ended) } }
            guard ended.allSatisfy({ $0.status == "done" }) else { throw ExitCode(1) }
        }
    }

    struct Cancel: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "cancel", abstract: "Cancel an unfinished task.",
            discussion: """
                You can cancel a task that is still waiting. You can also interrupt a virtual machine's start, a migration, a disk copy \
                or a disk import. You cannot cancel the deletion of a disk.

                If you cancel a migration, the virtual machine stays on its old server. Once the target server has taken over, it is too \
                late to cancel.

                If you cancel an evacuation or a rolling reboot, its unfinished migrations are cancelled, and its server stays in \
                maintenance.

                  ovm task cancel 42 --reason "wrong server"
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The task's number.", completion: .openTaskNumbers) var id: UInt64

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let task = try await client.cancelTask(id)
                try console.confirm(task, TaskText.sentence(ofCancelled: task))
            }
        }
    }
}
