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
                ? nil : "The copy ends at log entry \(state.appliedIndex), but the sender announced entry \(snapshot.index)."
        } catch {
            return error.message
        }
    }
}

/// A snapshot that this agent cannot read.
package struct PoolStateDecodingError: Error, Hashable, Sendable {
    /// The cause, and what to do.
    package let message: String

    package init(message: String) { self.message = message }
}
