import APIClient
import APIDocuments
import ArgumentParser
import Glibc

extension AsyncParsableCommand {
    /// The exit status for wrong usage. The argument parser would use 64, which shells do not use for this.
    private static var wrongUsage: Int32 { 2 }

    /// Parses the arguments, runs the command, and ends the process with the command's exit status.
    static func runAsProgram() async {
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
