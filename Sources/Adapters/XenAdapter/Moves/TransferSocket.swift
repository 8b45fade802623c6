package import AgentPorts
import Glibc
import NIOCore
import NIOPosix

/// A pair of connected sockets for a migration. libxl uses one end during its call. The other end is copied to or from the stream of the
/// other server.
///
/// This is not a pipe because a socket can be shut down. A process that libxl forked may still hold a copy of libxl's end, and a shutdown
/// ends the data anyway. Both ends are closed at an exec. libxl passes its own end to the helper that needs it.
package final class TransferSocket: Sendable {
    /// libxl's end. It stays open as long as this object lives.
    package let libxls: Int32
    private let ours: Int32

    /// The largest number of bytes read from libxl at once.
    private static let readBytes = 256 * 1_024

    package init() throws(FileFailure) {
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw FileFailure(reason: "No socket could be created for the transfer: \(String(cString: strerror(errno))).")
        }
        (libxls, ours) = (ends[0], ends[1])
    }

    deinit { close(libxls) }

    /// Whether a newly started program inherits neither end.
    var isClosedOnExec: Bool { [libxls, ours].allSatisfy { fcntl($0, F_GETFD) & FD_CLOEXEC != 0 } }

    /// Shuts down libxl's end. Written data can still be read, followed by the end of the data. Writers no longer wait for libxl to read.
    package func finish() { shutdown(libxls, Int32(SHUT_RDWR)) }

    /// Copies everything that libxl writes to a stream, until the end. Call only one of the two pumps, and only once.
    ///
    /// The last piece is sent only after `finish()`. Until then, libxl on the other server waits for the rest of the domain's memory and
    /// opens no disk. If the pump ends early, libxl's next write fails.
    package func pump(to stream: any TransferStream) async -> PumpEnd {
        await StreamStart.awaitWriter(of: ours)
        do {
            let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.readBytes))
                .withConnectedSocket(ours) { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try NIOAsyncChannel<ByteBuffer, Never>(wrappingChannelSynchronously: channel)
                    }
                }
            try await channel.executeThenClose { inbound in
                var last: ByteBuffer?
                for try await buffer in inbound {
                    if let last { try await stream.write(Array(last.readableBytesView)) }
                    last = buffer
                }
                try Task.checkCancellation()
                if let last { try await stream.write(Array(last.readableBytesView)) }
            }
            return .whole
        } catch {
            return PumpEnd(error)
        }
    }

    /// Copies everything from a stream to libxl, until the end. Call only one of the two pumps, and only once.
    ///
    /// If the pump ends early, libxl sees an unexpected end of the data.
    package func pump(from stream: any TransferStream) async -> PumpEnd {
        do {
            let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .withConnectedSocket(ours).get()
            defer { channel.close(promise: nil) }
            // Wait for each write, so that only the socket's buffer is in transit.
            while let bytes = try await stream.read() { try await channel.writeAndFlush(ByteBuffer(bytes: bytes)).get() }
            return .whole
        } catch {
            return PumpEnd(error)
        }
    }
}

/// The way a pump ended.
package enum PumpEnd: Hashable, Sendable {
    /// All data was copied.
    case whole
    /// The stream failed.
    case streamFailed(TransferFailure)
    /// libxl's end was closed or the pump was cancelled. The result of libxl's call has the reason.
    case brokeOff

    fileprivate init(_ error: any Error) {
        self = if let failure = error as? TransferFailure { .streamFailed(failure) } else { .brokeOff }
    }
}
