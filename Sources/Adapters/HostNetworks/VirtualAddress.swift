import Glibc
import NetworkPorts
import PoolModel

/// The pool's address on this server, at one moment. The numbers are those of linux/if_addr.h.
struct VirtualAddress {
    private struct Entry {
        let ip: IPAddress
        let prefixLength: Int
        let device: Int
        let isOwn: Bool
    }

    private static let lifetimeSeconds: UInt32 = 3

    private let address: PoolAddress
    private let socket: Netlink
    private let entries: [Entry]

    init(_ address: PoolAddress) throws(NetworkError) {
        self.address = address
        socket = try Netlink(.route)
        entries = try socket.ask(22, Self.header(address.ip, device: 0)).compactMap { (message) -> Entry? in
            let values = message.attributes(after: 8)
            guard let bytes = (values[2] ?? values[1])?.bytes, let ip = IPAddress(bytes: bytes) else { return nil }
            return Entry(
                ip: ip, prefixLength: message.number(at: 1, size: 1), device: message.number(at: 4),
                isOwn: values[9]?.number() == Link.ownGroup)
        }
    }

    func probe() throws(NetworkError) -> AddressFault? {
        if let fault = try localUse() { return fault }
        guard let link = try interface() else { return .noInterface }
        return try Neighbours(of: address.ip, on: link).owner().map { .inUse(mac: $0.macText) }
    }

    func hold(announces: Bool) throws(NetworkError) -> AddressFault? {
        if let fault = try localUse() { return fault }
        guard let link = try interface() else { return .noInterface }
        var request = request(device: link.index)
        // The address is alone in its subnet, and preferred for no time. So the kernel chooses it as the source of no connection.
        request += NetlinkBytes.attribute(6, [0, Self.lifetimeSeconds, 0, 0].flatMap { (time: UInt32) in NetlinkBytes.of(time) })
        // It gets no route. IPv6 must not look for a duplicate, because the former holder may still have one.
        request += NetlinkBytes.attribute(8, NetlinkBytes.of(UInt32(address.ip.version == .v4 ? 0x200 : 0x202)))
        // Without a route, the metric is only a mark.
        request += NetlinkBytes.attribute(9, NetlinkBytes.of(UInt32(Link.ownGroup)))
        try socket.change(20, flags: 0x500, request, call: "add \(address.ip) to \(link.name)")
        let isNew = !entries.contains { $0.ip == address.ip && $0.device == link.index }
        if announces || isNew { try Neighbours(of: address.ip, on: link).announce() }
        return nil
    }

    func release() throws(NetworkError) {
        for entry in entries where entry.isOwn && entry.ip == address.ip {
            try socket.change(21, request(device: entry.device), call: "delete \(address.ip)")
        }
    }

    private func localUse() throws(NetworkError) -> AddressFault? {
        guard let entry = entries.first(where: { $0.ip == address.ip && !$0.isOwn }) else { return nil }
        return .inUse(mac: (try LinkReader().link(numbered: entry.device)?.address ?? 0).macText)
    }

    /// The first device with an address of its own in the subnet.
    private func interface() throws(NetworkError) -> Link? {
        // An address from DHCPv6 has the length 128.
        let lengths = [address.subnet.prefixLength, 128]
        for entry in entries where !entry.isOwn && address.subnet.contains(entry.ip) && lengths.contains(entry.prefixLength) {
            if let link = try LinkReader().link(numbered: entry.device), link.isUp, link.address != 0 { return link }
        }
        return nil
    }

    private func request(device: Int) -> [UInt8] {
        Self.header(address.ip, device: device) + NetlinkBytes.attribute(1, address.ip.bytes) + NetlinkBytes.attribute(2, address.ip.bytes)
    }

    private static func header(_ ip: IPAddress, device: Int) -> [UInt8] {
        let family = UInt8(ip.version == .v4 ? AF_INET : AF_INET6)
        return [family, UInt8(ip.version.bits), 0, 0] + NetlinkBytes.of(UInt32(device))
    }
}
