/// The commands about backups.
package enum BackupCommand: Hashable, Sendable {
    /// Adds a target, or replaces the access to one. The server that has received the request has opened it.
    case putTarget(BackupTargetDefinition, isNew: Bool)
    /// The backups stay where they are.
    case removeTarget(BackupName)
    case putPlan(BackupPlanDefinition, isNew: Bool)
    case removePlan(BackupName)
    /// Makes the backups of a plan due. `minute` is the present time in the form of a slot. The master's command is void if the latest slot
    /// has run, and missed slots run once. An administrator's command runs the plan outside its schedule.
    case runPlan(BackupName, minute: Int64)
    /// Begins a backup outside all plans. Without a target, it goes to that of the machine's first plan, or to the first one of the pool.
    case backUp(MachineReference, target: BackupName?, freezes: Bool, readsAll: Bool = false)
    /// Begins a job. Administrators check targets and save disks, and the master begins all that is due.
    case begin(BackupWork, target: BackupName)
    /// Deletes backups. `owners` may do that too: they are set only if all are manual backups of one machine.
    case forget([String], target: BackupName, owners: ObjectOwners?)
    /// The findings of a server.
    case report(TargetReport, target: BackupName)
    /// Gives up the lost and the damaged backups of a target, and begins a check.
    case acceptLoss(BackupName, readsAll: Bool)
    /// A server reports the writes of a turn that has ended, for the record that begins with this backup.
    case wrote(VolumeID, since: String, DiskTurn, WriteSpan)
}

/// The run of a plan to which a backup belongs.
package struct BackupRun: Hashable, Sendable {
    /// The slots from 1970 to the year 9999.
    package static let slots: ClosedRange<Int64> = 0...(1 << 32)

    package let plan: BackupName
    package var slot: Int64

    package init(plan: BackupName, slot: Int64) { (self.plan, self.slot) = (plan, slot) }
}

/// The work of a job on a target.
package enum BackupWork: Hashable, Sendable {
    /// `run` is nil for a manual backup. With `readsAll`, the backup trusts no record of changes, and tests that record.
    case backUp(VirtualMachineID, run: BackupRun?, freezes: Bool, readsAll: Bool = false)
    /// Saves a disk that no machine has.
    case saveDisk(VolumeID)
    /// Saves the description of the pool.
    case savePool(BackupRun)
    /// Reads the new data of the plans' newest backups from the target.
    case verify
    /// Deletes the backups that the plans do not keep.
    case expire
    case forget([String])
    /// Extends the object locks, reads a quarter of the data or all of it, and frees the space that no backup uses.
    case check(readsAll: Bool)

    /// Whether the job needs the target for itself.
    package var isExclusive: Bool {
        switch self {
        case .backUp, .saveDisk, .savePool, .verify: false
        case .expire, .forget, .check: true
        }
    }

    package var machine: VirtualMachineID? { if case .backUp(let id, _, _, _) = self { id } else { nil } }
    package var disk: VolumeID? { if case .saveDisk(let id) = self { id } else { nil } }

    package var run: BackupRun? {
        switch self {
        case .backUp(_, let run, _, _): run
        case .savePool(let run): run
        case .saveDisk, .verify, .expire, .forget, .check: nil
        }
    }
}

/// Work on a target that has not ended. It belongs to the task with the same number, and its server reports it like a storage job.
package struct BackupJob: Hashable, Sendable {
    /// The reason why the server must stop the present attempt.
    package enum Stop: String, Hashable, Sendable {
        case cancelled
        /// The machine has started, stopped or migrated, or its disks have changed. Another attempt follows.
        case outdated
    }

    package let id: TaskID
    package let target: BackupName
    package let work: BackupWork
    /// Nil while the job waits.
    package var server: ServerID?
    /// The session of the server. The attempt ends with it.
    package var session = SessionNumber.none
    package var attempt = 0
    /// The digest of the machine's placement and disks at the beginning of the attempt.
    package var basis: UInt64 = 0
    package var stop: Stop?
    /// Whether the attempt has announced a change of the target. Until then a check only reads, and has no lock.
    package var isWriting = false
    /// Nil while the server answers.
    package var silentSince: PoolTime?
    /// Whether other jobs ignore this backup, because its server was silent for too long.
    package var isAbandoned = false

    package init(id: TaskID, target: BackupName, work: BackupWork) {
        self.id = id
        self.target = target
        self.work = work
    }
}

/// The way in which a backup has found the changes of its disks.
package enum BackupReading: String, Hashable, Sendable, MessageArgument {
    /// It has read only the pieces that changed.
    case changes
    /// It has read all data, because it had no former snapshot to compare with.
    case noBase = "no-base"
    /// It has read all data, because the server can neither record the writes to a disk nor compare its snapshots.
    case unsupported
    /// It has read all data, because some writes of the guest are unknown, as after a power cut.
    case recordLost = "record-lost"
    /// It has read all data, because somebody may have written to a disk past the pool's record.
    case otherUse = "other-use"
    /// It has read all data, because the audit found a change that the storage had not shown. Earlier backups may lack that change.
    case trackingWrong = "tracking-wrong"
}

