import AgentCore
import AgentPorts
import APIDocuments
import EventLoops
import Logging
import NIOCore
import NIOHTTP1
import OpenSSLTransport

/// Answers quick requests on the event loop of their connection. Passes all others on to the HTTP library.
///
/// The agent uses the same event loop, so a quick request needs no other thread. Both ways use the same routes.
final class QuickRequestHandler: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    private let service: PoolAPI
    private let connection: ConnectionGuard
    /// The place below HTTP's encoder. Replies are written here, because they are already encoded.
    private let encoder: ChannelHandlerContext
    private let runner: RequestRunner
    /// The agent's state, if the agent uses the event loop of this connection.
    private let direct: PoolAccess.Direct?
    private let log: Logger
    private let address: SocketAddress?
    private var context: ChannelHandlerContext?
    private var date = HTTPDate()
    /// The header fields of the latest quick request.
    private var latestFields: ClientFields?

    /// The number of requests that the HTTP library has not answered yet. While there are any, all further requests go to the library too,
    /// so that the answers keep their order.
    private var passedOn = 0
    /// Whether the library has received something since the last end of a read.
    private var hasPassedOn = false
    /// A quick request whose body has not arrived completely.
    private var collected: QuickRequest?
    private var body: ByteBuffer?
    private var isAnswering = false
    /// The parts of further requests that arrived during an answer.
    private var waiting = CircularBuffer<HTTPServerRequestPart>()
    private var waitingEvents: [Any] = []
    private var isReadWaiting = false
    /// Whether the present read from the connection has brought a request.
    private var hasRequestInRead = false

    init(_ service: PoolAPI, _ connection: ConnectionGuard, encoder: ChannelHandlerContext, log: Logger) {
        self.service = service
        self.connection = connection
        self.encoder = encoder
        self.log = log
        runner = RequestRunner(service.executor(of: encoder.eventLoop))
        direct = service.directPool(on: encoder.eventLoop)
        address = encoder.channel.remoteAddress
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    // MARK: Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let part = unwrapInboundIn(data)
        let isPipelined = hasRequestInRead
        if case .head = part { hasRequestInRead = true }
        if isAnswering || !waiting.isEmpty { waiting.append(part) } else { take(part, isPipelined: isPipelined, context) }
    }

    /// A client that sends requests but does not read the answers has to wait.
    func read(context: ChannelHandlerContext) {
        if waiting.isEmpty { context.read() } else { isReadWaiting = true }
    }

    /// Delays events about the end of the connection until the answer is written.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if isAnswering || !waiting.isEmpty { waitingEvents.append(event) } else { context.fireUserInboundEventTriggered(event) }
    }

    /// The library gets pipelined requests, and those of a client that reads no answers. It works on other threads, and stops reading while
    /// it cannot write. Here, a backlog would be answered in one turn, and the loop would not read from the other agents meanwhile.
    private func take(_ part: HTTPServerRequestPart, isPipelined: Bool, _ context: ChannelHandlerContext) {
        switch part {
        case .head(let head):
            if passedOn == 0, !isPipelined, context.channel.isWritable, let request = quickRequest(head) {
                collected = request
                return
            }
            passedOn += 1
        case .body(let bytes):
            if collected != nil {
                if body == nil { body = bytes } else { body?.writeImmutableBuffer(bytes) }
                return
            }
        case .end:
            if let request = collected {
                collected = nil
                let body = body.take()
                if let body { service.metrics.received(bodyOf: body.readableBytes) }
                return answer(request, body, context)
            }
        }
        hasPassedOn = true
        context.fireChannelRead(wrapInboundOut(part))
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        hasRequestInRead = false
        passOnReadComplete(context)
    }

    /// Quick requests do not concern the handlers of the library.
    private func passOnReadComplete(_ context: ChannelHandlerContext) {
        guard hasPassedOn else { return }
        hasPassedOn = false
        context.fireChannelReadComplete()
    }

    /// Reads the head of a request. Returns nil if the route is not quick, or if the head is unusual or invalid. The HTTP library then
    /// handles the request.
    private func quickRequest(_ head: HTTPRequestHead) -> QuickRequest? {
        guard head.version == .http1_1, head.method != .HEAD, let fields = fields(of: head) else { return nil }
        if let call = TagCall(head, fields) { return .tag(call) }
        do throws(APIRefusal) {
            let routed = try fields.request(head.method.rawValue, head.uri, in: service.table)
            return routed.route.isQuick ? .other(routed) : nil
        } catch {
            return nil
        }
    }

    private func fields(of head: HTTPRequestHead) -> ClientFields? {
        if let latestFields, latestFields.areSame(as: head.headers) { return latestFields }
        let client = ClientFields.Client(
            address: ClientAddress(address), host: ClientAddress.host(of: address), certificate: connection.peer)
        latestFields = ClientFields(head.headers, of: client)
        return latestFields
    }

    // MARK: Answers

    private func answer(_ request: QuickRequest, _ body: ByteBuffer?, _ context: ChannelHandlerContext) {
        isAnswering = true
        connection.requestBegan()
        switch request {
        case .tag(let call): answer(call, body, context)
        case .other(let routed): answer(routed, body, context)
        }
    }

    private func answer(_ call: TagCall, _ body: ByteBuffer?, _ context: ChannelHandlerContext) {
        let handler = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        let finish: @Sendable (TagAnswer) -> Void = { answer in
            let (quick, context) = handler.value
            switch answer {
            case .text(let text):
                APIResponder.log(call.method, call.target, 200, to: quick.log)
                // The agent first makes all answers of a batch. Encrypting and sending between them would evict its code from the caches.
                context.eventLoop.assumeIsolated().execute { quick.finish(text, isCallerKnown: true) }
            case .reply(let reply): quick.finish(call.method, call.target, reply)
            case .unusual: quick.answerInTask(call, body, context)
            }
        }
        if let direct, service.answer(call, body: body, through: direct, runner, context.channel.allocator, finish) { return }
        answerInTask(call, body, context)
    }

    private func answerInTask(_ call: TagCall, _ body: ByteBuffer?, _ context: ChannelHandlerContext) {
        do throws(APIRefusal) {
            answer(try call.fields.request(call.method, call.target, in: service.table), body, context)
        } catch {
            finish(call.method, call.target, APIReply(error))
        }
    }

    private func answer(_ routed: RoutedRequest, _ body: ByteBuffer?, _ context: ChannelHandlerContext) {
        let handler = NIOLoopBound(self, eventLoop: context.eventLoop)
        let request = routed.request.with(body: body.map { Array($0.readableBytesView) } ?? [])
        runner.run { [service] in
            let reply = await service.reply(to: RoutedRequest(route: routed.route, request: request))
            handler.value.finish(request.method, request.path, reply)
        }
    }

    private func finish(_ method: String, _ path: String, _ reply: APIReply) {
        APIResponder.log(method, path, reply.status, to: log)
        finish(text(of: reply), isCallerKnown: reply.isCallerKnown)
    }

    private func finish(_ text: ByteBuffer, isCallerKnown: Bool) {
        // The connection may have closed in the meantime.
        guard let context else { return }
        encoder.writeAndFlush(NIOAny(text), promise: nil)
        isAnswering = false
        if isCallerKnown { connection.callerKnown() }
        connection.requestEnded()
        guard !waiting.isEmpty else { return readOn(context) }
        // The agent may be carrying out effects at this moment, so it can accept the next request only later.
        context.eventLoop.assumeIsolated().execute { self.takeWaiting() }
    }

    private func takeWaiting() {
        guard let context else { return }
        while !isAnswering, let part = waiting.popFirst() { take(part, isPipelined: true, context) }
        if !isAnswering { readOn(context) }
    }

    /// Continues to read from the connection after an answer.
    private func readOn(_ context: ChannelHandlerContext) {
        passOnReadComplete(context)
        let events = waitingEvents
        waitingEvents = []
        for event in events { context.fireUserInboundEventTriggered(event) }
        guard isReadWaiting else { return }
        isReadWaiting = false
        context.read()
    }

    /// Puts head and body into one buffer, so that TLS needs only one record.
    private func text(of reply: APIReply) -> ByteBuffer {
        guard case .bytes(let body) = reply.content else { preconditionFailure("a quick route returned a stream") }
        var buffer = encoder.channel.allocator.buffer(capacity: body.count + 512)
        buffer.writeString("HTTP/1.1 \(reply.status) \(HTTPResponseStatus(statusCode: reply.status).reasonPhrase)\r\n")
        for header in reply.headers {
            buffer.writeString(header.name)
            buffer.writeStaticString(": ")
            buffer.writeString(header.value)
            buffer.writeStaticString("\r\n")
        }
        buffer.writeStaticString("Date: ")
        buffer.writeString(date.text(at: service.clock.now().wall))
        // An answer without content has no length (RFC 9110 §8.6).
        if reply.status != 304 { buffer.writeString("\r\nContent-Length: \(body.count)") }
        buffer.writeStaticString("\r\n\r\n")
        buffer.writeBytes(body)
        return buffer
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if case .end = unwrapOutboundIn(data) { passedOn = max(0, passedOn - 1) }
        context.write(data, promise: promise)
    }
}

/// A request that is answered on the event loop of its connection.
private enum QuickRequest {
    case tag(TagCall)
    case other(RoutedRequest)
}

/// Runs tasks on an event loop. They can wait for results from the same loop without a change of thread.
actor RequestRunner {
    private let executor: LoopExecutor
    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(_ executor: LoopExecutor) { self.executor = executor }

    /// Runs a task on the loop. Must be called on the loop.
    nonisolated func run(_ work: @escaping @Sendable () async -> Void) {
        assumeIsolated { runner in
            // The task starts on the loop, because it belongs to the actor.
            _ = Task(executorPreference: runner.executor) { await runner.carryOut(work) }
        }
    }

    private func carryOut(_ work: @Sendable () async -> Void) async { await work() }
}
