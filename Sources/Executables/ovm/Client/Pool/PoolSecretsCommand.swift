import APIClient
import APIDocuments
import ArgumentParser

/// `ovm pool secrets`
struct PoolSecretsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "secrets", abstract: "Find the secrets that a removed server still knows.", subcommands: [List.self, Dismiss.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the secrets that a removed server knows, and how to replace them.",
            discussion: """
                A secret leaves the list when you replace it. An alert is open until the list is empty.

                  ovm pool secrets ls
                """)

        @OptionGroup var options: ReadingOptions

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let list = try await client.call(ExposedSecretAPI.listExposedSecrets)
                try console.confirm(list, ExposedSecretText.text(of: list))
            }
        }
    }

    struct Dismiss: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "dismiss", abstract: "Empty the list, and keep the secrets as they are.",
            discussion: """
                Do this only if nobody can read the disk of the removed server.

                  ovm pool secrets dismiss --reason "disk erased"
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                try console.confirm(
                    try await client.call(ExposedSecretAPI.dismissExposedSecrets), "The list is empty. Its alert ends soon.")
            }
        }
    }
}
