import APIClient
import APIDocuments
import ArgumentParser
import Glibc

/// The way to shared storage. No secret is an argument, because other users could see it there.
struct StorageSourceOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The iSCSI portals of a LUN, with commas between them.", valueName: "portals"))
    var iscsi: String?
    @Option(name: [.long, .customLong("chap-user")], help: ArgumentHelp("The user of SMB, CHAP or Ceph.", valueName: "name"))
    var user: String?
    @Option(
        name: [.long, .customLong("key-file")],
        help: ArgumentHelp(
            "A file with the user's password, or with Ceph's key or keyring; - for standard input. By default the command asks.",
            valueName: "file"),
        completion: .file())
    var passwordFile: String?

    var isEmpty: Bool { iscsi == nil && user == nil && passwordFile == nil }

    func request(for address: String) throws -> StorageSourceRequest {
        var source = StorageSourceRequest(address: address, user: user)
        source.portals = iscsi?.split(separator: ",").map { String($0) }
        source.secret = try Self.secret(of: user, in: passwordFile, isKeyring: address.hasPrefix("ceph://"))
        return source
    }

    /// - Parameter isKeyring: whether a pipe is read to its end. The line after a password may belong to another question.
    static func secret(of user: String?, in file: String?, isKeyring: Bool = false) throws -> String? {
        guard user != nil || file != nil else { return nil }
        let path: String = file ?? "-"
        guard path != "-" || isKeyring && isatty(STDIN_FILENO) != 1 else {
            return try PasswordPrompt.read("Password or key of \(user ?? "the user"): ")
        }
        guard let secret = StorageSecret.read(try InputFile.text(path), user: user) else {
            let name: String = path == "-" ? "Standard input" : "The file \(path)"
            Console.complain("\(name) has no secret of this user. Use a file with one line, or a keyring with --user.")
            throw ExitCode(1)
        }
        return secret
    }
}

extension ClientLimits {
    /// A server answers only after all servers have tried the storage, or after it has listed a whole repository.
    static var awaitingStorage: ClientLimits {
        var limits = ClientLimits()
        limits.attempt += API.storageSearchTime
        return limits
    }
}

/// `ovm storage scan`
struct StorageScanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scan", abstract: "List the exports, shares or LUNs that the servers can reach.",
        discussion: """
            For administrators. The command changes nothing. Without an address, it lists the LUNs that the servers have already, as with \
            Fibre Channel and SAS. The exit status is 1 if a server reports a fault.

              ovm storage scan nfs://nas
              ovm storage scan smb://files --user ovm
              ovm storage scan iscsi://10.0.1.5,10.0.2.5
            """)

    @OptionGroup var options: ClientOptions
    @Argument(help: "nfs://HOST, smb://HOST or iscsi://PORTALS.") var address: String?
    @OptionGroup var access: StorageSourceOptions

    func validate() throws {
        guard access.iscsi == nil, address != nil || access.isEmpty else {
            throw ValidationError("Name the storage by its address, such as iscsi://10.0.1.5,10.0.2.5.")
        }
    }

    func run() async throws {
        let request = StorageSearchRequest(source: try address.map { try access.request(for: $0) })
        try await ClientSession.run(options, limits: .awaitingStorage) { client, console in
            let found = try await client.call(API.scanStorage, body: request)
            try console.show(found) { StorageScanText.table(of: found) }
            Console.warn(StorageScanText.warnings(of: found, namesInitiators: address?.hasPrefix("iscsi:") == true))
            guard found.servers.allSatisfy({ $0.fault == nil }) else { throw ExitCode(1) }
        }
    }
}
