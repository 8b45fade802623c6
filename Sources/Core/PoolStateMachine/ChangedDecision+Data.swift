extension ChangedDecision {
    /// All servers remove their devices of a disk on a SAN or in Ceph before it moves without a mirror.
    static let moveRemovesDevices: ChangedDecision = ChangedDecision(format: 2)
}
