/// The last 64 bits of a backup's identifier.
package struct BackupKey: Numbered {
    package let number: UInt64

    package init(_ number: UInt64) { self.number = number }
    package init(of backup: String) { number = UInt64(backup.suffix(16), radix: 16) ?? 0 }
}

/// The facts that a server has learned about a target, and the changes that it is about to make.
package struct TargetReport: Hashable, Sendable {
    /// The data that a check has read.
    package enum Extent: String, Hashable, Sendable {
        case quarter, all
    }

    /// The job that reports. The pool refuses the report unless this attempt may go on.
    package var job: TaskID?
    package var attempt = 0
    /// Whether the job changes the target from now on, until its next report.
    package var beginsWriting = false
    /// The backups that the job is about to delete.
    package var released: [BackupKey] = []
    package var found: [BackupKey] = []
    package var missing: [BackupKey] = []
    package var damaged: [BackupKey] = []
    /// The backups of which all data has been read by now.
    package var verified: [BackupKey] = []
    /// The backups that the target marks as doubtful.
    package var doubtful: [BackupKey] = []
    /// If it is set, a check has found all backups intact but the `damaged` ones.
    package var checked: Extent?
    /// Whether the target has damage whose extent is not known.
    package var isSuspect = false

    package init() {}

    /// The part that the agents of data format 1 can read.
    package var inFormat1: TargetReport {
        var report: TargetReport = self
        report.verified = []
        report.doubtful = []
        return report
    }
}

/// The backups that a target must have, with the last findings about each.
package struct BackupLedger: Hashable, Sendable {
    package struct Record: Hashable, Sendable {
        package let addedAt: LogIndex
        package var verifiedAt: PoolTime?
        /// The checks of a quarter that the backup has passed since then: 0 to 3.
        package var quarters = 0
        package var isDamaged = false
        /// Whether the backup may lack a write, or may not show one moment. No check can end that.
        package var isDoubtful = false
        /// Whether the target lacks the backup, although the pool has not deleted it.
        package var isLost = false
        /// Whether the pool has decided to delete the backup. Its absence is then no loss.
        package var isReleased = false
        /// Whether the pool has never owned the target while it knew the backup. The owner may delete it, so its absence is no loss.
        package var isForeign = false

        package init(addedAt: LogIndex) { self.addedAt = addedAt }
    }

    /// Two lists of so many keys fit into one entry of the log.
    package static let limit = 25_000

    package private(set) var records: [BackupKey: Record]

    package init(_ records: [BackupKey: Record] = [:]) { self.records = records }

    package subscript(backup: String) -> Record? { records[BackupKey(of: backup)] }
    package var lostCount: Int { records.values.count(where: \.isLost) }
    package var damagedCount: Int { records.values.count { $0.isDamaged && !$0.isLost } }

    /// The differences from a target's list. The list must be newer than this ledger, or a new backup would look lost.
    ///
    /// - Parameter adopts: whether unknown backups count as found. Beside a running backup, such a one may still be withdrawn.
    package func differences(from listed: [String], adopts: Bool) -> TargetReport {
        let keys = Set(listed.map { BackupKey(of: $0) })
        let unknown = adopts ? keys.filter { records[$0] == nil }.sorted() : []
        var report = TargetReport()
        report.missing = records.filter { !$0.value.isLost && !keys.contains($0.key) }.keys.sorted()
        report.found = keys.filter { records[$0]?.isLost == true }.sorted() + unknown.prefix(max(0, Self.limit - records.count))
        return report
    }

    /// Whether the report has found a lost backup again.
    package func regainsBackup(by report: TargetReport) -> Bool { report.found.contains { records[$0]?.isLost == true } }

    /// A full ledger drops its oldest record.
    package mutating func add(_ key: BackupKey, at index: LogIndex) {
        records[key, default: Record(addedAt: index)].isLost = false
        guard records.count > Self.limit, let oldest = records.min(by: { ($0.value.addedAt, $0.key) < ($1.value.addedAt, $1.key) }) else {
            return
        }
        records[oldest.key] = nil
    }

    /// - Parameter isOwner: false if another pool may delete backups.
    package mutating func take(_ report: TargetReport, isOwner: Bool, at index: LogIndex) {
        for key in report.found + (isOwner ? [] : report.damaged) where records[key] != nil || records.count < Self.limit {
            let isForeign = records[key]?.isForeign ?? !isOwner
            add(key, at: index)
            records[key]?.isForeign = isForeign
        }
        for key in report.released { records[key]?.isReleased = true }
        for key in report.damaged { records[key]?.noteDamage() }
        for key in report.doubtful { records[key]?.isDoubtful = true }
        for key in report.missing {
            guard let record = records[key] else { continue }
            if record.isReleased || record.isForeign { records[key] = nil } else { records[key]?.isLost = true }
        }
    }

    /// From now on, only this pool may delete the known backups.
    package mutating func takeOver() {
        for key in Array(records.keys) { records[key]?.isForeign = false }
    }

    /// Records a check that all other backups have passed. Four quarters in a row are all data.
    package mutating func pass(_ extent: TargetReport.Extent, except damaged: [BackupKey], at time: PoolTime) {
        for key in Set(records.keys).subtracting(damaged) where records[key]?.isLost == false { pass(key, extent, at: time) }
    }

    package mutating func pass(_ key: BackupKey, _ extent: TargetReport.Extent, at time: PoolTime) {
        // The damage may be in another quarter.
        guard var record = records[key], extent == .all || !record.isDamaged else { return }
        if record.isDamaged { record.isReleased = false }
        record.isDamaged = false
        record.quarters = extent == .all ? 0 : (record.quarters + 1) % 4
        if record.quarters == 0 { record.verifiedAt = time }
        records[key] = record
    }

    /// Records a reading that has trusted the data of an older backup. So it ends no damage.
    fileprivate mutating func confirm(_ key: BackupKey, at time: PoolTime) {
        guard let record = records[key], !record.isDamaged, !record.isLost else { return }
        pass(key, .all, at: time)
    }

    package mutating func dropVerifications() {
        for key in Array(records.keys) { records[key]?.dropVerification() }
    }

    /// Gives up the lost backups, and lets the next check delete the damaged ones.
    package mutating func acceptLoss() {
        records = records.filter { !$0.value.isLost }
        for (key, record) in records where record.isDamaged { records[key]?.isReleased = true }
    }
}

