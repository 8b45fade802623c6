import Glibc

/// The address that a download connects to.
///
/// A user chooses the URL, but this server opens the connection. Its local services trust everybody who reaches them, and so do those that
/// clouds offer on link-local addresses. So this program looks up the name, refuses such addresses, and tells curl to use no other one.
enum DownloadAddress {
    /// Returns the host name in a URL, or nil if it is not an address of the web.
    static func host(in url: String) -> String? {
        guard url.utf8.count <= 4_096, url.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else { return nil }
        let scheme = ["http://", "https://"].first { url.lowercased().hasPrefix($0) }
        guard let scheme else { return nil }
        let authority = url.dropFirst(scheme.count).prefix { !"/?#\\".contains($0) }
        let place = authority.split(separator: "@", omittingEmptySubsequences: false).last ?? ""
        let host = place.first == "[" ? place.dropFirst().prefix { $0 != "]" } : place.prefix { $0 != ":" }
        return host.isEmpty ? nil : String(host)
    }

    /// Returns the addresses of a host in the order in which to try them. Blocks while the name servers are asked.
    static func addresses(of host: String, allowingLocal: Bool) throws(StorageStop) -> [String] {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        hints.ai_flags = AI_ADDRCONFIG
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, &hints, &found) == 0 else {
            throw .other("The server cannot resolve the host name \(host). Check the address and the DNS servers, then try again.")
        }
        defer { freeaddrinfo(found) }
        var addresses: [String] = []
        var next = found
        while let entry = next {
            if let text = text(of: entry.pointee), allowingLocal || !isLocal(text) { addresses.append(text) }
            next = entry.pointee.ai_next
        }
        guard !addresses.isEmpty else {
            throw .other(
                """
                Downloads from \(host) are not allowed, because that address is local to the Xen server. Use a URL on another computer, or \
                upload the file from your computer.
                """
            )
        }
        return addresses
    }

    private static func text(of entry: addrinfo) -> String? {
        var buffer = [CChar](repeating: 0, count: Int(NI_MAXHOST))
        guard getnameinfo(entry.ai_addr, entry.ai_addrlen, &buffer, socklen_t(buffer.count), nil, 0, NI_NUMERICHOST) == 0 else {
            return nil
        }
        return String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// Whether only this server, or only its own network card, answers at a numeric address.
    static func isLocal(_ address: String) -> Bool {
        var four = in_addr()
        if inet_pton(AF_INET, address, &four) == 1 { return isLocal(UInt32(bigEndian: four.s_addr)) }
        var six = in6_addr()
        guard inet_pton(AF_INET6, String(address.prefix { $0 != "%" }), &six) == 1 else { return true }
        let bytes = withUnsafeBytes(of: &six) { Array($0) }
        // ::, ::1, and IPv4 addresses in the forms ::a.b.c.d, ::ffff:a.b.c.d and 64:ff9b::a.b.c.d.
        let prefix = bytes[..<12]
        if prefix.allSatisfy({ $0 == 0 }) || prefix.elementsEqual([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF])
            || prefix.elementsEqual([0, 0x64, 0xFF, 0x9B, 0, 0, 0, 0, 0, 0, 0, 0])
        {
            return isLocal(bytes[12...].reduce(0) { $0 << 8 | UInt32($1) })
        }
        return bytes[0] == 0xFE && bytes[1] & 0xC0 == 0x80 || bytes[0] == 0xFF
    }

    /// 0.0.0.0/8, 127.0.0.0/8, 169.254.0.0/16, and all from 224.0.0.0 on.
    private static func isLocal(_ address: UInt32) -> Bool {
        address >> 24 == 0 || address >> 24 == 127 || address >> 16 == 0xA9FE || address >> 28 >= 0xE
    }
}
