/// One disk or file of a backup.
package struct BackupSource: Hashable, Sendable {
    package let target: BackupName
    /// The identifier of the backup: 64 hexadecimal digits.
    package let backup: String
    /// The name within the backup, such as `xvda`: 1 to 100 bytes.
    package let disk: String
    package let bytes: Int64
    /// Whether pieces that cannot be read become zeros.
    package var allowsHoles = false
    /// Whether the restore must prove that the target has all of it. The server's cache may not help then.
    package var isTest = false
    /// The free space without which the restore does not begin.
    package var space = Mebibytes.zero
    /// The `Volume.lineage` of the saved disk, if that disk itself comes back. Nil for a copy.
    package var lineage: UniqueIdentifier?

    package init(target: BackupName, backup: String, disk: String, bytes: Int64) {
        self.target = target
        self.backup = backup
        self.disk = disk
        self.bytes = bytes
    }

    /// The size, rounded up.
    package var size: Mebibytes { Mebibytes(Int(clamping: max(0, bytes) >> 20) + (max(0, bytes) % (1 << 20) > 0 ? 1 : 0)) }
}

/// The conditions under which a restored machine passes its test: `qemu-ga` answers, or the console shows the text.
package struct RestoreProbe: Hashable, Sendable {
    package static let textBytes = 1...256
    package static let seconds = 1...3_600

    package let consoleText: String
    /// The time for the guest, from its start.
    package let timeoutSeconds: Int

    package init(consoleText: String = "login:", timeoutSeconds: Int = 300) {
        self.consoleText = consoleText
        self.timeoutSeconds = timeoutSeconds
    }
}

/// The commands that bring back the content of backups. The server that has received the request has read the backup. It has also checked
/// that the requester may see it, because the state has no list of backups.
package enum RestoreCommand: Hashable, Sendable {
    /// Creates a machine or an account, and gives it its tags, its owner and its lock in the same entry. So an interrupted restore leaves
    /// no half of an object. Each part needs its usual permission.
    indirect case create(PoolCommand, then: [PoolCommand])
    /// Restores disks beside those of a machine that is off. The machine gets the new configuration when all of them are complete.
    /// The former disks then go to the bin, unless `keepsDisks` is set.
    case replace(MachineReference, ConfigurationChange, [VolumeDefinition], keepsDisks: Bool)
    /// Unlocks a machine, carries out the command, and locks the machine again in the same entry.
    indirect case despiteLock(MachineReference, PoolCommand)
    /// Restores one disk, and then attaches it.
    case attach(MachineReference, DeviceChange, VolumeDefinition)
    /// Creates a machine without a network from a backup of the named one, starts it, and deletes it after the verdict.
    case test(MachineReference, MachineDefinition, RestoreProbe)
    /// The verdict of the server that runs the machine of a test. `failure` is nil if the guest has passed.
    case reportTest(TaskID, server: ServerID, failure: Message?)
    /// Records that the test of a plan could not begin.
    case failTest(VirtualMachineID, cause: Message)

    /// The limit for the tags of one `create`.
    package static let mostTags = 128
}

/// A restore that has more to do after its disks are complete. It belongs to the task with the same number, as does its storage job.
package struct RestoreJob: Hashable, Sendable {
    /// The limit for the whole pool.
    package static let most = 256
    /// The tests that the plans run at once.
    package static let plannedTests = 2

    package enum Purpose: Hashable, Sendable {
        case replace(ConfigurationChange, keepsDisks: Bool)
        case attach(DeviceChange)
        /// `backup` is the identifier of the tested backup.
        case test(of: VirtualMachineID, backup: String, RestoreProbe)
    }

    package enum Step: Hashable, Sendable {
        /// The storage job makes the disks.
        case fetching
        /// Another task attaches the disk.
        case attaching(TaskID)
        /// The machine of a test runs, and its server watches it.
        case booting
        /// The job removes its machine and its disks. Then its task ends with this result.
        case cleaning(PoolTaskState, cause: Message)
    }

    package let id: TaskID
    /// The machine that gets the disks. A test has a machine of its own.
    package let machine: VirtualMachineID
    /// The later steps need the rights of this principal. It has no token, because a session may end before the disks are complete.
    package let requester: Principal
    package var volumes: [VolumeID]
    package let purpose: Purpose
    package var step: Step

    package init(
        id: TaskID, machine: VirtualMachineID, requester: Principal, volumes: [VolumeID], purpose: Purpose, step: Step = .fetching
    ) {
        self.id = id
        self.machine = machine
        self.requester = requester
        self.volumes = volumes
        self.purpose = purpose
        self.step = step
    }

    /// The machine whose backup is tested. Nil for other jobs.
    package var tested: VirtualMachineID? { if case .test(let original, _, _) = purpose { original } else { nil } }
}

/// The last restore test of a machine.
package struct RestoreTestResult: Hashable, Sendable {
    package let machine: VirtualMachineID
    /// Empty if the test could not begin.
    package let backup: String
    package let time: PoolTime
    /// Nil if the test has passed.
    package let failure: Message?

    package init(machine: VirtualMachineID, backup: String, time: PoolTime, failure: Message?) {
        self.machine = machine
        self.backup = backup
        self.time = time
        self.failure = failure
    }
}
