/// The description of the program's commands, as the argument parser prints it for `--experimental-dump-help`.
package struct HelpDocument: Decodable, Hashable, Sendable {
    package var command: HelpCommand
}

/// A command with its subcommands.
package struct HelpCommand: Decodable, Hashable, Sendable {
    package var commandName: String
    package var abstract: String?
    package var discussion: String?
    package var superCommands: [String]?
    package var subcommands: [HelpCommand]?
    package var arguments: [HelpArgument]?

    /// The full name, such as `ovm vm start`.
    var path: String { ((superCommands ?? []) + [commandName]).joined(separator: " ") }

    /// The command and its subcommands, without the parser's own `help` and the one that only the program itself runs.
    var shown: [HelpCommand] {
        !["help", "play-rehearsal"].contains(commandName) ? [self] + (subcommands ?? []).flatMap(\.shown) : []
    }

    /// The command's own arguments. --help and --version are left out, because every command has them.
    var ownArguments: [HelpArgument] {
        (arguments ?? []).filter { $0.shouldDisplay && !["help", "version"].contains($0.valueName) }
    }
}

/// An argument or option of a command.
package struct HelpArgument: Decodable, Hashable, Sendable {
    /// `positional`, `option` or `flag`.
    package var kind: String
    package var valueName: String?
    package var abstract: String?
    package var discussion: String?
    package var defaultValue: String?
    package var allValues: [String]?
    package var names: [Name]?
    package var isOptional: Bool
    package var isRepeating: Bool
    package var shouldDisplay: Bool

    /// One spelling of an option.
    package struct Name: Decodable, Hashable, Sendable {
        package var kind: String
        package var name: String
    }
}
