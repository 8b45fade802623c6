import FoundationEssentials
import Glibc

/// Finds free ports below the range that the system uses for outgoing connections.
package enum FreePorts {
    /// The lowest port that is used.
    private static let lowest = 10_000

    /// Finds free ports.
    ///
    /// - Returns: `count` different ports that are free on 127.0.0.1 at this moment.
    package static func choose(_ count: Int) throws(EnvironmentError) -> [Int] {
        var ports: [Int] = []
        // Each process starts at a different port. So pools that start at the same time rarely choose the same ports.
        let top = max(lowest + 1_000, ephemeralStart())
        var candidate = lowest + Int(getpid()) * 37 % (top - lowest)
        for _ in 0..<(top - lowest) where ports.count < count {
            if isFree(candidate) { ports.append(candidate) }
            candidate = candidate + 1 < top ? candidate + 1 : lowest
        }
        guard ports.count == count else { throw .noFreePort }
        return ports
    }

    /// Whether the port is free on 127.0.0.1.
    package static func isFree(_ port: Int) -> Bool { blockedReason(host: "127.0.0.1", port: port) == nil }

    /// Tries to listen in the same way as an agent: on the first address of the host name.
    ///
    /// - Parameter host: a name, an IPv4 address or an IPv6 address.
    /// - Returns: the reason why listening is impossible now, or nil if it is possible.
    package static func blockedReason(host: String, port: Int) -> ListeningBlockedReason? {
        var wanted = addrinfo()
        wanted.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        let code = getaddrinfo(host, String(port), &wanted, &found)
        defer { if found != nil { freeaddrinfo(found) } }
        guard code == 0, let first = found?.pointee else { return .unknownHost(reason: String(cString: gai_strerror(code))) }
        let descriptor = socket(first.ai_family, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return ListeningBlockedReason(code: errno) }
        defer { close(descriptor) }
        var yes: Int32 = 1
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
        guard bind(descriptor, first.ai_addr, first.ai_addrlen) == 0, listen(descriptor, 1) == 0 else {
            return ListeningBlockedReason(code: errno)
        }
        return nil
    }

    static func ephemeralStart() -> Int {
        let file = "/proc/sys/net/ipv4/ip_local_port_range"
        let standard = 32_768
        do {
            let text = try String(contentsOfFile: file, encoding: .utf8)
            return text.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) } ?? standard
        } catch {
            return standard
        }
    }
}
