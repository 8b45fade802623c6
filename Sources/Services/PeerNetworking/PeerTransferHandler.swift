import AgentPorts
import NIOCore
import OpenSSLTransport
import PoolModel
import WireFormat

/// Sends or receives a domain's memory in frames between agents. The same class serves both ends. It belongs to its channel's event loop.
///
/// The end that opened the connection sends, and the other receives. In the other direction there are only two frames: the answer to the
/// request, and the confirmation at the end.
final class PeerTransferHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The request that this agent sends.
    struct Question {
        let call: PeerTransferCall
        /// Whether the certificate of the other end names the expected server.
        let isExpected: (PeerIdentity?) -> Bool
        let opened: EventLoopPromise<Void>
    }

    /// The time that the last bytes have to leave after the stream was closed.
    private static let farewell = TimeAmount.seconds(2)
    /// The bytes of a frame in addition to the memory: field number and length.
    static let frameOverhead = 16
    /// The bytes that a channel buffers for sending. There is always more data when the first bytes have left.
    static let writeMarks = ChannelOptions.Types.WriteBufferWaterMark(low: 256 * 1_024, high: 512 * 1_024)

    /// The other end as the subject of a sentence, such as `Server xen2`.
    let other: String
    private let limits: PeerLimits
    private let isSender: Bool
    private var question: Question?
    private var context: ChannelHandlerContext?
    private var cutter = FrameCutter()

    private var pieces = CircularBuffer<[UInt8]>()
    private var keptBytes = 0
    private var isReadHeld = false
    private var reader: EventLoopPromise<[UInt8]?>?
    private var writers: [EventLoopPromise<Void>] = []
    private var finisher: EventLoopPromise<Void>?
    /// The result; nil during the transfer. The receiver has succeeded when all bytes have arrived, and the sender when the receiver has
    /// confirmed that.
    private var end: Result<Void, TransferFailure>?
    private var isClosing = false
    private var hasSaidEnd = false
    private var lastWrite: EventLoopFuture<Void>?
    private var acceptedAt: ContinuousClock.Instant = .now
    private var announced: AnnouncedPause?

    // These values detect a transfer without progress.
    private var timer: RepeatedTask?
    private var lastMove = NIODeadline.now()
    private var hasWritten = false

    /// - Parameter question: nil for the end that answers.
    init(asking question: Question?, of other: String, limits: PeerLimits) {
        self.question = question
        self.other = other
        self.limits = limits
        isSender = question != nil
    }

    // MARK: The channel

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        let beat = TimeAmount.nanoseconds(limits.transferStandstill.wholeNanoseconds / 6)
        let handler = NIOLoopBound(self, eventLoop: context.eventLoop)
        timer = context.eventLoop.scheduleRepeatedTask(initialDelay: beat, delay: beat) { _ in handler.value.beat() }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        conclude(.failure(broken))
        timer?.cancel()
        self.context = nil
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case let handshake as TLSHandshakeCompleted:
            guard let question else { return }
            guard question.isExpected(handshake.peer) else { return fail("A different server answered at the address of \(lower(other)).") }
            send(.transferCall(question.call))
        case ChannelEvent.inputClosed:
            conclude(.failure(broken))
            shut(nil)
        case is ChannelShouldQuiesceEvent: close(stopping)
        default: context.fireUserInboundEventTriggered(event)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        conclude(.failure(broken))
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        conclude(.failure(TransferFailure(PeerNetwork.explain("The connection to \(lower(other)) was lost", error))))
        shut(nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        lastMove = .now()
        cutter.append(unwrapInboundIn(data))
        while !isClosing, readFrame() {}
        if isClosing { cutter.clear() } else { cutter.compact() }
    }

    /// A slow reader stops the channel, so that the sender has to wait.
    func read(context: ChannelHandlerContext) {
        if keptBytes >= TransferLimits.bufferBytes, !isClosing { isReadHeld = true } else { context.read() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { releaseWriters() }
        context.fireChannelWritabilityChanged()
    }

    /// - Returns: whether the buffer may have another frame.
    private func readFrame() -> Bool {
        switch cutter.next(limit: TransferLimits.pieceBytes + Self.frameOverhead) {
        case .incomplete: return false
        case .tooLong(let length): fail("\(other) sent a message that is too long (\(length) bytes).")
        case .frame(let bytes):
            do {
                take(try PeerFrameCoding.decode(bytes))
            } catch {
                fail("The migration data from \(lower(other)) is invalid.")
            }
        }
        return !isClosing
    }

    private func take(_ frame: PeerFrame) {
        switch frame {
        case .transferAccepted where question != nil:
            acceptedAt = .now
            question?.opened.succeed()
            question = nil
        case .transferPause(let pause, let sentAfter) where !isSender && end == nil:
            announced = AnnouncedPause(pause, sentAfter: sentAfter, arrivedAfter: ContinuousClock.now - acceptedAt)
        case .transferBytes(let bytes) where !isSender && end == nil:
            guard !bytes.isEmpty else { return }
            pieces.append(bytes)
            keptBytes += bytes.count
            if let waiting = reader.take() { take(waiting) }
        case .transferEnd(nil) where isSender ? finisher != nil : end == nil: conclude(.success(()))
        case .transferEnd(nil): fail("\(other) aborted the transfer before everything was sent.")
        case .transferEnd(let failure?):
            // Only an article or a pronoun can safely lose its capital letter. A sentence has at most one "because".
            let isClause = ["The ", "Its "].contains(where: failure.cause.hasPrefix) && !failure.cause.contains("because")
            let reason = isClause ? ", because \(lower(failure.cause))" : ". \(failure.cause)"
            conclude(.failure(TransferFailure("\(other) aborted the transfer\(reason)")))
            shut(nil)
        case .hello, .message, .goodbye, .consoleCall, .consoleAccepted, .consoleBytes, .consoleEnd, .transferCall, .transferAccepted,
            .transferBytes, .transferPause:
            fail("\(other) sent an unexpected message.")
        }
    }

    // MARK: The stream

    func accept() {
        lastMove = .now()
        acceptedAt = .now
        if !isClosing { send(.transferAccepted) }
    }

    func announce(_ pause: GuestPause) {
        guard isSender, finisher == nil, end == nil, !isClosing else { return }
        send(.transferPause(pause, sentAfter: ContinuousClock.now - acceptedAt))
    }

    var announcedPause: GuestPause? { announced?.pause(at: ContinuousClock.now - acceptedAt) }

    func take(_ promise: EventLoopPromise<[UInt8]?>) {
        precondition(reader == nil, "a transfer has two readers")
        if let bytes = pieces.popFirst() {
            keptBytes -= bytes.count
            if isReadHeld, keptBytes < TransferLimits.bufferBytes {
                isReadHeld = false
                context?.read()
            }
            return promise.succeed(bytes)
        }
        switch end {
        case nil:
            lastMove = .now()
            reader = promise
        case .success:
            // The reader has taken everything, so the sender may close the connection.
            sayEnd(nil)
            promise.succeed(nil)
        case .failure(let failure): promise.fail(failure)
        }
    }

    func give(_ bytes: [UInt8], _ promise: EventLoopPromise<Void>) {
        guard isSender, finisher == nil, end == nil, !isClosing, let context else { return promise.fail(failure ?? over) }
        var rest = bytes[...]
        while !rest.isEmpty {
            writeBytes(rest.prefix(TransferLimits.pieceBytes), context)
            rest = rest.dropFirst(TransferLimits.pieceBytes)
        }
        context.flush()
        if context.channel.isWritable {
            promise.succeed()
        } else {
            if writers.isEmpty { lastMove = .now() }
            writers.append(promise)
        }
    }

    func finish(_ promise: EventLoopPromise<Void>) {
        guard isSender, finisher == nil, end == nil, !isClosing else { return promise.fail(failure ?? over) }
        lastMove = .now()
        finisher = promise
        sayEnd(nil)
    }

    func close(_ failure: TransferFailure?) {
        guard !isClosing else { return }
        spoil(failure ?? over)
        // The other end names this server before the cause.
        shut(failure == stopping ? TransferFailure("Its agent is stopping.") : failure)
    }

    /// Closes the channel. Bytes that have arrived completely can still be read.
    private func shut(_ failure: TransferFailure?) {
        guard !isClosing else { return }
        isClosing = true
        guard let context else { return }
        sayEnd(failure ?? TransferFailure("No reason was given."))
        timer?.cancel()
        let channel = context.channel
        // The other end must not keep the connection open by not reading.
        let timer = context.eventLoop.scheduleTask(in: Self.farewell) { channel.close(promise: nil) }
        channel.closeFuture.whenComplete { _ in timer.cancel() }
        guard let lastWrite else { return channel.close(promise: nil) }
        lastWrite.whenComplete { _ in channel.close(promise: nil) }
    }

    // MARK: Within

    var stopping: TransferFailure { TransferFailure("The \(isSender ? "source" : "target") server's agent is stopping.") }
    private var over: TransferFailure { TransferFailure("The connection to \(lower(other)) was closed too early.") }
    private var broken: TransferFailure { TransferFailure("The connection to \(lower(other)) was lost.") }

    private var failure: TransferFailure? {
        if case .failure(let failure) = end { failure } else { nil }
    }

    private func lower(_ subject: String) -> String { subject.prefix(1).lowercased() + subject.dropFirst() }

    private func fail(_ cause: String) {
        spoil(TransferFailure(cause))
        shut(TransferFailure(cause))
    }

    /// Fails the transfer, also if all bytes have arrived but the reader has not taken them. Otherwise the reader could take a part for the
    /// whole.
    private func spoil(_ failure: TransferFailure) {
        if case .success = end, !hasSaidEnd { end = .failure(failure) }
        conclude(.failure(failure))
    }

    /// Stores the result. Only the first one counts. After a success, the reader can still take the remaining bytes.
    private func conclude(_ result: Result<Void, TransferFailure>) {
        if end == nil { end = result }
        if let failure {
            question?.opened.fail(failure)
            pieces.removeAll()
            keptBytes = 0
        }
        question = nil
        releaseWriters()
        if let waiting = reader.take() { take(waiting) }
        if let waiting = finisher.take() { if let failure { waiting.fail(failure) } else { waiting.succeed() } }
        // Nobody waits for space in the buffer any more. Further bytes are discarded.
        if isReadHeld {
            isReadHeld = false
            context?.read()
        }
    }

    private func releaseWriters() {
        let waiting = writers
        writers = []
        for writer in waiting {
            if end == nil { writer.succeed() } else { writer.fail(failure ?? over) }
        }
    }

    /// Sends an empty frame if the sender was idle. Ends a transfer without progress.
    private func beat() {
        guard end == nil, let context else { return }
        let isWaiting = reader != nil || !writers.isEmpty || finisher != nil
        if isWaiting, NIODeadline.now() - lastMove >= .nanoseconds(limits.transferStandstill.wholeNanoseconds) {
            let time = limits.transferStandstill.components.seconds
            return fail(
                isSender ? "\(other) did not read any migration data for \(time) s." : "\(other) has sent no migration data for \(time) s.")
        }
        if isSender, question == nil, finisher == nil, writers.isEmpty, !hasWritten {
            writeBytes([], context)
            context.flush()
        }
        hasWritten = false
    }

    private func sayEnd(_ failure: TransferFailure?) {
        guard !hasSaidEnd else { return }
        hasSaidEnd = true
        send(.transferEnd(failure))
    }

    private func writeBytes(_ bytes: ArraySlice<UInt8>, _ context: ChannelHandlerContext) {
        hasWritten = true
        write(.transferBytes(Array(bytes)), context)
    }

    private func send(_ frame: PeerFrame) {
        guard let context else { return }
        write(frame, context)
        context.flush()
    }

    private func write(_ frame: PeerFrame, _ context: ChannelHandlerContext) {
        do {
            let bytes = try PeerFrameCoding.encode(frame)
            var buffer = context.channel.allocator.buffer(capacity: bytes.count + 4)
            buffer.writeInteger(UInt32(bytes.count))
            buffer.writeBytes(bytes)
            let written = context.eventLoop.makePromise(of: Void.self)
            lastWrite = written.futureResult
            let handler = NIOLoopBound(self, eventLoop: context.eventLoop)
            written.futureResult.whenSuccess { handler.value.lastMove = .now() }
            context.write(wrapOutboundOut(buffer), promise: written)
        } catch {
            // Our own frames can always be encoded. A test of WireFormat checks this.
            conclude(.failure(TransferFailure("\(error.message) Report this as a bug in ovm.")))
        }
    }
}
