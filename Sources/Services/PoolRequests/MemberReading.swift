import AgentCore
import AgentPorts
package import APIDocuments
import FoundationEssentials
import PoolModel
import PoolStateMachine
import UsageRecords

/// Reads from the query ports of other members, as root of this server. So the rights of the client must be checked before.
package protocol MemberReading: Sendable {
    /// Returns the body of the answer. Nil if the member does not answer with 200 within a few seconds.
    ///
    /// - Parameter path: the path with its query.
    func read(_ path: String, from server: MemberDocument) async -> [UInt8]?

    /// Does the same with a JSON document, for a request that may be repeated.
    func post(_ body: [UInt8], to path: String, of server: MemberDocument) async -> [UInt8]?
}
