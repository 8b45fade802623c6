package import PoolModel
package import PoolStateMachine

/// This server's work on the pool's backup targets.
package protocol BackupPort: Sendable {
    var store: any BackupStorePort { get }

    /// Carries out a job to its end, or until its task is cancelled.
    ///
    /// - Parameter progress: called at most once a second, with the finished part from 0 to 1,000.
    func perform(_ operation: BackupOperation, progress: @escaping @Sendable (Int) -> Void) async -> StorageOperationResult

    /// The address and the secrets of a target. Nil if the pool has no such target.
    func access(to target: BackupName) async -> BackupAccess?

    /// Lists the backups of all targets, by the names of the targets. The call ends within 10 seconds. Many calls share one question to
    /// each target, and its answer serves until a job ends there.
    func listings() async -> [BackupListing]

    /// Proposes findings about a target. Returns the target as it is afterwards, or nil if the pool has not confirmed them.
    @discardableResult
    func commit(_ report: TargetReport, about target: BackupName) async -> BackupTarget?

    /// The present offset of a time zone. Nil if this server does not know the zone.
    func minutesAheadOfUTC(in zone: String) async -> Int?

    /// The time zone of this server.
    var localZone: String { get }
}

/// The backups of one target.
package struct BackupListing: Sendable {
    package let target: BackupName
    package let backups: [ListedBackup]
    /// Nil if the target has answered. It may have words of restic.
    package let failure: Message?

    package init(target: BackupName, backups: [ListedBackup], failure: Message? = nil) {
        self.target = target
        self.backups = backups
        self.failure = failure
    }
}

/// A backup with the meaning of its labels. A label that is missing or malformed is nil.
package struct ListedBackup: Hashable, Sendable {
    package let target: BackupName
    package let stored: StoredBackup
    /// The pool that has made it. The numbers below are those of that pool.
    package let pool: PoolID?
    package let machine: VirtualMachineID?
    package let owners: ObjectOwners
    /// Nil for a manual backup.
    package let run: BackupRun?
    package let planNumber: LogIndex?

    package init(_ stored: StoredBackup, at target: BackupName) {
        let labels = stored.subject.labels
        func number(_ label: String) -> UInt64? { labels[label].flatMap { UInt64($0) } }
        (self.target, self.stored) = (target, stored)
        pool = labels["pool"].flatMap { UniqueIdentifier($0) }
        machine = number("machine").map(VirtualMachineID.init)
        owners = ObjectOwners(owner: number("owner").map(AccountID.init), group: number("group").map(GroupID.init))
        planNumber = number("planNumber").map { LogIndex($0) }
        let slot = labels["slot"].flatMap { Int64($0) }.flatMap { BackupRun.slots.contains($0) ? $0 : nil }
        run = labels["plan"].flatMap { BackupName($0) }.flatMap { plan in slot.map { BackupRun(plan: plan, slot: $0) } }
    }

    /// The labels of a new backup.
    package static func labels(for operation: BackupOperation, isFrozen: Bool) -> [String: String] {
        let (machine, run) = (operation.machine, operation.work.run)
        let planNumber: LogIndex? = run.flatMap { operation.planNumbers[$0.plan] }
        let all: [String: String?] = [
            "pool": operation.pool.pool.description, "poolName": operation.pool.name, "machine": machine?.id.description,
            "owner": machine?.owner?.description, "ownerName": operation.ownerName, "group": machine?.group?.description,
            "groupName": operation.groupName?.text, "plan": run?.plan.text, "slot": run?.slot.description,
            "planNumber": planNumber?.number.description,
            "consistency": machine.map { !$0.hasMemory ? "powered-off" : isFrozen ? "frozen" : "crash-consistent" },
        ]
        return all.compactMapValues(\.self)
    }

    /// The group, or the account of a machine without one. An account that leaves a group loses the backups that it has made there.
    package var tenant: ObjectOwners { ObjectOwners(owner: owners.group == nil ? owners.owner : nil, group: owners.group) }

    /// Backups with equal values are of one machine, or of one pool. A user can choose a UUID, so that alone proves nothing.
    package var lineage: [String] { [pool?.description ?? "", machine?.description ?? "", stored.subject.identifier.description] }
}

