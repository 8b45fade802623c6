/// An operator's choice whether the pool starts a virtual machine on another server when its server fails.
package enum ProtectionWish: String, Hashable, Sendable, CaseIterable {
    /// Protected if all its disks are shared, and the pool and its server meet the conditions.
    case auto
    /// Like `auto`, but the pool refuses changes and servers that would leave the machine unprotected.
    case on
    case off
}

/// The protection of one placement. Off counts when it is committed. On counts when the server has confirmed it.
package enum PlacementProtection: Hashable, Sendable {
    /// The domain runs without a lease. FENCED leaves the placement where it is.
    case off
    /// The server must put the domain under its lease, and confirm that. Until then FENCED leaves the placement where it is.
    case wanted(since: LogIndex)
    /// The domain runs only under its server's lease. FENCED ends the placement.
    case on
}

/// The pool's settings for high availability.
package struct AvailabilitySettings: Hashable, Sendable {
    package var isOn = true
    /// The length of a lease (D), within `LeaseProfile.range`.
    package var leaseMilliseconds = LeaseProfile.normal.milliseconds
    package var slotChoice = SlotChoice.automatic
    /// The place of the slots. Nil while the pool has found none, and with `SlotChoice.none`.
    package var slots: SlotPlace?
    /// The index of the last change of the lease's length or of the slots' place.
    package var termsChangedAt = LogIndex.zero

    package init() {}
}

/// The usual lengths of a lease.
package enum LeaseProfile: String, Hashable, Sendable, CaseIterable {
    case fast
    case normal
    case patient

    /// The allowed lengths of a lease, in milliseconds.
    package static let range = 3_000...60_000

    package var milliseconds: Int {
        switch self {
        case .fast: 3_000
        case .normal: 10_000
        case .patient: 45_000
        }
    }

    package init?(milliseconds: Int) {
        guard let profile = Self.allCases.first(where: { $0.milliseconds == milliseconds }) else { return nil }
        self = profile
    }
}

/// The way in which the place of the slots is chosen.
package enum SlotChoice: String, Hashable, Sendable, CaseIterable {
    /// The pool chooses a shared folder repository, and follows the disks of the protected machines.
    case automatic
    /// An administrator has named the place.
    case named
    /// An administrator wants protection without slots. Only the master renews leases then.
    case none
}

/// The shared storage on which servers renew their leases. A server may use it only while it sees this identity there.
package enum SlotPlace: Hashable, Sendable {
    /// A file in a folder, or the `SlotVolume` of block storage.
    case repository(RepositoryPlace)
    /// A block device for the slots alone. `identity` is that of its `StorageRoot`.
    case device(path: String, identity: String)

    /// The file or the device. The path is the same on all servers.
    package var path: String {
        switch self {
        case .repository(let place): place.path(of: SlotVolume.name)
        case .device(let path, _): path
        }
    }

    /// Whether a server with these facts has the right storage at the path.
    package func isSeen(in facts: ServerFacts?) -> Bool {
        switch self {
        case .repository(let place): facts?.repositories.contains { $0.identity == place.identity } ?? false
        case .device(let path, let identity): facts?.storageRoots.contains { $0.path == path && $0.identity == identity } ?? false
        }
    }
}

/// The values on which the master and a server must agree, for a lease to mean anything.
package struct LeaseTerms: Hashable, Sendable {
    /// The index at which these terms began. Other terms have another index.
    package let since: LogIndex
    package let leaseMilliseconds: Int
    /// Nil in a pool that protects without slots.
    package let slots: SlotPlace?

    package init(since: LogIndex, leaseMilliseconds: Int, slots: SlotPlace?) {
        self.since = since
        self.leaseMilliseconds = leaseMilliseconds
        self.slots = slots
    }
}

/// A change of the settings for high availability. Nil keeps the current value.
package struct AvailabilityChange: Hashable, Sendable {
    package enum Slots: Hashable, Sendable {
        case automatic
        case repository(RepositoryReference)
        /// The absolute path of a block device.
        case device(String)
        case withoutSlots
    }

    package let isOn: Bool?
    package let leaseMilliseconds: Int?
    package let slots: Slots?

    package init(isOn: Bool? = nil, leaseMilliseconds: Int? = nil, slots: Slots? = nil) {
        self.isOn = isOn
        self.leaseMilliseconds = leaseMilliseconds
        self.slots = slots
    }
}
