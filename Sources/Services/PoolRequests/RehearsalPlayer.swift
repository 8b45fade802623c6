import AgentCore
package import AgentPorts
package import APIDocuments
import PoolModel
package import PoolStateMachine

/// Plays faults on a simulated copy of the pool.
package protocol RehearsalPlayer: Sendable {
    /// - Parameters:
    ///   - request: checked already.
    ///   - context: has the master and the voters.
    func play(_ request: RehearsalRequest, on state: PoolState, _ context: AnswerContext) async throws(RehearsalFailure)
        -> RehearsalDocument
}

package enum RehearsalFailure: Error, Hashable, Sendable {
    /// Another rehearsal runs on this server.
    case busy
    /// The rehearsal has reached `RehearsalAPI.timeLimit`.
    case tooSlow
    /// The text is a sentence.
    case failed(String)
}
