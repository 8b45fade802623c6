import AgentCore
import PoolModel

/// The next step of the simulation after a request is answered.
enum FollowUp: Hashable {
    case nothing
    case join(secret: UInt64)
    case startServer(number: UInt64)
}

/// A consequence of an answer. It is performed after the agent's step with the answer.
enum Consequence {
    case useToken(TokenID, secret: UInt64, member: ServerID)
    case joined(ServerID, number: UInt64)
}

/// A client's request that has no answer yet.
struct OpenRequest {
    let server: ServerID
    /// Nil for a read.
    let command: PoolCommand?
    let followUp: FollowUp
    /// For a read: the greatest index that any client had seen acknowledged when the read began.
    let leastIndex: LogIndex
}

/// The requests of all clients and their answers.
struct ClientLedger {
    var open: [ClientRequestID: OpenRequest] = [:]
    var writeAnswers: [ClientRequestID: WriteAnswer] = [:]
    var readAnswers: [ClientRequestID: ReadAnswer] = [:]
    /// The greatest log index that was acknowledged to any client.
    var acknowledgedIndex = LogIndex.zero
    var later: [Consequence] = []
    var nextClient: UInt64 = 1
    var numbers = RandomCommands.Numbers()

    /// Drops the open requests of a dead agent. Their clients get no answer.
    mutating func abandon(_ server: ServerID) {
        for (client, request) in open where request.server == server { open[client] = nil }
    }
}
