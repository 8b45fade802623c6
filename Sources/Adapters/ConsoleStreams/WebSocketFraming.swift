import AgentPorts
package import NIOCore
package import NIOWebSocket

/// Transports a console in WebSocket messages (RFC 6455). Use it on the channel's event loop only.
package final class WebSocketFraming: ChannelDuplexHandler {
    package typealias InboundIn = WebSocketFrame
    package typealias InboundOut = ByteBuffer
    package typealias OutboundIn = ByteBuffer
    package typealias OutboundOut = WebSocketFrame

    /// The side of the connection.
    package enum End: Hashable, Sendable {
        case client
        case server
    }

    /// The largest accepted frame, in bytes.
    package static let frameBytes = 64 * 1_024
    /// The interval at which a server pings the client.
    private static let pulse = TimeAmount.seconds(20)
    /// The number of intervals without an answer after which the connection is closed.
    private static let silentPulses = 3
    /// The longest reason in a close frame, in bytes (§5.5).
    private static let reasonBytes = 123

    private let end: End
    private var isWithinMessage = false
    private var hasSaidFarewell = false
    private var isReadAsked = false
    private var silence = 0
    private var timer: RepeatedTask?

    /// Adds the framing to a channel that now carries WebSocket frames. Call this on the channel's event loop.
    ///
    /// - Parameter handler: the handler that comes before the framing.
    /// - Returns: the handler after which the console's bytes arrive.
    package static func install(
        on channel: any Channel, _ end: End, after handler: any ChannelHandler
    ) throws -> WebSocketFraming {
        let decoder = ByteToMessageHandler(WebSocketFrameDecoder(maxFrameSize: frameBytes))
        let pipeline = channel.pipeline.syncOperations
        let framing = WebSocketFraming(end)
        try pipeline.addHandlers([WebSocketFrameEncoder(), decoder, framing], position: .after(handler))
        return framing
    }

    private init(_ end: End) { self.end = end }

    package func handlerAdded(context: ChannelHandlerContext) {
        let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        timer = context.eventLoop.scheduleRepeatedTask(initialDelay: Self.pulse, delay: Self.pulse) { _ in
            bound.value.0.beat(bound.value.1)
        }
    }

    package func handlerRemoved(context: ChannelHandlerContext) { timer?.cancel() }

    package func read(context: ChannelHandlerContext) {
        isReadAsked = true
        context.read()
    }

    package func channelReadComplete(context: ChannelHandlerContext) {
        isReadAsked = false
        context.fireChannelReadComplete()
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !hasSaidFarewell else { return }
        silence = 0
        let frame = unwrapInboundIn(data)
        guard (frame.maskKey != nil) == (end == .server) else {
            return refuse(.protocolError, "The console connection received invalid data (wrong WebSocket masking).", context)
        }
        guard !frame.rsv1, !frame.rsv2, !frame.rsv3 else {
            return refuse(.protocolError, "The console connection received an invalid WebSocket frame (reserved bits are set).", context)
        }
        switch frame.opcode {
        case .binary, .text, .continuation: takeData(frame, context)
        case .ping:
            // Skip the answer if the peer does not read. RFC 6455 requires an answer to the newest ping only.
            if context.channel.isWritable { send(.pong, frame.unmaskedData, context) }
        case .pong: break
        case .connectionClose: takeFarewell(frame, context)
        default:
            refuse(.protocolError, "The console connection received a WebSocket frame of an unknown type.", context)
        }
    }

    private func takeData(_ frame: WebSocketFrame, _ context: ChannelHandlerContext) {
        guard (frame.opcode == .continuation) == isWithinMessage else {
            return refuse(.protocolError, "The console connection received WebSocket frames in the wrong order.", context)
        }
        isWithinMessage = !frame.fin
        let bytes = frame.unmaskedData
        if bytes.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(bytes)) }
    }

    private func takeFarewell(_ frame: WebSocketFrame, _ context: ChannelHandlerContext) {
        var data = frame.unmaskedData
        let code = data.readWebSocketErrorCode() ?? .normalClosure
        let reason = data.readString(length: data.readableBytes) ?? ""
        let cause = Self.failure(of: code, reason.isEmpty ? "The console connection was closed." : reason)
        context.fireUserInboundEventTriggered(ConsoleEnded(cause))
        sayFarewell(code, "", context)
        context.close(promise: nil)
    }

    package func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? NIOWebSocketError else { return context.fireErrorCaught(error) }
        switch error {
        case .invalidFrameLength:
            refuse(
                .messageTooLarge, "The console connection received a WebSocket frame over \(Self.frameBytes) bytes.", context)
        case .fragmentedControlFrame, .multiByteControlFrameLength:
            refuse(.protocolError, "The console connection received an invalid WebSocket control frame.", context)
        }
    }

    package func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard !hasSaidFarewell else {
            promise?.fail(ChannelError.outputClosed)
            return
        }
        context.write(wrapOutboundOut(frame(.binary, unwrapOutboundIn(data))), promise: promise)
    }

    package func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?) {
        guard let closing = event as? ConsoleClosing else { return context.triggerUserOutboundEvent(event, promise: promise) }
        sayFarewell(Self.code(of: closing.cause), closing.cause?.cause ?? "", context)
        promise?.succeed()
    }

    // MARK: Helpers

    private func beat(_ context: ChannelHandlerContext) {
        // Count silence only while this side reads. Otherwise it could not notice an answer.
        if isReadAsked { silence += 1 }
        if silence >= Self.silentPulses {
            context.fireUserInboundEventTriggered(
                ConsoleEnded(.lost(cause: "The console connection was lost. The other side has not answered for a minute.")))
            return context.close(promise: nil)
        }
        if end == .server, context.channel.isWritable { send(.ping, ByteBuffer(), context) }
    }

    /// Closes the session after a protocol error of the other end.
    private func refuse(_ code: WebSocketErrorCode, _ reason: String, _ context: ChannelHandlerContext) {
        context.fireUserInboundEventTriggered(ConsoleEnded(Self.failure(ofProtocol: reason)))
        sayFarewell(code, reason, context)
        context.close(promise: nil)
    }

    private func sayFarewell(_ code: WebSocketErrorCode, _ reason: String, _ context: ChannelHandlerContext) {
        guard !hasSaidFarewell else { return }
        hasSaidFarewell = true
        var data = ByteBuffer()
        data.write(webSocketErrorCode: code)
        data.writeString(Self.shortened(reason))
        context.writeAndFlush(wrapOutboundOut(frame(.connectionClose, data)), promise: nil)
    }

    private func send(_ opcode: WebSocketOpcode, _ data: ByteBuffer, _ context: ChannelHandlerContext) {
        guard !hasSaidFarewell else { return }
        context.writeAndFlush(wrapOutboundOut(frame(opcode, data)), promise: nil)
    }

    private func frame(_ opcode: WebSocketOpcode, _ data: ByteBuffer) -> WebSocketFrame {
        WebSocketFrame(fin: true, opcode: opcode, maskKey: end == .client ? .random() : nil, data: data)
    }

    private static func code(of cause: ConsoleFailure?) -> WebSocketErrorCode {
        switch cause {
        case nil: .normalClosure
        case .notAllowed: .policyViolation
        // 1013 means "try again later". It comes from the registry of RFC 6455.
        case .tooMany: .unknown(1_013)
        case .notRunning, .noConsole, .noDisplay, .noLog, .faulty, .lost: .unexpectedServerError
        }
    }

    /// The reverse of `code(of:)`. The kind of the failure decides which advice the user gets.
    private static func failure(of code: WebSocketErrorCode, _ reason: String) -> ConsoleFailure? {
        switch code {
        case .normalClosure, .goingAway: nil
        case .policyViolation: .notAllowed(cause: reason)
        case .unknown(1_013): .tooMany(cause: reason)
        case .protocolError, .messageTooLarge: failure(ofProtocol: reason)
        default: .lost(cause: reason)
        }
    }

    /// Two programs of ovm send each other no invalid frames, so the advice is about the way between them.
    private static func failure(ofProtocol reason: String) -> ConsoleFailure {
        .faulty(cause: "\(reason) Open the console again. If the error repeats, check any proxy between you and the server.")
    }

    private static func shortened(_ reason: String) -> String {
        var text = reason
        while text.utf8.count > reasonBytes { text.removeLast() }
        return text
    }
}
