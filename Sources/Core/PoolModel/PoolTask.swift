/// The kinds of tasks.
package enum PoolTaskKind: String, Hashable, Sendable, CaseIterable {
    case start
    case stop
    case reboot
    case pause
    case unpause
    case suspend
    case resume
    /// Changes memory or virtual CPUs of a running machine.
    case resize
    case migrate
    /// Attaches or detaches a disk or an interface of a running machine, or changes the medium of a drive.
    case changeDevice = "change-device"
    case prepareRepository = "prepare-repository"
    case emptyBin = "empty-bin"
    case createVolume = "create-volume"
    case resizeVolume = "resize-volume"
    case moveVolume = "move-volume"
    case deleteVolume = "delete-volume"
    /// Makes the new disks of a virtual machine.
    case createDisks = "create-disks"
    /// Deletes the disks of a deleted virtual machine.
    case deleteDisks = "delete-disks"
    /// Restores a virtual machine from a backup, as a new one or in place.
    case restoreBackup = "restore-backup"
    case attachBackup = "attach-backup"
    case testBackup = "test-backup"
    case createSnapshot = "create-snapshot"
    case rollBack = "rollback"
    case deleteSnapshot = "delete-snapshot"
    /// Makes files of a virtual machine that clients can download.
    case export
    case createTemplate = "create-template"
    case deleteTemplate = "delete-template"
    /// Stores a backup of a virtual machine, or of the pool's description.
    case backUp = "back-up"
    case deleteBackups = "delete-backups"
    /// Checks a backup target, and frees its unused space.
    case checkBackups = "check-backups"
    /// Migrates all virtual machines away from a server.
    case evacuate
    /// Migrates the evacuated machines back to their server.
    case bringBack = "return"
    /// Empties a server that is shutting down.
    case shutDownServer = "shut-down-server"
    case rebootPool = "reboot-pool"
    case checkUpdates = "check-updates"
    case updatePool = "update-pool"
    case balance
}

/// The object that a task is about. It may have been deleted since.
package enum TaskSubject: Hashable, Sendable {
    case machine(VirtualMachineID)
    case repository(RepositoryID)
    case volume(VolumeID)
    case template(TemplateID)
    case server(ServerID)
    case pool
}

/// The account and the group to which an object belongs, or belonged when it was deleted.
package struct ObjectOwners: Hashable, Sendable {
    package let owner: AccountID?
    package let group: GroupID?

    package init(owner: AccountID?, group: GroupID?) {
        self.owner = owner
        self.group = group
    }
}

/// The state of a task.
package enum PoolTaskState: String, Hashable, Sendable, CaseIterable {
    case waiting
    case running
    case done
    case failed
    case cancelled

    package var hasEnded: Bool { self == .done || self == .failed || self == .cancelled }
}

/// An operation that takes longer than its request.
package struct PoolTask: Hashable, Sendable {
    package let id: TaskID
    package let kind: PoolTaskKind
    package let subject: TaskSubject
    /// The name of the object when the task began.
    package let subjectName: String
    /// The owners of the object, who see the task after the object was deleted. Nil if nobody needs that.
    package let owners: ObjectOwners?
    package let principal: Principal
    package let startedAt: PoolTime
    package var endedAt: PoolTime?
    package var state: PoolTaskState
    /// The reason for the state.
    package var cause: Message
    /// The index of the last change.
    package var changedAt: LogIndex

    package init(
        id: TaskID, kind: PoolTaskKind, subject: TaskSubject, subjectName: String, owners: ObjectOwners? = nil, principal: Principal,
        startedAt: PoolTime, endedAt: PoolTime? = nil, state: PoolTaskState, cause: Message, changedAt: LogIndex
    ) {
        self.id = id
        self.kind = kind
        self.subject = subject
        self.subjectName = subjectName
        self.owners = owners
        self.principal = principal
        self.startedAt = startedAt
        self.endedAt = endedAt
        self.state = state
        self.cause = cause
        self.changedAt = changedAt
    }

    /// The virtual machine that the task is about. Nil if the task is about something else.
    package var machine: VirtualMachineID? { if case .machine(let id) = subject { id } else { nil } }
}
