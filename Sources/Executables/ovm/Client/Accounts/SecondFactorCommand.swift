import APIClient
import APIDocuments
import ArgumentParser
import OpenSSLTransport
import SystemBasics

/// `ovm account second-factor`
struct SecondFactorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "second-factor", abstract: "Protect the password of an account with an authenticator app (TOTP).",
        discussion: """
            With a second factor, `ovm login` and the web UI ask for a code after the password. Tokens and certificates need no code. To \
            require a second factor from everybody, run `ovm pool set --require-second-factor on`.

              ovm account second-factor set
              ovm account second-factor delete anna
            """,
        subcommands: [SetUp.self, Remove.self])

    struct SetUp: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set up or replace the second factor of your own account.",
            discussion: """
                The command asks for your password, and shows a new secret. Enter the secret in your authenticator app, then type the code \
                that the app shows. The command prints ten recovery codes. Keep them in a safe place: each one replaces the app once.

                Your other login sessions end.

                  ovm account second-factor set
                """)

        @OptionGroup var options: ClientOptions

        func run() async throws {
            try await ClientSession.run(options) { client, console in
                let account = try await client.ownAccount()
                let password = account.hasPassword ? try PasswordPrompt.read("Password for \(account.name): ") : ""
                let old = account.hasSecondFactor == true ? try SecondFactorPrompt.code("Code of your present second factor: ") : nil
                // The pool explains why an account without a password gets no second factor.
                let (secret, code) = account.hasPassword ? try SecondFactorPrompt.newSecret(for: account.name) : ("", "")
                let wanted = SetSecondFactorRequest(password: password, secret: secret, code: code, oldCode: old)
                let made = try await client.call(API.setSecondFactor, account.name, body: wanted)
                try console.show(made) { SecondFactorPrompt.text(of: made.recoveryCodes) }
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Remove the second factor of an account.",
            discussion: """
                For your own account, the command asks for your password and for a code. An administrator can remove the second factor of \
                another account, for example after the loss of a phone. Root on a server can remove that of every account.

                  ovm account second-factor delete
                  ovm account second-factor delete anna --reason "lost her phone"
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The account's name (default: your own account).", completion: .accountNames) var name: String?

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let account = if let name { try await client.account(name) } else { try await client.ownAccount() }
                var proof = RemoveSecondFactorRequest()
                if account.isYours, account.hasSecondFactor == true {
                    proof.password = try PasswordPrompt.read("Password for \(account.name): ")
                    proof.code = try SecondFactorPrompt.code()
                }
                let changed = try await client.call(API.removeSecondFactor, account.name, body: proof)
                try console.confirm(changed, "Account \(account.name) has no second factor.")
            }
        }
    }
}

/// Reads codes: from the terminal, or else from the lines of standard input.
enum SecondFactorPrompt {
    /// - Throws: `ExitCode`, with the cause on standard error.
    static func code(_ question: String = "Code of your authenticator app, or a recovery code: ") throws -> String {
        guard let typed = try InputFile.secretLine(question)?.withoutOuterSpaces, !typed.isEmpty else {
            Console.complain(
                "The code of the second factor is missing. Type it at the prompt, or pass it as the next line on standard input.")
            throw ExitCode(1)
        }
        return typed
    }

    /// Shows a new secret, and reads its first code.
    static func newSecret(for name: String) throws -> (secret: String, code: String) {
        let secret = Base32.encode(Cryptography.randomBytes(20))
        Console.note(
            TextTable.printable("Add an account to your authenticator app, with this secret or with this address:") + "\n  \(secret)\n  "
                + TextTable.printable("otpauth://totp/ovm:\(PercentText.encode(name))?secret=\(secret)&issuer=ovm") + "\n")
        return (secret, try code("Code that the app shows now: "))
    }

    static func text(of codes: [String]) -> String {
        "Your second factor is set up. Keep these recovery codes in a safe place. Each one works once, and they are not shown again.\n"
            + codes.map { "  \(TextTable.printable($0))\n" }.joined()
    }
}
