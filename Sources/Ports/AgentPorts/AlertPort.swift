package import PoolModel

/// The query port's access to the part of the agent that sends alerts.
package protocol AlertPort: Sendable {
    /// Sends a test message from this server by each channel that is switched on. It needs no master, and takes at most 8 seconds.
    ///
    /// - Returns: each channel with the cause of its failure, or with nil.
    func test() async -> [(channel: AlertChannel, failure: Message?)]

    /// The alert of a server that has lost the majority. It cannot reach the log, so only this server has it. Its number is 0.
    func ownAlert() async -> Alert?
}
