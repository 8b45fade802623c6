/// One thing that happened in the pool.
package struct PoolEvent: Hashable, Sendable {
    package let index: LogIndex
    /// Counts the events of one log entry, from 0.
    package let ordinal: Int
    package let time: PoolTime
    package let principal: Principal
    /// The reason that the caller gave. Empty if there is none.
    package let reason: String
    /// A `PoolObjectKind`. It is a text, because the log may be older or newer than this program.
    package let objectKind: String
    package let object: String
    /// A `PoolEventKind`, as text for the same reason.
    package let kind: String
    package let message: Message
    /// The virtual machine, volume or template that the event is about. Nil if it is about something else.
    package let subject: EventSubject?

    package init(
        index: LogIndex, ordinal: Int, time: PoolTime, principal: Principal, reason: String, objectKind: String, object: String,
        kind: String, message: Message, subject: EventSubject? = nil
    ) {
        self.index = index
        self.ordinal = ordinal
        self.time = time
        self.principal = principal
        self.reason = reason
        self.objectKind = objectKind
        self.object = object
        self.kind = kind
        self.message = message
        self.subject = subject
    }

    /// The approximate size in bytes.
    package var size: Int {
        128 + reason.utf8.count + objectKind.utf8.count + object.utf8.count + kind.utf8.count + message.size
    }
}

/// The owner and the group of an event's object at that time. They decide who sees the event after the object was deleted.
package struct EventSubject: Hashable, Sendable {
    /// Nil if the event is about a volume or a template.
    package let machine: VirtualMachineID?
    package let owner: AccountID?
    package let group: GroupID?

    package init(machine: VirtualMachineID?, owner: AccountID?, group: GroupID?) {
        self.machine = machine
        self.owner = owner
        self.group = group
    }

    package init(_ machine: VirtualMachine) { self.init(machine: machine.id, owner: machine.owner, group: machine.group) }
}

/// The kinds of objects that events are about. The words are stable. They are the first half of an event's target.
package enum PoolObjectKind: String, Hashable, Sendable, CaseIterable {
    case pool
    case server
    /// A virtual machine.
    case machine = "vm"
    case rule
    /// A join token.
    case token
    case task
    case account
    case group
    case backupTarget = "backup-target"
    case backupPlan = "backup-plan"
    case repository
    case volume
    case template
    case network
    case device
}

