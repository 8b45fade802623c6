import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP1
import OpenSSLTransport
import PoolModel

/// HTTP/1.1 over TLS. The TLS handler and the guard are below the HTTP library's own handlers.
struct SecureHTTPChannel: ServerChildChannel {
    typealias Value = HTTP1Channel.Value

    let http: HTTP1Channel
    let tls: CurrentTLSContext
    let rateLimiter: ClientRateLimiter

    /// The error for a connection over the limit, which was closed.
    struct ConnectionRefused: Error {}

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        let now = MonotonicInstant(nanoseconds: Int64(clamping: NIODeadline.now().uptimeNanoseconds))
        let address = ClientAddress(channel.remoteAddress)
        guard let permit = rateLimiter.enter(address, at: now, close: { channel.close(promise: nil) }) else {
            // The connection is closed before TLS starts, because this must cost less than connecting.
            return channel.close().flatMapThrowing { throw ConnectionRefused() }
        }
        channel.closeFuture.whenComplete { _ in permit.leave() }
        return channel.eventLoop.makeCompletedFuture {
            // An upload needs half as many reads with a larger buffer.
            try channel.syncOptions?.setOption(
                .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 64, initial: 2_048, maximum: 131_072))
            let pipeline = channel.pipeline.syncOperations
            try pipeline.addHandlers([tls.context.makeHandler(.accepting), ConnectionGuard(permit)])
        }.flatMap { http.setup(channel: channel, logger: logger) }.map { value in

            // A server that ends discards connections that it has accepted but not served yet. NIO ends the process if the writer of an
            // open connection is released. So the connection keeps its own writer until it has closed.
            channel.closeFuture.whenComplete { _ in withExtendedLifetime(value) {} }
            return value
        }
    }

    func handle(value: Value, logger: Logger) async { await http.handle(value: value, logger: logger) }

    private static var configuration: HTTP1Channel.Configuration {
        HTTP1Channel.Configuration(
            // The guard closes idle connections.
            idleTimeout: nil,
            httpDecoderConfiguration: HTTP1Channel.Configuration.DecoderConfiguration(
                maxHeaderFieldSize: APILimits.headerBytes, maxHeaderListSize: APILimits.headerBytes,
                maxHeaderFieldCount: APILimits.headerFields))
    }
}

extension SecureHTTPChannel {
    /// Creates a channel that reports the start and the end of each request to the guard.
    init(_ responder: APIResponder, _ tls: CurrentTLSContext) {
        let http = HTTP1Channel(
            responder: { request, writer, channel in
                try await channel.triggerUserOutboundEvent(ConnectionGuard.Phase.requestBegan)
                try await responder.respond(to: request, writer, on: channel)
                try await channel.triggerUserOutboundEvent(ConnectionGuard.Phase.requestEnded)
            }, configuration: Self.configuration)
        self.init(http: http, tls: tls, rateLimiter: responder.service.rateLimiter)
    }
}
