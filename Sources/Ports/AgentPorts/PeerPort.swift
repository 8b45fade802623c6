package import AgentCore
package import PoolModel

/// The network between agents.
package protocol PeerPort: Sendable {
    /// Sends a message if there is a connection. Otherwise drops the message, and later reports the peer as unreachable.
    ///
    /// Never blocks, and never queues more than its limit.
    func send(_ message: PeerMessage, to server: ServerID)

    /// Keeps connections to these agents. Each agent must have the key that its description names.
    func setPeers(_ peers: [PeerDescription])

    /// Lets these servers connect only to learn that they are out of the pool.
    func setDismissed(_ servers: [PeerDescription])

    /// Tells every peer that this server closes its connections on purpose. Otherwise a peer could take it for dead.
    func goodbye()
}

/// Receives the events of the network between agents. Called on the network's event loop.
package protocol PeerEventReceiver: Sendable {
    func received(_ message: PeerMessage, from server: ServerID)
    func connected(_ server: ServerID)
    func unreachable(_ server: ServerID)
    func connectionClosed(_ server: ServerID)
    /// An operator has started the pool again without this server. The agent of `server` reports that. This agent must end.
    func superseded(by server: ServerID)
    /// This server is out of the pool for good. The agent of `server` reports that.
    func dismissed(by server: ServerID)
}
