import APIDocuments
import NIOCore
import PoolRequests

/// The access of a request's task to its connection. Each call changes to the connection's event loop.
struct ConnectionLink: Sendable {
    let channel: any Channel
    private let connection: NIOLoopBound<HTTPConnection>

    /// Call this on the channel's event loop.
    init(_ connection: HTTPConnection, on channel: any Channel) {
        self.channel = channel
        self.connection = NIOLoopBound(connection, eventLoop: channel.eventLoop)
    }

    func tell(_ body: @escaping @Sendable (HTTPConnection) -> Void) {
        connection.eventLoop.execute { [connection] in body(connection.value) }
    }

    /// Writes a part of a stream, and waits until there is room for more. Throws an error if the client has disconnected.
    func write(_ bytes: ByteBuffer) async throws { try await ask { $0.write(bytes, $1) } }

    /// Reads the whole body within its limits of size and time.
    func body(atMost limit: Int) async throws(APIRefusal) -> [UInt8] {
        let piece = await take(atLeast: limit + 1, within: APILimits.bodyTimeout)
        guard piece.bytes.count <= limit else { throw .bodyTooLarge(limit) }
        switch piece.end {
        case .complete: return piece.bytes
        case .tooSlow: throw .bodyTooSlow
        case .broken, nil: throw .bodyIncomplete
        }
    }

    /// Passes on a body of any length. While one part is stored, the connection reads little more, so the client has to wait.
    func passBody(inPartsOf size: Int, to receive: APIRequest.BodyReceiver) async throws(APIRefusal) {
        while true {
            let piece = await take(atLeast: size, within: nil)
            if !piece.bytes.isEmpty { try await receive(piece.bytes) }
            guard let end = piece.end else { continue }
            guard end == .complete else { throw .bodyIncomplete }
            return
        }
    }

    private func take(atLeast count: Int, within timeout: Duration?) async -> IncomingBody.Piece {
        do {
            return try await ask { $0.take(atLeast: count, within: timeout, $1) }
        } catch {
            return IncomingBody.Piece(bytes: [], end: .broken)
        }
    }

    private func ask<Value: Sendable>(_ body: @escaping @Sendable (HTTPConnection, EventLoopPromise<Value>) -> Void) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            tell { [eventLoop = connection.eventLoop] connection in
                let promise = eventLoop.makePromise(of: Value.self)
                promise.futureResult.whenComplete { continuation.resume(with: $0) }
                body(connection, promise)
            }
        }
    }
}
