import Glibc

/// The first bytes of a guest's memory, which libxl reads or writes by itself.
///
/// libxl calls a null pointer if a transfer fails before its helper process has started (`libxl__save_helper_abort`). That would end the
/// agent. The helper starts after these bytes, so they must never fail.
enum StreamStart {
    /// The name of the format, its version 2, no options, and the empty record LIBXC_CONTEXT.
    static let bytes: [UInt8] = Array("LibxlFmt".utf8) + [0, 0, 0, 2, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0]
    /// POLLRDHUP, which Glibc hides from Swift.
    private static let peerHasEnded: Int16 = 0x2000
    private static let pauseMilliseconds: Int32 = 5

    /// Whether libxl may read this socket or file. It blocks until a socket has enough bytes or has ended.
    static func isSound(_ descriptor: Int32) -> Bool {
        while true {
            if let found = peek(descriptor) { return found == bytes }
            usleep(UInt32(pauseMilliseconds) * 1_000)
        }
    }

    /// Waits until libxl has written these bytes to the other end of a socket, or has ended. A cancellation does not end the wait.
    static func awaitWriter(of descriptor: Int32) async {
        await Task {
            while peek(descriptor) == nil {
                do { try await Task.sleep(for: .milliseconds(pauseMilliseconds)) } catch { return }
            }
        }.value
    }

    /// Returns the start of the data, and takes no byte away. Nil while more of it may come.
    private static func peek(_ descriptor: Int32) -> [UInt8]? {
        var watch: pollfd = pollfd(fd: descriptor, events: peerHasEnded, revents: 0)
        let hasEnded: Bool = poll(&watch, 1, 0) > 0
        var found: [UInt8] = [UInt8](repeating: 0, count: bytes.count)
        var count: Int = recv(descriptor, &found, bytes.count, Int32(MSG_PEEK) | Int32(MSG_DONTWAIT))
        if count < 0, errno == ENOTSOCK {
            count = pread(descriptor, &found, bytes.count, 0)
        } else if count < bytes.count, !hasEnded {
            return nil
        }
        return Array(found.prefix(max(0, count)))
    }
}
