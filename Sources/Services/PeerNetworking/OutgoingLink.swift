import NIOCore

/// The state of one of the two connections that this agent opens to a peer.
struct OutgoingLink {
    /// The progress of the connection.
    enum State {
        /// There is no attempt: the link is new, or the peer's address is invalid.
        case idle
        /// The next attempt starts after a pause.
        case waiting(Scheduled<Void>)
        /// The attempt with this number is connecting.
        case connecting(attempt: UInt64)
        /// The connection is open, but the peer has not accepted this agent yet.
        case introducing(PeerConnectionID)
        /// The peer accepted this agent at this time. Messages can be sent.
        case connected(PeerConnectionID, since: NIODeadline)
    }

    var state = State.idle
    /// The pause after the next failure.
    var pause: Duration
    /// The address of the latest attempt.
    var address: String?
    /// The last logged causes. A permanent cause is logged only once.
    var loggedCauses: [String] = []
    /// Whether a message was dropped without a connection, and the core does not know it yet.
    var hasDropped = false
    /// Whether the queue was full and the core knows it. Ends when half of the queue is free again.
    var isFull = false

    init(pause: Duration) { self.pause = pause }

    /// The connection for messages; nil if there is none.
    var connection: PeerConnectionID? {
        guard case .connected(let id, _) = state else { return nil }
        return id
    }

    /// Whether `id` is the connection of this link, even if the peer has not accepted it yet.
    func holds(_ id: PeerConnectionID) -> Bool {
        switch state {
        case .introducing(id), .connected(id, _): true
        case .idle, .waiting, .connecting, .introducing, .connected: false
        }
    }

    func cancelRetry() {
        if case .waiting(let retry) = state { retry.cancel() }
    }
}
