import APIClient
import APIDocuments
import ArgumentParser

/// The repository for restored disks.
struct RestorePlaceArgument: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The repository for the restored disks (default: their present or former one, or any other).", valueName: "name"),
        completion: .repositoryNames)
    var repository: String?
}

/// The confirmation of settings that come back from a repository or from a backup.
struct ConfirmOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Accept settings that only an administrator may choose. The command lists them with their code. Commas separate several codes.",
            valueName: "code"))
    private var confirm: [String] = []

    /// Nil if there are none.
    var codes: [String]? { confirm.isEmpty ? nil : confirm.flatMap { $0.split(separator: ",") }.map(String.init) }
}

/// Runs a command that begins a restore, and waits for its task.
private struct Restoring {
    let options: ClientOptions
    let reason: ReasonOption
    let wait: WaitOption

    /// - Parameter sentence: the result. It gets the cause of the finished task.
    func run(_ begin: (PoolClient) async throws -> RestoreDocument, sentence: (RestoreDocument, String) -> String) async throws {
        try await ClientSession.run(options, reason: reason.reason, limits: .readingBackups) { client, console in
            let restore = try await begin(client)
            for note in restore.notes { Console.note(TextTable.printable("Note: \(note)") + "\n") }
            if wait.noWait, let task = restore.task {
                return try console.confirm(
                    restore, "Task \(task) has begun for \(restore.subject). To follow it, run `ovm task watch \(task)`.")
            }
            var cause = ""
            if let task = restore.task { cause = try await client.finish(task).wholeCause ?? "" }
            try console.confirm(restore, TextTable.printable(sentence(restore, cause)))
        }
    }
}

extension ClientLimits {
    /// A server reads from the target before it answers. restic first loads its index, which takes long in a large target.
    static var readingBackups: ClientLimits {
        var limits = ClientLimits()
        limits.attempt = .seconds(300)
        return limits
    }
}

/// `ovm backup restore`
struct BackupRestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restore a virtual machine from a backup.",
        discussion: """
            By default, nothing is overwritten. A deleted machine comes back with its name, its UUID and its tags. If the machine still \
            exists, you get a copy with the name NAME-restored, a new UUID and new MAC addresses. The restored machine stays off.

            With --in-place, the machine itself gets the disks and the vm.cfg of the backup. It must be off. It changes only when all \
            disks are complete. The bin then keeps its former disks for a day.

            The backup of a disk without a machine becomes a new disk.

              ovm backup restore 3f2a9c1e
              ovm backup restore 3f2a9c1e --as web01-monday
              ovm backup restore 3f2a9c1e --in-place
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Argument(help: "The backup's identifier from `ovm backup ls`.", completion: .backupIDs) var id: String
    @Option(name: .customLong("as"), help: ArgumentHelp("Restore a copy with this name.", valueName: "name"))
    var name: String?
    @Flag(help: "Replace the disks and the vm.cfg of the machine itself.")
    var inPlace = false
    @Flag(help: "With --in-place: keep the replaced disks in the pool.")
    var keepDisks = false
    @Flag(
        help: """
            Restore the rest of a damaged backup. Pieces that cannot be read become zeros, and an event lists them. It also accepts a \
            repository with another sector size.
            """)
    var allowHoles = false
    @OptionGroup var place: RestorePlaceArgument
    @Option(help: ArgumentHelp("The group of the new machine (default: its former group).", valueName: "group"), completion: .groupNames)
    var group: String?
    @OptionGroup var confirm: ConfirmOption

    func validate() throws {
        if inPlace, name != nil || group != nil { throw ValidationError("--in-place keeps the name and the group. Omit --as and --group.") }
        if keepDisks, !inPlace { throw ValidationError("Only a restore in place replaces disks. Add --in-place, or omit --keep-disks.") }
    }

    func run() async throws {
        var request = RestoreBackupRequest(
            name: name, inPlace: inPlace ? true : nil, keepDisks: keepDisks ? true : nil, repository: place.repository, group: group)
        request.allowHoles = allowHoles ? true : nil
        request.confirm = confirm.codes
        try await Restoring(options: options, reason: reason, wait: wait).run { client in
            try await client.call(RestoreAPI.restoreBackup, id, body: request)
        } sentence: { restore, cause in
            guard restore.disk == nil else { return cause }
            return "\(inPlace ? cause : "\(restore.subject) was restored.") To start it, run `ovm vm start \(restore.subject)`."
        }
    }
}

/// `ovm backup attach`
struct BackupAttachCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "attach", abstract: "Attach a disk of a backup read-only to a virtual machine, to get single files back.",
        discussion: """
            The pool restores the whole disk as a new one first, so that takes time and space. The machine may be running. Mount the \
            disk in the guest without replaying its journal, for example with `mount -o ro,noload /dev/xvdb1 /mnt`. Files that changed \
            just before the backup need the journal: detach the disk, attach it with `ovm vm disk attach`, and mount it without `noload`. \
            Afterwards, detach the disk and delete it.

              ovm backup attach 3f2a9c1e web01
              ovm backup attach 3f2a9c1e rescue --disk xvdb
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Argument(help: "The backup's identifier from `ovm backup ls`.", completion: .backupIDs) var id: String
    @Argument(help: "The virtual machine that gets the disk.", completion: .machineNames) var machine: String
    @Option(help: ArgumentHelp("The device that the disk had in the backup (default: the first disk).", valueName: "device"))
    var disk: String?
    @OptionGroup var place: RestorePlaceArgument

    func run() async throws {
        let request = AttachBackupRequest(vm: machine, disk: disk, repository: place.repository)
        try await Restoring(options: options, reason: reason, wait: wait).run { client in
            try await client.call(RestoreAPI.attachBackup, id, body: request)
        } sentence: { _, cause in
            cause
        }
    }
}

