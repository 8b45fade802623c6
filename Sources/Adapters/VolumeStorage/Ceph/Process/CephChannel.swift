import Glibc
import PoolModel

/// One end of the socket between the agent and a client process. A message is a code and a length, in four bytes each, and its bytes.
struct CephChannel {
    struct Message {
        /// 0, or a value of `errno`. The bytes are then the reason.
        let code: Int32
        let bytes: [UInt8]
    }

    static let mostBytes: Int = 384 << 20

    let socket: Int32
    /// Nil if this end waits for ever.
    let deadline: MonotonicInstant?
    let stop: StopSign

    var isGivenUp: Bool {
        guard let deadline else { return false }
        return WorkWatch.now() >= deadline || stop.isSet(within: .zero)
    }

    /// - Returns: false if the other end is gone, or this one has given up.
    func send(_ message: Message) -> Bool {
        let head: [Int32] = [message.code, Int32(clamping: message.bytes.count)]
        let bytes: [UInt8] = head.withUnsafeBytes { [UInt8]($0) } + message.bytes
        let flags: Int32 = Int32(MSG_NOSIGNAL) | Int32(MSG_DONTWAIT)
        return repeatCall(for: bytes.count, when: POLLOUT) { (done: Int) -> Int in
            bytes[done...].withUnsafeBytes { Glibc.send(socket, $0.baseAddress, $0.count, flags) }
        }
    }

    /// - Returns: nil in the same cases, and for a message that is too long.
    func receive() -> Message? {
        guard let head: [UInt8] = read(8) else { return nil }
        let code: Int32 = head.withUnsafeBytes { $0.loadUnaligned(as: Int32.self) }
        let count: Int = Int(head.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 4, as: UInt32.self) })
        guard count <= Self.mostBytes, let bytes: [UInt8] = read(count) else { return nil }
        return Message(code: code, bytes: bytes)
    }

    private func read(_ count: Int) -> [UInt8]? {
        var bytes: [UInt8] = [UInt8](repeating: 0, count: count)
        let isComplete: Bool = repeatCall(for: count, when: POLLIN) { (done: Int) -> Int in
            bytes.withUnsafeMutableBytes { (room: UnsafeMutableRawBufferPointer) -> Int in
                recv(socket, room.baseAddress?.advanced(by: done), count - done, Int32(MSG_DONTWAIT))
            }
        }
        return isComplete ? bytes : nil
    }

    private func repeatCall(for count: Int, when event: Int32, _ call: (Int) -> Int) -> Bool {
        var done: Int = 0
        while done < count {
            if isGivenUp { return false }
            var entry: pollfd = pollfd(fd: socket, events: Int16(event), revents: 0)
            guard poll(&entry, 1, deadline == nil ? -1 : 100) > 0 else { continue }
            let moved: Int = call(done)
            if moved < 0, errno == EINTR || errno == EAGAIN { continue }
            guard moved > 0 else { return false }
            done += moved
        }
        return true
    }
}
