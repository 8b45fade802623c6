import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool status`
struct PoolStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show a summary of the pool, and its alerts.",
        discussion: """
            If the pool has no master, the command shows the last known state and its age.

            Exit status 3: no server answered, or the pool has no master.

              ovm pool status
              ovm pool status -o json
              ovm pool status --watch 5
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var watch: WatchOption

    func run() async throws {
        let isWatching = watch.watch != nil
        try await ClientSession.look(options, watch) { client, console in
            let status = try await client.status()
            try console.show(status) { PoolText.properties(of: status.pool, room: status.room, alerts: status.alerts) }
            if status.pool.meta.master == nil, !isWatching { throw ExitCode(3) }
        }
    }
}

/// `ovm pool master`
struct PoolMasterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "master", abstract: "Show which server is the Server Pool Master.",
        discussion: """
            Exit status 3: no master was found.

              ovm pool master
              ovm pool master -o json
            """)

    @OptionGroup var options: ClientOptions

    func run() async throws {
        try await ClientSession.run(options) { client, console in
            let answered = try await client.master()
            try console.show(answered) { PoolText.table(of: answered.document) }
            if answered.document.master == nil {
                throw ClientError.unreachable(
                    cause: "Server \(answered.document.answeredBy.name) answers, but has no contact with a master.")
            }
        }
    }
}
