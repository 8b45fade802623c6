import APIClient
import APIDocuments
import ArgumentParser
import Glibc

extension AsyncParsableCommand {
    /// The exit status for wrong usage. The argument parser would use 64, which shells do not use for this.
    private static var wrongUsage: Int32 { 2 }

    /// Parses the arguments, runs the command, and ends the process with the command's exit status.
    static func runAsProgram() async {
        if let script = CompletionScript.text(of: self, for: Array(CommandLine.arguments.dropFirst())) { return print(script) }
        do {
            var command = try await asyncParseAsRoot(nil)
            if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                try command.run()
            }
        } catch  where exitCode(for: error) == .validationFailure {
            if let sentence = unknownCommand(in: CommandLine.arguments.dropFirst()) {
                Console.complain(sentence)
            } else {
                Console.note(fullMessage(for: error) + "\n")
            }
            Glibc.exit(wrongUsage)
        } catch {
            exit(withError: error)
        }
    }

    /// The error message if a word is not a command, or an option is in front of it; nil for every other mistake. The parser itself
    /// would only report an unexpected argument.
    private static func unknownCommand(in words: some Sequence<String>) -> String? {
        var command: any ParsableCommand.Type = self
        var path = [_commandName]
        for (position, word) in words.enumerated() {
            let subcommands = command.configuration.subcommands
            guard !subcommands.isEmpty else { return nil }
            guard !word.hasPrefix("-") else {
                return MisplacedOption.corrected(Array(words), at: position).map {
                    TextTable.printable("The option \(word) must come after the command. Write `\($0)`.")
                }
            }
            guard let next = subcommands.first(where: { $0._commandName == word || $0.configuration.aliases.contains(word) }) else {
                let line = path.joined(separator: " ")
                let names = subcommands.map { $0._commandName }
                let meant = FamiliarWord.meaning(of: word, among: names) ?? NearestName.find(word, among: names)
                let hint = meant.map { "Did you mean `\(line) \($0)`? " } ?? ""
                return "There is no command `\(line) \(word)`. \(hint)`\(line) --help` lists the commands."
            }
            command = next
            path.append(word)
        }
        return nil
    }
}

/// The scripts for the completion in shells. The parser would make a script twice, once only to find the exit status.
private enum CompletionScript {
    /// Nil unless the arguments ask for the script of a named shell.
    static func text(of command: any ParsableCommand.Type, for arguments: [String]) -> String? {
        guard arguments.count == 2, arguments[0] == "--generate-completion-script", let shell = CompletionShell(rawValue: arguments[1])
        else { return nil }
        let script = command.completionScript(for: shell)
        guard shell == .fish else { return script }
        return script.split(separator: "\n", omittingEmptySubsequences: false).map(addingQuickCondition).joined(separator: "\n")
    }

    /// fish tests the conditions of all 2,000 options at each Tab, and each one parses the whole line. That takes seconds. So a first
    /// condition looks only for the last word of the option's command.
    private static func addingQuickCondition(to line: Substring) -> String {
        let start = "complete -c 'ovm' "
        guard line.hasPrefix(start + "-n "), let words = line.split(separator: "\"").dropFirst().first,
            let word = words.split(separator: " ").dropFirst().last
        else { return String(line) }
        return "\(start)-n 'contains -- \(word) (commandline -opc)' \(line.dropFirst(start.count))"
    }
}