/// The kinds of events. The words are stable, and events can be filtered by them. The manual shows the comment of each case.
package enum PoolEventKind: String, Hashable, Sendable, CaseIterable {
    /// The first server has founded the pool.
    case poolCreated = "pool-created"
    /// An operator started the pool again on one server.
    case poolRecovered = "pool-recovered"
    /// The pool uses a newer data format. No server can go back to a program that lacks it.
    case formatRaised = "format-raised"
    /// A setting of the pool has changed.
    case settingChanged = "setting-changed"
    /// The pool's time was ahead and is right again.
    case timeCorrected = "time-corrected"
    /// The pool must replace its certificate authority.
    case authorityWanted = "authority-wanted"
    /// The pool has a new certificate authority.
    case authorityReplaced = "authority-replaced"
    /// An alert has opened. Advice has no events.
    case alertOpened = "alert-opened"
    /// An open alert has another kind, or affects more objects.
    case alertChanged = "alert-changed"
    /// An operator has acknowledged or muted an alert, or that has ended.
    case alertHandled = "alert-handled"
    /// An alert is resolved.
    case alertEnded = "alert-ended"
    /// A backup target was added, changed or removed.
    case backupTargetChanged = "backup-target-changed"
    /// A backup plan was added, changed or removed.
    case backupPlanChanged = "backup-plan-changed"
    /// A run of a backup plan has begun or ended.
    case backupPlanRan = "backup-plan-ran"
    /// A backup has failed, or another task on a backup target.
    case backupFailed = "backup-failed"
    /// Somebody has deleted backups, or the retention has.
    case backupDeleted = "backup-deleted"
    /// A restore has read all that is left of a disk. The event lists the holes.
    case backupSalvaged = "backup-salvaged"
    /// An account was created.
    case accountCreated = "account-created"
    /// An account was deleted.
    case accountRevoked = "account-revoked"
    /// An account has a new token, and its other tokens have ended.
    case accountTokenReplaced = "account-token-replaced"
    /// An account has a further token.
    case accountTokenAdded = "account-token-added"
    /// A token or a session of an account was ended.
    case accountTokenRemoved = "account-token-removed"
    /// Somebody has logged in.
    case accountLoggedIn = "account-logged-in"
    /// Somebody has logged out.
    case accountLoggedOut = "account-logged-out"
    /// The password of an account was set or removed.
    case accountPasswordChanged = "account-password-changed"
    /// An account was locked.
    case accountLocked = "account-locked"
    /// An account was unlocked.
    case accountUnlocked = "account-unlocked"
    /// The role, groups, end, keys, second factor or external identity of an account has changed, or a recovery code was used.
    case accountChanged = "account-changed"
    /// A group was created.
    case groupCreated = "group-created"
    /// The name or the quota of a group has changed.
    case groupChanged = "group-changed"
    /// A group was deleted.
    case groupDeleted = "group-deleted"
    /// A join token was created.
    case tokenCreated = "token-created"
    /// A join token was revoked.
    case tokenRevoked = "token-revoked"
    /// A server has joined the pool.
    case serverJoined = "server-joined"
    /// A server has another name.
    case serverRenamed = "server-renamed"
    /// A server was removed from the pool.
    case serverRemoved = "server-removed"
    /// A server has got a vote, or has lost it.
    case serverVote = "server-vote"
    /// The reported facts of a server have changed, or updates were installed on it.
    case serverFacts = "server-facts"
    /// The master no longer reaches a server.
    case serverLost = "server-lost"
    /// The master reaches a server again.
    case serverReachable = "server-reachable"
    /// An operator declared the server dead.
    case serverDeclaredDead = "server-declared-dead"
    /// The server must give up its protected machines.
    case serverFenceOrdered = "server-fence-ordered"
    /// The protected machines of the server may start elsewhere.
    case serverFenced = "server-fenced"
    /// A server has frozen its protected machines, because its lease ended.
    case serverFrozen = "server-frozen"
    /// The server's lease holder has changed, or the ways in which it renews its lease.
    case serverLease = "server-lease"
    /// The server has reported the mainboard to which it is bound from now on.
    case serverHardwareBound = "server-hardware-bound"
    /// The agent of a server has started, or has connected again.
    case sessionOpened = "session-opened"
    /// The agent of a server has stopped in order.
    case sessionReleased = "session-released"
    /// The server's agent cannot open a session until an operator removes an obstacle.
    case sessionBlocked = "session-blocked"
    /// The maintenance of a server has begun.
    case maintenanceOn = "maintenance-on"
    /// The maintenance of a server has ended.
    case maintenanceOff = "maintenance-off"
    /// An evacuation, a return, a search for updates or a list of migrations has begun.
    case maintenanceTaskBegan = "maintenance-task-began"
    /// An evacuation, a return, a rolling reboot or a list of migrations has ended.
    case maintenanceTaskEnded = "maintenance-task-ended"
    /// The server is shutting down, or was ordered to reboot.
    case serverGoingDown = "server-going-down"
    /// A rolling reboot has begun, or it goes on although some machines could not return to a server.
    case poolRebooting = "pool-rebooting"
    /// A machine was created.
    case machineCreated = "vm-created"
    /// The settings of a machine have changed.
    case machineChanged = "vm-changed"
    /// A machine was deleted.
    case machineDeleted = "vm-deleted"
    /// A running machine has lost its protection.
    case machineUnprotected = "vm-unprotected"
    /// A machine was locked against stops, changes and its deletion.
    case machineLocked = "vm-locked"
    /// A machine was unlocked.
    case machineUnlocked = "vm-unlocked"
    /// The machine has the disks and the configuration of a backup again.
    case machineRestored = "vm-restored"
    /// A restore test of the machine has ended.
    case machineRestoreTested = "vm-restore-tested"
    /// The machine has another owner or another group.
    case machineAssigned = "vm-assigned"
    /// A disk or an interface was attached or detached, or a drive got another medium.
    case machineDeviceChanged = "vm-device-changed"
    /// The pool has chosen the server on which the machine starts or resumes.
    case machinePlaced = "vm-placed"
    /// The machine was ordered to stop.
    case machineStopping = "vm-stopping"
    /// The machine was ordered to reboot.
    case machineRebooting = "vm-rebooting"
    /// The machine was ordered to suspend.
    case machineSuspending = "vm-suspending"
    /// A migration to another server has started.
    case machineMigrating = "vm-migrating"
    /// The machine was handed over to another server.
    case machineMigrated = "vm-migrated"
    /// The migration failed, and the machine stays on its server.
    case machineMigrationFailed = "vm-migration-failed"
    /// The saved state of the machine's memory was discarded.
    case machineSavedStateDiscarded = "vm-image-discarded"
    /// Somebody opened the text console, the display or the log of the text console.
    case machineConsoleOpened = "vm-console-opened"
    /// An export of the machine has begun.
    case machineExporting = "vm-exporting"
    /// The status of the machine has changed.
    case machineStatus = "vm-status"
    /// The memory of the ended guest was written to a file on its server.
    case machineCoreDumped = "vm-core-dumped"
    /// The memory of the ended guest could not be written to a file.
    case machineCoreDumpFailed = "vm-core-dump-failed"
    /// An unmanaged domain of the machine has appeared.
    case unmanagedFound = "vm-unmanaged-found"
    /// Domains of the machine exist on two or more servers.
    case duplicateFound = "vm-duplicate-found"
    /// An unmanaged domain of the machine has disappeared.
    case unmanagedGone = "vm-unmanaged-gone"
    /// A snapshot or a rollback has started.
    case snapshotBegan = "snapshot-began"
    /// A snapshot is complete.
    case snapshotCreated = "snapshot-created"
    /// A snapshot or a rollback has failed, or was cancelled.
    case snapshotFailed = "snapshot-failed"
    /// The settings of a snapshot have changed.
    case snapshotChanged = "snapshot-changed"
    /// A snapshot was deleted.
    case snapshotDeleted = "snapshot-deleted"
    /// The machine has the disks and the configuration of a snapshot again.
    case machineRolledBack = "vm-rolled-back"
    /// A tag of a machine was set.
    case tagSet = "tag-set"
    /// A tag of a machine was deleted.
    case tagDeleted = "tag-deleted"
    /// A placement rule was created.
    case ruleCreated = "rule-created"
    /// The strength or the members of a placement rule have changed.
    case ruleChanged = "rule-changed"
    /// A placement rule was deleted.
    case ruleDeleted = "rule-deleted"
    /// A task was cancelled.
    case taskCancelled = "task-cancelled"
    /// A repository is being added to the pool.
    case repositoryAdded = "repository-added"
    /// The repository is marked with its identity, and volumes can be made.
    case repositoryReady = "repository-ready"
    /// The settings of a repository have changed.
    case repositoryChanged = "repository-changed"
    /// A repository was removed from the pool, or could not be added.
    case repositoryRemoved = "repository-removed"
    /// 80 % or 90 % of the repository's space are used, or no longer so much.
    case repositoryFilling = "repository-filling"
    /// A disk, an ISO file or another volume is being made.
    case volumeCreated = "volume-created"
    /// The content of the volume is complete.
    case volumeReady = "volume-ready"
    /// The content of the volume could not be made.
    case volumeFailed = "volume-failed"
    /// The name, size, approval, owner or repository of a volume changes, or its deletion has begun. Also a failed move or deletion.
    case volumeChanged = "volume-changed"
    /// A volume was deleted, or could not be created.
    case volumeDeleted = "volume-deleted"
    /// A template was created.
    case templateCreated = "template-created"
    /// The settings of a template have changed.
    case templateChanged = "template-changed"
    /// A template was deleted.
    case templateDeleted = "template-deleted"

    /// A network was created.
    case networkCreated = "network-created"
    /// The settings of a network have changed.
    case networkChanged = "network-changed"
    /// A network was deleted.
    case networkDeleted = "network-deleted"
    /// Somebody has removed the filters of guests on a server, and its agent has restored them.
    case filtersRestored = "filters-restored"

    /// A PCI or USB device has got a name in the pool.
    case deviceCreated = "device-created"
    /// The settings of a named PCI or USB device have changed.
    case deviceChanged = "device-changed"
    /// The name of a PCI or USB device was deleted.
    case deviceDeleted = "device-deleted"
}