extension BackupLedger {
    /// The differences from a target's list, with the marks that this ledger lacks. See `differences(from:adopts:)`.
    package func differences(fromList listed: [StoredBackup], adopts: Bool) -> TargetReport {
        var report: TargetReport = differences(from: listed.map(\.id), adopts: adopts)
        let found: Set<BackupKey> = Set(report.found)
        report.doubtful = listed.filter(\.isDoubtful).map { BackupKey(of: $0.id) }.filter { key in
            records[key].map { !$0.isDoubtful } ?? found.contains(key)
        }
        return report
    }
}

extension VirtualMachine {
    /// Whether a guest has its file systems mounted.
    fileprivate var hasMemory: Bool { if case .off = phase { false } else { true } }
}

extension PoolView {
    /// The machine of a backup, if the reader sees it. It is the machine itself, or one that has come back for the same owners.
    package func machine(of backup: ListedBackup) -> VirtualMachine? {
        guard backup.stored.subject.kind == .machine, let machine = machine(withUUID: backup.stored.subject.identifier) else { return nil }
        if backup.pool == pool?.pool, let id = backup.machine, !isDeleted(id) { return id == machine.id ? machine : nil }
        // A user can choose a UUID, so the machine may be somebody else's.
        let former = formerOwners(of: backup)
        if let group = machine.group { return group == former.group ? machine : nil }
        let isSame = machine.owner == former.owner && backup.stored.subject.labels["groupName"] == nil
        return isSame || !isOwnedByUser(machine) ? machine : nil
    }

    /// Whether the backup may lack a write, or may not show one moment.
    package func isDoubtful(_ backup: ListedBackup) -> Bool {
        if backup.stored.isDoubtful || record(of: backup.stored.id, at: backup.target)?.isDoubtful == true { return true }
        guard backup.pool == pool?.pool, let since = backup.machine.flatMap({ doubtedSince($0, at: backup.target) }) else { return false }
        return backup.stored.time > since
    }

    /// The owners that the machine had at the backup. Those of another pool count by their names.
    package func formerOwners(of backup: ListedBackup) -> ObjectOwners {
        guard backup.pool != pool?.pool else { return backup.owners }
        let labels = backup.stored.subject.labels
        return ObjectOwners(
            owner: labels["ownerName"].flatMap(account(named:))?.id,
            group: labels["groupName"].flatMap(GroupName.init).flatMap(group(named:))?.id)
    }

    /// The people who may read and delete a backup: those of its machine, or those of the backup if the machine was deleted. Nil if only
    /// managers may.
    package func owners(of backup: ListedBackup) -> ObjectOwners? {
        if let machine = machine(of: backup) { return ObjectOwners(owner: machine.owner, group: machine.group) }
        return backup.pool == pool?.pool && backup.machine.map(isDeleted) == true ? backup.tenant : nil
    }

    /// - Parameter rights: by default those of the reader.
    package func sees(_ backup: ListedBackup, with rights: Visibility? = nil) -> Bool {
        let owners = owners(of: backup)
        return (rights ?? visibility).sees(owner: owners?.owner, group: owners?.group)
    }
}

extension BackupError {
    /// `Message.withoutTargetDetail` removes the words of restic.
    package var message: Message {
        switch kind {
        case .unreachable: .backupTargetUnreachable(targetDetail: detail)
        case .denied: .backupTargetDenies(targetDetail: detail)
        case .untrusted: .backupTargetUntrusted(targetDetail: detail)
        case .noRepository: .backupTargetIsEmpty(targetDetail: detail)
        case .unfit: .backupTargetIsUnfit(targetDetail: detail)
        case .wrongKey: .backupTargetWrongKey
        case .wrongClock: .backupTargetClockWrong(targetDetail: detail)
        case .targetFull: .backupTargetFull(targetDetail: detail)
        case .locked: .backupTargetLocked(targetDetail: detail)
        case .damaged, .notFound: .backupTargetDamaged(targetDetail: detail)
        case .local, .destinationFull: .backupServerFails(targetDetail: detail)
        case .invalid, .cancelled, .noSuchPath, .unreadable, .other: .backupTargetFails(targetDetail: detail)
        }
    }
}
