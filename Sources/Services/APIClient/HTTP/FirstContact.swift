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
        let key = peer.publicKeyFingerprint
        // The port for the other agents shows the same certificate, but answers no requests. A person should learn that before typing a
        // password.
        do {
            let context = try TLSContext(.queryClient(pool: peer.identity.pool, serverKey: key))
            let connection = try await HTTPConnection.open(address, tls: context, limits: limits, group: group)
            let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: API.health.path(), headers: ["Host": address.description])
            _ = try await connection.exchange(head, body: nil, limits: limits)
        } catch {
            throw wrongPort(address)
        }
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
        do {
            return try await identity.futureResult.get()
        } catch TLSError.certificateRefused(.noIdentity) {
            throw .taskFailed(
                cause: """
                    \(address) answers, but not with the key of an ovm server. Name one of the servers, not the address of the pool, and \
                    check the port (the default is \(NetworkAddress.standardAPIPort)).
                    """)
        } catch {
            throw wrongPort(address)
        }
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
