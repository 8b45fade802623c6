package import AgentCore
import AgentPorts
internal import Glibc
import PoolModel

/// The clocks of the Linux kernel.
package struct SystemClock: ClockPort {
    package init() {}

    /// Reads CLOCK_MONOTONIC_RAW and CLOCK_REALTIME one after the other (clock_gettime(2)). The first one stops while the computer is
    /// suspended, and NTP cannot speed it up. So the master's wait before FENCED is never too short.
    package func now() -> AgentTime {
        let monotonic = Self.nanoseconds(of: CLOCK_MONOTONIC_RAW)
        let wall = Self.nanoseconds(of: CLOCK_REALTIME)
        return AgentTime(monotonic: MonotonicInstant(nanoseconds: monotonic), wall: PoolTime(milliseconds: wall / 1_000_000))
    }

    private static func nanoseconds(of clock: clockid_t) -> Int64 {
        var time = timespec()
        // This cannot fail: Linux always has these two clocks, and the address is valid.
        precondition(clock_gettime(clock, &time) == 0, "the clock \(clock) cannot be read")
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}
