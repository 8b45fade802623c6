package import NIOCore
import NIOPosix
package import OpenSSLTransport
package import PoolModel

/// The configuration of an agent's connections to other agents.
package struct PeerNetworkConfiguration: Sendable {
    /// The pool of all agents.
    package let pool: PoolID
    /// The restarts of the pool on one server, as this agent knows them. Agents of different generations exchange no messages.
    package var generation = PoolGeneration.first
    /// This agent's server.
    package let server: ServerID
    /// The address to listen on.
    package let host: String
    /// The port to listen on. With 0, the system chooses a port.
    package let port: Int
    /// `HOST:PORT` at which others reach this agent. It names that in each introduction. Empty if it is unknown.
    package var announcedAddress = ""
    /// Further addresses of peers, for the time until the pool's state has their new ones.
    package var addressHints: [ServerID: String] = [:]
    /// The certificates. They are replaced when they are renewed.
    package let tls: CurrentTLSContext
    /// The server keys by which `tls` checks peers. The network updates them.
    package let servers: ServerKeys
    /// The event loops for consoles and transfers that this agent opens. They must not include the loop of the messages, which would be
    /// delayed.
    package var consoleLoops: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    /// The limits for peers and for unknown clients.
    package var limits = PeerLimits()

    /// Creates a configuration with the default limits.
    package init(pool: PoolID, server: ServerID, host: String, port: Int, tls: CurrentTLSContext, servers: ServerKeys) {
        self.pool = pool
        self.server = server
        self.host = host
        self.port = port
        self.tls = tls
        self.servers = servers
    }
}
