/// The identity of the pool.
package struct PoolSummary: Hashable, Sendable {
    package let pool: PoolID
    package let name: String
    /// SHA-256 of the pool authority's public key.
    package let authority: SHA256Digest

    package init(pool: PoolID, name: String, authority: SHA256Digest) {
        self.pool = pool
        self.name = name
        self.authority = authority
    }
}

/// Pool-wide settings. The initial values are those of a new pool.
package struct PoolSettings: Hashable, Sendable {
    /// Virtual CPUs per physical CPU.
    package var overcommitRatio = 4
    package var capacity = CapacitySettings()
    /// The maximum number of servers that vote.
    package var voterLimit = 5
    /// The voters that an administrator has chosen, sorted. Empty if the pool chooses them, within `voterLimit`.
    package var voters: [ServerID] = []
    /// The time after which a caught-up server replaces a silent voter.
    package var voterReplacement: Duration = .seconds(600)
    /// Devices and folders whose files accounts without the role administrator may use as disks. Absolute paths in their shortest spelling,
    /// sorted.
    package var allowedDiskPaths: [String] = []
    package var availability = AvailabilitySettings()
    /// Whether each login with a password needs a second factor.
    package var requiresSecondFactor = false
    package var address: PoolAddress?
    /// A DNS name of `address`, in lower case.
    package var addressName: String?
    /// Migrations use the addresses that the servers have in this subnet.
    package var migrationNetwork: Subnet?
    /// The index of the last change. Zero before the first change.
    package var changedAt = LogIndex.zero

    package init() {}
}
