import PoolModel
import Synchronization

/// Finds the domains whose guest has ended a while ago, as without an agent or a master. An operator may have repaired their disks.
final class LingeringDomains: Sendable {
    private static let grace = Duration.seconds(20)

    /// The end of the grace of each ended domain. Nil before the first list.
    private let deadlines = Mutex<[UInt32: ContinuousClock.Instant]?>(nil)

    /// Call this with each list of domains.
    func among(_ domains: [DomainReport], at now: ContinuousClock.Instant = .now) -> [DomainReport] {
        let ended = domains.filter { if case .ended = $0.state { true } else { false } }
        return deadlines.withLock { known in
            let deadline = known == nil ? now : now + Self.grace
            let present = Dictionary(ended.map { ($0.domain, known?[$0.domain] ?? deadline) }, uniquingKeysWith: min)
            known = present
            return ended.filter { present[$0.domain, default: now] <= now }
        }
    }
}
