import APIDocuments
import NIOCore
import NIOHTTP1
import PoolRequests

/// HTTP/1.1 on one connection. It answers the requests one by one, each in a task.
///
/// It reads no further while a request waits for its turn, or while a body waits for its reader. It begins no request while the client
/// leaves answers unread. So a connection never has more than one read of requests in memory.
///
/// It belongs to its channel's event loop. The task of a request reaches it through a `ConnectionLink`.
final class HTTPConnection: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum Input {
        case part(HTTPServerRequestPart)
        /// The client has sent something else than HTTP.
        case invalid
        /// The client sends nothing more, but may still read.
        case end
    }

    private enum Stage {
        case idle
        /// The head has arrived. The rest of the same read may still have the body.
        case arriving(HTTPRequestHead)
        case answering
        /// The answer is written. The rest of the request's body is discarded.
        case answered(isLast: Bool)
        /// No further request is answered.
        case closing
    }

    private let responder: APIResponder
    private let guardian: ConnectionGuard
    private let address: ClientAddress
    private let host: String
    private let ended: EventLoopPromise<Void>
    /// Nil after the connection has closed.
    private var context: ChannelHandlerContext?

    private var inputs = CircularBuffer<Input>(initialCapacity: 4)
    private var stage = Stage.idle
    private var body = IncomingBody()
    private var task: Task<Void, Never>?
    private var regular: RegularCaller?
    /// Whether the client waits for the status 100 before it sends the body.
    private var isContinueOwed = false
    private var isStreaming = false
    /// The writer of a stream, which waits until the client has read more.
    private var writer: EventLoopPromise<Void>?
    private var isReadHeld = false
    private var isAdvancing = false
    private var hasInputEnded = false
    private var hasOutputEnded = false
    private var isStopping = false

    /// Adds the handlers for HTTP to the end of a channel's pipeline. Call this on the channel's event loop.
    ///
    /// - Returns: a future that succeeds when the channel has closed and its last request has ended.
    static func install(
        on channel: any Channel, _ responder: APIResponder, _ permit: ConnectionPermit?, timeouts: ConnectionTimeouts = ConnectionTimeouts()
    ) throws -> EventLoopFuture<Void> {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = APILimits.headerBytes
        limits.maxHeaderListSize = APILimits.headerBytes
        limits.maxHeaderFieldCount = APILimits.headerFields
        // After a request for another protocol, the decoder only collects the bytes.
        let decoder = ByteToMessageHandler(HTTPRequestDecoder(limitConfiguration: limits), maximumBufferSize: 2 * APILimits.headerBytes)
        let guardian = ConnectionGuard(permit, timeouts: timeouts)
        try channel.pipeline.syncOperations.addHandlers(guardian, decoder)
        let connection = HTTPConnection(channel, responder, guardian)
        do {
            try channel.pipeline.syncOperations.addHandler(connection)
        } catch {
            connection.ended.succeed()
            throw error
        }
        return connection.ended.futureResult
    }

    private init(_ channel: any Channel, _ responder: APIResponder, _ guardian: ConnectionGuard) {
        self.responder = responder
        self.guardian = guardian
        address = ClientAddress(channel.remoteAddress)
        host = ClientAddress.host(of: channel.remoteAddress)
        ended = channel.eventLoop.makePromise()
    }

    // MARK: The channel

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        // An upload still stores the bytes that have arrived.
        if case .answering = stage { while !body.hasEnded, let input = inputs.popFirst() { receive(input) } }
        self.context = nil
        stage = .closing
        body.end(.broken)
        writer.take()?.fail(ChannelError.ioOnClosedChannel)
        if isStreaming { task?.cancel() }
        if task == nil { ended.succeed() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { inputs.append(.part(unwrapInboundIn(data))) }
    func channelReadComplete(context: ChannelHandlerContext) { advance() }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // The decoder refuses all bytes after its first error.
        if error is ByteToMessageDecoderError { return }
        guard error is HTTPParserError else { return context.close(promise: nil) }
        inputs.append(.invalid)
        advance()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { return stopSoon(context) }
        guard case ChannelEvent.inputClosed = event else { return }
        hasInputEnded = true
        inputs.append(.end)
        advance()
        closeIfBothEnded()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        guard context.channel.isWritable else { return }
        writer.take()?.succeed()
        advance()
    }

    func read(context: ChannelHandlerContext) {
        isReadHeld = !wantsInput
        if !isReadHeld { context.read() }
    }

    private var wantsInput: Bool { inputs.isEmpty && !body.isFull }

    /// A busy client may have sent its next request already. It gets the answer 503, and knows that it can ask another server. A closed
    /// connection would leave the outcome of a write unknown.
    private func stopSoon(_ context: ChannelHandlerContext) {
        if isStreaming { return stop() }
        let timer = context.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(200)) { self.stop() }
        ended.futureResult.assumeIsolated().whenComplete { _ in timer.cancel() }
    }

    /// Closes an idle connection at once. A request is cancelled, and the client still gets its answer.
    private func stop() {
        isStopping = true
        guard let task else { return close() }
        body.end(.broken)
        writer.take()?.fail(ChannelError.outputClosed)
        task.cancel()
    }

    private func close() {
        stage = .closing
        context?.close(promise: nil)
    }

    // MARK: Requests

    /// Does all that the inputs allow. A write can call this again, so the outer call does the work of both.
    private func advance() {
        guard !isAdvancing else { return }
        isAdvancing = true
        while let context, step(context) {}
        isAdvancing = false
        if isReadHeld, let context { read(context: context) }
    }

    /// Returns false if the connection has to wait.
    private func step(_ context: ChannelHandlerContext) -> Bool {
        switch stage {
        case .closing:
            inputs.removeAll()
            return false
        case .idle:
            guard context.channel.isWritable, let input = inputs.popFirst() else { return false }
            begin(input, context)
        case _ where !body.hasEnded && !inputs.isEmpty: receive(inputs.removeFirst())
        case .arriving(let head): start(head, context)
        case .answering: return false
        case .answered(let isLast):
            guard body.hasEnded else { return false }
            if isLast || !body.isComplete { linger(context) } else { rest() }
        }
        return true
    }

    private func begin(_ input: Input, _ context: ChannelHandlerContext) {
        switch input {
        case .part(.head(let head)):
            guardian.note(.requestBegan)
            body = IncomingBody()
            stage = .arriving(head)
        case .part, .invalid:
            guardian.note(.requestBegan)
            context.writeAndFlush(wrapOutboundOut(ResponseText.closing(with: .notHTTP)), promise: nil)
            linger(context)
        case .end: linger(context)
        }
    }

    private func receive(_ input: Input) {
        switch input {
        case .part(.body(let bytes)): body.append(bytes)
        case .part(.end): body.end(.complete)
        case .part(.head), .invalid, .end: body.end(.broken)
        }
    }

    private func start(_ head: HTTPRequestHead, _ context: ChannelHandlerContext) {
        stage = .answering
        let link = ConnectionLink(self, on: context.channel)
        let arrived = ArrivedRequest(head, body: body.takeIfComplete(), peer: guardian.peer, address: address, host: host)
        isContinueOwed = arrived.waitsForContinue
        // Most connections have one caller. Its requests begin on its own thread, and need no other one.
        let lane = regular.flatMap { $0.credential == arrived.credential ? $0.lane : nil }
        task = Task(executorPreference: lane) { [responder] in await responder.respond(to: arrived, over: link) }
    }

    private func rest() {
        stage = .idle
        guardian.note(.requestEnded)
    }

    /// Ends our direction after the written answers, and closes when the client does. To close both directions with unread data would
    /// reset the connection, and the client could lose the answer.
    private func linger(_ context: ChannelHandlerContext) {
        stage = .closing
        guardian.note(.restExpected)
        let sent = context.eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenComplete { _ in
            self.hasOutputEnded = true
            self.closeIfBothEnded()
        }
        context.close(mode: .output, promise: sent)
    }

    private func closeIfBothEnded() { if hasInputEnded && hasOutputEnded { close() } }

    // MARK: The task of a request

    /// Passes on the next bytes of the body, when `count` have arrived or the body has ended.
    ///
    /// - Parameter timeout: nil for a part of an upload, whose time limit closes the connection.
    func take(atLeast count: Int, within timeout: Duration?, _ promise: EventLoopPromise<IncomingBody.Piece>) {
        if isContinueOwed { context?.writeAndFlush(wrapOutboundOut(ResponseText.continue), promise: nil) }
        isContinueOwed = false
        let done = promise.futureResult.assumeIsolated()
        if let timeout {
            let timer = promise.futureResult.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(timeout)) { self.body.timeOut() }
            done.whenComplete { _ in timer.cancel() }
        } else {
            guardian.note(.partExpected)
            done.whenComplete { _ in self.guardian.note(.partArrived) }
        }
        body.take(atLeast: count, promise)
        advance()
    }

    /// Records the caller before the first byte of the answer.
    func beginAnswer(for caller: RegularCaller?, isStream: Bool) {
        regular = caller
        if let caller { guardian.note(.callerKnown(caller.caller)) }
        body.discard()
        isStreaming = isStream
        advance()
    }

    /// Writes a part of a stream. The promise succeeds when there is room for more.
    func write(_ bytes: ByteBuffer, _ promise: EventLoopPromise<Void>) {
        guard let context else { return promise.fail(ChannelError.ioOnClosedChannel) }
        context.writeAndFlush(wrapOutboundOut(bytes), promise: nil)
        if context.channel.isWritable { return promise.succeed() }
        if isStopping { promise.fail(ChannelError.outputClosed) } else { writer = promise }
    }

    /// Ends the request. Each task calls this once, as its last step.
    ///
    /// - Parameter bytes: the rest of the answer. Nil closes the connection, because the answer cannot be completed.
    func endAnswer(with bytes: ByteBuffer?, isLast: Bool) {
        task = nil
        isStreaming = false
        guard let context else { return ended.succeed() }
        if let bytes { context.writeAndFlush(wrapOutboundOut(bytes), promise: nil) }
        guard bytes != nil, !isStopping else { return close() }
        stage = .answered(isLast: isLast)
        if !body.hasEnded { guardian.note(.restExpected) }
        advance()
    }
}

/// The caller of the latest request of a connection.
struct RegularCaller: Sendable {
    let caller: Caller
    let credential: Result<ShownCredential, APIRefusal>
    let lane: any TaskExecutor
}
