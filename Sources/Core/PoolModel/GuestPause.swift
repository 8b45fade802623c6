/// The measured cost of a migration for its guest.
package struct GuestPause: Hashable, Sendable {
    /// The time since the request to suspend the guest.
    package let milliseconds: Int
    /// The time for which the guest's CPUs were slowed down before that.
    package let slowedMilliseconds: Int
    /// The lowest cap in that time, in percent of the CPU time that the guest had used. 100 if it was not slowed down.
    package let slowedToPercent: Int

    /// The times that a report can have: up to a month.
    package static let times: ClosedRange<Int> = 0...31 * 86_400_000
    package static let percentages: ClosedRange<Int> = 1...100

    /// A value outside its range becomes the nearest one inside.
    package init(_ length: Duration, slowedFor slowed: Duration = .zero, toPercent percent: Int = 100) {
        milliseconds = Self.milliseconds(of: length)
        slowedMilliseconds = Self.milliseconds(of: slowed)
        slowedToPercent = min(max(percent, Self.percentages.lowerBound), Self.percentages.upperBound)
    }

    package func prolonged(by time: Duration) -> GuestPause {
        GuestPause(.milliseconds(milliseconds) + time, slowedFor: .milliseconds(slowedMilliseconds), toPercent: slowedToPercent)
    }

    private static func milliseconds(of time: Duration) -> Int {
        Int(min(max(time, .zero), .milliseconds(times.upperBound)).wholeNanoseconds / 1_000_000)
    }
}

/// The longest time for which a live migration may pause its guest to copy the rest of the memory. Beyond it, the migration gives up.
package enum PauseLimit: Hashable, Sendable {
    /// An operator's limit, within ``range``.
    case requested(milliseconds: Int)
    /// Nobody has asked for the migration of this machine. So its guest must hardly notice it.
    case automatic

    /// In milliseconds.
    package static let range: ClosedRange<Int> = 100...3_600_000

    package var milliseconds: Int {
        switch self {
        case .requested(let milliseconds): milliseconds
        case .automatic: 1_000
        }
    }
}
