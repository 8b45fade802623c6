import APIClient
import APIDocuments
import ArgumentParser
import FoundationEssentials
import Glibc
import NIOPosix
import SystemBasics

/// `ovm alert`
struct AlertCommands: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "alert", abstract: "Show the pool's alerts, and send them by mail or to a webhook.",
        discussion: """
            The pool has one open alert for each cause, such as a lost server or a full repository. The alert ends by itself when the \
            cause is gone. The master sends each alert, and sends it again when it is resolved. It sends no advice.

              ovm alert ls
              ovm alert set --mail-to ops@example.org --mail-server smtp://mail.example.org
              ovm alert test
            """,
        subcommands: [
            List.self, Show.self, Acknowledge.self, Mute.self, Reset.self, ThresholdCommand.self, Settings.self, Change.self, Unset.self,
            Test.self,
        ])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the open alerts, with their remedies.",
            discussion: """
                The command also shows whether a delivery has failed. A user gets the alerts of his own machines.

                  ovm alert ls
                  ovm alert ls --all -o wide
                """)

        @Flag(help: "Also list the newest alerts that are resolved.")
        var all = false
        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { [all] client, console in
                let list = try await client.call(AlertAPI.listAlerts, query: ["all": all ? "true" : nil])
                try console.show(list) { AlertText.listing(of: list) }
            }
        }
    }

    struct Settings: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "settings", abstract: "Show where the pool sends its alerts.",
            discussion: """
                For administrators. No command shows the password or the URL of the webhook.

                  ovm alert settings
                """)

        @OptionGroup var options: ReadingOptions

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let settings = try await client.call(AlertAPI.showAlertSettings)
                try console.show(settings) { AlertText.properties(of: settings) }
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set where the pool sends its alerts.",
            discussion: """
                For administrators. Settings that you do not name stay as they are. `ovm alert unset` removes settings.

                The password and the URL of the webhook are secrets, so they are never arguments. The command asks for them, or reads \
                them as lines from standard input: first the password, then the URL.

                Without --mail-server, the pool uses the sendmail of the sending server. A login needs TLS, and a certificate that each \
                server trusts.

                Microsoft 365 needs OAuth instead of a password. With one of the options for OAuth, the command asks for the client \
                secret instead of the password. --mail-user is then the mailbox.

                  ovm alert set --mail-to ops@example.org --mail-server smtp://mail.example.org
                  ovm alert set --mail-server smtp://mail.example.org:587 --mail-user ovm --mail-password
                  ovm alert set --mail-client-secret < secret.txt
                  ovm alert set --webhook < url.txt
                """)

        @Option(help: ArgumentHelp("The recipients, with commas between them. They replace the former ones.", valueName: "addresses"))
        var mailTo: [String] = []
        @Option(help: ArgumentHelp("The sender. Default: the user if that is an address, or the first recipient.", valueName: "address"))
        var mailFrom: String?
        @Option(help: ArgumentHelp("The mail server: smtp://HOST[:PORT] with STARTTLS, or smtps://HOST[:PORT].", valueName: "url"))
        var mailServer: String?
        @Option(help: ArgumentHelp("The user for the mail server. The command asks for the password.", valueName: "name"))
        var mailUser: String?
        @Flag(help: "Ask for the password of the user.")
        var mailPassword = false
        @Option(name: .customLong("mail-token-url"), help: ArgumentHelp("OAuth: the URL that issues the tokens.", valueName: "url"))
        var mailTokenURL: String?
        @Option(name: .customLong("mail-client-id"), help: ArgumentHelp("OAuth: the client ID of the pool.", valueName: "id"))
        var mailClientID: String?
        @Option(help: ArgumentHelp("OAuth: the scope of the tokens. Default: that of Microsoft 365.", valueName: "scope"))
        var mailScope: String?
        @Flag(help: "OAuth: ask for the client secret.")
        var mailClientSecret: Bool = false
        @Flag(help: "Ask for the URL of a webhook, such as one of Slack or Mattermost.")
        var webhook = false
        @Option(help: ArgumentHelp("The HTTP proxy for the webhook and for OAuth: http://HOST[:PORT].", valueName: "url"))
        var proxy: String?
        /// Catches a secret that somebody has written after its flag. The parser's own error would repeat it.
        @Argument(help: .private)
        var misplaced: [String] = []
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        private var usesOAuth: Bool { mailClientSecret || mailTokenURL != nil || mailClientID != nil || mailScope != nil }

        func validate() throws {
            guard !usesOAuth || !mailPassword else {
                throw ValidationError("--mail-password cannot be used with the options for OAuth. Choose one kind of login.")
            }
            guard misplaced.isEmpty else {
                throw ValidationError(
                    "The command takes no arguments. Other users could see a password or a URL there. Give only the flag, and the "
                        + "command asks for the value. Put commas between recipients.")
            }
            let asks: Bool = mailPassword || usesOAuth || webhook
            guard !mailTo.isEmpty || asks || [mailFrom, mailServer, mailUser, proxy].contains(where: { $0 != nil }) else {
                throw ValidationError("Name at least one setting, such as --mail-to or --webhook.")
            }
        }

        func run() async throws {
            let recipients = mailTo.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }.map {
                String($0.drop { $0 == " " })
            }
            var request = ChangeAlertSettingsRequest(
                mailTo: mailTo.isEmpty ? nil : recipients, mailFrom: mailFrom, mailServer: mailServer, mailUser: mailUser, proxy: proxy)
            if usesOAuth {
                request.mailTokenURL = mailTokenURL
                request.mailClientID = mailClientID
                request.mailScope = mailScope
                request.mailClientSecret = try PasswordPrompt.read("Client secret for the mail server: ")
            } else if mailPassword || mailUser?.isEmpty == false {
                request.mailPassword = try PasswordPrompt.read("Password for the mail server: ")
            }
            if webhook {
                guard let url = try InputFile.secretLine("URL of the webhook: ")?.withoutOuterSpaces, !url.isEmpty else {
                    Console.complain("No URL was given. Type it at the prompt, or pass it as a line on standard input.")
                    throw ExitCode.failure
                }
                request.webhook = url
            }
            try await AlertCommands.change(request, options, reason, keepsOAuth: request.mailPassword != nil && !mailPassword)
        }
    }

    struct Unset: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unset", abstract: "Remove settings for alerts.",
            discussion: """
                For administrators. `mail` removes all settings for mail. `mail-server` and `mail-user` also remove the login.

                  ovm alert unset webhook
                  ovm alert unset mail
                """)

        enum Setting: String, CaseIterable, ExpressibleByArgument {
            case mail
            case mailTo = "mail-to"
            case mailFrom = "mail-from"
            case mailServer = "mail-server"
            case mailUser = "mail-user"
            case webhook
            case proxy
        }

        @Argument(help: "The settings to remove.")
        var settings: [Setting]
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func run() async throws {
            func empty(_ names: Setting...) -> String? { names.contains(where: settings.contains) ? "" : nil }
            let request = ChangeAlertSettingsRequest(
                mailTo: empty(.mail, .mailTo).map { _ in [] }, mailFrom: empty(.mail, .mailFrom), mailServer: empty(.mail, .mailServer),
                mailUser: empty(.mailUser), webhook: empty(.webhook), proxy: empty(.proxy))
            try await AlertCommands.change(request, options, reason)
        }
    }

    struct Test: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "test", abstract: "Send a test message by each channel, and show what has failed.",
            discussion: """
                For administrators. A server of the pool sends the messages, as it would send an alert. Each server can become the \
                master, so try each one with --server.

                Exit status 1: a channel has failed.

                  ovm alert test
                  ovm alert test --server xen2
                """)

        @Option(help: ArgumentHelp("The server that sends. Default: any.", valueName: "name"), completion: .serverNames) var server: String?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            try await ClientSession.run(options) { client, console in
                let test = if let server { try await test(from: server, client) } else { try await client.call(AlertAPI.testAlerts) }
                try console.show(test) { AlertText.properties(of: test) }
                if test.channels.contains(where: { $0.cause != nil }) { throw ExitCode.failure }
            }
        }

        private func test(from name: String, _ client: PoolClient) async throws -> AlertTestDocument {
            let server = try await client.server(name)
            var file = try PoolFileStore(path: try PoolFile.locate(option: options.pool, environment: ProcessInfo.processInfo.environment))
                .read()
            let known = file.servers.first { $0.key == server.key }
            file.servers = [known ?? PoolFile.Server(name: server.name, query: server.apiAddress, key: server.key)]
            let direct = try PoolClient(file: file, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
            let result: Result<AlertTestDocument, ClientError>
            do { result = .success(try await direct.call(AlertAPI.testAlerts)) } catch { result = .failure(error) }
            await direct.shutdown()
            return try result.get()
        }
    }

    /// - Parameter keepsOAuth: whether the request is refused if the pool uses OAuth, because its password may be the client secret.
    private static func change(
        _ request: ChangeAlertSettingsRequest, _ options: ClientOptions, _ reason: ReasonOption, keepsOAuth: Bool = false
    ) async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            if keepsOAuth, try await client.call(AlertAPI.showAlertSettings).mailClientID != nil {
                Console.complain("The pool logs in with OAuth. Add --mail-client-secret to keep that, or --mail-password to end it.")
                throw ExitCode.failure
            }
            let settings = try await client.call(AlertAPI.changeAlertSettings, body: request)
            try console.confirm(settings, AlertText.sentence(of: settings))
        }
    }
}

extension AlertCommands {
    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show an alert, with its remedy.", discussion: "  ovm alert show 12")

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The number from `ovm alert ls`.", completion: .listedAlerts) var number: String

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                var list = try await client.call(AlertAPI.listAlerts, query: ["all": "true"])
                let found = try ListedObject(number, of: "alert", among: list.alerts) { String($0.id) }
                list.alerts = [found.document]
                try console.show(found) { AlertText.listing(of: list) }
            }
        }
    }
}
