import APIDocuments
import ArgumentParser
import Glibc

/// Reads passwords: from the terminal without showing them, or else from the lines of standard input. They are never arguments, because
/// everybody on a computer can see those.
enum PasswordPrompt {
    /// Reads a password.
    ///
    /// - Throws: `ExitCode`, with the cause on standard error.
    static func read(_ question: String) throws -> String {
        guard let typed = try InputFile.secretLine(question), !typed.isEmpty else {
            Console.complain("No password was given. Type it at the prompt, or pass it as a line on standard input.")
            throw ExitCode(1)
        }
        return typed
    }

    /// Reads a new password. On a terminal it must be typed twice, because a typing error would lock the account's owner out.
    static func readNew(of name: String) throws -> String {
        let password = try read("New password for \(name): ")
        guard PasswordRule.accepts(password) else {
            let length = PasswordRule.length
            let flaw = password.unicodeScalars.count < length.lowerBound ? "short" : "long"
            Console.complain("The password is too \(flaw). Use \(length.lowerBound) to \(length.upperBound) characters.")
            throw ExitCode(1)
        }
        if let hidden = password.unicodeScalars.first(where: isUntypable) {
            let code: String = String(hidden.value, radix: 16, uppercase: true)
            Console.complain("The password has an invisible character (code 0x\(code)), which nobody could type at a login. Remove it.")
            throw ExitCode(1)
        }
        if isatty(STDIN_FILENO) == 1, try read("Repeat the new password: ") != password {
            Console.complain("The two passwords differ. Nothing was changed. Run the command again.")
            throw ExitCode(1)
        }
        return password
    }

    /// Such as the carriage return that `$(cat FILE)` keeps of CRLF, or a space without width from a mail.
    private static func isUntypable(_ scalar: Unicode.Scalar) -> Bool {
        (scalar.properties.generalCategory == .control && scalar != "\t") || scalar == "\u{200B}" || scalar == "\u{FEFF}"
    }
}
