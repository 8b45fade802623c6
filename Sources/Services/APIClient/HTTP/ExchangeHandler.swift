import NIOCore
import NIOHTTP1
import NIOTLS
import OpenSSLTransport

/// A request, and the promise for the head of its answer.
struct Exchange: Sendable {
    let head: HTTPRequestHead
    let body: ByteBuffer?
    let answer: EventLoopPromise<HTTPResponseHead>
}

/// The last handler of a client connection. It handles one request at a time, and returns the answer's body in pieces.
///
/// It runs on its channel's event loop.
final class ExchangeHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    /// The maximum number of buffered bytes. Above it, the connection is not read until the caller has read a piece.
    private static let waitingLimit = 1_048_576
    /// The bytes of a request's body that are written at once.
    private static let sliceBytes = 262_144

    private var opened: EventLoopPromise<Void>?
    private var answer: EventLoopPromise<HTTPResponseHead>?
    /// The part of the request's body that is not written yet; nil after the end of the request.
    private var unsent: ByteBuffer?
    private var isSending = false
    private var pieces = CircularBuffer<ByteBuffer>()
    private var waitingBytes = 0
    private var reader: EventLoopPromise<ByteBuffer?>?
    private var isAnswering = false
    private var keepsAlive = true
    private var failure: AttemptFailure?
    private var context: ChannelHandlerContext?

    /// - Parameter opened: succeeds after the TLS handshake.
    init(opened: EventLoopPromise<Void>) { self.opened = opened }

    /// Whether another request may be sent on this connection.
    var isReusable: Bool {
        failure == nil && keepsAlive && !isAnswering && answer == nil && unsent == nil && context?.channel.isActive == true
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        end("the connection was closed")
        self.context = nil
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is TLSHandshakeCompleted { opened.take()?.succeed() }
        if case ChannelEvent.inputClosed = event {
            end("the server closed the connection")
            context.close(promise: nil)
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // The opener gets the error itself, because a refused certificate needs other advice than a broken connection.
        opened.take()?.fail(error)
        end(ConnectionFailureText.text(of: error))
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        end("the connection was closed")
        context.fireChannelInactive()
    }

    /// Sends a request. If the channel is not usable, the answer's promise fails at once.
    func begin(_ exchange: Exchange) {
        guard isReusable, let context else {
            let cause: String = if case .lost(let cause) = failure { cause } else { "the connection was lost" }
            exchange.answer.fail(AttemptFailure.notSent(cause: cause))
            return
        }
        answer = exchange.answer
        isAnswering = true
        context.write(wrapOutboundOut(.head(exchange.head)), promise: nil)
        unsent = exchange.body ?? ByteBuffer()
        sendBody(context)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        sendBody(context)
        context.fireChannelWritabilityChanged()
    }

    /// Writes the body as fast as the connection takes it. So the server receives the first bytes of a long body while the others are not
    /// encrypted yet, and their ciphertext needs little memory.
    private func sendBody(_ context: ChannelHandlerContext) {
        // A flush can call this function again.
        guard !isSending else { return }
        isSending = true
        defer { isSending = false }
        while context.channel.isWritable, var rest = unsent {
            let slice = rest.readSlice(length: min(rest.readableBytes, Self.sliceBytes)) ?? ByteBuffer()
            let isLast = rest.readableBytes == 0
            unsent = isLast ? nil : rest
            if slice.readableBytes > 0 { context.write(wrapOutboundOut(.body(.byteBuffer(slice))), promise: nil) }
            if isLast { context.write(wrapOutboundOut(.end(nil)), promise: nil) }
            context.flush()
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            // Informational answers such as 100 Continue precede the real answer.
            guard head.status.code >= 200 else { return }
            keepsAlive = keepsAlive && head.isKeepAlive
            answer.take()?.succeed(head)
        case .body(let piece):
            deliver(piece, context)
        case .end:
            isAnswering = false
            reader.take()?.succeed(nil)
            if !keepsAlive { context.close(promise: nil) }
        }
    }

    /// Returns the next piece of the answer's body; nil after the last one.
    func nextPiece(_ promise: EventLoopPromise<ByteBuffer?>) {
        precondition(reader == nil, "an answer's body was read by two")
        if let piece = pieces.popFirst() {
            waitingBytes -= piece.readableBytes
            if waitingBytes <= Self.waitingLimit { setReading(true) }
            promise.succeed(piece)
        } else if !isAnswering {
            promise.succeed(nil)
        } else if let failure {
            promise.fail(failure)
        } else {
            reader = promise
        }
    }

    /// Cancels the request and closes the connection.
    func giveUp(_ cause: AttemptFailure) {
        fail(cause)
        context?.close(promise: nil)
    }

    private func deliver(_ piece: ByteBuffer, _ context: ChannelHandlerContext) {
        if let reader = reader.take() { return reader.succeed(piece) }
        pieces.append(piece)
        waitingBytes += piece.readableBytes
        if waitingBytes > Self.waitingLimit { setReading(false) }
    }

    private func setReading(_ isOn: Bool) {
        // A closing channel refuses this option. Its remaining data is still delivered.
        context?.channel.setOption(.autoRead, value: isOn).whenFailure { _ in }
    }

    private func end(_ cause: String) { fail(.lost(cause: cause)) }

    /// Fails all waiting promises with the first cause, because later errors only follow from it.
    private func fail(_ cause: AttemptFailure) {
        let first = failure ?? cause
        failure = first
        unsent = nil
        opened.take()?.fail(first)
        answer.take()?.fail(first)
        reader.take()?.fail(first)
    }
}
