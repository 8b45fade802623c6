package import PoolModel

/// Two clocks of one server, read together. All processes of one boot read the same values.
///
/// CLOCK_BOOTTIME counts a suspend, but NTP can slow it down. CLOCK_MONOTONIC_RAW stops in a suspend, but nothing adjusts it.
package struct LeaseTime: Hashable, Sendable {
    package let boot: MonotonicInstant
    package let raw: MonotonicInstant

    package init(boot: MonotonicInstant, raw: MonotonicInstant) {
        self.boot = boot
        self.raw = raw
    }

    /// A time at which both clocks show the same.
    package init(_ instant: MonotonicInstant) { self.init(boot: instant, raw: instant) }

    package static func + (left: LeaseTime, right: Duration) -> LeaseTime { LeaseTime(boot: left.boot + right, raw: left.raw + right) }

    /// The time until the first clock reaches `end`. Zero or less if one has reached it.
    package func remaining(until end: LeaseTime) -> Duration { min(end.boot - boot, end.raw - raw) }

    /// The time since `start`, by the faster clock.
    package func elapsed(since start: LeaseTime) -> Duration { max(boot - start.boot, raw - start.raw) }

    func later(_ other: LeaseTime) -> LeaseTime { LeaseTime(boot: max(boot, other.boot), raw: max(raw, other.raw)) }
    func earlier(_ other: LeaseTime) -> LeaseTime { LeaseTime(boot: min(boot, other.boot), raw: min(raw, other.raw)) }
}

/// The times of a lease. The DESIGN.md of this module explains why they are enough.
package struct LeaseTiming: Hashable, Sendable {
    /// The time between two requests to the master, two beats, and two reads of the slots.
    package static let interval = Duration.seconds(1)
    /// A call that sets a watchdog timer is repeated if it took longer.
    package static let slowestTimerCall = Duration.milliseconds(500)
    /// The watchdog resets a stalled server at most this long after the end of its lease.
    package static let latestReset = Duration.milliseconds(2_500)
    /// The time for Xen's reset, and for writes that are on their way.
    package static let settling = Duration.milliseconds(1_500)
    /// The limit for the drift of a clock (ρ), in millionths.
    package static let driftMillionths = 500

    /// The length of a lease (D).
    package let lease: Duration

    package init(leaseMilliseconds: Int) {
        lease = .milliseconds(min(max(leaseMilliseconds, LeaseProfile.range.lowerBound), LeaseProfile.range.upperBound))
    }

    /// How long the others wait before FENCED: T = (D + 2.5 s)(1 + ρ)² + 1.5 s (1 + ρ).
    package var wait: Duration { Self.drifted(Self.drifted(lease + Self.latestReset) + Self.settling) }

    private static func drifted(_ time: Duration) -> Duration {
        time + .nanoseconds((time.wholeNanoseconds * Int64(driftMillionths) + 999_999) / 1_000_000)
    }
}

extension LeaseTerms {
    package var timing: LeaseTiming { LeaseTiming(leaseMilliseconds: leaseMilliseconds) }

    /// A hash of the terms and of the constants of this program. Each request and each beat carries it.
    package var digest: UInt64 {
        var writer = WordWriter()
        writer.add(self)
        writer.add(SlotLayout.size)
        for constant in [LeaseTiming.slowestTimerCall, LeaseTiming.latestReset, LeaseTiming.settling, timing.wait] {
            writer.add(UInt64(constant.wholeNanoseconds))
        }
        return WordWriter.checksum(writer.bytes)
    }
}