extension BackupLedger.Record {
    fileprivate mutating func dropVerification() {
        verifiedAt = nil
        quarters = 0
    }

    fileprivate mutating func noteDamage() {
        isDamaged = true
        dropVerification()
    }
}

extension BackupTarget {
    /// The reason why the pool does not write to the target. Nil if it is the owner.
    package var writeObstacle: Message? {
        if isTakenOver { return .backupTargetTakenOver(name: name) }
        return definition.isReadOnly ? .backupTargetReadOnly(name: name) : nil
    }

    /// The reason why the pool frees no space. Nil if all backups are intact, as far as it knows.
    package var harm: Message? {
        if ledger.lostCount > 0 { return .backupsAreLost(count: ledger.lostCount, name: name) }
        if isSuspect { return .backupTargetDamaged }
        return ledger.damagedCount > 0 ? .backupsAreDamaged(count: ledger.damagedCount, name: name) : nil
    }

    /// The number of listed backups that are doubtful.
    package var doubtfulCount: Int {
        let hidden: Set<BackupKey> = Set(rejected.map { BackupKey(of: $0) })
        return ledger.records.count { $0.value.isDoubtful && !$0.value.isLost && !hidden.contains($0.key) }
    }

    /// Whether the retention may run. After a loss or unknown damage, the old backups may be the only ones that can be restored.
    package var mayExpire: Bool { !isSuspect && ledger.lostCount == 0 }

    /// The reason why a backup does not count as good.
    package func doubt(about backup: String) -> Message? {
        if let record = ledger[backup], record.isLost || record.isDamaged {
            return .lastBackupUnusable(backup: backup.prefix(8), lost: record.isLost)
        }
        return isSuspect ? .backupTargetDamaged : nil
    }

    /// Whether a failure with this cause puts all backups of a target in doubt.
    package static func isSuspect(after cause: Message) -> Bool {
        cause.code == Message.backupTargetDamaged.code || cause.code == Message.backupTargetWrongKey.code
    }

    /// Puts all backups in doubt, until a check has read all data.
    package mutating func suspect() {
        isSuspect = true
        isCheckDue = writeObstacle == nil
        ledger.dropVerifications()
    }

    package mutating func take(_ report: TargetReport, at time: PoolTime, _ index: LogIndex) {
        let isOwner = writeObstacle == nil
        // Backups share their data, so new damage to one may have hit all.
        if !isSuspect, report.isSuspect || report.damaged.contains(where: { ledger.records[$0]?.isDamaged != true }) {
            suspect()
        }
        // The list does not show whether the data has come back too.
        if ledger.regainsBackup(by: report) { suspect() }
        ledger.take(report, isOwner: isOwner, at: index)
        for key in report.verified where !isSuspect { ledger.confirm(key, at: time) }
        guard let extent = report.checked, extent == .all || !isSuspect else { return }
        isSuspect = false
        isCheckDue = false
        checks += 1
        ledger.pass(extent, except: report.damaged, at: time)
    }
}
