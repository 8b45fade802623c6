import APIClient
import ArgumentParser

/// The facts of a command line that the program needs before the parser has accepted that line.
struct CommandPath {
    /// Spellings that work, but that no help shows. The parser would list its own aliases.
    private static let aliases = [
        "rm": "delete", "add": "create", "server remove": "delete", "account revoke": "delete", "vm tag get": "show",
    ]

    /// The arguments of the program, with the usual spelling of the command.
    private(set) var words: [String]
    /// The names of the command, such as `vm` and `stop`.
    private(set) var names: [String] = []
    /// The command that these names lead to.
    private(set) var command: any ParsableCommand.Type

    init(_ arguments: [String], below root: any ParsableCommand.Type) {
        words = arguments
        command = root
        for (position, word) in arguments.enumerated() {
            let alias = Self.aliases[word] ?? Self.aliases[(names + [word]).joined(separator: " ")]
            guard let next = command.configuration.subcommands.first(where: { $0._commandName == word || $0._commandName == alias })
            else { break }
            command = next
            words[position] = next._commandName
            names.append(next._commandName)
        }
    }

    /// The value of `--output`.
    var output: OutputForm? {
        let parts = words.prefix { $0 != "--" }.flatMap { word -> [Substring] in
            word.hasPrefix("-o=") || word.hasPrefix("--output=") ? word.split(separator: "=") : [word[...]]
        }
        guard let option = parts.dropLast().lastIndex(where: { $0 == "-o" || $0 == "--output" }) else { return nil }
        return OutputForm(rawValue: String(parts[option + 1]))
    }

    /// Whether a command changes something, or waits for changes. Its `--reason` shows that, with a few exceptions.
    func isAction(_ command: any ParsableCommand) -> Bool {
        switch names.joined(separator: " ") {
        case "login", "logout", "account second-factor set", "task watch": true
        case "vm console", "vm vnc": false
        default: Mirror(reflecting: command).children.contains { $0.value is OptionGroup<ReasonOption> }
        }
    }
}
