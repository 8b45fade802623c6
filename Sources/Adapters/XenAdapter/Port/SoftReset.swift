package import PoolModel

/// Tells why a guest has asked for a soft reset. Linux does that before a kexec, and after a panic if kdump is set up.
///
/// Only an orderly kexec closes the guest's devices first (`xenbus_frontend_dev_shutdown`). A guest can write these states itself, but it
/// could also choose between a reboot and a crash.
package enum SoftReset {
    /// `SHUTDOWN_soft_reset` in Xen's sched.h.
    static let reason: Int32 = 5

    /// The values of `XenbusState`.
    private static let connected: Int = 4
    private static let closed: ClosedRange<Int> = 5...6
    /// A guest can add nodes, and the listing of all domains must not wait for it.
    private static let mostDevices: Int = 64

    /// A guest without any sign of an orderly end counts as crashed.
    ///
    /// - Parameter states: those of the guest's side of its disks and network interfaces.
    package static func end(ofGuestWith states: [Int]) -> DomainEnd {
        states.contains(where: { closed.contains($0) }) && !states.contains(connected) ? .reboot : .crash
    }

    static func end(of domain: UInt32, in store: XenStore) -> DomainEnd {
        var states: [Int] = []
        for kind in ["vbd", "vif"] {
            let folder: String = "/local/domain/\(domain)/device/\(kind)"
            states += store.names(below: folder).prefix(mostDevices).compactMap { store.number("\(folder)/\($0)/state") }
        }
        return end(ofGuestWith: states)
    }
}
