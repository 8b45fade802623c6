package import PoolModel

/// Applies the limits of CPUs and disks to running domains. Each call can be repeated, and ends within a timeout.
package protocol LimitPort: Sendable {
    /// Sets the cap and the weight, and removes those that `limits` lacks.
    ///
    /// - Returns: the reason why they are not in force, or nil.
    func limitProcessors(of domain: UInt32, to limits: MachineLimits) async -> Message?

    /// Limits the disks of these domains, and frees those of all others. A guest can reconnect a disk at any time, so the caller repeats
    /// the call while a domain has a limit.
    ///
    /// - Returns: the reasons why a limit is not in force, by domain.
    func limitDisks(_ wanted: [DiskLimit]) async -> [UInt32: [Message]]
}

/// Frees the disks of a guest from their limit, while the agent waits for the requests that the guest has begun.
///
/// The calls block only for some writes to sysfs. Holds can overlap.
package protocol DiskHoldPort: Sendable {
    func beginHold(of domain: UInt32)

    /// After the last hold, the next call of `LimitPort.limitDisks` limits the domain again.
    func endHold(of domain: UInt32)
}

/// The limit of each disk of one domain. Reads and writes count separately.
package struct DiskLimit: Hashable, Sendable {
    package let domain: UInt32
    package let operationsPerSecond: Int?
    package let bytesPerSecond: Int?
    /// The devices that must have the limit, such as `xvda`.
    package let disks: [String]
    /// Whether the guest can also reach its disks through an emulated controller.
    package let isEmulated: Bool

    /// Nil if the machine has no limit of its disks.
    package init?(domain: UInt32, _ limits: MachineLimits, disks: [String], isEmulated: Bool) {
        guard limits[.diskOperations] != nil || limits[.diskRate] != nil else { return nil }
        self.domain = domain
        operationsPerSecond = limits[.diskOperations]
        bytesPerSecond = limits[.diskRate].map { $0 << 20 }
        self.disks = disks
        self.isEmulated = isEmulated
    }
}
