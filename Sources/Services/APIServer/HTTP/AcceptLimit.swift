import NIOCore

/// Accepts no further connections while too many are open. It belongs to the event loop of the listener.
///
/// `ClientRateLimiter` closes a connection over its own, lower limit on the loop of that connection. If that loop is busy, accepted
/// connections would pile up and use all file descriptors of the agent.
final class AcceptLimit: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias OutboundIn = Never

    private let limit: Int
    private var open = 0
    private var isReadHeld = false

    init(_ limit: Int) { self.limit = limit }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        open += 1
        unwrapInboundIn(data).closeFuture.hop(to: context.eventLoop).assumeIsolated().whenComplete { _ in
            self.open -= 1
            if self.isReadHeld { self.read(context: context) }
        }
        context.fireChannelRead(data)
    }

    func read(context: ChannelHandlerContext) {
        isReadHeld = open >= limit
        if !isReadHeld { context.read() }
    }
}
