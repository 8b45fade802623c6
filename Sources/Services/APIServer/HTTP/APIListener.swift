package import AgentPorts
import HummingbirdCore
package import Logging
import NIOCore
import NIOPosix
package import OpenSSLTransport
package import PoolModel
package import WebPages

/// The address and the certificates of the query port.
package struct APIListenerConfiguration: Sendable {
    package let host: String
    /// With 0, the system chooses a port.
    package let port: Int
    /// The TLS context for new connections. It is replaced when the certificate was renewed.
    package let tls: CurrentTLSContext
    /// The pool's authority, which issues certificates for joining servers.
    package let issuer: CurrentAuthority
    /// The request rate that each account or server may have in the long run.
    package let requestsPerSecond: Int
    /// The generation of the pool. Joining servers receive it.
    package let generation: PoolGeneration

    /// - Precondition: `tls` was created from a `TLSConfiguration.queryServer`, `port` is from 0 to 65535, and `requestsPerSecond` is
    ///   greater than 0.
    package init(
        host: String, port: Int, tls: CurrentTLSContext, issuer: CurrentAuthority, requestsPerSecond: Int = APILimits.requestsPerSecond,
        generation: PoolGeneration = .first
    ) {
        precondition((0...65_535).contains(port), "the query port was \(port)")
        precondition(requestsPerSecond > 0, "\(requestsPerSecond) requests a second")
        self.requestsPerSecond = requestsPerSecond
        self.host = host
        self.port = port
        self.tls = tls
        self.issuer = issuer
        self.generation = generation
    }
}

/// The query port: an HTTPS server that runs on each member. It never uses the agent's event loop.
package struct APIListener: Sendable {
    private let configuration: APIListenerConfiguration
    private let service: PoolAPI
    private let logger: Logger

    private let ports: AsyncStream<Int>
    private let portKnown: AsyncStream<Int>.Continuation

    /// - Parameter audit: gets a line for each change, refusal, opened console and wrong credential.
    package init(
        configuration: APIListenerConfiguration, gateway: any PoolGateway, archive: any PoolArchive, clock: any ClockPort, logger: Logger,
        audit: Logger? = nil, monitoring: APIMonitoring = .none, review: HypervisorReview = .none,
        consoles: (any ConsoleGateway)? = nil, volumes: (any VolumePort)? = nil, signOn: any SignOnPort = NoSignOn(),
        pages: (any PageSource)? = nil
    ) {
        self.configuration = configuration
        service = PoolAPI(
            gateway: gateway, archive: archive, issuer: configuration.issuer, clock: clock,
            requestsPerSecond: configuration.requestsPerSecond, monitoring: monitoring, review: review, consoles: consoles,
            generation: configuration.generation, audit: audit, volumes: volumes, signOn: signOn, pages: pages)
        var filtered = logger
        filtered.handler = CancellationLogFilter(logger.handler)
        self.logger = filtered

        (ports, portKnown) = AsyncStream.makeStream(of: Int.self, bufferingPolicy: .bufferingNewest(1))
    }

    /// Returns the port of the listener when the server is ready; nil if it never will be. Only one caller may call this.
    package func boundPort() async -> Int? {
        for await port in ports { return port }
        return nil
    }

    /// Serves clients until the task is cancelled.
    ///
    /// - Throws: an error if the address cannot be used.
    package func run() async throws {
        defer { portKnown.finish() }
        let portKnown = portKnown
        let server = Server(
            childChannelSetup: SecureHTTPChannel(APIResponder(service: service, log: logger), configuration.tls),
            configuration: ServerConfiguration(
                address: .hostname(configuration.host, port: configuration.port),
                // This is only a second limit. `ClientRateLimiter` closes connections over its own limit at once, while connections over
                // this one would have to wait.
                availableConnectionsDelegate: MaximumAvailableConnections(2 * APILimits.connections, logger: logger)),
            onServerRunning: { channel in
                if let port = channel.localAddress?.port { portKnown.yield(port) }
            }, eventLoopGroup: MultiThreadedEventLoopGroup.singleton, logger: logger)
        do {
            try await withThrowingDiscardingTaskGroup { group in
                group.addTask { await service.audit.keepReporting() }
                defer { group.cancelAll() }
                try await server.run()
            }
        } catch is CancellationError {
            return
        }
    }
}
