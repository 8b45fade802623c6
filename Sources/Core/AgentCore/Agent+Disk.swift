import PoolModel
import RaftCore

/// Watches whether this server's disk is nearly too slow for elections (hazard L11).
struct DiskWatch: Sendable {
    /// The average time of a write, as the pool knows it. Nil if the disk is fast enough.
    private(set) var slowWriteTime: Duration?
    private var warnedAt: MonotonicInstant?

    /// Takes the present average. Each change is an entry of the log, so a small difference is no change.
    ///
    /// - Parameter limit: the time of a write from which on a disk is slow.
    mutating func measured(_ average: Duration, limit: Duration) {
        guard average >= (slowWriteTime == nil ? limit : limit / 2) else {
            slowWriteTime = nil
            return
        }
        if let known = slowWriteTime, average < known * 2, average * 2 > known { return }
        slowWriteTime = .milliseconds(average.wholeNanoseconds / 1_000_000)
    }

    /// Whether to log now that the disk is slow. That happens once an hour.
    mutating func isWarningDue(at instant: MonotonicInstant) -> Bool {
        guard slowWriteTime != nil else { return false }
        if let warnedAt, instant - warnedAt < .seconds(3_600) { return false }
        warnedAt = instant
        return true
    }
}

extension Agent {
    /// Warns if a write takes half of an election timeout or longer. The pool learns of it with the facts of this server.
    mutating func watchDisk(_ effects: inout [AgentEffect]) {
        let limit = settings.raft.electionTimeoutLeast / 2
        disk.measured(raft.averageWriteTime, limit: limit)
        guard disk.isWarningDue(at: now.monotonic) else { return }
        effects.append(
            .notice(
                .warning, .diskIsSlow(milliseconds: limit.wholeNanoseconds / 1_000_000)))
    }
}
