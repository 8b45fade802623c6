import APIClient
import APIDocuments
import ArgumentParser
import FoundationEssentials
import Glibc

extension BackupTargetCommand {
    /// `ovm backup target rekey`
    struct Rekey: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "rekey", abstract: "Give a backup target a new key, and end the former one.",
            discussion: """
                The command makes a random key, and writes a new recovery sheet first. That key opens all backups of the target. If the \
                command fails, repeat it with the same sheet.

                The data keeps its encryption. So anybody who has opened the target with the former key may still be able to read it.

                  ovm backup target rekey nas --sheet nas-new.txt
                """)

        @Argument(help: "The target.", completion: .targetNames) var name: String
        @Option(help: ArgumentHelp("Write the recovery sheet to this new file.", valueName: "file")) var sheet: String
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason, limits: .readingBackups) { client, console in
                let all: [BackupTargetDocument] = try await client.readAll(BackupAPI.listBackupTargets).elements
                let address: String = try ListedObject(name, of: "backup target", among: all) { $0.name }.document.address
                let file: SheetFile = SheetFile(path: sheet, name: name, address: address)
                // A sheet without the mark is from a finished command, and its key may be the one that must end.
                let mark: String = sheet + ".unfinished"
                let unfinished: String? = FileManager.default.fileExists(atPath: mark) ? file.formerKey : nil
                let key: String = unfinished ?? RecoverySheet.newKey()
                try file.store(key)
                _ = FileManager.default.createFile(atPath: mark, contents: nil)
                var request: ChangeBackupTargetRequest = ChangeBackupTargetRequest()
                request.newKey = key
                let target: BackupTargetDocument = try await client.call(BackupAPI.changeBackupTarget, name, body: request)
                unlink(mark)
                try console.confirm(target, "The backup target \(name) has a new key. Store the recovery sheet \(sheet) outside the pool.")
            }
        }
    }
}

/// The file with the recovery sheet of a target.
struct SheetFile {
    let path: String
    let name: String
    let address: String

    /// The key that the same command has written before. That command may have given it to the target.
    var formerKey: String? {
        guard let text = FileManager.default.contents(atPath: path).map({ String(decoding: $0, as: UTF8.self) }),
            let key = RecoverySheet.key(in: text)
        else { return nil }
        return text == RecoverySheet.text(name: name, address: address, key: key) ? key : nil
    }

    /// Never replaces a file.
    func store(_ key: String) throws {
        guard key != formerKey else { return }
        let text: String = RecoverySheet.text(name: name, address: address, key: key)
        let file: Int32 = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        defer { if file >= 0 { close(file) } }
        guard file >= 0, Glibc.write(file, text, text.utf8.count) == text.utf8.count, fsync(file) == 0 else {
            Console.complain("The file \(path) cannot be written (\(String(cString: strerror(errno)))). Choose another one for --sheet.")
            throw ExitCode.failure
        }
    }
}
