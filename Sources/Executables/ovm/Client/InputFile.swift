import ArgumentParser
import Glibc
import SystemBasics

/// Reads the files and pipes that an operator gives to a command. The path `-` is standard input.
///
/// Each function throws `ExitCode(1)`, with the reason on standard error.
enum InputFile {
    static func text(_ path: String) throws -> String {
        do throws(SavedText.Failure) {
            return path == "-" ? try SavedTextReader.standardInput.rest() : try SavedTextReader.text(at: path)
        } catch { throw refusal(of: path, error) }
    }

    /// Reads certificates or a private key. OpenSSH refuses a key with a space at the end of a line.
    static func pem(_ path: String) throws -> String { SavedText.trimmedLines(of: try text(path)).joined(separator: "\n") }

    /// Asks on the terminal without showing the answer, or else reads the next line of standard input. The line keeps its spaces.
    static func secretLine(_ question: String) throws -> String? {
        guard isatty(STDIN_FILENO) != 1 else { return try Console.secret(for: question) }
        do throws(SavedText.Failure) { return try SavedTextReader.standardInput.line() } catch { throw refusal(of: "-", error) }
    }

    private static func refusal(of path: String, _ failure: SavedText.Failure) -> ExitCode {
        Console.complain("\(path == "-" ? "Standard input" : path) \(failure.cause). \(failure.advice)")
        return ExitCode(1)
    }
}
