import AgentPorts
import NIOCore

/// The last handler of a console's pipeline. Use it on the channel's event loop only.
final class ConsoleStreamHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The time limit for sending the remaining data after the stream was closed.
    private static let farewell = TimeAmount.seconds(2)

    private let lostCause: String?
    private var context: ChannelHandlerContext?
    private var pieces = CircularBuffer<ByteBuffer>()
    private var keptBytes = 0
    private var reader: EventLoopPromise<[UInt8]?>?
    private var writers: [EventLoopPromise<Void>] = []
    /// The result of the stream, or nil while it is open.
    private var end: Result<Void, ConsoleFailure>?
    private var isClosing = false
    private var isReadHeld = false
    private var lastWrite: EventLoopFuture<Void>?

    init(lostCause: String?) { self.lostCause = lostCause }

    // MARK: The channel

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        conclude(unexplained)
        self.context = nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let piece = unwrapInboundIn(data)
        guard !isClosing, end == nil, piece.readableBytes > 0 else { return }
        pieces.append(piece)
        keptBytes += piece.readableBytes
        if let waiting = reader.take() { take(waiting) }
    }

    /// Stops reading from the channel if the reader is too slow. The sender then has to wait.
    func read(context: ChannelHandlerContext) {
        if keptBytes >= ConsoleLimits.bufferBytes, !isClosing { isReadHeld = true } else { context.read() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { releaseWriters() }
        context.fireChannelWritabilityChanged()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case let ended as ConsoleEnded:
            conclude(ended.cause.map { .failure($0) } ?? .success(()))
        case ChannelEvent.inputClosed:
            conclude(unexplained)
            finish(nil)
        case is ChannelShouldQuiesceEvent:
            finish(.lost(cause: "The agent that serves the console is stopping."))
        default: context.fireUserInboundEventTriggered(event)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        conclude(unexplained)
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        conclude(unexplained)
        finish(nil)
    }

    // MARK: The stream

    func take(_ promise: EventLoopPromise<[UInt8]?>) {
        precondition(reader == nil, "two readers used one console")
        if var piece = pieces.popFirst() {
            let bytes = piece.readBytes(length: min(piece.readableBytes, ConsoleLimits.pieceBytes)) ?? []
            keptBytes -= bytes.count
            if piece.readableBytes > 0 { pieces.prepend(piece) }
            if isReadHeld, keptBytes < ConsoleLimits.bufferBytes {
                isReadHeld = false
                context?.read()
            }
            return promise.succeed(bytes)
        }
        switch end {
        case nil: reader = promise
        case .success: promise.succeed(nil)
        case .failure(let failure): promise.fail(failure)
        }
    }

    func give(_ piece: ByteBuffer, _ promise: EventLoopPromise<Void>) {
        guard end == nil, !isClosing, let context else {
            return promise.fail(failure ?? .lost(cause: "The console has ended."))
        }
        let written = context.eventLoop.makePromise(of: Void.self)
        lastWrite = written.futureResult
        context.writeAndFlush(wrapOutboundOut(piece), promise: written)
        if context.channel.isWritable { promise.succeed() } else { writers.append(promise) }
    }

    func finish(_ cause: ConsoleFailure?) {
        guard !isClosing else { return }
        isClosing = true
        conclude(cause.map { .failure($0) } ?? .success(()))
        guard let context else { return }
        context.triggerUserOutboundEvent(ConsoleClosing(cause: cause), promise: nil)
        let channel = context.channel
        // Otherwise a peer that does not read its data could keep a closed console open.
        let timer = context.eventLoop.scheduleTask(in: Self.farewell) { channel.close(promise: nil) }
        channel.closeFuture.whenComplete { _ in timer.cancel() }
        guard let lastWrite else { return channel.close(promise: nil) }
        lastWrite.whenComplete { _ in channel.close(promise: nil) }
    }

    // MARK: Helpers

    private var unexplained: Result<Void, ConsoleFailure> {
        lostCause.map { .failure(.lost(cause: $0)) } ?? .success(())
    }

    private var failure: ConsoleFailure? {
        if case .failure(let failure) = end { failure } else { nil }
    }

    /// Stores the first end and ignores later ones. Data that arrived before the end can still be read.
    private func conclude(_ result: Result<Void, ConsoleFailure>) {
        if end == nil { end = result }
        releaseWriters()
        if let waiting = reader.take() { take(waiting) }
        if isClosing {
            pieces.removeAll()
            keptBytes = 0
        }
    }

    private func releaseWriters() {
        let waiting = writers
        writers = []
        for writer in waiting {
            if end == nil { writer.succeed() } else { writer.fail(failure ?? .lost(cause: "The console has ended.")) }
        }
    }
}
