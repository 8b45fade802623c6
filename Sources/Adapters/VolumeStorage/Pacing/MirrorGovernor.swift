/// Chooses the part of the time in which the kernel copies for a mirror. It has no clock, and does no I/O.
///
/// The kernel has one size of piece, and takes no rate. So the speed of the last seconds turns the pauses of a lane into that part.
struct MirrorGovernor: Sendable {
    struct Terms: Sendable {
        let gear: CopyGear
        /// The lowest limit, in bytes per second.
        let limit: Int64?
        /// The time by which all copies together are ahead of their limit.
        let debt: Duration
    }

    /// At 0 the kernel would hold a guest's write to the present region for seconds.
    static let percents: ClosedRange<Int> = 1...100

    private(set) var percent: Int
    /// Each report takes an eighth from these sums. The kernel copies in bursts, so one report says little.
    private var bytes: Int = 0
    private var busy: Duration = .zero

    /// - Parameter isLimited: whether a limit applies. The speed of the storage is unknown at first.
    init(isLimited: Bool) { percent = isLimited ? Self.percents.lowerBound : Self.percents.upperBound }

    /// - Parameter time: the time in which the kernel was allowed to copy these bytes.
    mutating func note(_ copied: Int, in time: Duration, _ terms: Terms) {
        bytes = bytes - bytes / 8 + copied
        busy = busy * 7 / 8 + time
        var needed: Duration = busy + terms.gear.pause(after: bytes, in: busy)
        if let limit: Int64 = terms.limit { needed = max(needed, Duration.seconds(1) * bytes / limit + terms.debt) }
        guard needed > .zero else { return }
        let wanted: Int = Int(busy / needed * 100 + 0.5)
        percent = max(Self.percents.lowerBound, min(wanted, 2 * percent + 1, Self.percents.upperBound))
    }
}
