/// The table of all decisions that a data format has changed (hazard B20).
///
/// A log must replay as it was acknowledged, and the agents of two releases must agree during an upgrade. So the state machine keeps the
/// former decision until the pool has the format of the new one. Code asks `decides(by:)` with a name from here, and compares no format.
struct ChangedDecision: Sendable {
    /// A user may change a rule only if the changed rule is one that the user could create. Format 1 reviews the rule before the change.
    static let ruleIsReviewedAfterChange: ChangedDecision = ChangedDecision(format: 2)

    /// Only a manager lets a rule bind the machines of different groups. In format 1, a user's tag is enough for that.
    static let rulesHaveScopes: ChangedDecision = ChangedDecision(format: 2, repair: { RuleUpgrade.repair(&$0) })

    /// A machine that a user moves to another group must fit into the shares of that group.
    static let sharesFollowMachines: ChangedDecision = ChangedDecision(format: 2)

    /// The pool records who has set a rule, or a machine's lock, preferred servers and similar values. A user cannot undo a manager's.
    static let settingsHaveAuthors: ChangedDecision = ChangedDecision(format: 2)

    /// Servers apply the limits of running machines, and report those that are not in force. An agent of format 1 does neither.
    static let serversApplyLimits: ChangedDecision = ChangedDecision(format: 2)

    /// The task of a backup names the files in CD drives that the backup lacks. An agent of format 1 has no words for that message.
    static let backupNamesMedia: ChangedDecision = ChangedDecision(format: 2)

    /// A volume records whether it was adopted or restored, and which disk it continues.
    static let volumeKnowsItsPast: ChangedDecision = ChangedDecision(format: 2)

    /// The life of a snapshot counts from the pool's time. Format 1 takes the proposer's clock, also if that is behind.
    static let lifetimeCountsFromPoolTime: ChangedDecision = ChangedDecision(format: 2)

    /// The pool reads the new data of its plans' backups, and servers report doubts, failed freezes and missing boot files.
    static let backupsAreProved: ChangedDecision = ChangedDecision(format: 2)

    /// After a recovery, machines wait until a server has compared their descriptions with the pool.
    static let recoveryAwaitsDescriptions: ChangedDecision = ChangedDecision(format: 2)

    /// A disk in LVM keeps its exact length. An agent of format 1 would show whole extents, and would enlarge a disk without its length.
    static let lengthIsExactInLVM: ChangedDecision = ChangedDecision(format: 2)

    /// A machine with `--protect on` restarts unprotected if no server can protect it. Format 1 leaves it off.
    static let restartNeedsNoProtection: ChangedDecision = ChangedDecision(format: 2)

    /// An automatic start avoids a server that reports a fault of the machine's repositories.
    static let startAvoidsFaultyStorage: ChangedDecision = ChangedDecision(format: 2)

    /// Servers write marks into shared repositories, and the log records them.
    static let repositoriesHaveMarks: ChangedDecision = ChangedDecision(format: 2)

    /// All servers remove their devices of a disk on a SAN or in Ceph before it moves without a mirror.
    static let moveRemovesDevices: ChangedDecision = ChangedDecision(format: 2)

    /// The alert of a server tells what the pool will do with each machine. An agent of format 1 has no words for that message.
    static let alertTellsFateOfMachines: ChangedDecision = ChangedDecision(format: 2)

    /// A refused start names the obstacles of the servers in service first. Format 1 stores the first servers by name.
    static let refusalNamesObstaclesFirst: ChangedDecision = ChangedDecision(format: 2)

    /// The automatic slots leave storage that all servers have lost, and wait for a silent server only if it has something to fence.
    static let slotsLeaveLostStorage: ChangedDecision = ChangedDecision(format: 2)

    /// A machine that the pool has suspended for a snapshot runs again whatever fails. Format 1 can leave it off or suspended.
    static let snapshotKeepsGuestWanted: ChangedDecision = ChangedDecision(format: 2)

    /// A restart gives up each copy of the machine's disks. In format 1 it can wait for a whole copy, or for the server of that.
    static let restartEndsCopies: ChangedDecision = ChangedDecision(format: 2)

    /// A machine restarts without an ISO file that no server reaches. Format 1 leaves it off.
    static let restartEjectsLostMedium: ChangedDecision = ChangedDecision(format: 2)

    /// The machines of a server that has shut down are Unknown. Format 1 shows them as Running.
    static let shutdownEndsGuests: ChangedDecision = ChangedDecision(format: 2)

    /// A reboot takes a machine to its preferred servers, and events report what a change of these servers leads to.
    static let preferredServersAreFollowed: ChangedDecision = ChangedDecision(format: 2)

    /// Each change of the voters is an event.
    static let votesHaveEvents: ChangedDecision = ChangedDecision(format: 2)

    /// A rolling reboot that may shut machines down also ends guests that are paused or have crashed. In format 1 they block it.
    static let rebootEndsIdleGuests: ChangedDecision = ChangedDecision(format: 2)

    /// A storage job avoids and leaves a server on which its repositories hang, if another server reaches them.
    static let jobsAvoidSilentStorage: ChangedDecision = ChangedDecision(format: 2)

    /// The pool advises quotas. An agent of format 1 has no words for these messages.
    static let poolAdvisesQuotas: ChangedDecision = ChangedDecision(format: 2)

    /// A user disk path that overlaps a repository or a backup target opens nothing, and no new one is accepted.
    static let userPathsAvoidStorage: ChangedDecision = ChangedDecision(format: 2)

    /// A file that a manager uploads for a group, or gives to a group, is not approved for all accounts. Format 1 does not record who has
    /// approved a file, so there is no repair.
    static let fileOfGroupIsPrivate: ChangedDecision = ChangedDecision(format: 2)

