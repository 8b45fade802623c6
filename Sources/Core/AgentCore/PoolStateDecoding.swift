package import PoolStateMachine
import RaftCore

/// Decodes a pool's state from the bytes of a snapshot. WireFormat implements this protocol.
package protocol PoolStateDecoding: Sendable {
    /// Returns the state that these bytes contain.
    func decode(_ data: [UInt8]) throws(PoolStateDecodingError) -> PoolState
}

extension PoolStateDecoding {
    /// The reason why a snapshot cannot replace this server's state. Nil if it can.
    func refusal(of snapshot: RaftSnapshot) -> String? {
        do {
            let state = try decode(snapshot.data)
            return state.appliedIndex == snapshot.index
                ? nil : "The data should end at log entry \(snapshot.index), but ends at entry \(state.appliedIndex)."
        } catch {
            return error.message
        }
    }
}

/// A snapshot that this agent cannot read.
package struct PoolStateDecodingError: Error, Hashable, Sendable {
    /// The cause. It has advice only if that is right for all snapshots, also for one that another server has sent.
    package let message: String
    package let isDamaged: Bool

    package init(message: String, isDamaged: Bool = false) {
        self.message = message
        self.isDamaged = isDamaged
    }

    /// The error with the advice for a snapshot in this server's own database.
    var ofStoredSnapshot: PoolStateDecodingError {
        guard isDamaged else { return self }
        let advice = """
            If the pool has other servers, remove the local server from the pool. Then join it again with a new data directory.
            """
        return PoolStateDecodingError(message: "\(message) \(advice)")
    }
}
