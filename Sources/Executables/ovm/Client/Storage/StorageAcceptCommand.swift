import APIClient
import APIDocuments
import ArgumentParser

/// `ovm storage accept`
struct StorageAcceptCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "accept", abstract: "Continue a repository with a replica or an older copy of its storage.",
        discussion: """
            No machine goes to a server that sees an old copy of its repository. If the newer storage is lost, mount the replica, and \
            accept it. The machines then continue with its older data. `ovm storage show` has the age of each copy beforehand.

            A machine that has run on an old copy does not start until you choose. To give up its writes there, accept the storage of a \
            server without a copy.

              ovm storage accept main --reason "the NAS is lost"
              ovm storage accept main --server charlie
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Argument(help: "The repository's name.", completion: .repositoryNames) var name: String
    @Option(
        help: ArgumentHelp("A server that sees the right storage (default: any, if all see the same).", valueName: "server"),
        completion: .serverNames)
    var server: String?

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason, limits: .awaitingServers) { client, console in
            let accepted: AcceptedStorageDocument = try await client.call(
                API.acceptStorage, name, body: AcceptStorageRequest(server: server))
            try console.confirm(accepted, RepositoryText.sentence(of: accepted))
        }
    }
}
