import APIDocuments
import FoundationEssentials
import NIOCore
import NIOFoundationEssentialsCompat
import NIOHTTP1
import NIOPosix
import OpenSSLTransport

/// A connection to one server, for one request at a time. It closes when its last reference is gone.
final class HTTPConnection: Sendable {
    let address: NetworkAddress
    private let channel: any Channel
    private let handler: NIOLoopBound<ExchangeHandler>

    private init(address: NetworkAddress, channel: any Channel, handler: NIOLoopBound<ExchangeHandler>) {
        self.address = address
        self.channel = channel
        self.handler = handler
    }

    deinit { channel.close(promise: nil) }

    /// Connects, and waits for the TLS handshake.
    ///
    /// - Parameter tls: nil for a connection without TLS. A server of the pool always needs it.
    /// - Throws: `.notSent`, `.unresolved`, `.untrusted` or `.cancelled`.
    static func open(
        _ address: NetworkAddress, tls: TLSContext?, limits: ClientLimits, group: any EventLoopGroup
    ) async throws(AttemptFailure) -> HTTPConnection {
        var tlsLimits = TLSLimits()
        tlsLimits.handshakeTimeout = limits.connect
        let wanted = tlsLimits
        let bootstrap = ClientBootstrap(group: group).connectTimeout(TimeAmount(limits.connect))
        do {
            let opening = try await bootstrap.connect(host: address.host, port: address.port) { channel in
                channel.eventLoop.makeCompletedFuture { try Opening(on: channel, tls: tls, limits: wanted) }
            }
            try await withTaskCancellationHandler {
                try await opening.opened.get()
            } onCancel: {
                opening.channel.close(promise: nil)
            }
            return HTTPConnection(address: address, channel: opening.channel, handler: opening.handler)
        } catch {
            if Task.isCancelled { throw .cancelled }
            throw AttemptFailure(opening: error)
        }
    }

    /// Sends a request, and reads the complete answer.
    ///
    /// - Parameter clock: the event loop whose time counts for the timeout; nil for that of the connection.
    func exchange(
        _ head: HTTPRequestHead, body: ByteBuffer?, limits: ClientLimits, clock: (any EventLoop)? = nil
    ) async throws(AttemptFailure) -> (HTTPResponseHead, Data) {
        let timer = schedule(after: limits.attempt, on: clock)
        defer { timer.cancel() }
        let answer = try await begin(head, body: body)
        return (answer, try await readAll(limit: limits.responseBytes))
    }

    /// Sends a request, and returns the head of its answer. Read the body with `nextPiece`.
    func begin(_ head: HTTPRequestHead, body: ByteBuffer? = nil) async throws(AttemptFailure) -> HTTPResponseHead {
        let answer = channel.eventLoop.makePromise(of: HTTPResponseHead.self)
        let exchange = Exchange(head: head, body: body, answer: answer)
        let handler = handler
        // The request goes directly to the handler, not into the pipeline. The pipeline of a closed channel is empty: the request would
        // disappear, and the caller would wait for ever.
        channel.eventLoop.execute { handler.value.begin(exchange) }
        return try await wait(for: answer.futureResult)
    }

    /// Reads the rest of the answer's body.
    func readAll(limit: Int) async throws(AttemptFailure) -> Data {
        var data = Data()
        while var piece = try await nextPiece() {
            guard data.count + piece.readableBytes <= limit else { throw .tooLarge(limit: limit) }
            data.append(piece.readData(length: piece.readableBytes) ?? Data())
        }
        return data
    }

    /// Returns the next piece of the answer's body; nil after the last one.
    ///
    /// - Parameter patience: the timeout for this piece; nil for none.
    func nextPiece(timeout: Duration? = nil) async throws(AttemptFailure) -> ByteBuffer? {
        let timer = timeout.map { schedule(after: $0, on: nil) }
        defer { timer?.cancel() }
        let promise = channel.eventLoop.makePromise(of: ByteBuffer?.self)
        let handler = handler
        channel.eventLoop.execute { handler.value.nextPiece(promise) }
        return try await wait(for: promise.futureResult)
    }

    /// Whether the connection can be used for another request.
    func isReusable() async -> Bool {
        let handler = handler
        do {
            return try await channel.eventLoop.submit { handler.value.isReusable }.get()
        } catch {
            // The event loop has been shut down.
            return false
        }
    }

    private func schedule(after time: Duration, on clock: (any EventLoop)?) -> Scheduled<Void> {
        let handler = handler
        let timer = (clock ?? channel.eventLoop).scheduleTask(in: TimeAmount(time)) {}
        timer.futureResult.hop(to: channel.eventLoop).whenSuccess {
            handler.value.giveUp(.lost(cause: "no complete answer arrived within \(SentenceText.span(time))"))
        }
        return timer
    }

    private func wait<Value: Sendable>(for future: EventLoopFuture<Value>) async throws(AttemptFailure) -> Value {
        let handler = handler
        let eventLoop = channel.eventLoop
        do {
            return try await withTaskCancellationHandler {
                try await future.get()
            } onCancel: {
                eventLoop.execute { handler.value.giveUp(.cancelled) }
            }
        } catch let failure as AttemptFailure {
            throw failure
        } catch {
            throw .lost(cause: ConnectionFailureText.text(of: error))
        }
    }
}

/// A channel during its TLS handshake.
private struct Opening: Sendable {
    let channel: any Channel
    let handler: NIOLoopBound<ExchangeHandler>
    let opened: EventLoopFuture<Void>

    init(on channel: any Channel, tls: TLSContext?, limits: TLSLimits) throws {
        let opened = channel.eventLoop.makePromise(of: Void.self)
        let handler = ExchangeHandler(opened: opened)
        do {
            if let tls {
                try channel.pipeline.syncOperations.addHandler(tls.makeHandler(.connecting, limits: limits))
            } else {
                // There is no handshake to wait for.
                opened.succeed()
            }
            try channel.pipeline.syncOperations.addHTTPClientHandlers(leftOverBytesStrategy: .dropBytes)
            try channel.pipeline.syncOperations.addHandler(handler)
        } catch {
            opened.fail(error)
            throw error
        }
        self.channel = channel
        self.handler = NIOLoopBound(handler, eventLoop: channel.eventLoop)
        self.opened = opened.futureResult
    }
}
