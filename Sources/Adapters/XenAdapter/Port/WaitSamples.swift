/// Estimates the time that the virtual CPUs of each domain wait, from samples of their states.
struct WaitSamples: Sendable {
    /// The time after a waiting CPU in which the samples are frequent.
    private static let attention: Duration = .seconds(15)

    /// The estimates for the domains of the last sample.
    private(set) var times: [UInt32: Duration] = [:]
    private var sinceWait: Duration = WaitSamples.attention

    /// The average time until the next sample.
    var pause: Duration {
        if times.isEmpty { return .seconds(5) }
        return sinceWait < Self.attention ? .milliseconds(250) : .seconds(1)
    }

    /// - Parameters:
    ///   - waiting: the number of waiting CPUs of each domain.
    ///   - pause: the time that the sample stands for. It must have been chosen before the sample, or the estimate is biased.
    mutating func add(_ waiting: [UInt32: Int], after pause: Duration) {
        var next: [UInt32: Duration] = [:]
        // A new domain has existed for an unknown part of the pause.
        for (domain, count) in waiting { next[domain] = times[domain].map { $0 + pause * count } ?? .zero }
        times = next
        sinceWait = waiting.values.contains { $0 > 0 } ? .zero : min(Self.attention, sinceWait + pause)
    }
}
