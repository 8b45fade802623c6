import APIClient
import ArgumentParser

/// The option of all commands that can repeat their output.
struct WatchOption: ParsableArguments {
    @Option(
        name: .long, defaultAsFlag: WatchRhythm.changes, parsing: .next,
        help: ArgumentHelp(
            "Refresh the output whenever the pool changes, until Ctrl-C.",
            discussion: "`--watch 5` refreshes every 5 seconds instead.", valueName: "seconds"),
        transform: WatchRhythm.init(wordAfterWatch:))
    var watch: WatchRhythm?
}

/// How often a watched output is repeated.
enum WatchRhythm: Hashable, Sendable, CustomStringConvertible {
    case changes
    case seconds(Int64)

    init(text: String) throws {
        guard let count = QuantityText.seconds(text), (1...86_400).contains(count) else {
            throw ValidationError("Enter an interval from 1s to 1d, such as 5s.")
        }
        self = .seconds(count)
    }

    /// The parser also passes a name that follows `--watch`, as in `ovm vm show --watch web01`.
    init(wordAfterWatch word: String) throws {
        if word.first?.isLetter == true, QuantityText.seconds(word) == nil {
            throw ValidationError("Enter an interval, such as 5s. If you want to watch \(word), put that name before --watch.")
        }
        try self.init(text: word)
    }

    /// The interval; nil to repeat after each event of the pool.
    var period: Duration? {
        switch self {
        case .changes: nil
        case .seconds(let count): .seconds(count)
        }
    }

    var description: String {
        switch self {
        // The help shows this text after "default as flag". An empty one omits both.
        case .changes: ""
        case .seconds(let count): "\(count)"
        }
    }
}
