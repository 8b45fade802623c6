/// The outcome of a committed command. It is the same on every server.
package enum CommandOutcome: Hashable, Sendable {
    case done(CommandResult)
    case refused(PoolRefusal)
}

/// The result of a command that succeeded.
package enum CommandResult: Hashable, Sendable {
    case none
    case server(ServerID)
    case machine(VirtualMachineID)
    /// The command started a task.
    case task(TaskID)
    case token(TokenID)
    case account(AccountID)
    case group(GroupID)
    case rule(RuleID)
}

/// The reason for a refusal: its type, and a message with the cause and the remedy.
package struct PoolRefusal: Hashable, Sendable {
    package let type: PoolRefusalType
    package let message: Message

    package init(_ type: PoolRefusalType, _ message: Message) {
        self.type = type
        self.message = message.bounded
    }
}

/// The kind of a refusal. The query port chooses its answer by the kind.
package enum PoolRefusalKind: Hashable, Sendable {
    case notFound
    case conflict
    case forbidden
    case invalid
    case tooMany
    /// The object has changed since the caller read it.
    case preconditionFailed
}

/// The stable words for refusals. New words may be added, but existing words never change.
package enum PoolRefusalType: String, Hashable, Sendable, CaseIterable {
    case poolExists = "pool-exists"
    case noPool = "no-pool"
    case notAllowed = "not-allowed"
    /// The command is allowed, but it chooses something that only an administrator may choose.
    case administratorNeeded = "administrator-needed"
    case staleSession = "stale-session"
    case alreadyAnswered = "already-answered"
    case idempotencyKeyReused = "idempotency-key-reused"
    case tooManyRequests = "too-many-requests"
    case serverNotFound = "server-not-found"
    case serverNameTaken = "server-name-taken"
    case serverInUse = "server-in-use"
    /// An evacuation, a return or a rolling reboot cannot begin now.
    case maintenanceRefused = "maintenance-refused"
    case serverStorageChanged = "server-storage-changed"
    case tooManyServers = "too-many-servers"
    case tokenNotFound = "token-not-found"
    case tokenExpired = "token-expired"
    case tokenUsed = "token-used"
    case tokenSecretWrong = "token-secret-wrong"
    case tooManyTokens = "too-many-tokens"
    case machineNotFound = "machine-not-found"
    case machineNameTaken = "machine-name-taken"
    case machineUUIDTaken = "machine-uuid-taken"
    case machineStateForbids = "machine-state-forbids"
    /// An operator has locked the machine.
    case machineLocked = "machine-locked"
    /// The request could harm a running machine, and is not forced.
    case forceNeeded = "force-needed"
    case tooManyMachines = "too-many-machines"
    case noServerFits = "no-server-fits"
    case staleObservation = "stale-observation"
    case tagNotFound = "tag-not-found"
    case tooManyTags = "too-many-tags"
    case ruleNotFound = "rule-not-found"
    case ruleNameTaken = "rule-name-taken"
    case ruleContradicts = "rule-contradicts"
    /// A virtual machine cannot be added to a rule, or removed from it, by its name.
    case ruleMembership = "rule-membership"
    case tooManyRules = "too-many-rules"
    case alertNotFound = "alert-not-found"
    case taskNotFound = "task-not-found"
    case taskNotCancellable = "task-not-cancellable"
    case accountNotFound = "account-not-found"
    case accountNameTaken = "account-name-taken"
    case accountExpired = "account-expired"
    /// An account already has this access token.
    case accountTokenTaken = "account-token-taken"
    case tooManyAccounts = "too-many-accounts"
    case lastAdministrator = "last-administrator"
    /// A backup, a backup target or a backup plan does not exist.
    case backupNotFound = "backup-not-found"
    /// The request does not fit the pool's backups, targets or plans.
    case backupConflict = "backup-conflict"
    /// A backup target does not answer, or refuses the pool.
    case backupTargetFailed = "backup-target-failed"
    case groupNotFound = "group-not-found"
    case groupNameTaken = "group-name-taken"
    /// The group still has virtual machines or members.
    case groupInUse = "group-in-use"
    case tooManyGroups = "too-many-groups"
    case repositoryNotFound = "repository-not-found"
    case repositoryNameTaken = "repository-name-taken"
    /// The repository still has volumes that are in use.
    case repositoryInUse = "repository-in-use"
    case tooManyRepositories = "too-many-repositories"
    case volumeNotFound = "volume-not-found"
    case volumeNameTaken = "volume-name-taken"
    /// A virtual machine, a template or a job has the volume.
    case volumeInUse = "volume-in-use"
    /// The volume is incomplete, or of the wrong kind.
    case volumeStateForbids = "volume-state-forbids"
    case tooManyVolumes = "too-many-volumes"
    /// The repository has too little free space.
    case storageFull = "storage-full"
    /// The network does not exist, or the machine's group may not use it.
    case networkNotFound = "network-not-found"
    /// The request does not fit the pool's networks or their addresses.
    case networkConflict = "network-conflict"
    /// The pool has no PCI or USB device of this name, or the machine's group may not use it.
    case deviceNotFound = "device-not-found"
    case deviceConflict = "device-conflict"
    case snapshotNotFound = "snapshot-not-found"
    case snapshotNameTaken = "snapshot-name-taken"
    case tooManySnapshots = "too-many-snapshots"
    case templateNotFound = "template-not-found"
    case templateNameTaken = "template-name-taken"
    case tooManyTemplates = "too-many-templates"
    /// The running machines of a group would exceed its quota.
    case quotaExceeded = "quota-exceeded"
    case invalidValue = "invalid-value"
    case formatNotRaised = "format-not-raised"
    case changedMeanwhile = "changed-meanwhile"
    case machineRunsUnmanaged = "machine-runs-unmanaged"
    case serverHardwareChanged = "server-hardware-changed"
    /// A server that still reports to the pool cannot be declared dead.
    case serverAlive = "server-alive"
    /// The server was declared dead in its present boot.
    case serverDeclaredDead = "server-declared-dead"
    /// A condition of high availability is not met.
    case protectionUnavailable = "protection-unavailable"

    /// The kind of the refusal, for the query port.
    package var kind: PoolRefusalKind {
        switch self {
        case .noPool, .serverNotFound, .tokenNotFound, .machineNotFound, .tagNotFound, .ruleNotFound, .taskNotFound, .accountNotFound,
            .groupNotFound, .repositoryNotFound, .volumeNotFound, .templateNotFound:
            .notFound
        case .notAllowed, .administratorNeeded, .tokenExpired, .tokenUsed, .tokenSecretWrong: .forbidden
        case .alertNotFound, .backupNotFound, .networkNotFound, .deviceNotFound: .notFound
        case .backupConflict, .backupTargetFailed, .networkConflict, .deviceConflict: .conflict
        case .maintenanceRefused: .conflict
        case .invalidValue: .invalid
        case .snapshotNotFound: .notFound
        case .snapshotNameTaken: .conflict
        case .tooManySnapshots: .tooMany
        case .changedMeanwhile: .preconditionFailed
        case .tooManyRequests, .tooManyServers, .tooManyTokens, .tooManyMachines, .tooManyTags, .tooManyRules, .tooManyAccounts,
            .tooManyGroups, .tooManyRepositories, .tooManyVolumes, .tooManyTemplates:
            .tooMany
        case .poolExists, .staleSession, .alreadyAnswered, .idempotencyKeyReused, .serverNameTaken, .serverInUse, .serverStorageChanged,
            .machineNameTaken, .machineUUIDTaken, .machineStateForbids, .machineLocked, .forceNeeded, .noServerFits, .staleObservation,
            .taskNotCancellable, .lastAdministrator, .accountNameTaken, .accountExpired, .accountTokenTaken, .groupNameTaken, .groupInUse,
            .quotaExceeded, .formatNotRaised, .ruleNameTaken, .ruleContradicts, .ruleMembership, .machineRunsUnmanaged,
            .serverHardwareChanged, .serverAlive, .serverDeclaredDead, .repositoryNameTaken, .repositoryInUse, .volumeNameTaken,
            .volumeInUse, .volumeStateForbids, .protectionUnavailable, .storageFull, .templateNameTaken:
            .conflict
        }
    }
}

/// Thrown inside Core to stop a command before it has changed anything.
package struct Refused: Error {
    package let refusal: PoolRefusal

    package init(_ type: PoolRefusalType, _ message: Message) { refusal = PoolRefusal(type, message) }
}