    /// The facts of a server tell whether its traffic to SMB and Ceph is encrypted.
    static let connectionsReportEncryption: ChangedDecision = ChangedDecision(format: 2)

    /// In a network of several groups, only a manager lets a guest choose its address. Format 1 stores no author of an address, and a
    /// repair could cut off a guest that sets its own.
    static let managerGrantsAddresses: ChangedDecision = ChangedDecision(format: 2)

    /// An interface is cut off from a network that its machine loses. In format 1 it stays, and looks like one that a manager has added.
    static let lostNetworkCutsOff: ChangedDecision = ChangedDecision(format: 2)

    /// An administrator confirms that no browser has the authority without limits any more.
    static let browsersGetLimitedAuthority: ChangedDecision = ChangedDecision(format: 2) { CredentialTroubles.doubtBrowsers(&$0) }

    /// The tokens of an account with single sign-on pause some time after its last login. In format 1 they outlive the person's removal.
    static let singleSignOnLimitsTokens: ChangedDecision = ChangedDecision(format: 2) { LoginDeadlines.begin(&$0) }

    /// The requirement of a second factor ends the tokens that a password alone has made. Format 1 ends only sessions.
    static let secondFactorEndsTokens: ChangedDecision = ChangedDecision(format: 2) { PasswordTokens.markFormer(&$0) }

    /// Only an administrator mutes an alert that only an administrator can resolve. In format 1 a manager mutes each alert.
    static let alertNeedsRoleOfRemedy: ChangedDecision = ChangedDecision(format: 2) { AlertRights.endForeignMutes(&$0) }

    /// A witness has no key and holds no address, and a removal lists the secrets of machines too. An existing witness had the authority.
    static let secretsAreSealed: ChangedDecision = ChangedDecision(format: 2, repair: { SecretCommands.exposeAuthority(&$0) })

    /// Private networks run inside WireGuard, and the MTU of a new one leaves room for that. An agent of format 1 sends plain VXLAN.
    static let tunnelsAreEncrypted: ChangedDecision = ChangedDecision(format: 2)

    /// Each machine takes Xen's own memory for it from its server. Format 1 sees that memory only after the guest has started.
    static let placementCountsOverhead: ChangedDecision = ChangedDecision(format: 2)

    /// An HVM or PVH machine gets no more virtual CPUs than Xen can give it. Format 1 accepts a machine that never starts.
    static let typeLimitsProcessors: ChangedDecision = ChangedDecision(format: 2)

    /// A rolling reboot takes no server whose mirror lacks a disk. An agent of format 1 does not know that check.
    static let rebootNeedsWholeMirrors: ChangedDecision = ChangedDecision(format: 2)

    /// A migration reports its guest's pause, and one of the balance gives up before a long one.
    static let migrationsWatchPause: ChangedDecision = ChangedDecision(format: 2)

    /// The master opens alerts about load and growth. A master of format 1 would end them, because it measures nothing.
    static let poolWatchesLoad: ChangedDecision = ChangedDecision(format: 2)

    /// An export as qcow2 reads disks that rest, if their storage cannot clone. An agent of format 1 would let their machine start.
    static let exportReadsRestingDisks: ChangedDecision = ChangedDecision(format: 2)

    /// In the order of their repairs.
    static let all: [ChangedDecision] = [
        .ruleIsReviewedAfterChange, .volumeKnowsItsPast, .lifetimeCountsFromPoolTime, .backupsAreProved, .recoveryAwaitsDescriptions,
        .lengthIsExactInLVM, .restartNeedsNoProtection, .startAvoidsFaultyStorage, .repositoriesHaveMarks, .moveRemovesDevices,
        .alertTellsFateOfMachines, .refusalNamesObstaclesFirst, .slotsLeaveLostStorage, .snapshotKeepsGuestWanted, .restartEndsCopies,
        .placementCountsOverhead, .typeLimitsProcessors, .rebootNeedsWholeMirrors, .migrationsWatchPause,
        .rulesHaveScopes, .sharesFollowMachines, .settingsHaveAuthors, .serversApplyLimits, .backupNamesMedia,
        .restartEjectsLostMedium, .shutdownEndsGuests, .preferredServersAreFollowed, .votesHaveEvents, .rebootEndsIdleGuests,
        .jobsAvoidSilentStorage, .managerGrantsAddresses, .lostNetworkCutsOff, .poolAdvisesQuotas,
        .userPathsAvoidStorage, .fileOfGroupIsPrivate, .connectionsReportEncryption, .poolWatchesLoad,
        .browsersGetLimitedAuthority, .singleSignOnLimitsTokens, .secondFactorEndsTokens, .alertNeedsRoleOfRemedy,
        .secretsAreSealed, .tunnelsAreEncrypted, .exportReadsRestingDisks,
    ]

    /// The first format with the new decision.
    let format: Int
    /// Removes the harm that the former decision may have left. It runs once, in the entry that raises the pool to `format`.
    var repair: (@Sendable (inout PoolState) -> Void)?
}

extension ApplyContext {
    /// Whether the present entry gets the new decision.
    func decides(by decision: ChangedDecision) -> Bool { formatVersion >= decision.format }
}

extension PoolState {
    /// Begins to use a newer format, and repairs the state for each decision that changes with that.
    mutating func enter(format: Int, with decisions: [ChangedDecision]) {
        let pending: [ChangedDecision] = decisions.filter { !context.decides(by: $0) }
        context.formatVersion = format
        for decision in pending where context.decides(by: decision) {
            decision.repair?(&self)
        }
    }
}
