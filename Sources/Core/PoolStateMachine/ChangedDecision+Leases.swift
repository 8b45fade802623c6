extension ChangedDecision {
    /// The automatic slots leave storage that all servers have lost, and wait for a silent server only if it has something to fence.
    static let slotsLeaveLostStorage: ChangedDecision = ChangedDecision(format: 2)
}
