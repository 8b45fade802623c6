import PoolModel

package struct BackupRetentionDocument: APIObject {
    package var last: Int?
    package var daily: Int?
    package var weekly: Int?
    package var monthly: Int?

    package static let schema = SchemaNotes(
        "BackupRetention", "The numbers of backups to keep. A backup stays if one of them keeps it. An absent number is 0.",
        [
            Field("last", .whole(BackupLimits.keptCounts), "The newest backups."),
            Field("daily", .whole(BackupLimits.keptCounts), "The newest backup of each of so many days that have one."),
            Field("weekly", .whole(BackupLimits.keptCounts), "The same for weeks, which begin on Monday."),
            Field("monthly", .whole(BackupLimits.keptCounts), "The same for months."),
        ])

    package init() {}
}

package struct BackupPlanDocument: PageElement {
    package var name: String
    package var all = false
    package var tags: [String]
    package var machines: [String] = []
    package var groups: [String] = []
    package var targets: [String]?
    package var at: String
    package var everyHours: Int
    package var days: [String]
    package var timeZone: String
    package var keep: BackupRetentionDocument
    package var isEnabled: Bool
    package var freeze: Bool
    package var notify = false
    package var test: Bool
    package var testText: String?
    package var testTimeoutSeconds: Int?
    package var alertAfterHours: Int
    package var machineCount: Int
    package var due: Int
    package var nextRunAt: APITime?

    package static let listKey = "plans"
    package static let schema = SchemaNotes(
        "BackupPlan", "A plan of backups.",
        [
            Field("name", .backupName, "The name."),
            Field("all", "Whether the plan has all machines."),
            Field("tags", .tagSelector, "The plan has each machine with one of these tags."),
            Field("machines", .machineName, "The plan also has these machines. You get only those that you see."),
            Field("groups", .groupName, "The plan also has the machines of these groups. You get only the groups that you see."),
            Field("targets", .backupName, "The targets. Only administrators get them."),
            Field("at", .timeOfDay, "The time of the day, as `HH:MM`."),
            Field("everyHours", .oneOf([24, 12, 8, 6, 4, 3, 2, 1]), "The hours between two runs."),
            Field("days", .words(BackupSchedule.dayWords), "The days on which the plan runs."),
            Field("timeZone", "A time zone such as `Europe/Berlin`."),
            Field("keep", "The backups that the plan keeps of each machine."),
            Field("isEnabled", "Whether the plan runs by itself."),
            Field("freeze", "Whether `qemu-ga` is asked to freeze the file systems of each guest."),
            Field("notify", "Whether the recipients of alerts get one message after each run."),
            Field("test", "Whether the plan restores each machine once a week, and boots it without a network."),
            Field("testText", "A text on the console with which a test passes. An answer of `qemu-ga` passes too. Default: `login:`."),
            Field("testTimeoutSeconds", .whole(BackupTestSettings.timeouts), "The time that a guest has in a test. Default: 300."),
            Field("alertAfterHours", .natural, "The age of a machine's last good backup at which the alert opens."),
            Field("machineCount", "The number of its machines that you see."),
            Field("due", "The backups of those machines that are still to be made in this run."),
            Field("nextRunAt", .time, "The next run, by the present offset of the time zone. Absent if the plan is off."),
        ])

    package init(
        name: String, tags: [String], at: String, everyHours: Int, days: [String], timeZone: String, keep: BackupRetentionDocument,
        isEnabled: Bool, freeze: Bool, test: Bool, alertAfterHours: Int, machineCount: Int, due: Int
    ) {
        self.name = name
        self.tags = tags
        self.at = at
        self.everyHours = everyHours
        self.days = days
        self.timeZone = timeZone
        self.keep = keep
        self.isEnabled = isEnabled
        self.freeze = freeze
        self.test = test
        self.alertAfterHours = alertAfterHours
        self.machineCount = machineCount
        self.due = due
    }
}

