package struct RestoreBackupRequest: APIObject {
    package var name: String?
    package var inPlace: Bool?
    package var keepDisks: Bool?
    package var allowHoles: Bool?
    package var repository: String?
    package var group: String?
    package var confirm: [String]?

    package static let schema = SchemaNotes(
        "RestoreBackup", "The way to restore a virtual machine.",
        [
            Field("name", .newMachineName, "The name of a copy. Default: the former name, with `-restored` if that is taken."),
            Field("inPlace", "Whether the machine of the backup gets its former disks and vm.cfg. It must be off, and keeps its identity."),
            Field("keepDisks", "With `inPlace`: whether the replaced disks stay in the pool. Otherwise the bin keeps them for a day."),
            Field(
                "allowHoles",
                """
                Whether pieces that cannot be read become zeros. Events of the kind `backup-salvaged` list them. It also accepts a \
                repository with another sector size.
                """
            ),
            Field("repository", .repositoryName, "The repository for the disks. Default: their former one; in place, their present one."),
            Field("group", .groupName, "The group of the new machine. Default: its former group, if that exists."),
            Field("confirm", count: 0...1_024, "The codes of the settings that an administrator confirms. An earlier answer has them."),
        ])

    package init(name: String? = nil, inPlace: Bool? = nil, keepDisks: Bool? = nil, repository: String? = nil, group: String? = nil) {
        self.name = name
        self.inPlace = inPlace
        self.keepDisks = keepDisks
        self.repository = repository
        self.group = group
    }
}

package struct AttachBackupRequest: APIObject {
    package var vm: String
    package var disk: String?
    package var repository: String?

    package static let schema = SchemaNotes(
        "AttachBackup", "The disk of a backup, and the virtual machine that gets it.",
        [
            Field("vm", .machineName, "The machine that gets the disk. It may be running."),
            Field("disk", .virtualDevice, "The device that the disk had in the backup. Default: the first disk."),
            Field("repository", .repositoryName, "The repository for the disk. Default: that of the machine's first disk."),
        ])

    package init(vm: String, disk: String? = nil, repository: String? = nil) {
        self.vm = vm
        self.disk = disk
        self.repository = repository
    }
}

package struct TestBackupRequest: APIObject {
    package var backup: String?
    package var consoleText: String?
    package var timeoutSeconds: Int?
    package var repository: String?
    package var confirm: [String]?

    package static let schema = SchemaNotes(
        "TestBackup", "The options of a restore test.",
        [
            Field("backup", .backupIdentifier, "The identifier of the backup. Default: the newest backup of the machine."),
            Field("consoleText", "The text that shows that the guest has started. Default: that of the machine's plan, or `login:`."),
            Field("timeoutSeconds", .whole(1...3_600), "The time that the guest gets. Default: that of the machine's plan, or 300."),
            Field("repository", .repositoryName, "The repository for the disks of the copy. Default: those of the machine's disks."),
            Field("confirm", count: 0...1_024, "The codes of the settings that an administrator confirms. An earlier answer has them."),
        ])

    package init(backup: String? = nil, consoleText: String? = nil, timeoutSeconds: Int? = nil, repository: String? = nil) {
        self.backup = backup
        self.consoleText = consoleText
        self.timeoutSeconds = timeoutSeconds
        self.repository = repository
    }
}

package struct RestoreDocument: APIObject {
    package var vm: String?
    package var disk: String?
    package var backup: String
    package var task: UInt64?
    package var notes: [String]

    package static let schema = SchemaNotes(
        "Restore", "A restore that has begun.",
        [
            Field("vm", .machineName, "The machine that is restored or tested, or that gets the disk. Absent with `disk`."),
            Field("disk", .volumeName, "The new disk, if the backup has the kind `disk`."),
            Field("backup", .backupIdentifier, "The identifier of the backup."),
            Field("task", "The task that does the work; absent if the backup has no disks."),
            Field("notes", "The differences between the result and the backup, in sentences."),
        ])

    package init(vm: String?, backup: String, task: UInt64?, notes: [String]) {
        self.vm = vm
        self.backup = backup
        self.task = task
        self.notes = notes
    }
}

