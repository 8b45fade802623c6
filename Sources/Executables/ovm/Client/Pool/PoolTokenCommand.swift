import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool token`
struct PoolTokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Manage the tokens that new servers need to join the pool.",
        subcommands: [Create.self, List.self, Show.self, Remove.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Create a join token for one new server.",
            discussion: """
                The token is secret and is shown only once. Run `ovm pool join` on the new server, and enter the token there.

                  ovm pool token create
                  ovm pool token create --role vm --expires 30m
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Option(
            help: ArgumentHelp(
                "The new server's roles: 'vm' to run virtual machines, 'utility' to copy disks (default: both).", valueName: "vm,utility"),
            completion: .list(["vm", "utility", "vm,utility"]))
        var role: [NameListArgument] = []
        @Option(help: ArgumentHelp("The token's lifetime, such as 30m or 2d (default: 3h, at most 30d).", valueName: "time"))
        var expires: TimeArgument?

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let made = try await client.createToken(CreateTokenRequest(roles: role.names, ttlSeconds: expires?.seconds))
                try console.show(made) { made.token + "\n" }
                if Console.isErrorTerminal, console.answers.isForPeople {
                    let roles = made.roles.joined(separator: ", ")
                    let end = QuantityText.time(made.expiresAt)
                    Console.note("One server can join with this token (number \(made.id); roles: \(roles)). It expires at \(end).\n")
                }
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the join tokens, without their secrets.",
            discussion: """
                  ovm pool token ls
                  ovm pool token ls -o yaml
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.tokens()
                try console.show(list) { PoolText.table(of: list.elements) }
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Revoke a join token.",
            discussion: """
                  ovm pool token delete 7
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The token's number from `ovm pool token ls`.", completion: .tokenNumbers)
        var id: UInt64

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                try await client.revokeToken(id)
                try console.confirm(DoneDocument(), "Token \(id) was revoked.")
            }
        }
    }
}

extension PoolTokenCommand {
    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a join token, without its secret.", discussion: "  ovm pool token show 7")

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The number from `ovm pool token ls`.", completion: .tokenNumbers) var number: String

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let all = try await client.tokens().elements
                let found = try ListedObject(number, of: "pool token", among: all) { String($0.id) }
                try console.show(found) { PoolText.table(of: [found.document]).properties }
            }
        }
    }
}
