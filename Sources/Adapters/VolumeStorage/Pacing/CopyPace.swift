import PoolModel
import Synchronization

/// An operator's limit for the speed of several copies together.
final class CopyPace: Sendable {
    let bytesPerSecond: Int64
    /// The time at which all copied bytes are paid for.
    private let paid = Mutex(MonotonicInstant.zero)

    init(bytesPerSecond: Int64) { self.bytesPerSecond = max(1, bytesPerSecond) }

    /// Returns the time that the caller must wait before it copies `bytes`.
    func pause(before bytes: Int, at now: MonotonicInstant) -> Duration {
        let cost = Duration.nanoseconds(Int64(Double(bytes) / Double(bytesPerSecond) * 1e9))
        return paid.withLock { paid in
            let start = max(paid, now)
            paid = start + cost
            return start - now
        }
    }

    /// Lets nobody wait beyond this time for the bytes so far.
    func forgive(after time: MonotonicInstant) { paid.withLock { $0 = min($0, time) } }
}
