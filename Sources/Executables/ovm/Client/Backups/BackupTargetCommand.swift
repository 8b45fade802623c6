import APIClient
import APIDocuments
import ArgumentParser
import FoundationEssentials
import SystemBasics

/// `ovm backup target`
struct BackupTargetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "target", abstract: "Manage the places that store backups.",
        discussion: """
            For administrators.

              ovm backup target create nas /mnt/backup
              ovm backup target ls
            """,
        subcommands: [Add.self, List.self, Show.self, Change.self, Rekey.self, Check.self, Remove.self])

    /// The way to a target. No secret is an argument, because other users could see it there.
    struct AccessOptions: ParsableArguments {
        enum Switch: String, CaseIterable, ExpressibleByArgument {
            case on, off
        }

        @Option(help: ArgumentHelp("A file with the key, or the recovery sheet.", valueName: "file"), completion: .file())
        var keyFile: String?
        @Option(
            help: ArgumentHelp("S3: the access key. The command asks for its secret, or takes $AWS_SECRET_ACCESS_KEY.", valueName: "id"))
        var accessKey: String?
        @Option(help: ArgumentHelp("S3: the region, if the server does not find it by itself.", valueName: "name"))
        var region: String?
        @Option(help: ArgumentHelp("S3: the certificate of the server's authority, in PEM.", valueName: "file"), completion: .file())
        var caFile: String?
        @Option(help: ArgumentHelp("SFTP: a private key without a passphrase.", valueName: "file"), completion: .file())
        var sshKey: String?
        @Option(help: ArgumentHelp("SFTP: the server's key, like \"ssh-ed25519 AAAA...\". Default: what it shows now.", valueName: "key"))
        var hostKey: [String] = []
        @Option(help: ArgumentHelp("SMB: the user. The command asks for the password.", valueName: "name"))
        var user: String?
        @Option(help: ArgumentHelp("SMB: a file with the password, or - for standard input.", valueName: "file"), completion: .file())
        var passwordFile: String?
        @Option(help: "Whether new backups are compressed. That takes most of their CPU time. A new target has it on.")
        var compression: Switch?
        @Option(help: ArgumentHelp("The limit for backups and checks in Mbit/s, or 0 for none. Restores have no limit.", valueName: "mbit"))
        var bandwidth: Int?
        @Flag(help: "Only list and restore. Another pool can own the target.")
        var readOnly = false
        @Flag(help: "Become the owner of the target. The backups of its former owner then stop.")
        var takeOver = false

        func request() throws -> ChangeBackupTargetRequest {
            var request = ChangeBackupTargetRequest()
            request.accessKeyID = accessKey
            request.region = region
            request.user = user
            request.password = try StorageSourceOptions.secret(of: user, in: passwordFile)
            request.bandwidthMbps = bandwidth
            request.readOnly = readOnly ? true : nil
            request.takeOver = takeOver ? true : nil
            request.hostKeys = hostKey.isEmpty ? nil : hostKey
            request.caCertificate = try caFile.map(InputFile.pem)
            request.privateKey = try sshKey.map(InputFile.pem)
            request.compress = compression.map { $0 == .on }
            if accessKey != nil {
                let known = ProcessInfo.processInfo.environment["AWS_SECRET_ACCESS_KEY"]
                request.secretAccessKey = try known ?? PasswordPrompt.read("Secret of the access key: ")
            }
            return request
        }

        /// The keys to try. Empty without a file.
        ///
        /// - Parameter isNew: whether the key is for a new target. Nothing may be guessed then.
        func keys(isNew: Bool) throws -> [String] {
            guard let file = keyFile else { return [] }
            let text: String = try InputFile.text(file)
            let keys: [String] = RecoverySheet.possibleKeys(in: text)
            guard !keys.isEmpty, !isNew || RecoverySheet.key(in: text) != nil else {
                Console.complain("The file \(file) is no recovery sheet, and does not have exactly one line. Leave only the key in it.")
                throw ExitCode.failure
            }
            return keys
        }

        /// Sends the request with one key after the other, until one opens the target. The first refusal counts if none does.
        static func trying<Answer>(_ keys: [String], _ send: (String) async throws -> Answer) async throws -> Answer {
            var first: (any Error)?
            for key in keys {
                do { return try await send(key) } catch ClientError.problem(let problem)
                    where ["backup-target-wrong-key", "backup-key-invalid"].contains(problem.code)
                {
                    first = first ?? ClientError.problem(problem)
                } catch ClientError.problem(let problem) where first != nil && problem.code == "backup-target-is-empty" {
                    break
                }
            }
            throw first ?? ExitCode.failure
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Add a new backup target, or one that has backups already.",
            discussion: """
                For a new target, the command makes a random key and prints a recovery sheet. Store the sheet outside the pool. Nobody can \
                restore without the key, and no command shows it again.

                An existing target needs its key: give --existing or --key-file. A folder must be mounted on all servers.

                One pool owns a target. Another pool needs --read-only, as in a drill, or --take-over after a disaster.

                  ovm backup target create nas /mnt/backup --sheet nas.txt
                  ovm backup target create files smb://files/backup --user ovm
                  ovm backup target create offsite s3:https://s3.example.org/backups --access-key AKIAEXAMPLE
                  ovm backup target create vault sftp://ovm@vault.example.org/srv/ovm --ssh-key id_ed25519
                  ovm backup target create nas /mnt/backup --key-file nas.txt
                """)

        @Argument(help: "The name of the target in the pool.") var name: String
        @Argument(
            help: "/FOLDER, nfs://HOST/EXPORT, smb://HOST/SHARE, sftp://USER@HOST[:PORT]/FOLDER or s3:https://HOST[:PORT]/BUCKET[/FOLDER].")
        var address: String
        @Flag(help: "The target has backups already. The command asks for its key, or reads it from standard input.") var existing = false
        @Flag(help: "Prepare a new target with the key of --key-file.") var create = false
        @Option(help: ArgumentHelp("Write the recovery sheet to this new file, instead of printing it.", valueName: "file"))
        var sheet: String?
        @OptionGroup var access: AccessOptions
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func validate() throws {
            guard !existing || !create else { throw ValidationError("Give either --existing or --create.") }
        }

        func run() async throws {
            let given = try access.request()
            let keys: [String] = try access.keys(isNew: create)
            let known = try keys.first ?? (existing ? try PasswordPrompt.read("Key of the target: ").withoutOuterSpaces : nil)
            let former = sheet.flatMap { SheetFile(path: $0, name: name, address: address).formerKey }
            var request = AddBackupTargetRequest(name: name, address: address, key: known ?? former ?? RecoverySheet.newKey())
            request.accessKeyID = given.accessKeyID
            request.secretAccessKey = given.secretAccessKey
            request.region = given.region
            request.user = given.user
            request.password = given.password
            request.bandwidthMbps = given.bandwidthMbps
            request.readOnly = given.readOnly
            request.takeOver = given.takeOver
            request.caCertificate = given.caCertificate
            request.privateKey = given.privateKey
            request.hostKeys = given.hostKeys
            (request.compress, request.create) = (given.compress, known == nil || create)
            let text = RecoverySheet.text(name: name, address: address, key: request.key)
            // The key must be safe before the request, because the command may be interrupted. The sheet also stays after a refusal:
            // another try may have added the target with its key.
            if let sheet, keys.count < 2 { try SheetFile(path: sheet, name: name, address: address).store(request.key) }
            try await ClientSession.run(options, reason: reason.reason, limits: .readingBackups) { client, console in
                if sheet == nil, known == nil {
                    if options.output == .table { try Console.write(text + "\n") } else { Console.note(text) }
                }
                let target = try await AccessOptions.trying(keys.isEmpty ? [request.key] : keys) { key in
                    var attempt: AddBackupTargetRequest = request
                    attempt.key = key
                    if key != request.key { attempt.create = false }
                    let added: BackupTargetDocument = try await client.call(BackupAPI.addBackupTarget, body: attempt)
                    if let sheet { try SheetFile(path: sheet, name: name, address: address).store(key) }
                    return added
                }
                let lock = target.objectLockDays.map { " Its bucket locks each object for \(QuantityText.count($0, "day"))." } ?? ""
                let advice = sheet.map { " Store the recovery sheet \($0) outside the pool." } ?? ""
                Console.warn(target.warnings?.map(\.whole))
                try console.confirm(target, "The backup target \(target.name) was added.\(lock)\(advice)")
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the backup targets.",
            discussion: """
                The status is that of the last check. No command shows a key or a credential.

                  ovm backup target ls
                """)

        @OptionGroup var options: ReadingOptions

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let list = try await client.readAll(BackupAPI.listBackupTargets)
                try console.show(list) { BackupText.listing(of: list.elements) }
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change the address or the credentials of a backup target.",
            discussion: """
                The pool checks that the new values open the same backups. Values that you do not name stay as they are.

                  ovm backup target set offsite --access-key AKIAEXAMPLE
                  ovm backup target set nas --address /mnt/nas2/backup
                """)

        @Argument(help: "The target.", completion: .targetNames) var name: String
        @Option(help: "The new address of the same backups.") var address: String?
        @OptionGroup var access: AccessOptions
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func run() async throws {
            var request = try access.request()
            request.address = address
            let keys: [String] = try access.keys(isNew: false)
            try await ClientSession.run(options, reason: reason.reason, limits: .readingBackups) { client, console in
                func send(_ key: String?) async throws -> BackupTargetDocument {
                    var attempt: ChangeBackupTargetRequest = request
                    attempt.key = key
                    return try await client.call(BackupAPI.changeBackupTarget, name, body: attempt)
                }
                let target = keys.isEmpty ? try await send(nil) : try await AccessOptions.trying(keys, send)
                Console.warn(target.warnings?.map(\.whole))
                try console.confirm(target, "The backup target \(target.name) answers at \(target.address).")
            }
        }
    }

    struct Check: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check", abstract: "Check the data of a backup target, and free its unused space.",
            discussion: """
                The pool does this each week by itself. The check reads a quarter of the data, and extends the object locks of a bucket. \
                No backup goes to the target meanwhile. The check repairs damage, so that the next backups store lost data again.

                  ovm backup target check nas
                  ovm backup target check nas --read-all
                """)

        @Argument(help: "The target.", completion: .targetNames) var name: String
        @Flag(help: "Read all data.") var readAll = false
        @Flag(help: "Give up the missing and the damaged backups, and delete the rest of their data.") var acceptLoss = false
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                var request = CheckBackupTargetRequest()
                request.readAll = readAll
                request.acceptLoss = acceptLoss
                try await wait.follow(client.call(BackupAPI.checkBackupTarget, name, body: request).task, client, console)
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Remove a backup target from the pool. Its backups stay where they are.",
            discussion: """
                The pool deletes its copy of the key. To add the target again, you need the recovery sheet.

                  ovm backup target delete nas
                """)

        @Argument(help: "The target.", completion: .targetNames) var name: String
        @Flag(help: "Do not ask for confirmation.") var yes = false
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func run() async throws {
            guard yes || Console.answer(to: "Only the recovery sheet will open the backups of \(name). Remove it? Type yes: ") == "yes"
            else {
                Console.complain("The target was not removed, because you have not confirmed. To skip the question, add --yes.")
                throw ExitCode.failure
            }
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                let done = try await client.call(BackupAPI.removeBackupTarget, name)
                try console.confirm(done, "The backup target \(name) was removed. Its backups stay where they are.")
            }
        }
    }
}

extension BackupTargetCommand {
    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a backup target, without its key and its credentials.",
            discussion: "  ovm backup target show nas")

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The name from `ovm backup target ls`.", completion: .targetNames) var name: String

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let all = try await client.readAll(BackupAPI.listBackupTargets).elements
                let found = try ListedObject(name, of: "backup target", among: all) { $0.name }
                try console.show(found) { BackupText.properties(of: found.document) }
            }
        }
    }
}
