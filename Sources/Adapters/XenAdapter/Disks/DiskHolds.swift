import AgentPorts
import Synchronization

/// The domains whose disks have no limit now, because somebody waits for their requests.
///
/// A look of `DiskThrottle` that has already begun can bring the limit back, but only until the next look.
final class DiskHolds: DiskHoldPort {
    private let root: String
    private let counts: Mutex<[UInt32: Int]> = Mutex([:])

    /// - Parameter root: the folder that is used as `/`.
    init(root: String = "") { self.root = root }

    var domains: Set<UInt32> { counts.withLock { Set($0.keys) } }

    func beginHold(of domain: UInt32) {
        counts.withLock { $0[domain, default: 0] += 1 }
        DiskGroup(of: domain, root: root).lift()
    }

    func endHold(of domain: UInt32) {
        counts.withLock { counts in
            let left: Int = counts[domain, default: 0] - 1
            counts[domain] = left > 0 ? left : nil
        }
    }
}
