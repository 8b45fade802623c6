import PoolModel

/// Chooses the gear of the copies on one storage, by the latency of its guests. It has no clock, and does no I/O.
///
/// The usual latency can only be measured without a copy. So the copies rest for a moment every few seconds, while guests are active.
struct CopyGovernor: Sendable {
    /// The requests of one kind that one device has finished within a window of time.
    struct Reading: Hashable, Sendable {
        let gauge: String
        let operations: Int
        let time: Duration
    }

    static let restTime: Duration = .milliseconds(400)
    private static let restPeriod: Int64 = 5_000
    /// For copies that no guest feels. It is a multiple of the other period, so the servers still rest together.
    private static let rareRestPeriod: Int64 = 20_000
    /// The storage finishes the last piece in this first part of a rest.
    private static let drainTime: Duration = .milliseconds(120)
    /// The windows of about four rests. So the usual latency follows the guests' own load.
    private static let memory: Int = 48
    /// For a guest that was silent in each rest.
    private static let assumedLatency: Duration = .milliseconds(15)
    /// The kernel's counters have whole milliseconds.
    private static let rounding: Duration = .microseconds(500)
    /// One slow window among so many is chance. Two are the copy's fault.
    private static let trialWindows: Int = 20
    /// The same until the guests first feel the copy, so that it soon reaches its speed.
    private static let firstTrialWindows: Int = 3

    private(set) var gear: CopyGear = .careful
    /// The mean latency in each quiet window.
    private var quiet: [String: [Duration]] = [:]
    /// The highest mean latency of a window that does not count as slow.
    private var tolerated: [String: Duration] = [:]
    private var rest: Range<MonotonicInstant>?
    private var isRestRare: Bool = false
    private var hasRested: Bool = false
    private var wasFelt: Bool = false
    private var windows: Int = 0
    private var slowWindows: Int = 0

    /// The time for which no piece may begin.
    func restLeft(at now: MonotonicInstant) -> Duration {
        guard let rest, rest.contains(now) else { return .zero }
        return rest.upperBound - now
    }

    /// - Parameter wall: the time of day at the end of the window. By it all servers rest together, so no copy becomes the usual load.
    mutating func note(_ readings: [Reading], from begin: MonotonicInstant, to end: MonotonicInstant, wall: PoolTime) {
        let active: [Reading] = readings.filter { $0.operations > 0 }
        if let rest, end > rest.lowerBound, begin < rest.upperBound {
            if begin >= rest.lowerBound + Self.drainTime, end <= rest.upperBound { learn(active) }
            hasRested = true
            return
        }
        if !active.isEmpty {
            planRest(after: end, wall: wall, isUnfelt: gear == .fastest && active.allSatisfy { tolerated[$0.gauge] != nil })
        }
        if hasRested || rest == nil { judge(active) }
    }

    private mutating func planRest(after now: MonotonicInstant, wall: PoolTime, isUnfelt: Bool) {
        // A copy that ends within the first moment never rests.
        var wait: Int64 = 50
        if let rest {
            guard now >= rest.upperBound || (isRestRare && !isUnfelt) else { return }
            isRestRare = isUnfelt
            let period: Int64 = isUnfelt ? Self.rareRestPeriod : Self.restPeriod
            let soonest: Int64 = 2_000
            wait = soonest + (period - (wall.milliseconds + soonest) % period) % period
        }
        let start: MonotonicInstant = now + .milliseconds(wait)
        rest = start..<start + Self.restTime
    }

    private mutating func learn(_ readings: [Reading]) {
        for reading in readings {
            let latencies: [Duration] = ((quiet[reading.gauge] ?? []) + [reading.time / reading.operations]).suffix(Self.memory)
            quiet[reading.gauge] = latencies
            // The outliers of restless storage are not the copy's fault.
            let sorted: [Duration] = latencies.sorted()
            tolerated[reading.gauge] = max(sorted[sorted.count / 2] * 7 / 5, sorted[sorted.count * 19 / 20])
        }
    }

    private mutating func judge(_ readings: [Reading]) {
        var allowed: Duration = Self.rounding
        var needed: Duration = .zero
        for reading in readings {
            allowed += (tolerated[reading.gauge] ?? Self.assumedLatency) * reading.operations
            needed += reading.time
        }
        windows += 1
        if needed > allowed { slowWindows += 1 }
        if needed > allowed, slowWindows >= 2 || !wasFelt {
            wasFelt = true
            shift(by: needed > allowed * 2 ? 2 : 1)
        } else if windows >= (wasFelt ? Self.trialWindows : Self.firstTrialWindows) {
            shift(by: slowWindows == 0 ? -1 : 0)
        }
    }

    private mutating func shift(by steps: Int) {
        gear = CopyGear(gear.number + steps)
        windows = 0
        slowWindows = 0
    }
}
