import APIDocuments
import NIOCore
import OpenSSLTransport
import PoolRequests

/// Watches one connection between TLS and HTTP. It knows the identity of the client, and enforces the time limits.
///
/// It belongs to its channel's event loop.
final class ConnectionGuard: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// An event of a request, which `HTTPConnection` reports.
    enum Phase: Hashable, Sendable {
        case requestBegan
        /// The caller of a request is known.
        case callerKnown(Caller)
        /// The next part of a long body is read from the connection.
        case partExpected
        /// The part has arrived, and is being stored.
        case partArrived
        /// The answer is written. The client still has to send the rest of its body, or to close the connection.
        case restExpected
        case requestEnded
    }

    /// The identity in the client's certificate; nil without a certificate.
    private(set) var peer: PeerIdentity?
    /// The seat of this connection; nil after its caller is known.
    private var permit: ConnectionPermit?
    private let timeouts: ConnectionTimeouts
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

    init(_ permit: ConnectionPermit? = nil, timeouts: ConnectionTimeouts = ConnectionTimeouts()) {
        self.permit = permit
        self.timeouts = timeouts
    }

    /// Starts the time limit for the first request. It is as short as for a head that has begun, because a new client should have a
    /// request.
    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        isWithinHead = true
        expect(within: timeouts.head)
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
                expect(within: timeouts.head)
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

    func note(_ phase: Phase) {
        switch phase {
        case .requestBegan: requestBegan()
        case .callerKnown(let caller): if permit?.recognise(caller) == true { permit = nil }
        case .partExpected: expect(within: APILimits.uploadPartTimeout)
        case .partArrived: deadline = nil
        case .restExpected:
            permit?.setAnswering(false)
            expect(within: APILimits.bodyTimeout)
        case .requestEnded: requestEnded()
        }
    }

    private func requestBegan() {
        isAnswering = true
        isWithinHead = false
        hasHeadBegun = false
        deadline = nil
        permit?.setAnswering(true)
    }

    private func requestEnded() {
        isAnswering = false
        permit?.setAnswering(false)
        expect(within: timeouts.idle)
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
        context.writeAndFlush(wrapOutboundOut(ResponseText.closing(with: .headTooSlow)), promise: nil)
        context.close(promise: nil)
    }

    private func stopWaiting() {
        look?.cancel()
        readingDeadline?.cancel()
    }
}
