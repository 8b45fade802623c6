import PoolModel
import RaftCore

/// The requests for leases that wait until a majority has confirmed this master (fencing: answers).
///
/// One round of heartbeats serves all requests that came before it. Each server has at most one request in a round, and one that waits.
struct LeaseGrants: Sendable {
    private var waiting: [ServerID: LeaseRequest] = [:]
    private var round: (token: RaftToken, requests: [ServerID: LeaseRequest], isConfirmed: Bool)?

    var needsRound: Bool { round == nil && !waiting.isEmpty }

    mutating func add(_ request: LeaseRequest, of server: ServerID) { waiting[server] = request }

    /// Binds the waiting requests to a read of Raft that is about to begin.
    mutating func beginRound(_ token: RaftToken) {
        round = (token, waiting, false)
        waiting = [:]
    }

    /// Takes Raft's answer to a read. The requests of a refused round are dropped, because their servers ask again.
    ///
    /// - Returns: whether the token belongs to the round.
    mutating func roundEnded(_ token: RaftToken, isConfirmed: Bool) -> Bool {
        guard round?.token == token else { return false }
        if isConfirmed { round?.isConfirmed = true } else { round = nil }
        return true
    }

    /// Removes and returns the requests of a confirmed round, sorted by server.
    mutating func takeConfirmed() -> [(key: ServerID, value: LeaseRequest)] {
        guard let round, round.isConfirmed else { return [] }
        self.round = nil
        return round.requests.sorted { $0.key < $1.key }
    }
}
