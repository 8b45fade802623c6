import Glibc
import NetworkPorts
import PoolModel

/// The frames that the agent itself sends into a bridge, and what a bridge has learned from those of other agents.
struct Broadcasts {
    /// The pauses before the five announcements, in milliseconds. A switch may lose the first ones.
    private static let pauses: [Int32] = [0, 50, 150, 250, 350]

    let programs: Programs

    func announce(_ ports: [PortFilter]) throws(NetworkError) {
        let reader = try LinkReader()
        let links = try reader.links()
        let plugged = ports.filter { !$0.isUnplugged }
        let all: [PortFilter] = plugged + plugged.flatMap { Array($0.vlans.values) }
        let targets = all.compactMap { port in links[port.bridge].map { (address: port.address, bridge: $0) } }
        for pause in targets.isEmpty ? [] : Self.pauses {
            poll(nil, 0, pause)
            for (address, bridge) in targets {
                // A bridge learns nothing from its own frames. It would go on sending the guest's frames to the former server.
                for entry in try outsideEntries(of: bridge, links, reader) where entry.address == address {
                    let port = links[index: entry.port]?.name ?? ""
                    programs.attempt("bridge", ["fdb", "del", address.macText, "dev", port, "master"], timeout: .seconds(5))
                }
                // A reverse request of RARP (RFC 903).
                let body = [0x80, 0x35, 0, 1, 8, 0, 6, 4, 0, 3] + address.macBytes + [0, 0, 0, 0] + address.macBytes
                _ = Self.send(body, from: address, length: 46, into: bridge)
            }
        }
    }

    func send(_ probe: NetworkProbe, in network: Network) throws(NetworkError) {
        let bridge = try Self.bridge(of: network, in: LinkReader().links())
        // IEEE 802 reserves this type for experiments.
        let code = Self.send([0x88, 0xB5], from: probe.small, length: 46, into: bridge)
        guard code == 0 else { throw NetworkError(call: "send a frame into \(bridge.name)", code: code) }
        // A failure of the large frame is a result of the check: no server receives it.
        _ = Self.send([0x88, 0xB5], from: probe.large, length: network.mtu ?? bridge.mtu, into: bridge)
    }

    func heard(_ addresses: [UInt64], in network: Network) throws(NetworkError) -> [UInt64] {
        let reader = try LinkReader()
        let links = try reader.links()
        let learned = Set(try outsideEntries(of: Self.bridge(of: network, in: links), links, reader).map(\.address))
        return addresses.filter(learned.contains)
    }

    private func outsideEntries(of bridge: Link, _ links: Links, _ reader: LinkReader) throws(NetworkError) -> [LinkReader.Entry] {
        var entries: [LinkReader.Entry] = []
        for port in links.ports(of: bridge) where !port.isGuest { entries += try reader.entries(of: port).filter(\.isLearned) }
        return entries
    }

    private static func bridge(of network: Network, in links: Links) throws(NetworkError) -> Link {
        guard let bridge = links[network.device], bridge.kind == "bridge" else {
            throw NetworkError("The server has no bridge \(network.device). Check the network (`ovm network show \(network.name)`).")
        }
        return bridge
    }

    /// Returns 0, or the value of `errno`.
    ///
    /// - Parameters:
    ///   - body: the type of the frame, and the beginning of its payload.
    ///   - length: of the payload, which ends in zeros.
    private static func send(_ body: [UInt8], from address: UInt64, length: Int, into bridge: Link) -> Int32 {
        let descriptor = socket(AF_PACKET, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return errno }
        defer { close(descriptor) }
        let frame = UInt64.max.macBytes + address.macBytes + body + Array(repeating: 0, count: max(0, length + 2 - body.count))
        // A `sockaddr_ll` of packet(7).
        let target =
            NetlinkBytes.of(UInt16(AF_PACKET)) + body.prefix(2) + NetlinkBytes.of(Int32(bridge.index)) + Array(repeating: 0, count: 12)
        return target.withUnsafeBytes { bytes in
            let pointer = bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self)
            return sendto(descriptor, frame, frame.count, Int32(MSG_DONTWAIT), pointer, socklen_t(bytes.count)) < 0 ? errno : 0
        }
    }
}
