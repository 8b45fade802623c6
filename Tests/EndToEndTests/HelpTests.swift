import Foundation
import Synchronization
import Testing

@Suite("The program's help")
struct HelpTests {
    /// A command in the program's help.
    struct Command: Decodable {
        var commandName: String
        var shouldDisplay: Bool
        var aliases: [String]?
        var abstract: String?
        var discussion: String?
        var superCommands: [String]?
        var subcommands: [Command]?
        var arguments: [Argument]?

        var path: String { ((superCommands ?? []) + [commandName]).joined(separator: " ") }
        /// The command and its subcommands, without the parser's own `help`.
        var all: [Command] { ["help", "play-rehearsal"].contains(commandName) ? [] : [self] + (subcommands ?? []).flatMap(\.all) }
        /// Whether the command has no subcommands.
        var isLeaf: Bool { (subcommands ?? []).allSatisfy { $0.commandName == "help" } }
    }

    /// An argument or option of a command.
    struct Argument: Decodable {
        var valueName: String?
        var abstract: String?
        var shouldDisplay: Bool
        /// `positional`, `option` or `flag`.
        var kind: String?
        var names: [Name]?
        var isRepeating: Bool
        var completionKind: Completion?

        struct Completion: Decodable {}

        struct Name: Decodable {
            var kind: String
            var name: String

            var spelling: String { (kind == "short" ? "-" : "--") + name }
        }
    }

    /// The whole tree of commands.
    static func tree() throws -> Command {
        struct Dump: Decodable { var command: Command }
        return try JSONDecoder().decode(Dump.self, from: Data(output(of: ["--experimental-dump-help"]).utf8)).command
    }

    /// Long texts that the program prints, by its arguments.
    private static let printed = Mutex<[[String]: String]>([:])

    /// Runs the program with these arguments once for all tests, because a build for debugging needs up to ten seconds for a long text.
    static func output(of arguments: [String]) throws -> String {
        try printed.withLock { printed in
            if let text = printed[arguments] { return text }
            let text = try ProgramScene().run(arguments).output
            printed[arguments] = text
            return text
        }
    }

    @Test("every command and every option has a help text")
    func explainsEverything() throws {
        let commands = try Self.tree().all

        #expect(commands.count > 30)
        for command in commands {
            #expect(!(command.abstract ?? "").isEmpty, "\(command.path)")
            for argument in command.arguments ?? [] where argument.shouldDisplay {
                #expect(!(argument.abstract ?? "").isEmpty, "\(command.path): \(argument.valueName ?? "?")")
            }
        }
    }

    @Test("a storage root is explained where it is chosen")
    func explainsStorageRoots() throws {
        let help = try ProgramScene().run("pool", "bootstrap", "--help").output

        #expect(help.contains("A storage root: a folder"), "\(help)")
    }

    @Test("every command without subcommands has an example")
    func showsExamples() throws {
        let commands = try Self.tree().all.filter { $0.isLeaf }
        try #require(commands.count > 1)

        for command in commands {
            let lines = (command.discussion ?? "").split(separator: "\n")
            #expect(lines.contains { $0.hasPrefix("  \(command.path)") }, "\(command.path)")
        }
    }

    @Test("the manual page has a section for every command, and only known macros")
    func printsManual() throws {
        let page = try Self.output(of: ["manual"])

        for command in try Self.tree().all.dropFirst() {
            #expect(page.contains(".SS \"\(command.path.replacing("-", with: "\\-"))"), "\(command.path)")
        }
        #expect(page.hasPrefix(".TH OVM 8 "))
        #expect(page.contains("\n.SH EXIT STATUS\n"))
        let macros: Set = [".TH", ".SH", ".SS", ".TP", ".PP", ".B", ".I", ".RI", ".RS", ".RE", ".nf", ".fi"]
        for line in page.split(separator: "\n") where line.hasPrefix(".") {
            #expect(macros.contains(String(line.prefix { $0 != " " })), "\(line)")
        }
    }

    @Test("every object can be deleted with rm and with delete")
    func deletesWithOneWord() throws {
        let nouns = ["vm", "vm tag", "group", "rule", "account", "account token", "pool token", "server"]

        for line in nouns.flatMap({ ["\($0) rm --help", "\($0) delete --help"] }) {
            let outcome = try ProgramScene().run(line.split(separator: " ").map(String.init))

            #expect(outcome.status == 0 && outcome.output.contains("--reason"), "\(line): \(outcome)")
        }
    }

    @Test("wrong usage ends with 2 and refers to --help", arguments: [["vm"], ["vm", "strat", "a"], ["vm", "show"], ["pool", "diff"]])
    func refusesWrongUsage(arguments: [String]) throws {
        let outcome = try ProgramScene().run(arguments + (arguments == ["vm"] ? ["--nonsense"] : []))

        #expect(outcome.status == 2, "\(outcome.errors)")
        #expect(outcome.output.isEmpty)
        #expect(outcome.errors.contains("--help"), "\(outcome.errors)")
    }

    @Test("after an unknown command, the nearest one is suggested")
    func suggestsCommands() throws {
        let outcome = try ProgramScene().run("vm", "strat", "web01")

        #expect(
            outcome.errors == "ovm: There is no command `ovm vm strat`. Did you mean `ovm vm start`? `ovm vm --help` lists the commands.\n")
    }

    @Test(
        "after a command name of another tool, ours is suggested",
        arguments: [
            ("vm list", "ls"), ("vm info", "show"), ("vm remove", "delete"), ("server del", "delete"), ("account remove", "delete"),
            ("rule new", "create"), ("vm shutdown", "stop"), ("vm destroy", "stop --force"), ("vm save", "suspend"),
            ("server evacuate", "maintenance on"), ("task abort", "cancel"),
        ])
    func knowsOthers(_ line: String, _ ours: String) throws {
        let outcome = try ProgramScene().run(line.split(separator: " ").map(String.init) + ["x"])

        #expect(outcome.status == 2)
        let group = line.prefix { $0 != " " }
        #expect(outcome.errors.contains("There is no command `ovm \(line)`. Did you mean `ovm \(group) \(ours)`?"), "\(outcome.errors)")
    }

    @Test("without a pool file or a reachable pool, the error has a cause and a remedy")
    func tellsRemedies() throws {
        let scene = try ProgramScene()
        try #require(try BootstrapTests.bootstrap(scene, "a").status == 0)

        let nowhere = try scene.run("vm", "ls", "--pool", "\(scene.folder)/none.json")
        let silent = try scene.run("vm", "ls", "--pool", "\(scene.folder)/a/pool.json")

        #expect(nowhere.isOneSentenceOfEach, "\(nowhere.errors)")
        #expect(silent.status == 3)
        #expect(silent.saysCauseAndRemedy, "\(silent.errors)")
    }
}
