package import AgentCore
package import AgentPorts
package import CoreMetrics
package import Logging
package import NIOCore
import NIOPosix
import OpenSSLTransport
package import PoolModel
import WireFormat

/// The connections between agents. There are two to each other agent: one for small urgent messages, and one for bulk data.
///
/// An agent sends messages on the connections that it opened, and receives them on those that it accepted. All state belongs to one event
/// loop, which never blocks. A dead peer delays only the attempts to connect to it.
package actor PeerNetwork: PeerPort {
    let configuration: PeerNetworkConfiguration
    let eventLoop: any EventLoop
    let log: Logger
    let counters: PeerMetrics
    /// Called on the network's event loop. Must not block. Nil until the network listens.
    private(set) var receiver: (any PeerEventReceiver)?
    /// Shows consoles to other members. Nil if this agent shows none.
    private(set) var consoles: (any ConsoleCallReceiver)?

    var peers: [ServerID: PeerDescription] = [:]
    /// False until the first `setPeers`. Each member would look like a stranger with an unknown key.
    var knowsPeers: Bool = false
    /// The servers that may connect only to learn that they are out of the pool.
    var dismissed: [ServerID: PeerDescription] = [:]
    var addresses: PeerAddresses
    var outgoing: [PeerRoute: OutgoingLink] = [:]
    var connections: [PeerConnectionID: PeerConnection] = [:]
    /// The accepted connection that carried each peer's latest message.
    var latest: [ServerID: PeerConnectionID] = [:]
    /// The migrations from and to this server.
    var board = TransferBoard()
    var migrationPaths: MigrationPaths = MigrationPaths()
    var lines: LineBudget
    /// The latest message with log entries, and its encoded bytes.
    var latestEntries: (message: PeerMessage, bytes: [UInt8])?
    private(set) var isClosing = false
    /// The latest number of an attempt to connect, or of a connection.
    private(set) var lastNumber: UInt64 = 0
    private(set) var listener: (any Channel)?

    package nonisolated var unownedExecutor: UnownedSerialExecutor { eventLoop.executor.asUnownedSerialExecutor() }

    /// Creates a network without peers. It does not listen yet.
    ///
    /// - Parameters:
    ///   - eventLoop: does all of the network's work. It must outlive ``close()``.
    ///   - factory: must know ``countedMetrics``.
    package init(
        configuration: PeerNetworkConfiguration, eventLoop: any EventLoop, log: Logger,
        factory: any MetricsFactory = NOOPMetricsHandler.instance
    ) {
        self.configuration = configuration
        self.eventLoop = eventLoop
        self.log = log
        counters = PeerMetrics(factory)
        addresses = PeerAddresses(hints: configuration.addressHints)
        lines = LineBudget(linesPerMinute: configuration.limits.logLinesPerMinute)
    }

    /// Starts to accept connections. Messages go to `receiver`, and requests for consoles to `consoles`. Transfers go to
    /// ``awaitTransfer(_:)``.
    ///
    /// - Returns: the port of the listener.
    /// - Throws: the system's error if the port is in use.
    package func listen(receiver: any PeerEventReceiver, consoles: (any ConsoleCallReceiver)? = nil) async throws -> Int {
        self.receiver = receiver
        self.consoles = consoles
        let channel = try await bind(host: configuration.host, port: configuration.port)
        if isClosing { channel.close(promise: nil) } else { listener = channel }
        return channel.localAddress?.port ?? configuration.port
    }

    func bind(host: String, port: Int) async throws -> any Channel {
        let bootstrap = ServerBootstrap(group: eventLoop)
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in self.initialize(channel, route: nil) }
        return try await bootstrap.bind(host: host, port: port).get()
    }

    /// Closes all connections and the listener, after all waiting messages were sent. Returns when all sockets are closed.
    package func close() async {
        isClosing = true
        for link in outgoing.values { link.cancelRetry() }
        outgoing = [:]
        endTransfers()
        let listeners: [any Channel] = [listener, migrationPaths.listener].compactMap { $0 }
        let channels = connections.values.map(\.channel) + listeners
        for listener in listeners { listener.close(promise: nil) }
        for id in connections.keys { end(id, .closing) }
        for channel in channels {
            // An error means that the channel is already closed.
            do { try await channel.closeFuture.get() } catch { continue }
        }
    }

    package nonisolated func setPeers(_ peers: [PeerDescription]) { onLoop { $0.setPeersNow(peers) } }

    package nonisolated func setDismissed(_ servers: [PeerDescription]) { onLoop { $0.setDismissedNow(servers) } }

    package nonisolated func send(_ message: PeerMessage, to server: ServerID) { onLoop { $0.sendNow(message, to: server) } }

    package nonisolated func goodbye() { onLoop { $0.sayGoodbye() } }

    /// Returns a number that this network has not used before.
    func nextNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    private nonisolated func onLoop(_ body: @escaping @Sendable (isolated PeerNetwork) -> Void) {
        // The agent may run on the same loop. Then the work is done at once, and not in the next turn.
        if eventLoop.inEventLoop { return assumeIsolated(body) }
        eventLoop.execute { self.assumeIsolated(body) }
    }
}
