package import AgentCore
import AgentPorts
import EventLoops
import NIOCore
package import PoolModel

/// Passes the events of the network to the core as inputs, in their order.
extension AgentLoop: PeerEventReceiver {
    package nonisolated func received(_ message: PeerMessage, from server: ServerID) {
        // Forwarded writes come by the thousand, and wait for the end of the turn anyway.
        guard case .forward = message, executor.eventLoop.inEventLoop else { return submit(.received(message, from: server)) }
        assumeIsolated { $0.gather(.received(message, from: server)) }
    }

    package nonisolated func connected(_ server: ServerID) { submit(.peerConnected(server)) }
    package nonisolated func unreachable(_ server: ServerID) { submit(.peerUnreachable(server)) }
    package nonisolated func connectionClosed(_ server: ServerID) { submit(.peerConnectionClosed(server)) }
    package nonisolated func superseded(by server: ServerID) { onLoop { $0.endSuperseded(by: server) } }
}
