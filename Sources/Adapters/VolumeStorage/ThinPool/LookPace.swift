import PoolModel
import Synchronization

/// Limits the share of a slow server's time that the periodic looks at thin pools take. Each look starts LVM.
final class LookPace: Sendable {
    /// A rest is so many times as long as the look before it.
    private static let factor = 20
    private static let longestRest = Duration.seconds(60)

    private let ends = Mutex<[RepositoryPlace: MonotonicInstant]>([:])

    /// Shared storage gets no rest, because high availability must learn of its loss.
    func noteLook(at place: RepositoryPlace, from start: MonotonicInstant, to end: MonotonicInstant) {
        guard place.kind == .thinPool else { return }
        let spent: Duration = end - start
        let rest = min(spent * Self.factor, Self.longestRest)
        ends.withLock { $0[place] = end + rest }
    }

    func isResting(_ place: RepositoryPlace, at now: MonotonicInstant) -> Bool { now < (ends.withLock { $0[place] } ?? now) }

    /// Call this after work that may have changed the free space.
    func endRests() { ends.withLock { $0 = [:] } }
}
