package import PoolModel

/// The time that the agents of one server have seen pass on its monotonic clock. Only that time ends the life of data.
///
/// A clock that shows a later time proves nothing: a long pause of the agent looks like a jump, and all clocks of a pool can jump together.
package struct ObservedTime: Hashable, Sendable {
    /// A part of the observed time in which the wall clock has not jumped. Both numbers are milliseconds.
    package struct Stretch: Hashable, Sendable {
        /// The wall clock, less the observed time. It grows with each pause, and with each jump ahead.
        package let origin: Int64
        /// The observed time at the end of the stretch.
        package var end: Int64

        package init(origin: Int64, end: Int64) {
            self.origin = origin
            self.end = end
        }
    }

    /// The first reading of this run.
    private struct Start: Hashable, Sendable {
        let instant: MonotonicInstant
        let observed: Int64
    }

    /// The longest life of the drafts, the exports and the bin. Bases live longer, but they are only copies.
    package static let longestLifeOfFiles: Duration = .seconds(7 * 86_400)
    package static let mostStretches: Int = 64

    /// Nothing is known of the time before the first stretch. So each life lasts at least this long from there, unless it is shorter.
    private static let probation: Int64 = 86_400_000
    /// A smaller difference between two origins is the drift of the clocks.
    private static let drift: Int64 = 1_000

    /// The origins grow, and the ends do not shrink. A clock that goes back removes the stretches with a later origin.
    package private(set) var stretches: [Stretch] = []
    private var start: Start?

    package init() {}

    /// Continues the record of a former run. Returns nil unless an agent can have made it.
    package init?(_ stretches: [Stretch]) {
        let limit: Int64 = 1 << 56
        guard stretches.count <= Self.mostStretches,
            stretches.allSatisfy({ (-limit...limit).contains($0.origin) && (0...limit).contains($0.end) }),
            zip(stretches, stretches.dropFirst()).allSatisfy({ $0.origin < $1.origin && $0.end <= $1.end })
        else { return nil }
        self.stretches = stretches
    }

    /// Whether this run has read the clocks.
    var isCounting: Bool { start != nil }

    private var total: Int64 { stretches.last?.end ?? 0 }

    private func total(at instant: MonotonicInstant) -> Int64 {
        guard let start else { return total }
        return max(total, start.observed + (instant - start.instant).wholeNanoseconds / 1_000_000)
    }

    /// - Parameter now: its wall clock has the time with which data is stamped.
    mutating func note(_ now: AgentTime) {
        if start == nil { start = Start(instant: now.monotonic, observed: total) }
        let end: Int64 = total(at: now.monotonic)
        let origin: Int64 = now.wall.milliseconds - end
        while let last: Stretch = stretches.last, last.origin > origin { stretches.removeLast() }
        // The clock may have jumped only a moment ago.
        if !stretches.isEmpty { stretches[stretches.count - 1].end = end }
        if let last: Stretch = stretches.last, origin - last.origin <= Self.drift { return }
        stretches.append(Stretch(origin: origin, end: end))
        if stretches.count > Self.mostStretches { joinNearestStretches() }
    }

    /// The earlier origin stays, so a deletion can only come later.
    private mutating func joinNearestStretches() {
        func jump(before position: Int) -> Int64 { stretches[position].origin - stretches[position - 1].origin }
        guard let position: Int = stretches.indices.dropFirst().min(by: { jump(before: $0) < jump(before: $1) }) else { return }
        let removed: Stretch = stretches.remove(at: position)
        stretches[position - 1].end = removed.end
    }

    /// The time by which a life of up to this length may end: `now`, less the pauses and jumps within that length of observed time.
    ///
    /// So if a stamp and its life reach this time, the agents have seen the whole life pass.
    ///
    /// - Returns: nil while the record is too young.
    package func time(ending life: Duration, at now: AgentTime) -> PoolTime? {
        let length: Int64 = max(1, life.components.seconds * 1_000)
        let observed: Int64 = total
        guard observed >= min(length, Self.probation), let first: Stretch = stretches.first(where: { observed - $0.end < length }) else {
            return nil
        }
        return min(now.wall, PoolTime(milliseconds: first.origin + total(at: now.monotonic)))
    }
}
