import AgentCore
import PoolModel

/// Data about this server that Xen and xenstore do not hold.
struct HostMemory {
    /// The last known data of a domain that belongs to the pool.
    struct KnownDomain {
        let uuid: UniqueIdentifier
        let name: String
        let ownership: DomainOwnership
    }

    /// The last known domains. libxl removes a domain from xenstore before the domain itself has gone. Until then, this is the only record.
    var domains: [UInt32: KnownDomain] = [:]
    /// Whether this run has closed the disks that a killed agent has left open.
    var hasReleasedDisks: Bool = false
    /// The domains whose memory libxl sends now.
    var sending: Set<UInt32> = []
    /// The domains whose disks have no limit, because their guests must suspend themselves.
    var suspending: Set<UInt32> = []
    /// Whether a migration that has ended may have left its guest slowed down.
    var mayHaveSlowedGuests: Bool = true
    /// The memory of Xen, Domain-0 and unmanaged domains at the last reliable count.
    var reserved: Mebibytes?
    /// The storage roots at the last answer of their file systems.
    var storageRoots: [StorageRoot] = []
    /// The PCI and USB devices at the last reading.
    var devices: [HostDevice] = []
    var devicesReadAt: ContinuousClock.Instant?
    /// Whether the missing answer of the storage has been logged.
    var isStorageSilent = false
    /// The domains that have gone but whose disks are still being synced, with the time of the last log line about each.
    var settling: [UInt32: ContinuousClock.Instant] = [:]

    /// Returns the last known owner of a domain.
    func ownership(of domain: UInt32, uuid: UniqueIdentifier) -> DomainOwnership? {
        domains[domain].flatMap { $0.uuid == uuid ? $0.ownership : nil }
    }
}
