package import AgentPorts
import APIDocuments
import Balancing
package import Logging
package import MachineDrafts
package import NetworkPorts
import NIOCore
import NIOPosix
package import OpenSSLTransport
package import PoolModel
package import PoolRequests
package import SystemBasics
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
    var timeouts = ConnectionTimeouts()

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
    private let responder: APIResponder
    private let poolAddress: AddressListener
    private let connections = AsyncStream.makeStream(of: OpenConnection.self)

    private let ports: AsyncStream<Int>
    private let portKnown: AsyncStream<Int>.Continuation

    /// - Parameter audit: gets a line for each change, refusal, opened console and wrong credential.
    package init(
        configuration: APIListenerConfiguration, gateway: any PoolGateway, archive: any PoolArchive, clock: any ClockPort, logger: Logger,
        audit: Logger? = nil, monitoring: APIMonitoring = .none, review: HypervisorReview = .none,
        consoles: (any ConsoleGateway)? = nil, volumes: (any VolumePort)? = nil, signOn: any SignOnPort = NoSignOn(),
        alerts: (any AlertPort)? = nil, backups: (any BackupPort)? = nil, pages: (any PageSource)? = nil,
        rehearsals: (any RehearsalPlayer)? = nil, forwarding: (any MemberForwarding)? = nil, crashes: CrashRecord? = nil,
        esxi: (any ESXiPort)? = nil, selfTests: (any SelfTestPort)? = nil
    ) {
        self.configuration = configuration
        service = PoolAPI(
            gateway: gateway, archive: archive, issuer: configuration.issuer, clock: clock,
            requestsPerSecond: configuration.requestsPerSecond, monitoring: monitoring, review: review, consoles: consoles,
            generation: configuration.generation, audit: audit, volumes: volumes, signOn: signOn, alerts: alerts, backups: backups,
            pages: pages, rehearsals: rehearsals, forwarding: forwarding, crashes: crashes, esxi: esxi, selfTests: selfTests)
        responder = APIResponder(service: service, log: logger)
        poolAddress = AddressListener(configuration)
        (ports, portKnown) = AsyncStream.makeStream(of: Int.self, bufferingPolicy: .bufferingNewest(1))
    }

    /// Returns the port of the listener when the server is ready; nil if it never will be. Only one caller may call this.
    package func boundPort() async -> Int? {
        for await port in ports { return port }
        return nil
    }

    /// Serves clients until the task is cancelled. Returns when all connections have closed and all requests have ended.
    ///
    /// - Throws: an error if the address cannot be used.
    package func run() async throws {
        defer { portKnown.finish() }
        let listener = try await bootstrap().bind(host: configuration.host, port: configuration.port).get()
        listener.closeFuture.whenComplete { _ in connections.continuation.finish() }
        if let port = listener.localAddress?.port { portKnown.yield(port) }
        await withDiscardingTaskGroup { group in
            group.addTask { await service.audit.keepReporting() }
            group.addTask { await AutomaticBalance(service.pool, capacity: service.capacity, clock: service.clock).run() }
            for await connection in connections.stream { group.addTask { await connection.keep() } }
            listener.close(promise: nil)
            group.cancelAll()
        }
        try await listener.closeFuture.get()
    }

    private func bootstrap() -> ServerBootstrap {
        ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(AcceptBackoffHandler(), AcceptLimit(2 * APILimits.connections))
                }
            }
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.maxMessagesPerRead, value: 1)
            // An upload needs half as many reads with a larger buffer.
            .childChannelOption(.recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 64, initial: 2_048, maximum: 131_072))
            .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try self.accept(channel) } }
    }

    /// The error that closes a new connection.
    private struct ConnectionRefused: Error {}

    private func accept(_ channel: any Channel) throws {
        let now = MonotonicInstant(nanoseconds: Int64(clamping: NIODeadline.now().uptimeNanoseconds))
        // The connection is closed before TLS starts, because this must cost less than connecting.
        guard let permit = service.rateLimiter.enter(ClientAddress(channel.remoteAddress), at: now, close: { channel.close(promise: nil) })
        else { throw ConnectionRefused() }
        channel.closeFuture.whenComplete { _ in permit.leave() }
        var limits = TLSLimits()
        limits.handshakeTimeout = configuration.timeouts.handshake
        let context = poolAddress.admit(channel) ?? configuration.tls.context
        try channel.pipeline.syncOperations.addHandler(context.makeHandler(.accepting, limits: limits))
        let ended = try HTTPConnection.install(on: channel, responder, permit, timeouts: configuration.timeouts)
        let connection = OpenConnection(channel: channel, ended: ended)
        if case .terminated = connections.continuation.yield(connection) { throw ConnectionRefused() }
    }
}

extension APIListener: AddressListenerPort {
    package func listen(at ip: IPAddress, port: Int, names: [String], certificate: WebCertificate?) async throws(NetworkError)
        -> WebCertificate
    {
        let shown = try poolAddress.present(certificate, names: names, at: ip)
        try await poolAddress.bind(ip, port: port, with: bootstrap)
        return shown
    }

    package func stopListening() async { await poolAddress.close() }
}

private struct OpenConnection: Sendable {
    let channel: any Channel
    let ended: EventLoopFuture<Void>

    /// Waits for the end of the connection. If the task is cancelled, the connection ends after its present answer.
    func keep() async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in ended.whenComplete { _ in continuation.resume() } }
        } onCancel: {
            channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        }
    }
}
