import ArgumentParser
import SystemBasics

/// Reads a join token that is not an argument. All users of a server can read the arguments of a process.
enum JoinTokenInput {
    /// Reads the token from a file, or from standard input for `-` and nil. On a terminal it asks.
    ///
    /// - Throws: `ExitCode(1)`, with the reason on standard error.
    static func read(_ file: String?) throws -> String {
        let text: String
        if file ?? "-" == "-", let typed = try Console.secret(for: "Token: ") {
            text = typed
        } else {
            text = try InputFile.text(file ?? "-")
        }
        let token = text.withoutOuterSpaces
        guard !token.isEmpty else {
            Console.complain(
                "No token was given. Run `ovm pool token create` on a server of the pool. Then repeat `ovm pool join` with that token.")
            throw ExitCode(1)
        }
        return token
    }
}
