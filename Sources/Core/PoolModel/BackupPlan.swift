/// The times at which a plan runs.
///
/// A *slot* is such a time, in minutes since 1970-01-01 00:00 on the wall clock of the time zone. So Core needs no rules of time zones. An
/// hour that autumn repeats has the same slots again, and a slot that spring skips runs late.
package struct BackupSchedule: Hashable, Sendable {
    package static let minutesOfDay: Int64 = 24 * 60
    /// The words of the days, from Monday.
    package static let dayWords = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"]
    package static let everyDay = 0x7F

    /// 0 to 1,439.
    package var minuteOfDay: Int
    /// The hours between two runs: a divisor of 24.
    package var everyHours: Int
    /// One bit for each day of the week, with Monday as the lowest one. 1 to 127.
    package var days: Int
    /// A name of the IANA database, such as `Europe/Berlin`.
    package var timeZone: String

    package init(minuteOfDay: Int, everyHours: Int = 24, days: Int = Self.everyDay, timeZone: String = "UTC") {
        self.minuteOfDay = minuteOfDay
        self.everyHours = everyHours
        self.days = days
        self.timeZone = timeZone
    }

    package var isValid: Bool {
        (0..<1_440).contains(minuteOfDay) && (1...24).contains(everyHours) && 24 % everyHours == 0 && (1...Self.everyDay).contains(days)
            && Self.isZoneName(timeZone)
    }

    /// Whether the text has the form of a name of a time zone. Such a name cannot leave the folder of the zones.
    package static func isZoneName(_ text: String) -> Bool {
        text.utf8.count <= 64
            && text.split(separator: "/", omittingEmptySubsequences: false).allSatisfy { part in
                NameRule.accepts(String(part.filter { $0 != "+" }), longest: 64)
            }
    }

    /// The latest slot that is not after `minute`.
    ///
    /// - Precondition: the schedule is valid.
    package func slot(atOrBefore minute: Int64) -> Int64 {
        var slot = minute - ((minute - Int64(minuteOfDay)) % step + step) % step
        while !isOnItsDays(slot) { slot -= step }
        return slot
    }

    /// The first slot after `minute`.
    package func slot(after minute: Int64) -> Int64 {
        var slot = slot(atOrBefore: minute) + step
        while !isOnItsDays(slot) { slot += step }
        return slot
    }

    /// The longest time between two slots, in hours.
    package var longestPause: Int {
        let isOn = (0..<14).map { days >> ($0 % 7) & 1 == 1 }
        return everyHours + 24 * (isOn.split(separator: true).map(\.count).max() ?? 0)
    }

    private var step: Int64 { Int64(everyHours) * 60 }

    /// 1970-01-01 was a Thursday.
    private func isOnItsDays(_ slot: Int64) -> Bool { days >> Int(((slot / Self.minutesOfDay + 3) % 7 + 7) % 7) & 1 == 1 }
}

