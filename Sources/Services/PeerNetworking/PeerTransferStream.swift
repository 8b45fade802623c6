import AgentPorts
import NIOCore
import PoolModel

/// One end of a connection that carries a domain's memory between agents.
final class PeerTransferStream: TransferStream {
    private let eventLoop: any EventLoop
    private let handler: NIOLoopBound<PeerTransferHandler>
    private let stopping: TransferFailure

    /// Creates a stream. Call this on the handler's event loop.
    init(_ handler: PeerTransferHandler, eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
        stopping = handler.stopping
        self.handler = NIOLoopBound(handler, eventLoop: eventLoop)
    }

    deinit { close(TransferFailure("No reason was given.")) }

    /// Answers the request, so that the other end starts to send.
    func accept() {
        let handler = handler
        eventLoop.execute { handler.value.accept() }
    }

    /// Takes all bytes, confirms their end, and closes the stream.
    func discard() {
        let promise: EventLoopPromise<[UInt8]?> = eventLoop.makePromise(of: [UInt8]?.self)
        let handler = handler
        eventLoop.execute { handler.value.take(promise) }
        promise.futureResult.whenSuccess { bytes in
            if bytes == nil { self.close(nil) } else { self.discard() }
        }
    }

    func read() async throws(TransferFailure) -> [UInt8]? {
        let promise = eventLoop.makePromise(of: [UInt8]?.self)
        let handler = handler
        eventLoop.execute { handler.value.take(promise) }
        return try await wait(for: promise.futureResult)
    }

    func write(_ bytes: [UInt8]) async throws(TransferFailure) {
        guard !bytes.isEmpty else { return }
        let promise = eventLoop.makePromise(of: Void.self)
        let handler = handler
        eventLoop.execute { handler.value.give(bytes, promise) }
        try await wait(for: promise.futureResult)
    }

    func announce(_ pause: GuestPause) {
        let handler = handler
        eventLoop.execute { handler.value.announce(pause) }
    }

    func announcedPause() async -> GuestPause? {
        let handler = handler
        return await withCheckedContinuation { (continuation: CheckedContinuation<GuestPause?, Never>) in
            eventLoop.execute { continuation.resume(returning: handler.value.announcedPause) }
        }
    }

    func finish() async throws(TransferFailure) {
        let promise = eventLoop.makePromise(of: Void.self)
        let handler = handler
        eventLoop.execute { handler.value.finish(promise) }
        try await wait(for: promise.futureResult)
    }

    func close(_ failure: TransferFailure?) {
        let handler = handler
        eventLoop.execute { handler.value.close(failure) }
    }

    private func wait<Value: Sendable>(for future: EventLoopFuture<Value>) async throws(TransferFailure) -> Value {
        do {
            return try await withTaskCancellationHandler {
                try await future.get()
            } onCancel: {
                close(stopping)
            }
        } catch let failure as TransferFailure {
            throw failure
        } catch {
            throw TransferFailure(PeerNetwork.explain("The transfer failed", error))
        }
    }
}
