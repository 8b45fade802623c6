import Glibc

/// Chooses the host name or the IP address at which other computers reach this server.
///
/// Debian's installer gives the host name the address 127.0.1.1. An agent that listened there would answer nobody else.
package enum OwnAddress {
    /// Returns `name` if its first address is no loopback address. Otherwise returns an IPv4 address of this server, if there is one.
    package static func choose(for name: String) -> String {
        choose(for: name, resolved: resolve(name), others: [routed()].compactMap(\.self) + interfaces(of: [AF_INET]))
    }

    /// The IPv4 and IPv6 addresses of the interfaces that are up.
    package static func all() -> [String] { interfaces(of: [AF_INET, AF_INET6]) }

    /// - Parameters:
    ///   - resolved: the first address of the name, as a number. Nil if the name is unknown.
    ///   - others: the addresses of this server, the best one first.
    static func choose(for name: String, resolved: String?, others: [String]) -> String {
        if let resolved, !isLocal(resolved) { return name }
        return others.first { !isLocal($0) } ?? name
    }

    /// Whether the address is one of the loopback interface or of a single link.
    package static func isLocal(_ address: String) -> Bool {
        address == "::1" || ["127.", "169.254.", "fe80:"].contains { address.hasPrefix($0) }
    }

    private static func resolve(_ name: String) -> String? {
        var wanted = addrinfo()
        wanted.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(name, nil, &wanted, &found) == 0, let first = found?.pointee else { return nil }
        defer { freeaddrinfo(found) }
        return text(first.ai_addr, first.ai_addrlen)
    }

    /// The source address of the default route. The connection of a UDP socket sends nothing.
    private static func routed() -> String? {
        let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = UInt16(9).bigEndian
        // No network has this address (RFC 5737), so only the default route leads there.
        address.sin_addr.s_addr = inet_addr("192.0.2.1")
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        return withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { general in
                connect(descriptor, general, size) == 0 && getsockname(descriptor, general, &size) == 0 ? text(general, size) : nil
            }
        }
    }

    private static func interfaces(of families: [Int32]) -> [String] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&list) == 0, let list else { return [] }
        defer { freeifaddrs(list) }
        return sequence(first: list.pointee) { $0.ifa_next?.pointee }.compactMap { entry in
            guard entry.ifa_flags & UInt32(IFF_UP) != 0, let address = entry.ifa_addr else { return nil }
            let family: Int32 = Int32(address.pointee.sa_family)
            guard families.contains(family) else { return nil }
            return text(address, socklen_t(family == AF_INET ? MemoryLayout<sockaddr_in>.size : MemoryLayout<sockaddr_in6>.size))
        }
    }

    private static func text(_ address: UnsafePointer<sockaddr>?, _ size: socklen_t) -> String? {
        var buffer = [CChar](repeating: 0, count: Int(NI_MAXHOST))
        guard getnameinfo(address, size, &buffer, socklen_t(buffer.count), nil, 0, NI_NUMERICHOST) == 0 else { return nil }
        return String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    }
}
