import APIClient
import APIDocuments
import ArgumentParser

/// `ovm backup`
struct BackupCommands: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back up virtual machines by hand or by a plan, and restore them.",
        discussion: """
            Backups go to a target: a folder, an SFTP server or an S3 bucket. They are encrypted and deduplicated, and each one is \
            complete. The guests keep running.

              ovm backup target create nas /mnt/backup
              ovm backup plan create nightly --tag env=prod --at 02:00 --keep daily=7,weekly=4
              ovm backup run web01
              ovm backup ls web01
              ovm backup restore 3f2a9c1e
            """,
        subcommands: [
            Run.self, List.self, Show.self, Status.self, Remove.self, BackupRestoreCommand.self, BackupAttachCommand.self,
            BackupTestCommand.self,
            BackupTestsCommand.self, BackupFilesCommand.self, BackupDownloadCommand.self, BackupTargetCommand.self, BackupPlanCommand.self,
        ])

    struct Run: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "run", abstract: "Back up a virtual machine now.",
            discussion: """
                The backup has the configuration and all disks at one moment, but no memory and no CD. It belongs to no plan, and stays \
                until you delete it. A tag like no-backup.xvdb or no-backup.DISK leaves a disk out of all backups of its machine.

                  ovm backup run web01
                  ovm backup run db01 --freeze --to offsite
                  ovm backup run --disk archive
                """)

        @Argument(help: "The virtual machine.", completion: .machineNames) var name: String
        @Flag(help: "For administrators: the name is that of a disk without a machine.") var disk = false
        @Option(
            help: ArgumentHelp("For administrators: the target. Default: that of the machine's plan, or the first.", valueName: "target"),
            completion: .targetNames)
        var to: String?
        @Flag(help: "Ask the guest's qemu-ga to freeze its file systems for the moment.") var freeze = false
        @Flag(help: "Read all data, and not only the changes. That finds each write that earlier backups have missed.") var readAll = false
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption

        func validate() throws {
            guard !disk || !freeze else { throw ValidationError("A disk without a machine has no guest. Omit --freeze.") }
        }

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason) { client, console in
                if disk {
                    let begun = try await client.call(BackupAPI.backUpDisk, name, body: BackUpDiskRequest(target: to))
                    return try await wait.follow(begun.task, client, console)
                }
                var request = BackUpMachineRequest()
                (request.target, request.freeze) = (to, freeze)
                request.readAll = readAll ? true : nil
                try await wait.follow(client.call(BackupAPI.backUpMachine, name, body: request).task, client, console)
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the backups at all targets, the oldest first.",
            discussion: """
                The list also has the backups of deleted machines.

                Exit status 1: a target has not answered.

                  ovm backup ls
                  ovm backup ls web01 -o wide
                """)

        @Argument(help: "Only the backups of this virtual machine.", completion: .machineNames) var name: String?
        @OptionGroup var options: ReadingOptions

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let list = try await client.readAll(BackupAPI.listBackups, query: ["vm": name])
                try console.show(list) { BackupText.listing(of: list) }
                for fault in list.faults { Console.complain(TextTable.printable(fault.whole)) }
                if !list.faults.isEmpty { throw ExitCode.failure }
            }
        }
    }

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status", abstract: "Show the last good backup of each virtual machine, and what has failed.",
            discussion: """
                The table also has the machines without a plan. READING shows whether the backup has read only the changes.

                  ovm backup status
                  ovm backup status web01
                """)

        @Argument(help: "Only this virtual machine.", completion: .machineNames) var name: String?
        @OptionGroup var options: ReadingOptions
        @OptionGroup var watch: WatchOption

        func run() async throws {
            try await ClientSession.look(options, watch) { [name] client, console in
                let list = try await client.readAll(BackupAPI.listBackupStatus, query: ["vm": name])
                try console.show(list) { BackupText.listing(of: list.elements) }
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete backups for good.",
            discussion: """
                Only administrators delete the backups of plans. The deletion waits until no backup goes to the target. The next check of \
                the target frees the space.

                  ovm backup delete 4f2a9c1e
                """)

        @Argument(help: "The identifiers, as `ovm backup ls` shows them.", completion: .backupIDs) var ids: [String]
        @Flag(help: "Also delete the last backup of a machine.") var force = false
        @OptionGroup var options: ClientOptions
        @OptionGroup var reason: ReasonOption
        @OptionGroup var wait: WaitOption

        func run() async throws {
            try await ClientSession.run(options, reason: reason.reason, limits: .readingBackups) {
                client, console in
                var distinct = ids
                if ids.count > 1 {
                    let list = try await client.readAll(BackupAPI.listBackups)
                    var seen: Set<String> = []
                    distinct = try ids.filter { seen.insert(try list.backup($0).id).inserted }
                }
                for id in distinct {
                    let done = try await client.call(BackupAPI.deleteBackup, id, query: ["force": force ? "true" : nil])
                    guard let task = done.task else { continue }
                    if !wait.noWait { _ = try await client.finish(task) }
                    try console.confirm(done, wait.noWait ? "Task \(task) deletes backup \(id)." : "Backup \(id) was deleted.")
                }
            }
        }
    }
}

extension BackupCommands {
    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a backup.", discussion: "  ovm backup show 3f2a9c1e")

        @OptionGroup var options: ReadingOptions
        @Argument(help: "The identifier from `ovm backup ls`.", completion: .backupIDs) var id: String

        func run() async throws {
            try await ClientSession.read(options) { client, console in
                let backup = try await client.readAll(BackupAPI.listBackups).backup(id)
                try console.show(backup) { BackupText.properties(of: backup) }
            }
        }
    }
}
