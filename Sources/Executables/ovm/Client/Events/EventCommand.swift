import APIClient
import APIDocuments
import ArgumentParser

/// `ovm event`
struct EventCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "event", abstract: "Show the pool's events.", subcommands: [List.self, Watch.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List events in chronological order.",
            discussion: """
                By default, the command shows the last 50 events. To start at a certain time, use --from.

                To continue a list, use --since with the last number in the column INDEX. For example, `--since 4711` shows the events \
                after 4711.

                JSON output has a field named `through`. To continue a JSON list, pass that field's value to `--since`.

                  ovm event ls
                  ovm event ls --limit 200
                  ovm event ls --since 4711
                  ovm event ls --text "web01 failed"
                  ovm event ls --object vm/web01 --by anna --from 2h
                  ovm event ls --kind vm-placed,vm-stopping --from 2h --to 1h
                  ovm event ls --from 2011-06-30T08:00:00Z --to 2011-06-30T09:00:00Z
                """)

        @OptionGroup var options: ReadingOptions
        @Option(help: ArgumentHelp("Only events after this index (see the column INDEX).", valueName: "index"))
        var since: UInt64?
        @Option(help: ArgumentHelp("The maximum number of events (default: 50, or 1000 with --since or --from).", valueName: "count"))
        var limit: Int?
        @OptionGroup var filter: EventFilterOptions
        @Option(help: ArgumentHelp("Only events from this time on: 2h (two hours ago), or 2011-06-30T08:05:09Z.", valueName: "time"))
        var from: MomentArgument?
        @Option(help: ArgumentHelp("Only events before this time: 30m (30 minutes ago), or 2011-06-30T08:05:09+02:00.", valueName: "time"))
        var to: MomentArgument?

        func validate() throws {
            if let limit, !(1...1_000).contains(limit) { throw ValidationError("--limit must be from 1 to 1000.") }
        }

        func run() async throws {
            let isOnward = since != nil || from != nil
            try await ClientSession.read(options) { client, console in
                let list = try await client.events(
                    since: since, limit: isOnward ? limit : nil, last: isOnward ? nil : limit ?? 50,
                    filter: filter.query(from: from?.time, to: to?.time))
                try console.show(list) { EventText.table(of: list.events) }
                if list.events.isEmpty, filter.isSet, console.answers.isForPeople {
                    Console.note(
                        "No event matches. To see which objects, accounts and kinds the events have, run `ovm event ls -o wide`.\n")
                }
                if let index = list.tagsMissingThrough {
                    Console.note(
                        """
                        This list is incomplete. The pool has deleted old events about tag changes, up to log entry \(index).\n
                        """
                    )
                }
            }
        }
    }

    struct Watch: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "watch", abstract: "Show new events until Ctrl-C.",
            discussion: """
                If the connection is lost, the command reconnects to another server and misses no events. With -o json, each event is one \
                line of JSON.

                `--since 4711` first shows the past events after index 4711. If the pool no longer stores all of them, the command fails \
                and shows the oldest index that you can use.

                  ovm event watch
                  ovm event watch --since 4711 -o json
                  ovm event watch --object vm/
                """)

        @OptionGroup var options: ReadingOptions
        @Option(
            help: ArgumentHelp(
                "First show the past events after this index. `ovm event ls` shows each event's index.", valueName: "index"))
        var since: UInt64?
        @OptionGroup var filter: EventFilterOptions

        func run() async throws {
            let report: @Sendable (OlderState) -> Void = { state in Console.note(state.sentence + "\n") }
            try await ClientSession.run(options.client, isStream: true) { client, console in
                var last: EventDocument?
                let events = client.query.events(since: since, filter: filter.query(), onOlderState: options.fresh ? nil : report)
                for try await event in events {
                    defer { last = event }
                    if console.answers.isForPeople, EventText.isRepetition(event, of: last) { continue }
                    try console.show(event) { EventText.line(of: event) + "\n" }
                }
            }
        }
    }
}

/// The options that select events.
struct EventFilterOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Only events about this object: vm/web01, vm/ (all virtual machines) or web01 (any object with this name).",
            valueName: "object"))
    var object: String?
    @Option(
        help: ArgumentHelp(
            """
            Only events caused by this account (anna) or server (server/alpha). For the pool's automatic actions, write `--by master/`, \
            with the slash.
            """,
            valueName: "who"))
    var by: String?
    @Option(help: ArgumentHelp("Only events of these kinds (see the column EVENT), such as vm-placed,vm-stopping.", valueName: "kinds"))
    var kind: String?
    @Option(help: ArgumentHelp("Only events that have all these words in their message, object, originator or reason.", valueName: "words"))
    var text: String?

    var isSet: Bool { object != nil || by != nil || kind != nil || text != nil }

    func query(from: APITime? = nil, to: APITime? = nil) -> EventFilterText {
        EventFilterText(object: object, principal: by, kinds: kind, from: from, to: to, words: text)
    }
}
