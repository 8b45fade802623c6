/// The longest pause of a guest at the end of a live migration.
///
/// Xen copies the memory five times while the guest runs. It then pauses the guest for all that has changed since, however much that is
/// (`simple_precopy_policy` in Xen's xg_sr_save.c). Slowing the guest down usually shortens the pause, but that is not certain.
package struct MigrationPause: Hashable, Sendable {
    /// A guest above this size is moved only on request. On a network of 10 Gb/s, it can pause for more than half a minute.
    private static let largeGuest: Mebibytes = Mebibytes(32 * 1_024)
    /// About that of such a network, in MiB per second.
    private static let usualRate: Int = 1_024

    /// The assumed transfer in one second.
    package let rate: Mebibytes
    package let seconds: Int

    /// Nil for a guest that is not large.
    ///
    /// - Parameter bandwidth: the limit of the migration, in MiB per second.
    package init?(ofLarge machine: VirtualMachine, bandwidth: Int? = nil) {
        let memory: Mebibytes = machine.reserved.memory
        guard memory > Self.largeGuest else { return nil }
        rate = Mebibytes(max(1, min(bandwidth ?? Self.usualRate, Self.usualRate)))
        seconds = memory.count / rate.count
    }
}