package struct AddBackupPlanRequest: APIObject {
    package var name: String
    package var all: Bool?
    package var tags: [String]
    package var machines: [String]?
    package var groups: [String]?
    package var targets: [String]?
    package var at: String?
    package var everyHours: Int?
    package var days: [String]?
    package var timeZone: String?
    package var keep: BackupRetentionDocument?
    package var isEnabled: Bool?
    package var freeze: Bool?
    package var notify: Bool?
    package var test: Bool?
    package var testText: String?
    package var testTimeoutSeconds: Int?
    package var alertAfterHours: Int?

    package static let schema = SchemaNotes(
        "AddBackupPlan", "A new plan of backups.",
        [
            Field("name", .backupName, "The name."),
            Field("all", "Whether the plan has all machines. Default: true if `tags`, `machines` and `groups` are empty."),
            Field("tags", .tagSelector, "The plan has each machine with one of these tags."),
            Field("machines", .machineName, count: 0...BackupLimits.namesOfPlan, "The plan also has these machines."),
            Field("groups", .groupName, count: 0...BackupLimits.namesOfPlan, "The plan also has the machines of these groups."),
            Field("targets", .backupName, "The targets. Each gets its own backup. Default: the only target of the pool."),
            Field("at", .timeOfDay, "The time of the day, as `HH:MM`. Default: 02:00."),
            Field("everyHours", .oneOf([24, 12, 8, 6, 4, 3, 2, 1]), "The hours between two runs. Default: 24."),
            Field("days", .words(BackupSchedule.dayWords), "The days on which the plan runs. Default: all."),
            Field("timeZone", "A time zone such as `Europe/Berlin`. Default: that of the answering server."),
            Field("keep", "The backups that the plan keeps of each machine. Default: 7 daily and 4 weekly ones."),
            Field("isEnabled", "Whether the plan runs by itself. Default: true."),
            Field("freeze", "Whether `qemu-ga` is asked to freeze the file systems of each guest. Default: false."),
            Field("notify", "Whether the recipients of alerts get one message after each run."),
            Field("test", "Whether the plan restores each machine once a week, and boots it without a network. Default: false."),
            Field("testText", "A text on the console with which a test passes. An answer of `qemu-ga` passes too. Default: `login:`."),
            Field("testTimeoutSeconds", .whole(BackupTestSettings.timeouts), "The time that a guest has in a test. Default: 300."),
            Field(
                "alertAfterHours", .natural,
                "The age of a machine's last good backup at which the alert opens. 0, the default, follows the schedule."),
        ])

    package init(name: String, tags: [String]) {
        self.name = name
        self.tags = tags
    }
}

package struct ChangeBackupPlanRequest: APIObject {
    package var all: Bool?
    package var tags: [String]?
    package var addMachines: [String]?
    package var removeMachines: [String]?
    package var addGroups: [String]?
    package var removeGroups: [String]?
    package var targets: [String]?
    package var at: String?
    package var everyHours: Int?
    package var days: [String]?
    package var timeZone: String?
    package var keep: BackupRetentionDocument?
    package var isEnabled: Bool?
    package var freeze: Bool?
    package var notify: Bool?
    package var test: Bool?
    package var testText: String?
    package var testTimeoutSeconds: Int?
    package var alertAfterHours: Int?

    package static let schema = SchemaNotes(
        "ChangeBackupPlan", "A change of a plan. An absent value stays as it is, whatever its default is.",
        [
            Field("all", "Whether the plan has all machines. True empties its lists. If it is absent, a tag in `tags` makes it false."),
            Field("tags", .tagSelector, "The plan has each machine with one of these tags."),
            Field("addMachines", .machineName, count: 0...BackupLimits.namesOfPlan, "The machines that the plan names from now on."),
            Field("removeMachines", .machineName, count: 0...BackupLimits.namesOfPlan, "The machines that the plan no longer names."),
            Field("addGroups", .groupName, count: 0...BackupLimits.namesOfPlan, "The groups that the plan names from now on."),
            Field("removeGroups", .groupName, count: 0...BackupLimits.namesOfPlan, "The groups that the plan no longer names."),
            Field("targets", .backupName, "All targets."),
            Field("at", .timeOfDay, "The time of the day, as `HH:MM`. Default: 02:00."),
            Field("everyHours", .oneOf([24, 12, 8, 6, 4, 3, 2, 1]), "The hours between two runs. Default: 24."),
            Field("days", .words(BackupSchedule.dayWords), "The days on which the plan runs. Default: all."),
            Field("timeZone", "A time zone such as `Europe/Berlin`. Default: that of the answering server."),
            Field("keep", "The backups that the plan keeps of each machine. Default: 7 daily and 4 weekly ones."),
            Field("isEnabled", "Whether the plan runs by itself. Default: true."),
            Field("freeze", "Whether `qemu-ga` is asked to freeze the file systems of each guest. Default: false."),
            Field("notify", "Whether the recipients of alerts get one message after each run."),
            Field("test", "Whether the plan restores each machine once a week, and boots it without a network. Default: false."),
            Field("testText", "A text on the console with which a test passes. An answer of `qemu-ga` passes too. Default: `login:`."),
            Field("testTimeoutSeconds", .whole(BackupTestSettings.timeouts), "The time that a guest has in a test. Default: 300."),
            Field(
                "alertAfterHours", .natural,
                "The age of a machine's last good backup at which the alert opens. 0, the default, follows the schedule."),
        ])

    package init() {}
}
