import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool show`
struct PoolShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show the whole state of the pool, now or earlier.",
        discussion: """
            To see an earlier state, pass a time to --at. You can also pass the number of an event, from the column INDEX of `ovm event \
            ls`. The pool keeps only its recent history.

            To see which server is the master, use `ovm pool master`. To see a vm.cfg, use `ovm vm show NAME --config`.

              ovm pool show
              ovm pool show --at 2h
              ovm pool show --at 2011-06-30T08:00:00Z
              ovm pool show --at 4711 -o json
            """)

    @OptionGroup var options: ReadingOptions
    @Option(
        help: ArgumentHelp("An earlier moment: 2h (two hours ago), 2011-06-30T08:05:09Z, or an index such as 4711.", valueName: "moment"))
    var at: HistoryPointArgument?

    func run() async throws {
        try await ClientSession.read(options) { client, console in
            let answered = try await client.poolState(at: try await at?.index(asking: client))
            try console.show(answered) { HistoryText.text(of: answered.document) }
        }
    }
}

/// A moment of the history on the command line. A number without a unit is a log index.
enum HistoryPointArgument: ExpressibleByArgument, Sendable {
    case index(UInt64)
    case time(APITime)

    init?(argument: String) {
        if let index = UInt64(argument) {
            self = .index(index)
        } else {
            guard let moment = MomentArgument(argument: argument) else { return nil }
            self = .time(moment.time)
        }
    }

    /// A time stands for the last event before it.
    func index(asking client: PoolClient) async throws(ClientError) -> UInt64 {
        switch self {
        case .index(let index): return index
        case .time(let time):
            guard let event = try await client.events(last: 1, filter: EventFilterText(to: time)).events.last else {
                throw .badRequest(
                    cause:
                        """
                        The pool's history does not go back to the time that you entered. Choose a later time. To list events, run `ovm \
                        event ls`.
                        """
                )
            }
            return event.index
        }
    }
}

/// `ovm pool diff`
struct PoolDiffCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff", abstract: "Show the changes between two points in the pool's history.",
        discussion: """
            Each change to the pool has a sequence number, its index. `ovm event ls` shows the indexes.

            The range `4711..4800` lists the changes after index 4711, up to index 4800. A single index lists all changes after that \
            index. Each change is shown with its author, time and reason.

              ovm pool diff 4711
              ovm pool diff 4711..4800
              ovm pool diff 4711.. -o json
            """)

    @OptionGroup var options: ReadingOptions
    @Argument(help: ArgumentHelp("The indexes, such as 4711..4800 or 4711.", valueName: "index..index")) var range: IndexRangeArgument

    func run() async throws {
        try await ClientSession.read(options) { client, console in
            let answered = try await client.poolDiff(from: range.first, to: range.last)
            try console.show(answered) { HistoryText.text(of: answered.document) }
        }
    }
}

/// Two log indexes on the command line: `4711..4800`, or `4711..` or `4711` up to now.
struct IndexRangeArgument: ExpressibleByArgument, Sendable {
    let first: UInt64
    let last: UInt64?

    init?(argument: String) {
        let text = argument.contains("..") ? argument : argument + ".."
        let halves = text.split(separator: "..", omittingEmptySubsequences: false)
        guard halves.count == 2, let first = UInt64(halves[0]) else { return nil }
        self.first = first
        guard !halves[1].isEmpty else {
            last = nil
            return
        }
        guard let last = UInt64(halves[1]), last >= first else { return nil }
        self.last = last
    }
}
