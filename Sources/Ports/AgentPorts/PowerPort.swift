package import PoolModel

/// Updates and reboots this server, and knows whether it needs a reboot.
package protocol PowerPort: Sendable {
    func rebootReasons() async -> [RebootReason]

    /// Begins an orderly reboot, which also stops the agent.
    ///
    /// - Returns: nil if the reboot has begun. Otherwise the cause, in whole sentences.
    func reboot() async -> String?

    /// Begins the order, unless this run of the agent or a former one has begun it. The work outlives the agent.
    ///
    /// - Returns: nil until the work has ended. The call does not wait for that.
    func update(_ order: UpdateOrder) async -> UpdateOutcome?
}
