package import AgentCore
import AgentPorts
package import PoolModel

/// Passes the events of the network to the core as inputs, in their order.
extension AgentLoop: PeerEventReceiver {
    package nonisolated func received(_ message: PeerMessage, from server: ServerID) { submit(.received(message, from: server)) }
    package nonisolated func connected(_ server: ServerID) { submit(.peerConnected(server)) }
    package nonisolated func unreachable(_ server: ServerID) { submit(.peerUnreachable(server)) }
    package nonisolated func connectionClosed(_ server: ServerID) { submit(.peerConnectionClosed(server)) }
    package nonisolated func dismissed(by server: ServerID) { submit(.dismissed(by: server)) }

    package nonisolated func superseded(by server: ServerID) { onLoop { $0.endSuperseded(by: server) } }
}
