import ArgumentParser
import Glibc
import SystemBasics

/// Reads the files and pipes that an operator gives to a command. The path `-` is standard input.
///
/// Each function throws `ExitCode(1)`, with the reason on standard error.
enum InputFile {
    /// Windows exports certificates in binary forms by default. An editor would destroy those.
    private static let pemAdvice: String = """
        Use the form PEM. Convert a .cer file with `openssl x509 -inform DER -in FILE`, and a .pfx file with \
        `openssl pkcs12 -noenc -in FILE`.
        """

    static func text(_ path: String) throws -> String {
        do throws(SavedText.Failure) { return try read(path) } catch { throw refusal(of: path, error) }
    }

    /// Reads certificates or a private key. OpenSSH refuses a key with a space at the end of a line.
    static func pem(_ path: String) throws -> String {
        let text: String
        do throws(SavedText.Failure) { text = try read(path) } catch {
            throw refusal(of: path, error, advice: error == .notUnicode ? pemAdvice : nil)
        }
        guard !text.hasPrefix("PuTTY-User-Key-File") else {
            Console.complain("\(name(of: path)) is a key in the form of PuTTY. Convert it with \"Export OpenSSH key\" in PuTTYgen.")
            throw ExitCode(1)
        }
        return SavedText.trimmedLines(of: text).joined(separator: "\n")
    }

    /// Asks on the terminal without showing the answer, or else reads the next line of standard input. The line keeps its spaces.
    static func secretLine(_ question: String) throws -> String? {
        guard isatty(STDIN_FILENO) != 1 else { return try Console.secret(for: question) }
        do throws(SavedText.Failure) { return try SavedTextReader.standardInput.line() } catch { throw refusal(of: "-", error) }
    }

    private static func read(_ path: String) throws(SavedText.Failure) -> String {
        path == "-" ? try SavedTextReader.standardInput.rest() : try SavedTextReader.text(at: path)
    }

    private static func name(of path: String) -> String { path == "-" ? "Standard input" : path }

    private static func refusal(of path: String, _ failure: SavedText.Failure, advice: String? = nil) -> ExitCode {
        Console.complain("\(name(of: path)) \(failure.cause). \(advice ?? failure.advice)")
        return ExitCode(1)
    }
}
