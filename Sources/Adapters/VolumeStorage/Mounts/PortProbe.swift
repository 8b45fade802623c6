import Glibc

/// Tells a slow filer from an address at which nobody answers.
struct PortProbe {
    let host: String
    let port: String

    /// Whether no address of the host accepts or refuses a TCP connection within 5 s.
    func isSilent() -> Bool {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, port, &hints, &found) == 0, let first = found else { return true }
        defer { freeaddrinfo(first) }
        return !sequence(first: first.pointee, next: { $0.ai_next?.pointee }).contains(where: Self.answers)
    }

    private static func answers(_ address: addrinfo) -> Bool {
        let descriptor = socket(address.ai_family, address.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        var limit = timeval(tv_sec: 5, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        // A signal proves no silence.
        return connect(descriptor, address.ai_addr, address.ai_addrlen) == 0 || errno == ECONNREFUSED || errno == EINTR
    }
}
