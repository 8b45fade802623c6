import APIClient
import APIDocuments
import ArgumentParser
import Glibc

extension AsyncParsableCommand {
    /// The exit status for wrong usage. The argument parser would use 64, which shells do not use for this.
    private static var wrongUsage: Int32 { 2 }

    /// Parses the arguments, runs the command, and ends the process with the command's exit status.
    static func runAsProgram() async {
        if let script = CompletionScript.text(of: self, for: Array(CommandLine.arguments.dropFirst())) { return Swift.print(script) }
        let path = CommandPath(Array(CommandLine.arguments.dropFirst()), below: self)
        let parsed: Result<any ParsableCommand, any Error>
        var isAction = false
        do {
            let command = try await reviewed(path)
            isAction = path.isAction(command)
            parsed = .success(command)
        } catch {
            parsed = .failure(error)
        }
        guard let form = path.output, form == .json || form == .yaml else { Glibc.exit(await exitStatus(of: parsed, path)) }
        let collector = ReportCollector(isAction: isAction)
        let status = await ReportCollector.current.withValue(collector) { await exitStatus(of: parsed, path) }
        do {
            if let report = await collector.finish(exitStatus: status) { try Console.write(AnswerForm(form).text(of: report) { "" }) }
        } catch {
            if status == 0 { exit(withError: error) }
        }
        Glibc.exit(status)
    }

    /// Parses the arguments, and refuses a line of which a part would be dropped.
    private static func reviewed(_ path: CommandPath) async throws -> any ParsableCommand {
        let command: any ParsableCommand
        do {
            command = try await asyncParseAsRoot(path.words)
        } catch {
            guard exitCode(for: error) == .validationFailure, let review = try OptionReview(path),
                let sentence = review.unknownOption ?? review.replacedOption
            else { throw error }
            throw WrongOption(sentence: sentence)
        }
        // The review needs the description of all options, so most short lines go without it. --help gives another command.
        guard path.words.count(where: OptionReview.isOption) > 1, type(of: command) == path.command,
            let sentence = try OptionReview(path)?.replacedOption
        else { return command }
        throw WrongOption(sentence: sentence)
    }

    /// Runs the command, and prints its error.
    private static func exitStatus(of parsed: Result<any ParsableCommand, any Error>, _ path: CommandPath) async -> Int32 {
        do {
            var command = try parsed.get()
            if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                try command.run()
            }
            return 0
        } catch let status as ExitCode {
            return status.rawValue
        } catch let wrong as WrongOption {
            Console.remark(wrong.sentence)
            ReportCollector.add(.fault(CommandFault(code: "wrong-usage", wrong.sentence)))
            return wrongUsage
        } catch {
            let status = exitCode(for: error)
            // The help, the version and a completion arrive as errors.
            if status == .success { exit(withError: error) }
            let isUsage = status == .validationFailure
            let unknown = isUsage ? unknownCommand(in: path.words) : nil
            if let unknown { Console.remark(unknown) } else { Console.note(fullMessage(for: error) + "\n") }
            ReportCollector.add(.fault(CommandFault(code: isUsage ? "wrong-usage" : "failed", unknown ?? message(for: error))))
            return isUsage ? wrongUsage : status.rawValue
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
            guard let next = subcommands.first(where: { $0._commandName == word }) else {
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

/// A finding of `OptionReview`.
private struct WrongOption: Error {
    let sentence: String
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
