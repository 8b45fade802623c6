package import PoolModel

/// Reboots this server, and knows whether it needs a reboot.
package protocol PowerPort: Sendable {
    func rebootReasons() async -> [RebootReason]

    /// Begins an orderly reboot, which also stops the agent.
    ///
    /// - Returns: nil if the reboot has begun. Otherwise the cause, in whole sentences.
    func reboot() async -> String?
}