/// `ovm backup test`
struct BackupTestCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test", abstract: "Restore a copy of a virtual machine, and check that it starts.",
        discussion: """
            The copy has no network, and the machine itself keeps running. The test passes when qemu-ga answers in the copy, or when its \
            text console shows the given text. The pool then deletes the copy. The exit status is 1 if the test fails.

              ovm backup test web01
              ovm backup test db01 --console-text "ready to accept connections" --timeout 10m
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Argument(help: "The virtual machine's name.", completion: .machineNames) var machine: String
    @Option(help: ArgumentHelp("The backup to test (default: the newest one).", valueName: "id"), completion: .backupIDs)
    var backup: String?
    @Option(help: ArgumentHelp("The text that shows a good start (default: that of the plan, or \"login:\").", valueName: "text"))
    var consoleText: String?
    @Option(help: ArgumentHelp("The time for the guest, up to 1h (default: that of the plan, or 5m).", valueName: "duration"))
    var timeout: String?
    @OptionGroup var place: RestorePlaceArgument
    @OptionGroup var confirm: ConfirmOption

    private var seconds: Int? { timeout.flatMap(QuantityText.seconds).map { Int(clamping: $0) } }

    func validate() throws {
        guard timeout != nil, !(1...3_600).contains(seconds ?? 0) else { return }
        throw ValidationError("The timeout is not valid. Use a time from 1s to 1h, such as 90s or 10m.")
    }

    func run() async throws {
        var request = TestBackupRequest(backup: backup, consoleText: consoleText, timeoutSeconds: seconds, repository: place.repository)
        request.confirm = confirm.codes
        try await Restoring(options: options, reason: reason, wait: wait).run { client in
            try await client.call(RestoreAPI.testBackup, machine, body: request)
        } sentence: { restore, _ in
            "The backup \(restore.backup.prefix(8)) of \(restore.subject) has passed its test."
        }
    }
}

/// `ovm backup tests`
struct BackupTestsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tests", abstract: "List the last restore test of each virtual machine.",
        discussion: """
              ovm backup tests
            """)

    @OptionGroup var options: ReadingOptions
    @OptionGroup var watch: WatchOption

    func run() async throws {
        try await ClientSession.look(options, watch) { client, console in
            let list = try await client.restoreTests()
            try console.show(list) { RestoreText.table(of: list.elements) }
        }
    }
}

/// `ovm pool restore`
struct PoolRestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Fill a new pool from the backups of a lost one.",
        discussion: """
            First found a pool and add its storage. Then add the backup target with the key from its recovery sheet (`ovm backup target \
            create --help`).

            The command restores groups, accounts, ISO files, templates, the newest backup of each virtual machine, rules and backup \
            plans. Machines and plans stay off, because the former pool may still run. Objects that this pool has already stay as they \
            are. If the command is interrupted or fails in part, run it again. If the backup of a machine is damaged, the command takes \
            an older one, and says so.

              ovm pool restore --from offsite --dry-run
              ovm pool restore --from offsite
              ovm pool restore --from offsite --as-of 2011-06-27T12:00:00+02:00
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @OptionGroup var wait: WaitOption
    @Option(
        name: .customLong("from"), help: ArgumentHelp("The name of the backup target in this pool.", valueName: "target"),
        completion: .targetNames)
    var target: String
    @Option(
        help: ArgumentHelp("The backup that describes the lost pool (default: the newest one).", valueName: "id"), completion: .backupIDs)
    var backup: String?
    @Option(help: ArgumentHelp("Use only the backups up to this time: 3d (three days ago), or 2011-06-30T08:05:09Z.", valueName: "time"))
    var asOf: MomentArgument?
    @OptionGroup var place: RestorePlaceArgument
    @Flag(help: "Only show what would be restored.")
    var dryRun = false
    @OptionGroup var confirm: ConfirmOption

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason, limits: .readingBackups) { client, console in
            var request = RestorePoolRequest(target: target, backup: backup, repository: place.repository, dryRun: dryRun ? true : nil)
            request.confirm = confirm.codes
            request.asOf = asOf?.time.description
            var restore = try await send(request, client)
            if !wait.noWait, !dryRun {
                restore.objects = try await settled(restore.objects, client)
                while try await hasOlderBackup(for: restore.objects, request, client) {
                    Console.note("A backup is damaged. The restore goes on with an older one.\n")
                    let earlier = restore.objects
                    restore = try await send(request, client)
                    restore.objects = try await settled(restore.objects, client)
                    restore.keepResults(of: earlier)
                }
            }
            try console.show(restore) { RestoreText.text(of: restore, asOf: asOf?.time, isTrial: dryRun) }
            guard restore.objects.contains(where: { $0.status == "failed" }) else { return }
            Console.complain(
                "Some objects \(dryRun ? "cannot be" : "were not") restored. Fix the causes above, then run the command again.")
            throw ExitCode(1)
        }
    }

    private func send(_ first: RestorePoolRequest, _ client: PoolClient) async throws -> PoolRestoreDocument {
        var request = first
        var restore = try await client.call(RestoreAPI.restorePool, body: request)
        while let next = restore.next {
            Console.note("\(next) of \(restore.total) objects are read.\n")
            request.backup = restore.backup
            request.next = next
            let part = try await client.call(RestoreAPI.restorePool, body: request)
            restore.objects += part.objects
            restore.next = part.next
        }
        return restore
    }

    /// Damage to a disk shows only in its task. A dry run then shows whether the pool would take another backup.
    private func hasOlderBackup(for objects: [RestoredObjectDocument], _ request: RestorePoolRequest, _ client: PoolClient) async throws
        -> Bool
    {
        guard objects.contains(where: \.hasFailedTask) else { return false }
        var trial = request
        trial.dryRun = true
        // The target may be gone, and the operator still needs the results.
        do { return try await send(trial, client).hasOlderBackup(for: objects) } catch is ClientError { return false }
    }

    /// Waits until the servers have restored the disks.
    private func settled(_ objects: [RestoredObjectDocument], _ client: PoolClient) async throws -> [RestoredObjectDocument] {
        try await Interruption.explained(by: "The pool continues the restore. To follow it, run the same command again.") {
            var objects = objects
            for index in objects.indices {
                guard let task = objects[index].task else { continue }
                let ended = try await client.follow(task, isOneOfMany: true)
                guard ended.status != "done" else { continue }
                (objects[index].status, objects[index].notes) = ("failed", [TaskText.sentence(ofUnsuccessful: ended)])
            }
            return objects
        }
    }
}
