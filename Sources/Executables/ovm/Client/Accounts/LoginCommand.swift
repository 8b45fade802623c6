import APIClient
import APIDocuments
import ArgumentParser
import FoundationEssentials
import NIOPosix
import PoolModel

/// `ovm login`
struct LoginCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login", abstract: "Log in with a password or with single sign-on.",
        discussion: """
            The command prompts for the password, or reads it from standard input. After you log in, `ovm` commands run with the \
            permissions of your account. The login is saved in your pool file. It lasts 12 hours, or until you run `ovm logout`.

            If your account has a second factor, the command also asks for its code, or reads it from the next line.

            If this computer has no pool file yet, add --server. The command then shows the fingerprint of that server's key. Ask an \
            administrator to compare that fingerprint with the line 'key' in `ovm server show`. If they differ, do not continue: somebody \
            else could receive your password.

            With --sso, the command shows a URL and a code. Open the URL in a browser on any computer, and confirm the login there with \
            that code.

              ovm login --name anna
              ovm login --name anna --server xen1.example.org
              ovm login --sso
            """)

    @OptionGroup var options: ClientOptions
    @Option(help: "The name of your account (default: the command asks for it).") var name: String?
    @Flag(help: "Log in with single sign-on, at the identity provider of your organisation.") var sso = false
    @Option(help: ArgumentHelp("A server, or the pool's address. Only needed if there is no pool file.", valueName: "address"))
    var server: String?
    @Option(
        help: ArgumentHelp(
            """
            The expected fingerprint (the line 'key' in `ovm server show`). With this option, you are not asked to confirm the fingerprint.
            """,
            valueName: "digest"))
    var serverKey: String?

    func validate() throws {
        guard !sso || name == nil else {
            throw ValidationError("--name cannot be used with --sso, because the identity provider supplies your name.")
        }
        guard serverKey == nil || server != nil else { throw ValidationError("--server-key needs --server.") }
        guard let server, Self.address(server) == nil else { return }
        throw ValidationError("\(server) is not a valid value for --server. Enter only HOST or HOST:PORT, such as xen1:4443.")
    }

    func run() async throws {
        do {
            let environment = ProcessInfo.processInfo.environment
            let store = PoolFileStore(path: try PoolFile.locateForLogin(option: options.pool, environment: environment))
            let known = try await knownPool(environment)
            let typed = sso ? nil : try readPassword()
            // This client has no credential, because the one in the file may have expired.
            let client = try PoolClient(
                file: PoolFile(pool: known.pool, servers: known.servers), eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
            let session =
                if let typed {
                    try await Self.logIn(typed.name, typed.password, client)
                } else {
                    try await client.logInWithProvider(Self.show)
                }
            await client.shutdown()
            if let codes = session.recoveryCodes { Console.note(SecondFactorPrompt.text(of: codes)) }
            try store.begin(session: session.token, of: known)
            let end = QuantityText.time(session.expiresAt)
            Console.note("You are logged in as \(session.account) (\(session.role)) until \(end).\n")
        } catch {
            throw ClientSession.exit(with: error)
        }
    }

    /// Asks for a second factor if the pool wants one.
    private static func logIn(_ name: String, _ password: String, _ client: PoolClient) async throws -> LoginDocument {
        do {
            return try await client.logIn(name: name, password: password)
        } catch ClientError.problem(let problem) where problem.code == Message.secondFactorNeeded.code {
            return try await client.logIn(name: name, password: password, code: try SecondFactorPrompt.code())
        } catch ClientError.problem(let problem) where problem.code == Message.secondFactorSetupNeeded.code {
            Console.note("This pool requires a second factor, and your account has none yet.\n")
            let (secret, code) = try SecondFactorPrompt.newSecret(for: name)
            return try await client.logIn(name: name, password: password, code: code, secret: secret)
        }
    }

    private func readPassword() throws -> (name: String, password: String) {
        guard let name = name ?? Console.answer(to: "Name: "), !name.isEmpty else {
            throw ValidationError("The account name is missing. Add it with --name.")
        }
        return (name, try PasswordPrompt.read("Password: "))
    }

    private static func show(_ login: DeviceLoginDocument) {
        let lines = [
            "Open this address in a browser, on any computer:", "  \(login.completeAddress ?? login.address)",
            "Type this code on the page, or check that the page shows the same code. Then confirm the login:", "  \(login.userCode)",
        ]
        for line in lines { Console.note(TextTable.printable(line) + "\n") }
    }

    /// Finds the pool and its servers in a pool file, or asks the server that the user names.
    private func knownPool(_ environment: [String: String]) async throws -> PoolFile {
        guard let server, let address = Self.address(server) else {
            return try PoolFile(path: try PoolFile.locate(option: options.pool, environment: environment))
        }
        let pool = try await FirstContact.pool(at: address, group: MultiThreadedEventLoopGroup.singleton)
        let key = pool.servers.map(\.key).joined()
        let reached = pool.servers.map(\.query).joined()
        if let serverKey {
            guard serverKey.lowercased() == key else {
                throw ClientError.badRequest(
                    cause: """
                        The server \(reached) has the key \(key), which does not match --server-key. Check the address and the key that \
                        you entered. If both are right, somebody may be intercepting the connection.
                        """)
            }
        } else {
            Console.note(
                """
                Before you log in, check that \(reached) is the right server. Its key has this fingerprint:
                  \(key)
                Ask your administrator for the correct fingerprint (the line `key` in `ovm server show NAME`).

                """)
            guard Console.answer(to: "If the fingerprints match, type yes: ") == "yes" else {
                Console.complain(
                    """
                    The login was cancelled, because you did not confirm the server's key. No password was sent. \
                    Get the key's fingerprint from your administrator, then repeat the command with --server-key FINGERPRINT.
                    """)
                throw ExitCode(1)
            }
        }
        return pool
    }

    /// Reads an address. The port may be missing.
    private static func address(_ text: String) -> NetworkAddress? {
        NetworkAddress(text) ?? NetworkAddress("\(text):\(NetworkAddress.standardAPIPort)")
    }
}

/// `ovm logout`
struct LogoutCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logout", abstract: "Log out of the session that `ovm login` started.",
        discussion: """
            The session's token stops working immediately, and is removed from your pool file.

              ovm logout
            """)

    @OptionGroup var options: ClientOptions

    func run() async throws {
        try await ClientSession.run(options) { client, console in
            guard let store = client.query.store, try store.read().session != nil else {
                Console.complain(
                    """
                    You are not logged in with `ovm login`, so there is no session to end. If you use an account token, you can revoke it \
                    with `ovm account token delete`.
                    """
                )
                throw ExitCode(1)
            }
            do throws(ClientError) {
                try await client.logOut()
            } catch {
                // If the session has already ended, only the file has to change.
                guard case .problem(let problem) = error, problem.kind == .unauthenticated else { throw error }
            }
            // The file is read first, because the end of the session may delete it.
            var rest = try store.read()
            rest.session = nil
            try store.endSession()
            try console.confirm(DoneDocument(), "You are logged out.")
            if rest.hasCredential {
                Console.note("Your next commands will use the token or certificate in \(store.path).\n")
            }
        }
    }
}
