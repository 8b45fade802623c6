package import AgentCore

/// The clocks of this server.
package protocol ClockPort: Sendable {
    /// CLOCK_MONOTONIC_RAW and the wall clock, read together.
    func now() -> AgentTime
    /// How much later the real time may be, because the clocks of the pool disagree. Lifetimes get this much longer.
    var doubt: Duration { get }
}

extension ClockPort {
    package var doubt: Duration { .zero }
}
