import APIDocuments
import NIOCore

/// The body of one request, between the connection and its reader. It belongs to the connection's event loop.
final class IncomingBody {
    enum End: Sendable {
        case complete
        /// The connection has closed, or the client has sent something else than HTTP.
        case broken
        /// The reader has stopped waiting.
        case tooSlow
    }

    struct Piece: Sendable {
        let bytes: [UInt8]
        /// Nil if more bytes may follow.
        let end: End?
    }

    private var bytes: [UInt8] = []
    private var ending: End?
    private var reader: (count: Int, promise: EventLoopPromise<Piece>)?
    private var isDiscarded = false

    var hasEnded: Bool { ending != nil }
    var isComplete: Bool { ending == .complete }
    /// Whether the connection has to wait for a reader.
    var isFull: Bool { reader == nil && bytes.count >= APILimits.unreadBodyBytes }

    func append(_ buffer: ByteBuffer) {
        guard !isDiscarded else { return }
        buffer.withUnsafeReadableBytes { bytes.append(contentsOf: $0) }
        serve()
    }

    /// Only the first end counts.
    func end(_ end: End) {
        ending = ending ?? end
        serve()
    }

    /// Returns the whole body; nil if a part of it is missing.
    func takeIfComplete() -> [UInt8]? { isComplete ? takeBytes() : nil }

    /// Fulfils the promise when `count` bytes have arrived, or at the end. The piece can be longer than `count`.
    func take(atLeast count: Int, _ promise: EventLoopPromise<Piece>) {
        precondition(reader == nil, "two readers used one body")
        reader = (count, promise)
        serve()
    }

    func timeOut() { reader.take()?.promise.succeed(Piece(bytes: [], end: .tooSlow)) }

    /// Discards the bytes that nobody has read, and all later ones.
    func discard() {
        isDiscarded = true
        bytes = []
    }

    private func serve() {
        guard let reader, hasEnded || bytes.count >= reader.count else { return }
        self.reader = nil
        reader.promise.succeed(Piece(bytes: takeBytes(), end: ending))
    }

    private func takeBytes() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }
}