/// The facts that a server has learned in a job on a target.
package struct BackupFindings: Hashable, Sendable {
    /// The identifier of the new backup: 64 hexadecimal digits. Empty for other work.
    package var backup = ""
    package var read = Mebibytes.zero
    /// The data that the target did not have yet, before compression.
    package var added = Mebibytes.zero
    package var reading = BackupReading.changes
    package var isFrozen = false
    /// Whether the guest was asked to freeze its file systems, and has not.
    package var hasFailedFreeze = false
    /// Whether the server could not read the kernel or the ramdisk of the machine.
    package var lacksBootFiles = false
    /// After an audit has failed: the machine's backups since this time may lack a write, at each target.
    package var doubtedSince: PoolTime?
    /// The number of deleted backups.
    package var deleted = 0
    /// The days of the object lock that a check has found.
    package var lockDays = 0
    /// The parts of a disk that a restore could not read, in MiB.
    package var holes: [Range<Int>] = []
    /// The beginnings of the next records of the disks.
    package var origins: [WriteOrigin] = []

    package static let mostHoles = 32

    package init() {}

    /// Records the lost parts, which are in order. If there are too many, the nearest ones are joined.
    package init(holes parts: [Range<Int>]) {
        let gaps = zip(parts, parts.dropFirst()).map { $1.lowerBound - $0.upperBound }.sorted(by: >)
        let joined = gaps.dropFirst(Self.mostHoles - 1).first ?? 0
        for part in parts {
            if let last = holes.last, part.lowerBound - last.upperBound <= joined {
                holes[holes.count - 1] = last.lowerBound..<part.upperBound
            } else {
                holes.append(part)
            }
        }
    }

    /// The findings that the agents of data format 1 can read.
    package var inFormat1: BackupFindings {
        var findings: BackupFindings = self
        findings.hasFailedFreeze = false
        findings.lacksBootFiles = false
        findings.doubtedSince = nil
        return findings
    }

    package static func isIdentifier(_ text: String) -> Bool {
        text.utf8.count == 64 && text.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
    }
}

/// The backups of one machine, or of the pool's description, at one target.
package struct BackupResult: Hashable, Sendable {
    /// A planned backup that has not succeeded yet.
    package struct Due: Hashable, Sendable {
        package var run: BackupRun
        /// The jobs that have failed.
        package var failures = 0

        package init(run: BackupRun, failures: Int = 0) { (self.run, self.failures) = (run, failures) }
    }

    /// Nil for the description of the pool.
    package let machine: VirtualMachineID?
    package let target: BackupName
    /// The time of the last good backup. Without one, it is the time at which the first one was wanted.
    package var since: PoolTime
    /// The last good backup.
    package var good: BackupFindings?
    /// The cause of the failure of the last job. Empty after a good one.
    package var failure = Message.empty
    package var failedAt = PoolTime.zero
    /// An audit at another target has put the later backups in doubt. The next backup marks them at this target.
    package var doubtedSince: PoolTime?
    /// At most one for each plan.
    package var due: [Due] = []

    package init(machine: VirtualMachineID?, target: BackupName, since: PoolTime) {
        self.machine = machine
        self.target = target
        self.since = since
    }
}

/// The work of a server for a job on a target, with all that it needs from the pool's state.
package struct BackupOperation: Hashable, Sendable {
    /// A volume of the machine.
    package struct Disk: Hashable, Sendable {
        package let place: VolumePlace
        package let repository: RepositoryName

        package init(place: VolumePlace, repository: RepositoryName) { (self.place, self.repository) = (place, repository) }
    }

    package let work: BackupWork
    package private(set) var target: BackupTarget
    package let pool: PoolSummary
    package var job: TaskID?
    package var attempt = 0
    /// The machine of a backup, and the names of its owners.
    package var machine: VirtualMachine?
    package var ownerName: String?
    package var groupName: GroupName?
    package var volumes: [Disk] = []
    /// Whether `BackupLimits.manualBackups` applies.
    package var isLimited = false
    /// The retention of each plan that has this target.
    package var retention: [BackupName: BackupRetention] = [:]
    /// `BackupPlan.number` of each plan.
    package var planNumbers: [BackupName: LogIndex] = [:]

    package init(work: BackupWork, target: BackupTarget, pool: PoolSummary) {
        self.work = work
        self.target = target
        self.pool = pool
    }

    /// The operation with later findings about its target.
    package func with(_ newer: BackupTarget) -> BackupOperation {
        var operation: BackupOperation = self
        operation.target = newer
        return operation
    }
}
