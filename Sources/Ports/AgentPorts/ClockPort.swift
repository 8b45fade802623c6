package import AgentCore
package import PoolModel

/// The clocks of this server.
package protocol ClockPort: Sendable {
    /// CLOCK_MONOTONIC_RAW and the wall clock, read together.
    func now() -> AgentTime
    /// How much later the real time may be, because the clocks of the pool disagree. Lifetimes get this much longer.
    var doubt: Duration { get }
    /// The time by which files may be deleted. It can be behind `now`, so it is no stamp. Nil while nothing may be deleted.
    func provenTime() -> PoolTime?
}

extension ClockPort {
    package var doubt: Duration { .zero }
    package func provenTime() -> PoolTime? { now().wall }
}
