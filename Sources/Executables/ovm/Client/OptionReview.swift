import APIClient
import APIDocuments
import ArgumentParser
import FoundationEssentials

/// Finds the options of a command line that the argument parser would drop or not name.
///
/// The parser takes the last value of a repeated option, and the last of `--x` and `--no-x`. It also validates a command before it looks
/// for unknown options, so a typing error would be reported as a missing option.
struct OptionReview {
    /// An option as it was written.
    private struct Use {
        let spelling: String
        /// Nil for an option that the command does not have.
        let argument: HelpArgument?
        let value: String?
    }

    private let uses: [Use]
    private let spellings: [String]
    private let command: String

    /// Nil for a line without a complete command.
    init?(_ path: CommandPath) throws {
        guard path.command.configuration.subcommands.isEmpty else { return nil }
        let help: HelpDocument = try JSONDecoder().decode(HelpDocument.self, from: Data(path.command._dumpHelp().utf8))
        var known: [String: HelpArgument] = [:]
        for argument in help.command.arguments ?? [] {
            for name in argument.names ?? [] { known[(name.kind == "long" ? "--" : "-") + name.name] = argument }
        }
        var found: [Use] = []
        var rest: ArraySlice<String> = path.words.prefix { $0 != "--" }
        while let word = rest.popFirst() {
            guard Self.isOption(word) else { continue }
            let parts: [Substring] = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let argument: HelpArgument? = known[String(parts[0])]
            var value: String? = parts.dropFirst().first.map { String($0) }
            // In `--memory -1G`, the value is missing. The parser reports that.
            if argument?.kind == "option", value == nil, let next = rest.first, !next.hasPrefix("--"), known[next] == nil {
                value = rest.popFirst()
            }
            found.append(Use(spelling: String(parts[0]), argument: argument, value: value))
        }
        uses = found
        spellings = Array(known.keys)
        command = (["ovm"] + path.names).joined(separator: " ")
    }

    static func isOption(_ word: String) -> Bool { word.hasPrefix("-") && word != "-" }

    /// The error for the first option that the command does not have.
    var unknownOption: String? {
        guard let unknown = uses.first(where: { $0.argument == nil })?.spelling else { return nil }
        // The hyphens would count as letters, and make all short names similar.
        let names: [String] = spellings.filter { $0.hasPrefix("--") }.map { String($0.dropFirst(2)) }
        let typed: String = String(unknown.drop { $0 == "-" })
        let meant: String? = names.contains(typed) ? typed : NearestName.find(typed, among: names)
        let hint: String = meant.map { "Did you mean --\($0)? " } ?? ""
        return TextTable.printable("`\(command)` has no option \(unknown). \(hint)`\(command) --help` lists the options.")
    }

    /// The error for the options that a later one would replace. It shows no value, because a value can be a secret.
    var replacedOption: String? {
        var first: [HelpArgument: Use] = [:]
        var faults: [String] = []
        for use in uses {
            guard let argument = use.argument, !argument.isRepeating else { continue }
            let earlier: Use = first[argument] ?? use
            first[argument] = earlier
            let opposite: String = "--no-\(use.spelling.dropFirst(2))"
            let fault: String
            if earlier.value != use.value {
                fault = "The option \(earlier.spelling) has different values."
            } else if argument.kind == "flag", uses.contains(where: { $0.spelling == opposite }) {
                fault = "The option \(use.spelling) contradicts \(opposite)."
            } else {
                continue
            }
            if !faults.contains(fault) { faults.append(fault) }
        }
        return faults.isEmpty ? nil : (faults + ["`\(command)` can use only one, so remove the other."]).joined(separator: " ")
    }
}
