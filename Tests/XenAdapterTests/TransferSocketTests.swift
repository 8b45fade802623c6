import AgentCore
import AgentPorts
import Foundation
import PoolModel
import Synchronization
import Testing

@testable import XenAdapter

/// A stream that stores written data, or provides a given number of bytes.
private final class Stream: TransferStream {
    private struct State {
        var written = 0
        var intact = 0
        var rest: Int
        var failure: TransferFailure?
        var failsAfter: Int?
        var isHeld = false
    }

    private let state: Mutex<State>
    private let breaks = AsyncStream.makeStream(of: Never.self)

    /// `intact` counts the bytes of those writes that had only the bytes of `Libxl.write`.
    var written: (count: Int, intact: Int) { state.withLock { ($0.written, $0.intact) } }

    /// - Parameters:
    ///   - brings: the number of bytes that the stream provides.
    ///   - failsAfter: the number of bytes before a failure, or nil for no failure.
    ///   - holds: whether the stream waits until it is closed, instead of ending or failing.
    init(brings: Int = 0, failsAfter: Int? = nil, holds: Bool = false) {
        state = Mutex(State(rest: brings, failsAfter: failsAfter, isHeld: holds))
    }

    func read() async throws(TransferFailure) -> [UInt8]? {
        let count = state.withLock { state in
            let count = min(state.rest, 100_000)
            state.rest -= count
            return count
        }
        if count > 0 { return [UInt8](repeating: 3, count: count) }
        try await hold()
        if let failure = state.withLock({ $0.failure }) { throw failure }
        return nil
    }

    func write(_ bytes: [UInt8]) async throws(TransferFailure) {
        let isOver = state.withLock { state in
            if let most = state.failsAfter, state.written + bytes.count > most { return true }
            state.written += bytes.count
            // A loop over the bytes would take a minute with a sanitizer.
            if Data(bytes) == Data(repeating: 2, count: bytes.count) { state.intact += bytes.count }
            return false
        }
        guard isOver else { return }
        try await hold()
        throw state.withLock { $0.failure } ?? TransferFailure("It broke.")
    }

    private func hold() async throws(TransferFailure) {
        guard state.withLock({ $0.isHeld }) else { return }
        for await _ in breaks.stream {}
        if Task.isCancelled { throw TransferFailure("It was cancelled.") }
    }

    func announce(_ pause: GuestPause) {}
    func announcedPause() async -> GuestPause? { nil }
    func finish() async throws(TransferFailure) {}

    func close(_ failure: TransferFailure?) {
        state.withLock { $0.failure = $0.failure ?? failure }
        breaks.continuation.finish()
    }
}

/// Runs blocking code outside the test's own threads.
private func onThread<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
    await withCheckedContinuation { continuation in Thread { continuation.resume(returning: body()) }.start() }
}

/// Uses libxl's end as libxl does.
private enum Libxl {
    /// Writes data.
    ///
    /// - Returns: the number of bytes written before an error.
    static func write(_ count: Int, to descriptor: Int32) -> Int {
        let piece = [UInt8](repeating: 2, count: 70_000)
        var written = 0
        while written < count {
            let result = Glibc.send(descriptor, piece, min(piece.count, count - written), Int32(MSG_NOSIGNAL))
            guard result > 0 else { break }
            written += result
        }
        return written
    }

    /// Reads to the end.
    ///
    /// - Returns: the number of bytes read.
    static func read(from descriptor: Int32) -> Int {
        var buffer = [UInt8](repeating: 0, count: 70_000)
        var total = 0
        while true {
            let count = Glibc.read(descriptor, &buffer, buffer.count)
            guard count > 0 else { return total }
            total += count
        }
    }
}

/// The open sockets of this process.
private func openSockets() throws -> Set<String> {
    let folder = "/proc/self/fd"
    let links = try FileManager.default.contentsOfDirectory(atPath: folder).compactMap {
        try? FileManager.default.destinationOfSymbolicLink(atPath: "\(folder)/\($0)")
    }
    return Set(links.filter { $0.hasPrefix("socket:") })
}

