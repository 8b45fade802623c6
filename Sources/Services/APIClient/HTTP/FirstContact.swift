package import APIDocuments
package import NIOCore
import NIOHTTP1
import NIOPosix
import OpenSSLTransport
import PoolModel

/// Asks a server that this client does not know yet for its pool and its key. No secret is sent.
package enum FirstContact {
    /// Returns a pool file with this server only, and without a credential. The server has proved that it has the key.
    ///
    /// - Throws: `.taskFailed`, also if the port is not the query port.
    package static func pool(
        at address: NetworkAddress, limits: ClientLimits = ClientLimits(), group: any EventLoopGroup
    ) async throws(ClientError) -> PoolFile {
        let peer = try await identity(of: address, limits, group)
        do {
            return try await pool(of: peer, at: address, limits, group)
        } catch AttemptFailure.untrusted {
            // The pool's address shows the key of its holder only to a first contact.
            return try await pool(ofHolder: peer, of: address, limits, group)
        } catch {
            throw wrongPort(address)
        }
    }

    /// The file gets the server's own address, because the pool's address moves to servers with other keys.
    private static func pool(
        ofHolder peer: PeerIdentity, of address: NetworkAddress, _ limits: ClientLimits, _ group: any EventLoopGroup
    ) async throws(ClientError) -> PoolFile {
        guard let host = peer.host, let own = NetworkAddress("\(host):\(address.port)") ?? NetworkAddress("[\(host)]:\(address.port)")
        else { throw wrongPort(address) }
        do {
            return try await pool(of: peer, at: own, limits, group)
        } catch {
            throw .taskFailed(
                cause: """
                    The server that holds \(address) does not answer at its own address \(own). `ovm` must reach the servers themselves. \
                    Check DNS and the firewall, or name a server: `ovm login --server HOST:PORT`.
                    """)
        }
    }

    /// The port for the other agents shows the same certificate, but answers no requests. A person should learn that before typing a
    /// password.
    private static func pool(
        of peer: PeerIdentity, at address: NetworkAddress, _ limits: ClientLimits, _ group: any EventLoopGroup
    ) async throws -> PoolFile {
        let key = peer.publicKeyFingerprint
        let context = try TLSContext(.queryClient(pool: peer.identity.pool, serverKey: key))
        let connection = try await HTTPConnection.open(address, tls: context, limits: limits, group: group)
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: API.health.path(), headers: ["Host": address.description])
        _ = try await connection.exchange(head, body: nil, limits: limits)
        let server = PoolFile.Server(name: address.host, query: address.description, key: key.hexadecimal)
        return PoolFile(pool: peer.identity.pool, servers: [server])
    }

    /// Whether a server of this pool completes a handshake at the address, which may be its peer port.
    package static func isServer(of pool: String, at address: NetworkAddress, limits: ClientLimits, group: any EventLoopGroup) async -> Bool
    {
        do { return try await identity(of: address, limits, group).identity.pool == pool } catch { return false }
    }

    private static func wrongPort(_ address: NetworkAddress) -> ClientError {
        let port = NetworkAddress.standardAPIPort
        return .taskFailed(
            cause: "\(address) answers, but is not the API of an ovm server. Check the port (the default is \(port)).")
    }

    private static func identity(
        of address: NetworkAddress, _ limits: ClientLimits, _ group: any EventLoopGroup
    ) async throws(ClientError) -> PeerIdentity {
        let loop = group.next()
        let identity = loop.makePromise(of: PeerIdentity.self)
        var tlsLimits = TLSLimits()
        tlsLimits.handshakeTimeout = limits.connect
        let wanted = tlsLimits
        let bootstrap = ClientBootstrap(group: loop)
            .connectTimeout(TimeAmount(limits.connect))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let tls = try TLSContext(.firstContact).makeHandler(.connecting, limits: wanted)
                    try channel.pipeline.syncOperations.addHandlers([tls, FirstContactHandler(identity)])
                }
            }
        let channel: any Channel
        do {
            channel = try await bootstrap.connect(host: address.host, port: address.port).get()
        } catch {
            identity.fail(error)
            let failure = SentenceText.of("\(address) cannot be reached", cause: ConnectionFailureText.text(of: error))
            if ConnectionFailureText.isUnresolvedHost(error) {
                throw .taskFailed(cause: "\(failure) Check the spelling, DNS and /etc/hosts.")
            }
            throw .taskFailed(cause: "\(failure) Check the address and the port, and that the server's agent is running.")
        }
        defer { channel.close(promise: nil) }
        do { return try await identity.futureResult.get() } catch { throw wrongPort(address) }
    }
}

/// Waits for the end of the handshake.
private final class FirstContactHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let identity: EventLoopPromise<PeerIdentity>

    init(_ identity: EventLoopPromise<PeerIdentity>) { self.identity = identity }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let peer = (event as? TLSHandshakeCompleted)?.peer { identity.succeed(peer) }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        identity.fail(error)
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        identity.fail(ChannelError.eof)
        context.fireChannelInactive()
    }
}
