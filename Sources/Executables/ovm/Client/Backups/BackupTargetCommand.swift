import APIClient
import APIDocuments
import ArgumentParser
import FoundationEssentials
import Glibc

/// `ovm backup target`
struct BackupTargetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "target", abstract: "Manage the places that store backups.",
        discussion: """
            For administrators.

              ovm backup target create nas /mnt/backup
              ovm backup target ls
            """,
        subcommands: [Add.self, List.self, Show.self, Change.self, Check.self, Remove.self])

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
            (request.caCertificate, request.privateKey) = (try caFile.map(Self.text), try sshKey.map(Self.text))
            (request.key, request.compress) = (try keyFile.map(Self.text).map(RecoverySheet.key), compression.map { $0 == .on })
            if accessKey != nil {
                let known = ProcessInfo.processInfo.environment["AWS_SECRET_ACCESS_KEY"]
                request.secretAccessKey = try known ?? PasswordPrompt.read("Secret of the access key: ")
            }
            return request
        }

        private static func text(of file: String) throws -> String {
            guard let data = FileManager.default.contents(atPath: file) else {
                Console.complain("The file \(file) cannot be read. Check its name and its permissions.")
                throw ExitCode.failure
            }
            return String(decoding: data, as: UTF8.self)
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
            let known = try given.key ?? (existing ? try PasswordPrompt.read("Key of the target: ") : nil)
            let former = sheet.flatMap(keyOfFormerTry)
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
            if let sheet, request.key != former { try Self.write(text, to: sheet) }
            try await ClientSession.run(options, reason: reason.reason, limits: .readingBackups) { client, console in
                if sheet == nil, known == nil {
                    if options.answer.output == .table { try Console.write(text + "\n") } else { Console.note(text) }
                }
                let target = try await client.call(BackupAPI.addBackupTarget, body: request)
                let lock = target.objectLockDays.map { " Its bucket locks each object for \(QuantityText.count($0, "day"))." } ?? ""
                let advice = sheet.map { " Store the recovery sheet \($0) outside the pool." } ?? ""
                Console.warn(target.warnings?.map(\.whole))
                try console.confirm(target, "The backup target \(target.name) was added.\(lock)\(advice)")
            }
        }

        /// The key in the sheet that the same command has written before. That command may have prepared the target.
        private func keyOfFormerTry(in sheet: String) -> String? {
            guard let text = FileManager.default.contents(atPath: sheet).map({ String(decoding: $0, as: UTF8.self) }) else { return nil }
            let key = RecoverySheet.key(in: text)
            return text == RecoverySheet.text(name: name, address: address, key: key) ? key : nil
        }

        private static func write(_ text: String, to path: String) throws {
            let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
            defer { if file >= 0 { close(file) } }
            guard file >= 0, Glibc.write(file, text, text.utf8.count) == text.utf8.count, fsync(file) == 0 else {
                Console.complain(
                    "The file \(path) cannot be written (\(String(cString: strerror(errno)))). Choose another one for --sheet.")
                throw ExitCode.failure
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
            try await ClientSession.run(options, reason: reason.reason, limits: .readingBackups) { client, console in
                let target = try await client.call(BackupAPI.changeBackupTarget, name, body: request)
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
