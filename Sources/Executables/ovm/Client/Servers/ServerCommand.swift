import APIClient
import APIDocuments
import ArgumentParser

/// `ovm server`
struct ServerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "server", abstract: "Manage the servers of the pool.",
        subcommands: [
            List.self, Show.self, ServerTopCommand.self, ServerUsageCommand.self, ServerMaintenanceCommand.self,
            ServerDevicesCommand.self, ServerFenceCommand.self, ServerDeclareDeadCommand.self,
            Rename.self, Remove.self,
        ])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the servers, with their versions and their need for a reboot.",
            discussion: """
                  ovm server ls
                  ovm server ls -o wide
                  ovm server ls --watch
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let list = try await client.servers()
                try console.show(list) { ServerText.table(of: list.elements) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a server with its hardware and usage.",
            discussion: """
                  ovm server show alpha
                  ovm server show alpha --watch
                """)

        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption
        @Argument(help: "The server's name.", completion: .serverNames) var name: String

        func run() async throws {
            try await ClientSession.look(options, watch) { client, console in
                let server = try await client.server(name)
                try console.show(server) { ServerText.properties(of: server) }
            }
        }
    }

    struct Rename: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rename", abstract: "Rename a server. Its virtual machines keep running.",
            discussion: """
                Preferred servers and chosen voters follow the new name. The server's host name and its addresses stay the same.

                  ovm server rename alpha rack1-top
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The server's name.", completion: .serverNames) var server: String
        @Argument(help: "The new name.") var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let renamed = try await client.call(API.renameServer, server, body: RenameServerRequest(name: name))
                try console.confirm(renamed, "Server \(server) is now called \(renamed.name).")
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Remove a server from the pool.",
            discussion: """
                First migrate or stop all virtual machines on the server. If the server is dead, skip that step and run `ovm server \
                declare-dead` before you remove the server.

                The pool keeps a server that a machine with the protection `on` needs, unless that server was declared dead.

                To add a removed server again, run `ovm pool join` on it with a new join token.

                Each server has the secrets of the pool on its disk. The command lists them, each with the command that replaces it. An \
                alert stays until that is done, or until `ovm pool secrets dismiss`.

                  ovm server delete charlie --reason "sold"
                """)

        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @Argument(help: "The server's name.", completion: .serverNames) var name: String

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                try await client.removeServer(name)
                try console.confirm(DoneDocument(), "\(name) is no longer a server of the pool.")
                await Self.warn(client)
            }
        }

        /// Lists the secrets to replace. The removal has succeeded, so a failed question is no error.
        private static func warn(_ client: PoolClient) async {
            do throws(ClientError) {
                let exposed = try await client.call(ExposedSecretAPI.listExposedSecrets)
                Console.note(ExposedSecretText.text(of: exposed) + "\n")
            } catch {
                return
            }
        }
    }
}
