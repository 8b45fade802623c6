package import PoolStateMachine

/// Decodes a pool's state from the bytes of a snapshot. WireFormat implements this protocol.
package protocol PoolStateDecoding: Sendable {
    /// Returns the state that these bytes contain.
    func decode(_ data: [UInt8]) throws(PoolStateDecodingError) -> PoolState
}

/// A snapshot that this agent cannot read.
package struct PoolStateDecodingError: Error, Hashable, Sendable {
    /// The cause. It has advice only if that is right for all snapshots, also for one that another server has sent.
    package let message: String
    /// The finding, as a sentence. Nil if the snapshot is not damaged, but comes from a newer agent.
    package let damage: String?

    package init(message: String) {
        self.message = message
        damage = nil
    }

    package init(damage: String) {
        message = "The pool data is damaged. \(damage)"
        self.damage = damage
    }

    /// The error for a snapshot in this server's own database.
    func ofStoredStateSnapshot(advice: String) -> PoolStateDecodingError {
        guard let damage else { return self }
        return PoolStateDecodingError(message: "This server's copy of the pool data is damaged. \(damage) \(advice)")
    }

    var ofStoredStateSnapshot: PoolStateDecodingError {
        ofStoredStateSnapshot(
            advice:
                """
                To get a good copy, remove this server from the pool (`ovm server delete`) and join it again (`ovm pool join`). For the \
                steps, see "Join a server again" in docs/how-to/disasters.md. If this is the only server, follow "Restore a pool" instead.
                """
        )
    }
}
