package import AgentCore

/// The clocks of this server.
package protocol ClockPort: Sendable {
    /// CLOCK_MONOTONIC_RAW and the wall clock, read together.
    func now() -> AgentTime
}
