import APIDocuments
import NIOCore
import OpenSSLTransport

/// Watches one connection between TLS and HTTP. It knows the identity of the client, and enforces the time limits.
///
/// It belongs to its channel's event loop.
final class ConnectionGuard: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// An event of a request. The responder sends it down the pipeline.
    enum Phase: Hashable, Sendable {
        case requestBegan
        /// The caller of a request is known.
        case callerKnown(Caller)
        /// The next part of a long body is read from the connection.
        case partExpected
        /// The part has arrived, and is being stored.
        case partArrived
        case requestEnded
    }

    /// The identity in the client's certificate; nil without a certificate.
    private(set) var peer: PeerIdentity?
    /// The seat of this connection; nil after its caller is known.
    private var permit: ConnectionPermit?
    private var context: ChannelHandlerContext?
    /// The time at which the connection is closed; nil if nothing is expected from the client.
    private var deadline: NIODeadline?
    /// The next check of the deadline. There is no timer for each request, because occasional checks cost less.
    private var look: Scheduled<Void>?
    private var readingDeadline: Scheduled<Void>?
    private var isAnswering = false
    /// Whether a head is expected within the time limit, and whether a part of it has arrived.
    private var isWithinHead = false
    private var hasHeadBegun = false
    private var isSecure = false

    init(_ permit: ConnectionPermit? = nil) { self.permit = permit }

    /// Starts the time limit for the first request. It is as short as for a head that has begun, because a new client should have a
    /// request.
    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        isWithinHead = true
        expect(within: APILimits.headTimeout)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        stopWaiting()
        self.context = nil
    }

    func channelInactive(context: ChannelHandlerContext) {
        stopWaiting()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if !isAnswering {
            hasHeadBegun = true
            if !isWithinHead {
                isWithinHead = true
                expect(within: APILimits.headTimeout)
            }
        }
        context.fireChannelRead(data)
    }

    /// Starts the time limit for a client that does not read its answers. They would fill the buffers for ever.
    func channelWritabilityChanged(context: ChannelHandlerContext) {
        readingDeadline?.cancel()
        readingDeadline =
            context.channel.isWritable
            ? nil
            : context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(APILimits.readTimeout)) { self.giveUp(context) }
        context.fireChannelWritabilityChanged()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let completed = event as? TLSHandshakeCompleted {
            peer = completed.peer
            isSecure = true
        }
        context.fireUserInboundEventTriggered(event)
    }

    func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?) {
        guard let phase = event as? Phase else {
            context.triggerUserOutboundEvent(event, promise: promise)
            return
        }
        switch phase {
        case .requestBegan: requestBegan()
        case .callerKnown(let caller): if permit?.recognise(caller) == true { permit = nil }
        case .partExpected: expect(within: APILimits.uploadPartTimeout)
        case .partArrived: deadline = nil
        case .requestEnded: requestEnded()
        }
        promise?.succeed(())
    }

    /// Called when a complete request has arrived.
    func requestBegan() {
        isAnswering = true
        isWithinHead = false
        hasHeadBegun = false
        deadline = nil
        permit?.setAnswering(true)
    }

    func requestEnded() {
        isAnswering = false
        permit?.setAnswering(false)
        expect(within: APILimits.idleTimeout)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let buffer = unwrapOutboundIn(data)
        // The HTTP library answers invalid requests with an empty 400. The client should get a problem document instead. Our own refusals
        // always have a body.
        let isBareRefusal =
            buffer.readableBytesView.starts(with: Self.bareRefusal)
            && String(buffer: buffer).lowercased().contains("\r\ncontent-length: 0\r\n")
        context.write(wrapOutboundOut(isBareRefusal ? Self.badHead(context.channel.allocator) : buffer), promise: promise)
    }

    /// Starts a time limit. Single bytes do not extend it: the whole head must arrive in time.
    private func expect(within timeout: Duration) {
        guard let context else { return }
        deadline = context.eventLoop.now + TimeAmount(timeout)
        if look == nil { scheduleLook(context) }
    }

    /// Schedules the next check. The time limit for a head is the shortest one, so this check is never too late for another limit.
    private func scheduleLook(_ context: ChannelHandlerContext) {
        guard let deadline else { return }
        let wait = min(deadline - context.eventLoop.now, TimeAmount(APILimits.headTimeout))
        look = context.eventLoop.assumeIsolated().scheduleTask(in: wait) {
            self.look = nil
            guard let deadline = self.deadline else { return }
            if context.eventLoop.now >= deadline { self.giveUp(context) } else { self.scheduleLook(context) }
        }
    }

    /// Closes the connection. A client that has sent a part of a request gets the reason. Without a TLS handshake or a request, there is no
    /// answer.
    private func giveUp(_ context: ChannelHandlerContext) {
        guard isSecure, hasHeadBegun, !isAnswering else { return context.close(promise: nil) }
        context.writeAndFlush(wrapOutboundOut(Self.slowHead(context.channel.allocator)), promise: nil)
        context.close(promise: nil)
    }

    private func stopWaiting() {
        look?.cancel()
        readingDeadline?.cancel()
    }

    private static let bareRefusal = Array("HTTP/1.1 400 Bad Request\r\n".utf8)

    private static func badHead(_ allocator: ByteBufferAllocator) -> ByteBuffer {
        let refusal = APIRefusal(
            .badRequest, cause: "The request is not valid HTTP/1.1, or its headers are larger than \(APILimits.headerBytes) bytes.",
            remedy: "Check the format of the request and the size of its headers.")
        return text(of: refusal, "400 Bad Request", allocator)
    }

    private static func slowHead(_ allocator: ByteBufferAllocator) -> ByteBuffer {
        let refusal = APIRefusal(
            .tooSlow, cause: "The request's headers did not arrive within \(SentenceText.span(APILimits.headTimeout)).",
            remedy: "Check the network connection, then try again.")
        return text(of: refusal, "408 Request Timeout", allocator)
    }

    private static func text(of refusal: APIRefusal, _ status: String, _ allocator: ByteBufferAllocator) -> ByteBuffer {
        guard case .bytes(let body) = APIReply(refusal).content else { return ByteBuffer() }
        var buffer = allocator.buffer(capacity: body.count + 160)
        buffer.writeString("HTTP/1.1 \(status)\r\nConnection: close\r\nContent-Type: \(ProblemDocument.mediaType)\r\n")
        buffer.writeString("Content-Length: \(body.count)\r\n\r\n")
        buffer.writeBytes(body)
        return buffer
    }
}
