import AgentPorts
import Glibc

/// One connection of ONC RPC over TCP (RFC 5531), as root. Its packets pass the bar. It never sends a call twice.
final class RPCConnection {
    private static let timeoutSeconds = 3
    private static let longestReply = 1 << 16
    /// Most NFS servers accept only a port below 1024. Linux takes its own ones from 665 on.
    private static let ownPorts: ClosedRange<UInt32> = 600...664

    private let descriptor: Int32
    private let program: UInt32
    private let version: UInt32
    /// Random, so that the server does not answer from its cache of replies.
    private var lastCall = UInt32.random(in: 0 ... .max)

    /// - Parameter host: a numeric address.
    init(host: String, port: UInt32, program: UInt32, version: UInt32) throws(SlotFault) {
        let isIPv6 = host.contains(":")
        self.program = program
        self.version = version
        descriptor = socket(isIPv6 ? AF_INET6 : AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw .system(code: errno) }
        set(SO_MARK, to: BarPass.mark)
        set(SO_SNDTIMEO, to: timeval(tv_sec: Self.timeoutSeconds, tv_usec: 0))
        set(SO_RCVTIMEO, to: timeval(tv_sec: Self.timeoutSeconds, tv_usec: 0))
        // The close discards all that was not sent, and frees the port at once.
        set(SO_LINGER, to: linger(l_onoff: 1, l_linger: 0))
        _ = Self.ownPorts.shuffled().first { attach(by: bind, to: isIPv6 ? "::" : "0.0.0.0", port: $0) }
        guard attach(by: connect, to: host, port: port) else { throw Self.lastFault }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    /// Returns the results of the procedure.
    func call(_ procedure: UInt32, _ addArguments: (inout XDRWriter) -> Void) throws(SlotFault) -> XDRReader {
        lastCall &+= 1
        var message = XDRWriter()
        message.add(lastCall, 0, 2, program, version, procedure)
        // AUTH_SYS with user 0 and group 0, and no verifier.
        message.add(1)
        message.add(opaque: [UInt8](repeating: 0, count: 20))
        message.add(0, 0)
        addArguments(&message)
        var record = XDRWriter()
        record.add(1 << 31 | UInt32(message.bytes.count))
        record.add(fixed: message.bytes)
        guard send(descriptor, record.bytes, record.bytes.count, Int32(MSG_NOSIGNAL)) == record.bytes.count else { throw Self.lastFault }

        var reply = XDRReader(try receiveRecord())
        // A reply that was accepted, its verifier, and SUCCESS.
        try reply.expect(lastCall, 1, 0)
        try reply.skip(4)
        _ = try reply.opaque()
        try reply.expect(0)
        return reply
    }

    private func receiveRecord() throws(SlotFault) -> [UInt8] {
        var bytes: [UInt8] = []
        for _ in 0..<16 {
            var header = XDRReader(try receive(4))
            let mark = try header.word()
            let count = Int(mark & 0x7FFF_FFFF)
            guard bytes.count + count <= Self.longestReply else { break }
            bytes += try receive(count)
            if mark >> 31 == 1 { return bytes }
        }
        throw .system(code: EMSGSIZE)
    }

    private func receive(_ count: Int) throws(SlotFault) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let found = count == 0 ? 0 : recv(descriptor, &bytes, count, Int32(MSG_WAITALL))
        guard found == count else { throw found < 0 ? Self.lastFault : .system(code: ECONNRESET) }
        return bytes
    }

    private static var lastFault: SlotFault { .system(code: errno == EAGAIN || errno == EINPROGRESS ? ETIMEDOUT : errno) }

    private func set(_ option: Int32, to value: some BitwiseCopyable) {
        withUnsafeBytes(of: value) { _ = setsockopt(descriptor, SOL_SOCKET, option, $0.baseAddress, socklen_t($0.count)) }
    }

    private func attach(by function: (Int32, UnsafePointer<sockaddr>?, socklen_t) -> Int32, to host: String, port: UInt32) -> Bool {
        var hints = addrinfo()
        hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, "\(port)", &hints, &found) == 0, let found else { return false }
        defer { freeaddrinfo(found) }
        return function(descriptor, found.pointee.ai_addr, found.pointee.ai_addrlen) == 0
    }
}
