package struct BackupDiskDocument: APIObject {
    package var name: String
    package var bytes: Int64

    package static let schema = SchemaNotes(
        "BackupDisk", "A disk or a file in a backup.",
        [
            Field("name", "The name in the backup, such as `xvda`."),
            Field("bytes", "The size."),
        ])

    package init(name: String, bytes: Int64) {
        self.name = name
        self.bytes = bytes
    }
}

package struct BackupDocument: APIObject {
    package var id: String
    package var kind: String
    package var name: String
    package var vm: String?
    package var uuid: String
    package var otherPool: String?
    package var time: APITime
    package var target: String?
    package var plan: String?
    package var group: String?
    package var consistency: String?
    package var state = "unverified"
    package var verifiedAt: APITime?
    package var disks: [BackupDiskDocument]

    package static let schema = SchemaNotes(
        "Backup", "A backup at a target.",
        [
            Field("id", .digest, "The identifier. Requests also accept its first 8 or more digits."),
            Field(
                "kind", .words(["machine", "pool", "disk"]), "`pool` for the description of a pool, `disk` for a disk without a machine."),
            Field("name", "The name of the machine, the pool or the disk at the time of the backup."),
            Field("vm", "The present name of the machine. Absent if this pool does not have it."),
            Field("uuid", .uuid, "The UUID of the machine, the pool or the disk."),
            Field("otherPool", "The name of the pool that has made the backup. Absent if this pool has made it."),
            Field("time", .time, "The moment that the disks show."),
            Field("target", .backupName, "The target. Only administrators get it."),
            Field("plan", .backupName, "The plan. Absent for a manual backup."),
            Field("group", "The machine's group at the time of the backup."),
            Field(
                "consistency", .words(["crash-consistent", "frozen", "powered-off"]),
                "The state of the guest's file systems. Absent for a pool or a disk."),
            Field(
                "state", .words(["verified", "unverified", "damaged", "doubtful"]),
                "The last finding about its data. A `doubtful` backup can be read, but may lack a write or may not show one moment."),
            Field("verifiedAt", .time, "The time at which the pool had read all of its data. Absent unless it is `verified`."),
            Field("disks", "The disks."),
        ])

    package init(id: String, kind: String, name: String, uuid: String, time: APITime, disks: [BackupDiskDocument]) {
        self.id = id
        self.kind = kind
        self.name = name
        self.uuid = uuid
        self.time = time
        self.disks = disks
    }
}

package struct BackupListDocument: PagedDocument {
    package var backups: [BackupDocument]
    package var faults: [BackupFaultDocument]
    package var next: String?

    package static let schema = SchemaNotes(
        "BackupList", "One page of a list of backups.",
        [
            Field("backups", "The backups, the oldest first."),
            Field("faults", "One for each target that has not answered. Its backups are missing or outdated."),
            Field("next", "The value of `after` for the following page; absent on the last page."),
        ])

    package init(backups: [BackupDocument], faults: [BackupFaultDocument]) {
        self.backups = backups
        self.faults = faults
    }

    package mutating func append(_ page: BackupListDocument) {
        backups += page.backups
        faults += page.faults.filter { !faults.contains($0) }
        next = page.next
    }
}

package struct BackUpMachineRequest: APIObject {
    package var target: String?
    package var freeze: Bool?
    package var readAll: Bool?

    package static let schema = SchemaNotes(
        "BackUpMachine", "A backup outside all plans.",
        [
            Field("target", .backupName, "For administrators. Default: the target of the machine's first plan, or the pool's first one."),
            Field("freeze", "Whether `qemu-ga` is asked to freeze the guest's file systems. Default: false."),
            Field("readAll", "Whether all data is read, and compared with the last backup. Default: false, which reads the changes."),
        ])

    package init() {}
}

package struct BackUpDiskRequest: APIObject {
    package var target: String?

    package static let schema = SchemaNotes(
        "BackUpDisk", "The backup of a disk without a machine.",
        [Field("target", .backupName, "The target. Default: the first one that the pool owns.")])

    package init(target: String?) { self.target = target }
}

package struct BackupResultDocument: APIObject {
    package var target: String?
    package var plans: [String]
    package var status: String
    package var backup: String?
    package var time: APITime?
    package var readMiB: Int?
    package var addedMiB: Int?
    package var reading: String?
    package var fault: BackupFaultDocument?
    package var task: UInt64?

    package static let schema = SchemaNotes(
        "BackupResult", "The backups of one machine at one target.",
        [
            Field("target", .backupName, "The target. Only administrators get it."),
            Field("plans", .backupName, "The plans that send the machine there."),
            Field(
                "status", .words(["good", "running", "due", "failed", "overdue", "none"]),
                "`overdue` if the last good backup is too old, `failed` if the last attempt or its backup is bad, `none` without one."),
            Field("backup", .digest, "The last good backup."),
            Field("time", .time, "The end of the last good backup."),
            Field("readMiB", "The data that it has read."),
            Field("addedMiB", "The data that the target did not have yet, before compression."),
            Field(
                "reading", .words(["changes", "no-base", "unsupported", "record-lost", "other-use", "tracking-wrong"]),
                "`changes` if it has read only what changed. The other words tell why it has read a whole disk."),
            Field("fault", "The failure of the last attempt."),
            Field("task", "The task that has not ended."),
        ])

    package init(plans: [String], status: String) {
        self.plans = plans
        self.status = status
    }
}

package struct BackupStatusDocument: PageElement {
    package var vm: String
    package var hasPlan: Bool
    package var skippedDisks: [String]?
    package var results: [BackupResultDocument]

    package static let listKey = "machines"
    package static let schema = SchemaNotes(
        "BackupStatus", "The state of the backups of one virtual machine.",
        [
            Field("vm", .machineName, "The machine."),
            Field("hasPlan", "Whether a plan that is on has the machine."),
            Field("skippedDisks", .virtualDevice, "The devices that tags like `no-backup.xvdb` leave out. Absent if there are none."),
            Field("results", "One for each target that has its backups, or should have them."),
        ])

    package init(vm: String, hasPlan: Bool, results: [BackupResultDocument]) {
        self.vm = vm
        self.hasPlan = hasPlan
        self.results = results
    }
}