/// The backups of one machine that a plan keeps. Each number counts backups and not time, so a wrong clock expires none.
package struct BackupRetention: Hashable, Sendable {
    package var last: Int
    /// The newest backup of each of so many days that have one. The same applies to weeks and months.
    package var daily: Int
    package var weekly: Int
    package var monthly: Int

    package init(last: Int = 0, daily: Int = 0, weekly: Int = 0, monthly: Int = 0) {
        self.last = last
        self.daily = daily
        self.weekly = weekly
        self.monthly = monthly
    }

    package var isValid: Bool {
        let counts = [last, daily, weekly, monthly]
        return counts.allSatisfy(BackupLimits.keptCounts.contains) && counts.contains { $0 > 0 }
    }

    /// Returns the positions of the backups that expire. The newest one never does.
    ///
    /// - Parameter slots: those of one machine's backups by this plan, in the order of their making, the newest first.
    package func expired(among slots: [Int64]) -> [Int] {
        let days = slots.map { $0 / BackupSchedule.minutesOfDay }
        let rules = [(daily, days), (weekly, days.map { ($0 + 3) / 7 }), (monthly, days.map(Self.month))]
        var kept = Set(0..<max(1, last))
        for (count, periods) in rules {
            kept.formUnion(periods.indices.filter { $0 == 0 || periods[$0] != periods[$0 - 1] }.prefix(count))
        }
        return slots.indices.filter { !kept.contains($0) }
    }

    /// Numbers the month of a day since 1970 (Howard Hinnant, "chrono-Compatible Low-Level Date Algorithms").
    private static func month(ofDay day: Int64) -> Int64 {
        let (era, dayOfEra) = (day + 719_468).quotientAndRemainder(dividingBy: 146_097)
        let year = (dayOfEra - dayOfEra / 1_460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        return (era * 400 + year) * 12 + (5 * (dayOfEra - (365 * year + year / 4 - year / 100)) + 2) / 153
    }
}

/// The way in which a plan tests its backups: it restores each machine and boots it without a network.
package struct BackupTestSettings: Hashable, Sendable {
    package static let timeouts = 10...3_600
    package static let textBytes = 256

    /// The test passes when the console shows this text, or when `qemu-ga` answers. It may be empty.
    package var consoleText: String
    package var timeoutSeconds: Int

    package init(consoleText: String = "", timeoutSeconds: Int = 300) {
        (self.consoleText, self.timeoutSeconds) = (consoleText, timeoutSeconds)
    }
}

/// The values of a plan that an administrator chooses.
package struct BackupPlanDefinition: Hashable, Sendable {
    package static let alertHours = 1...(366 * 24)

    package let name: BackupName
    /// Otherwise the plan has each machine that one of the three lists selects. A list that becomes empty never means all machines.
    package var isForAll: Bool
    package var tags: [TagSelector]
    /// By UUID, so that a machine stays in the plan when it is renamed, or deleted and restored.
    package var machines: Set<UniqueIdentifier> = []
    package var groups: Set<GroupID> = []
    package var schedule: BackupSchedule
    /// 1 to `BackupLimits.targetsOfPlan` names. Each target gets its own backup.
    package var targets: [BackupName]
    package var retention: BackupRetention
    /// Whether the plan runs by itself.
    package var isOn = true
    /// Whether `qemu-ga` is asked to freeze the guest's file systems.
    package var freezes = false
    /// Whether the pool sends a message after each run.
    package var notifies = false
    /// Nil if the plan does not test its backups.
    package var restoreTest: BackupTestSettings?
    /// The age of the last good backup at which the alert opens. Nil follows the schedule.
    package var alertAfterHours: Int?

    /// Without tags, the plan is for all machines.
    package init(name: BackupName, tags: [TagSelector], schedule: BackupSchedule, targets: [BackupName], retention: BackupRetention) {
        self.name = name
        isForAll = tags.isEmpty
        self.tags = tags
        self.schedule = schedule
        self.targets = targets
        self.retention = retention
    }

    package func selects(_ machine: VirtualMachine) -> Bool {
        if isForAll || machines.contains(machine.uuid) { return true }
        return machine.group.map { groups.contains($0) } == true || tags.contains { $0.selects(machine.tags) }
    }

    /// Names more machines. Deleted machines leave the list only when it has no room.
    package mutating func add(_ added: [UniqueIdentifier], exists: (UniqueIdentifier) -> Bool) {
        if machines.count + added.count > BackupLimits.namesOfPlan { machines = machines.filter(exists) }
        machines.formUnion(added)
    }

    /// The hours after which a backup is too old. A run gets half of its period, but at least 2 and at most 24 hours.
    package var mostAgeHours: Int { alertAfterHours ?? schedule.longestPause + min(24, max(2, schedule.longestPause / 2)) }

    /// The reason why the pool refuses these values.
    package var fault: Message? {
        guard schedule.isValid else { return .backupScheduleInvalid }
        guard retention.isValid else { return .backupRetentionInvalid(limit: BackupLimits.keptCounts.upperBound) }
        guard (1...BackupLimits.targetsOfPlan).contains(targets.count), Set(targets).count == targets.count,
            tags.count <= PoolLimits.tagsPerRule, tags.allSatisfy({ $0.value?.utf8.count ?? 0 <= PoolLimits.tagValueBytes })
        else { return .backupPlanListsInvalid(targets: BackupLimits.targetsOfPlan, tags: PoolLimits.tagsPerRule) }
        guard max(machines.count, groups.count) <= BackupLimits.namesOfPlan else {
            return .backupPlanNamesTooMany(limit: BackupLimits.namesOfPlan)
        }
        if let hours = alertAfterHours, !Self.alertHours.contains(hours) || hours <= schedule.longestPause {
            return .backupAlertAgeInvalid(least: schedule.longestPause + 1, limit: Self.alertHours.upperBound)
        }
        guard let test = restoreTest else { return nil }
        let (times, limit) = (BackupTestSettings.timeouts, BackupTestSettings.textBytes)
        if times.contains(test.timeoutSeconds), test.consoleText.utf8.count <= limit { return nil }
        return .backupTestSettingsInvalid(least: times.lowerBound, most: times.upperBound, limit: limit)
    }
}

/// Counts the backups of one run of a plan, with those of the pool's description. The rest of `wanted` has failed, or was cancelled.
package struct BackupTally: Hashable, Sendable {
    package var wanted: Int
    package var good = 0
    /// The backups that are still due.
    package var waiting: Int

    package init(wanted: Int) {
        self.wanted = wanted
        waiting = wanted
    }
}

/// A plan of backups, with the facts about its runs.
package struct BackupPlan: Hashable, Sendable {
    package var definition: BackupPlanDefinition
    /// The newest slot that has run. Nil while the schedule is new: the first slot that the master reports is then in the past.
    package var lastSlot: Int64?
    /// The time of the last run, or of the plan's creation.
    package var ranAt: PoolTime
    /// The index of the plan's creation. It tells the plan's backups from those of a removed plan with the same name.
    package let number: LogIndex
    /// The index of the last change of the definition.
    package var changedAt: LogIndex
    /// The run whose message is still to be sent.
    package var tally: BackupTally?

    package init(_ definition: BackupPlanDefinition, lastSlot: Int64? = nil, ranAt: PoolTime, number: LogIndex, changedAt: LogIndex) {
        self.definition = definition
        self.lastSlot = lastSlot
        self.ranAt = ranAt
        self.number = number
        self.changedAt = changedAt
    }

    package var name: BackupName { definition.name }

    /// Returns the slot that is new at this minute of the plan's wall clock. Nil if the plan has run it, or is off.
    package func newSlot(at minute: Int64) -> Int64? {
        guard definition.isOn else { return nil }
        let slot = definition.schedule.slot(atOrBefore: minute)
        guard let lastSlot else { return slot }
        // A clock that was far ahead must not stop the plan until that day. Summer time moves a clock by less.
        return slot > lastSlot || lastSlot > minute + 180 ? slot : nil
    }
}
