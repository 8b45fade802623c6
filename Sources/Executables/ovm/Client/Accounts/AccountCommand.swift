import APIClient
import APIDocuments
import ArgumentParser

/// `ovm account`
struct AccountCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "account", abstract: "Manage the accounts of the pool's users.",
        discussion: """
            An account has a name and a role. It can have a password, tokens, or both. Users can change their own password and tokens.

            The role sets the account's permissions:
              monitor        reads the metrics only
              viewer         reads everything except secrets
              user           manages its own virtual machines and those of its groups
              manager        manages all virtual machines, servers and storage
              administrator  also manages accounts, groups and settings

              ovm account create anna --role user --group shop --password
              ovm account ls
              ovm account set anna --add-group billing
              ovm account lock anna
              ovm account delete anna
            """,
        subcommands: [
            List.self, Show.self, Create.self, AccountSetCommand.self, AccountPasswordCommand.self, SecondFactorCommand.self,
            AccountTokenCommand.self, AccountKeyCommand.self, RotateToken.self, AccountLockCommand.self, AccountUnlockCommand.self,
            Revoke.self,
        ])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the accounts.",
            discussion: """
                  ovm account ls
                  ovm account ls -o json
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.accounts()
                try console.show(list) { AccountText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show an account.",
            discussion: """
                  ovm account show
                  ovm account show anna
                """)

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The account's name (default: your own account).", completion: .accountNames) var name: String?

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let account = if let name { try await client.account(name) } else { try await client.ownAccount() }
                try console.show(account) { AccountText.properties(of: account) }
            }
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Create an account with a password or a token.",
            discussion: """
                With --password, the command asks for a password, or reads it from standard input. The user then logs in with `ovm login`.

                Without --password, the command prints a token. The token is secret and is shown only once.

                With --pool-file, the command writes the token to a new pool file instead of printing it. A pool file contains everything \
                that `ovm` needs to connect to the pool. Give the file to the user, and delete your copy. \
                The user must save it as ~/.config/ovm/pool.json.

                An account with the role `viewer` sees the whole pool by default. A viewer that is created with --group sees only the \
                objects of its groups. To change what a viewer sees, use `ovm account set --sees`.

                  ovm account create anna --role user --group shop --password
                  ovm account create backup --role user --expires 90d --pool-file backup.json
                  ovm account create prometheus --role monitor
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The account's name: 1 to 64 characters (A-Z a-z 0-9 . _ -), or a mail address of that length.") var name: String
        @Option(help: "The account's role, which sets its permissions.") var role: AccountRole
        @Option(
            help: ArgumentHelp("Groups to add the account to. Members of a group share its virtual machines.", valueName: "group,group"),
            completion: .groupLists)
        var group: [NameListArgument] = []
        @Option(help: ArgumentHelp("The account's lifetime, such as 90d (default: no limit).", valueName: "time"))
        var expires: TimeArgument?
        @Flag(help: "Give the account a password instead of a token.") var password = false
        @OptionGroup var target: TokenTarget

        func validate() throws {
            guard !password || target.poolFile == nil else { throw ValidationError("Use either --password or --pool-file, not both.") }
        }

        func run() async throws {
            let wanted = CreateAccountRequest(name: name, role: role.rawValue, groups: group.names, ttlSeconds: expires?.seconds)
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                var request = wanted
                guard password else {
                    return try await target.deliver(client, console) { token in
                        request.tokenDigest = token.digestText
                        return try await client.createAccount(request)
                    }
                }
                // Nobody should type a new password twice for a request that is refused.
                for group in group.names ?? [] { _ = try await client.group(group) }
                request.password = try PasswordPrompt.readNew(of: name)
                let account = try await client.createAccount(request)
                try console.confirm(account, "Account \(name) was created. Log in with `ovm login --name \(name) --server SERVER`.")
            }
        }
    }

    struct RotateToken: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rotate-token", abstract: "Replace all tokens of an account with a new one.",
            discussion: """
                The account's old tokens and login sessions stop working immediately. \
                For the account named `admin`, the client certificate in /var/lib/ovm/operator stops working too.

                If you name someone else's account, the command prints the new token. \
                With --pool-file, the command writes the token to a new pool file instead.

                Without a name, the command replaces your own token. If you use a token from your pool file, the command writes the new \
                token to that file. If you use a session from `ovm login`, the command prints the new token and logs you out.

                  ovm account rotate-token
                  ovm account rotate-token anna --pool-file anna.json
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The account's name (default: your own account).", completion: .accountNames) var name: String?
        @OptionGroup var target: TokenTarget

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let account = if let name { try await client.account(name) } else { try await client.ownAccount() }
                guard account.isYours, let store = client.query.store, try store.read().session == nil else {
                    return try await target.deliver(client, console) { token in
                        try await client.replaceToken(of: account.name, with: token)
                    }
                }
                guard target.poolFile == nil else {
                    throw ValidationError(
                        """
                        Omit --pool-file when you replace your own token. The new token is always saved in your current pool file, \
                        \(store.path).
                        """)
                }
                let changed = try await client.replaceOwnToken(of: account.name, in: store)
                try console.confirm(changed, "Account \(account.name) has a new token. It is in \(store.path).")
            }
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete an account.",
            discussion: """
                The account's password and tokens stop working immediately. The account is disconnected from consoles and from `ovm event \
                watch`.

                The account's virtual machines are not stopped or deleted. They stay in their groups, but no longer have an owner.

                  ovm account delete anna --reason "left the company"
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The account's name.", completion: .accountNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                try await client.revokeAccount(name)
                try console.confirm(DoneDocument(), "Account \(name) was revoked.")
            }
        }
    }
}

/// The destination of another account's new token.
struct TokenTarget: ParsableArguments {
    @Option(
        help: ArgumentHelp("Write a new pool file with the token, instead of printing the token.", valueName: "file"),
        completion: .file(extensions: ["json"]))
    var poolFile: String?

    /// Makes a token, calls `use` to register it in the pool, and writes or prints it.
    func deliver(_ client: PoolClient, _ console: Console, _ use: (BearerToken) async throws -> AccountDocument) async throws {
        let token = BearerToken()
        if let poolFile, let store = client.query.store {
            let account = try await client.handOver(token, in: poolFile, from: store) { try await use(token) }
            return try console.confirm(
                account, "The pool file \(poolFile) now has a token of account \(account.name) (role: \(account.role)).")
        }
        let account = try await use(token)
        try console.show(AccountTokenDocument(account: account, token: token)) { token.text + "\n" }
        if Console.isErrorTerminal, console.answers.isForPeople {
            Console.note("This is the token of account \"\(account.name)\" (role: \(account.role)). Save it now. It is not shown again.\n")
        }
    }
}
