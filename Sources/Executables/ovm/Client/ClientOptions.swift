import APIClient
import APIDocuments
import ArgumentParser
import FoundationEssentials

extension OutputForm: ExpressibleByArgument {}
extension ColourChoice: ExpressibleByArgument {}

// These three groups do not contain each other. In a debug build, each level of groups makes the parser's own checks five times slower.

/// The options of all commands that print a document.
struct AnswerOptions: ParsableArguments, AnswerChoosing {
    @Option(name: .shortAndLong, help: .output) var output: OutputForm = .table
    @Flag(help: .noHeaders) var noHeaders: Bool = false
    @Option(help: .color) var color: ColourChoice = .auto
}

/// The options of all commands that send requests to the pool.
struct ClientOptions: ParsableArguments, AnswerChoosing {
    @Option(help: .pool, completion: .poolFile) var pool: String?
    @Option(name: .shortAndLong, help: .output) var output: OutputForm = .table
    @Flag(help: .noHeaders) var noHeaders: Bool = false
    @Option(help: .color) var color: ColourChoice = .auto
}

/// The options of the commands that only read.
struct ReadingOptions: ParsableArguments {
    @Option(help: .pool, completion: .poolFile) var pool: String?
    @Option(name: .shortAndLong, help: .output) var output: OutputForm = .table
    @Flag(help: .noHeaders) var noHeaders: Bool = false
    @Option(help: .color) var color: ColourChoice = .auto

    @Flag(help: "Fail if the pool has no master, instead of showing the last known state.")
    var fresh = false

    var client: ClientOptions {
        var client: ClientOptions = ClientOptions()
        client.pool = pool
        client.output = output
        client.noHeaders = noHeaders
        client.color = color
        return client
    }
}

protocol AnswerChoosing {
    var output: OutputForm { get }
    var noHeaders: Bool { get }
    var color: ColourChoice { get }
}

extension AnswerChoosing {
    /// The output form that these options select.
    ///
    /// - Parameter isStream: whether the command prints several documents.
    func form(isStream: Bool = false) -> AnswerForm {
        let isColoured = color.isColoured(isTerminal: Console.isTerminal, environment: ProcessInfo.processInfo.environment)
        return AnswerForm(output, style: TextStyle(hasHeadings: !noHeaders, isColoured: isColoured), isStream: isStream)
    }
}

extension ArgumentHelp {
    fileprivate static var pool: ArgumentHelp {
        ArgumentHelp(
            "The pool file, which contains the server addresses and your access token.",
            discussion: "By default, ovm looks for $OVM_POOL, then ~/.config/ovm/pool.json, then /var/lib/ovm/pool.json.",
            valueName: "file")
    }

    fileprivate static var output: ArgumentHelp {
        "The output format. 'wide' adds more columns; 'name' prints only the names, one per line."
    }

    fileprivate static var noHeaders: ArgumentHelp { "Omit the table headings." }
    fileprivate static var color: ArgumentHelp { "When to colour statuses. 'auto' uses colour on a terminal, unless NO_COLOR is set." }
}

extension CompletionKind {
    fileprivate static var poolFile: CompletionKind { .file(extensions: ["json"]) }
}

/// The option of all commands that change something.
struct ReasonOption: ParsableArguments {
    @Option(name: .long, help: "A reason to record in the event log (at most 256 bytes).")
    var reason: String?

    func validate() throws {
        guard let reason else { return }
        // The reason is sent in an HTTP header, which has one line and a size limit.
        guard reason.utf8.count <= 256, reason.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            throw ValidationError("--reason must be one line of at most 256 bytes.")
        }
    }
}

/// The option of all commands that start a task.
struct WaitOption: ParsableArguments {
    @Flag(name: .long, help: "Return as soon as the task has started, without waiting for it to finish.")
    var noWait = false
}

/// An amount of memory on the command line, such as `64G`.
struct MemoryArgument: Sendable {
    let mebibytes: Int

    init(text: String) throws {
        guard let count = QuantityText.mebibytes(text), count > 0 else {
            throw ValidationError("Enter a size with its unit, such as 512M, 8G or 1.5G.")
        }
        mebibytes = count
    }
}

/// A new size on the command line: `80G`, or `+10G` for that much more than now.
struct SizeChange: Sendable {
    let isRelative: Bool
    /// The size or the increase, in MiB.
    let amount: Int

    /// The value of a limit that does not exist.
    static let unlimited = SizeChange(isRelative: false, amount: 0)

    /// The new size in MiB. Only a relative size asks for the present one.
    func mebibytes(from present: () async throws -> Int) async rethrows -> Int { isRelative ? applied(to: try await present()) : amount }

    func applied(to present: Int) -> Int { isRelative ? present + amount : amount }
}

extension SizeChange {
    init(text: String) throws {
        isRelative = text.hasPrefix("+")
        amount = try MemoryArgument(text: String(text.trimmingPrefix("+"))).mebibytes
        guard !isRelative || amount <= Int32.max else { throw ValidationError("The increase is too large. Enter one such as +10G.") }
    }
}

/// A time on the command line, such as `3h`.
struct TimeArgument: ExpressibleByArgument, Sendable {
    let seconds: Int64

    init?(argument: String) {
        guard let count = QuantityText.seconds(argument), count > 0 else { return nil }
        seconds = count
    }
}

/// A point in time on the command line: RFC 3339, or `3h` for three hours ago.
struct MomentArgument: ExpressibleByArgument, Sendable {
    let time: APITime

    init?(argument: String) {
        if let seconds = QuantityText.seconds(argument) {
            let now = Int64(Date.now.timeIntervalSince1970 * 1_000)
            let (ago, isOverflown) = seconds.multipliedReportingOverflow(by: 1_000)
            guard !isOverflown else { return nil }
            time = APITime(milliseconds: now - ago)
        } else {
            // Tables show a blank in place of the T, and operators copy times from them.
            guard let read = APITime(internet: argument.replacing(" ", with: "T")) else { return nil }
            time = read
        }
    }
}

/// Names on the command line, separated by commas. An empty text means no names.
struct NameListArgument: ExpressibleByArgument, Sendable {
    let names: [String]

    init?(argument: String) {
        names = argument.split(separator: ",").map { $0.trimmingPrefix { $0 == " " } }.map(String.init)
    }
}

extension [NameListArgument] {
    /// The names of all repetitions of an option. Nil if it was not given.
    var names: [String]? { isEmpty ? nil : flatMap(\.names) }
}