package struct RestoreTestDocument: PageElement {
    package var vm: String
    package var backup: String?
    package var testedAt: APITime
    package var passed: Bool
    package var cause: String?

    package static let listKey = "tests"
    package static let schema = SchemaNotes(
        "RestoreTest", "The last restore test of a virtual machine.",
        [
            Field("vm", .machineName, "The name of the machine."),
            Field("backup", .backupIdentifier, "The identifier of the tested backup; absent if the test could not begin."),
            Field("testedAt", "The time of the result."),
            Field("passed", "Whether the restored guest has shown a sign of life."),
            Field("cause", "The cause of the failure; absent if the test has passed."),
        ])

    package init(vm: String, backup: String?, testedAt: APITime, cause: String?) {
        self.vm = vm
        self.backup = backup
        self.testedAt = testedAt
        passed = cause == nil
        self.cause = cause
    }
}

package struct RestorePoolRequest: APIObject {
    package var target: String
    package var backup: String?
    package var asOf: String?
    package var repository: String?
    package var dryRun: Bool?
    package var next: Int?
    package var confirm: [String]?

    package static let schema = SchemaNotes(
        "RestorePool", "The source and the options of the restore of a pool.",
        [
            Field("target", .backupName, "The name of the backup target in this pool."),
            Field("backup", .backupIdentifier, "The identifier of the backup that describes the lost pool. Default: the newest one."),
            Field("asOf", .time, "Uses only the backups up to this time. An older `backup` than the newest of its pool needs it."),
            Field("repository", .repositoryName, "The repository for all disks. Default: the one with the former name, if it exists."),
            Field("dryRun", "Whether to report only, and change nothing."),
            Field("next", .whole(0...Int(Int32.max)), "`next` of the previous answer."),
            Field("confirm", count: 0...1_024, "The codes of the settings that an administrator confirms. An earlier answer has them."),
        ])

    package init(target: String, backup: String? = nil, repository: String? = nil, dryRun: Bool? = nil) {
        self.target = target
        self.backup = backup
        self.repository = repository
        self.dryRun = dryRun
    }
}

package struct PoolRestoreDocument: APIObject {
    package var pool: String?
    package var backup: String?
    package var savedAt: APITime?
    package var objects: [RestoredObjectDocument]
    package var total: Int
    package var next: Int?

    package static let schema = SchemaNotes(
        "PoolRestore", "A part of the restore of a pool.",
        [
            Field("pool", "The name of the lost pool; absent if the target has only backups of machines."),
            Field("backup", .backupIdentifier, "The identifier of the backup that describes the lost pool; absent in the same case."),
            Field("savedAt", "The time of that backup."),
            Field("objects", "The objects that this request has reached."),
            Field("total", "The number of all objects."),
            Field("next", "The position at which another request has to continue; absent at the end."),
        ])

    package init(pool: String?, backup: String?, savedAt: APITime?, objects: [RestoredObjectDocument], total: Int, next: Int?) {
        self.pool = pool
        self.backup = backup
        self.savedAt = savedAt
        self.objects = objects
        self.total = total
        self.next = next
    }
}

package struct RestoredObjectDocument: APIObject {
    package var kind: String
    package var name: String
    package var status: String
    package var savedAt: APITime?
    package var notes: [String] = []
    package var task: UInt64?
    package var confirmation: String?

    package static let schema = SchemaNotes(
        "RestoredObject", "An object of a lost pool.",
        [
            Field(
                "kind",
                .words([
                    "vm", "group", "account", "network", "device", "iso", "template", "rule", "plan", "disk", "target", "settings",
                    "threshold",
                    "repository",
                ]
                ),
                "The kind of the object."),
            Field("name", "Its name."),
            Field(
                "status", .words(["restored", "new", "present", "left-out", "failed", "deleted", "unfinished"]),
                """
                `new` in a dry run; `present` if this pool has it already; `left-out` if the target has nothing to restore it from. The \
                remains of a failed restore come first, and once more later: as `deleted`, or as `unfinished` in a dry run.
                """),
            Field("savedAt", "The time of a machine's backup; absent for other objects, and for a machine that is `present`."),
            Field("notes", "The cause of a failure, or the differences from the original, in sentences."),
            Field("task", "The task that restores its disks; absent if there is none."),
            Field(
                "confirmation", "The code for `confirm`, if the object has settings that an administrator must confirm. `notes` lists them."
            ),
        ])

    package init(kind: String, name: String, status: String) {
        self.kind = kind
        self.name = name
        self.status = status
    }
}
