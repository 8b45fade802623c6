import PoolModel

/// Makes the kernel's copy for one mirror follow a lane, for as long as this object lives. One thread uses it.
final class MirrorBrake {
    /// A rest of the copies must begin on time.
    private static let tick: Duration = .milliseconds(25)

    private let device: String
    private let lane: CopyLane
    private let throttle: MirrorThrottle
    private var governor: MirrorGovernor
    /// The time since the last report in which the kernel was allowed to copy.
    private var busy: Duration = .zero
    private var looked: MonotonicInstant = WorkWatch.now()

    init(of device: String, _ lane: CopyLane, _ throttle: MirrorThrottle) {
        self.device = device
        self.lane = lane
        self.throttle = throttle
        governor = MirrorGovernor(isLimited: lane.terms(afterCopying: 0).limit != nil)
    }

    /// After a failure, the next mirror or the next agent puts the operator's value back.
    deinit { do throws(StorageStop) { try throttle.wish(nil, for: device) } catch {} }

    /// Reports the bytes since the last call.
    func note(_ bytes: Int) {
        governor.note(bytes, in: busy, lane.terms(afterCopying: bytes))
        busy = .zero
    }

    /// Blocks while the kernel copies.
    func run(for time: Duration, _ stop: StopSign) throws(StorageStop) {
        let end: MonotonicInstant = WorkWatch.now() + time
        repeat {
            let inForce: Int = try throttle.wish(lane.isResting ? MirrorGovernor.percents.lowerBound : governor.percent, for: device)
            try stop.pause(for: Self.tick)
            let now: MonotonicInstant = WorkWatch.now()
            busy += (now - looked) * inForce / 100
            looked = now
        } while looked < end
    }
}
