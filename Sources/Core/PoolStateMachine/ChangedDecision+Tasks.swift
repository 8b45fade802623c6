extension ChangedDecision {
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
}