@Suite("Sockets of a migration", .serialized, .timeLimit(.minutes(1))) struct TransferSocketTests {
    private static let megabytes = 64 << 20

    /// Opens the sockets of the event loops before a test counts sockets.
    private func sockets(_ body: () async throws -> Void) async throws {
        _ = await TransferSocket.warm()
        let before = try openSockets()
        try await body()
        let deadline = ContinuousClock.now + .seconds(20)
        while try !openSockets().isSubset(of: before), ContinuousClock.now < deadline { await Task.yield() }
        #expect(try openSockets().isSubset(of: before))
    }

    @Test("the stream receives all data of libxl, the last byte after the end of the call, and all sockets are closed")
    func sends() async throws {
        try await sockets {
            let stream = Stream()
            let socket = try TransferSocket()
            let result = await TransferCall.run(stream) {
                await socket.pump(to: stream)
            } beside: {
                let count = await onThread {
                    defer { socket.finish() }
                    return Libxl.write(Self.megabytes, to: socket.libxls)
                }
                return count == Self.megabytes ? .done : .failed(cause: "It wrote \(count).")
            }
            #expect(result == .done && stream.written == (Self.megabytes, Self.megabytes))
        }
    }

    @Test("the last bytes are sent after the end of the call, because they allow the other server to open the disks")
    func holdsTheLastBytesBack() async throws {
        let stream = Stream()
        let socket = try TransferSocket()
        let pump = Task { await socket.pump(to: stream) }
        let count = await onThread { Libxl.write(2 << 20, to: socket.libxls) }
        // The pump holds back at most one piece.
        while stream.written.count < count - 256 * 1_024 { await Task.yield() }
        for _ in 0..<1_000 { await Task.yield() }

        #expect(stream.written.count < count)
        socket.finish()
        #expect(await pump.value == .whole)
        #expect(stream.written.count == count)
    }

    @Test("libxl receives all data of the stream, followed by the end")
    func receives() async throws {
        try await sockets {
            let stream = Stream(brings: Self.megabytes)
            let socket = try TransferSocket()
            let result = await TransferCall.run(stream) {
                await socket.pump(from: stream)
            } beside: {
                let count = await onThread {
                    defer { socket.finish() }
                    return Libxl.read(from: socket.libxls)
                }
                return count == Self.megabytes ? .done : .failed(cause: "It read \(count).")
            }
            #expect(result == .done)
        }
    }

    @Test("a broken stream ends libxl's call and is the cause of the failure")
    func streamBreaks() async throws {
        try await sockets {
            for isSending in [true, false] {
                let stream = Stream(brings: 1 << 20, failsAfter: 1 << 20)
                if !isSending { stream.close(TransferFailure("It broke.")) }
                let socket = try TransferSocket()
                let result = await TransferCall.run(stream) {
                    isSending ? await socket.pump(to: stream) : await socket.pump(from: stream)
                } beside: {
                    let count = await onThread {
                        defer { socket.finish() }
                        return isSending ? Libxl.write(Self.megabytes, to: socket.libxls) : Libxl.read(from: socket.libxls)
                    }
                    #expect(count < Self.megabytes)
                    return .failed(cause: "Xen could not go on.")
                }
                #expect(result == .failed(cause: "It broke."))
            }
        }
    }

    @Test("a failed call ends a waiting pump and informs the other server")
    func callFails() async throws {
        try await sockets {
            for isSending in [true, false] {
                let stream = Stream(failsAfter: 0, holds: true)
                let socket = try TransferSocket()
                let result = await TransferCall.run(stream) {
                    isSending ? await socket.pump(to: stream) : await socket.pump(from: stream)
                } beside: {
                    defer { socket.finish() }
                    if isSending { _ = await onThread { Libxl.write(1_000, to: socket.libxls) } }
                    return .failed(cause: "There is no memory.")
                }
                #expect(result == .failed(cause: "There is no memory."))
            }
        }
    }

    @Test("a successful call counts as failed if not all data was sent")
    func needsBoth() async throws {
        try await sockets {
            let stream = Stream(brings: Self.megabytes)
            let socket = try TransferSocket()
            let result = await TransferCall.run(stream) {
                await socket.pump(from: stream)
            } beside: {
                socket.finish()
                return .done
            }
            #expect(result == .failed(cause: "The transfer of the virtual machine's memory was interrupted. Repeat the migration."))
        }
    }

    @Test("cancelling the task ends the pump and libxl's end")
    func cancelled() async throws {
        try await sockets {
            let socket = try TransferSocket()
            let stream = Stream()
            let task = Task { await socket.pump(to: stream) }
            let writing = Task { await onThread { Libxl.write(1 << 40, to: socket.libxls) } }
            while stream.written.count == 0 { await Task.yield() }
            task.cancel()

            #expect(await task.value == .brokeOff)
            #expect(await writing.value < 1 << 40)
        }
    }

    @Test("libxl can write its first bytes, also if the pump was cancelled before")
    func takesStart() async throws {
        let socket = try TransferSocket()
        let task = Task { await socket.pump(to: Stream()) }
        task.cancel()
        // A pump without a cancellation needs longer than the cancelled one would.
        _ = await TransferSocket.warm()

        let written = send(socket.libxls, StreamStart.bytes, StreamStart.bytes.count, Int32(MSG_NOSIGNAL))

        #expect(written == StreamStart.bytes.count)
        #expect(await task.value == .brokeOff)
    }

    @Test("a program started in the meantime inherits neither end")
    func closesOnExec() throws {
        let socket = try TransferSocket()

        #expect(fcntl(socket.libxls, F_GETFD) & FD_CLOEXEC != 0)
        #expect(socket.isClosedOnExec)
    }
}

extension TransferSocket {
    /// Lets the event loops open their own sockets.
    fileprivate static func warm() async -> PumpEnd? {
        guard let socket = try? TransferSocket() else { return nil }
        socket.finish()
        return await socket.pump(to: Stream())
    }
}
