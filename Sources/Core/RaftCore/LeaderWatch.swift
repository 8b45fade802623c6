import PoolModel

/// Notices sooner than the election timeout that a punctual leader has fallen silent.
///
/// A power cut closes no connection, so only silence shows it. Silence means more if the leader was never late before. A loaded or slow
/// pool has late messages, and keeps the normal timeouts (hazard L11).
struct LeaderWatch: Sendable {
    /// The start of the time in which no message of the leader was late. Nil if no leader is known.
    private var punctualSince: MonotonicInstant?
    /// The time at which the silent leader counts as lost. Nil if the leader has not been punctual for long enough.
    private(set) var deadline: MonotonicInstant?

    /// Notes a message of the leader, which came `gap` after the former one.
    mutating func heard(at now: MonotonicInstant, after gap: Duration, _ settings: RaftSettings) {
        let since = gap < settings.electionTimeoutLeast / 2 ? punctualSince ?? now : now
        punctualSince = since
        deadline = now - since >= settings.calmLeadership ? now + settings.electionTimeoutLeast * 4 / 5 : nil
    }

    /// Returns whether the leader counts as lost now. A timer that fires late shows that this server has stalled, and perhaps not the
    /// leader. The normal timeout then decides.
    mutating func hasLostLeader(at now: MonotonicInstant, _ settings: RaftSettings) -> Bool {
        guard let deadline, now >= deadline else { return false }
        self = LeaderWatch()
        return now - deadline <= settings.heartbeatInterval / 2
    }
}
