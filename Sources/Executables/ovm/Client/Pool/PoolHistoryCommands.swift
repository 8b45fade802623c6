import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool show`
struct PoolShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show the whole state of the pool, now or earlier.",
        discussion: """
            Each change to the pool has a sequence number, its index. To see an earlier state, find its index with `ovm event ls` and pass \
            it to --at. The pool keeps only recent history. If the index is too old, the error message shows the oldest available index.

            The output omits the current master (see `ovm pool master`) and the vm.cfg files (see `ovm vm show NAME --config`).

              ovm pool show
              ovm pool show --at 4711
              ovm pool show --at 4711 -o json
            """)

    @OptionGroup var options: ReadingOptions
    @Option(help: ArgumentHelp("Show the state at this index (default: now).", valueName: "index"))
    var at: UInt64?

    func run() async throws {
        try await ClientSession.read(options) { client, console in
            let answered = try await client.poolState(at: at)
            try console.show(answered) { HistoryText.text(of: answered.document) }
        }
    }
}

/// `ovm pool diff`
struct PoolDiffCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff", abstract: "Show the changes between two points in the pool's history.",
        discussion: """
            Each change to the pool has a sequence number, its index. `ovm event ls` shows the indexes.

            `4711..4800` lists the changes after index 4711, up to index 4800. `4711..` and `4711` both list all changes after index 4711. \
            Each change is shown with its author, time and reason.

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
