import Glibc
import NetworkPorts
import PoolModel

/// Asks the computers on one link about an address, and announces it: with ARP (RFC 5227) or neighbour discovery (RFC 4861).
struct Neighbours {
    private static let probes = 3
    private static let probePause = Duration.milliseconds(150)

    private let ip: IPAddress
    private let link: Link

    init(of ip: IPAddress, on link: Link) {
        self.ip = ip
        self.link = link
    }

    func announce() throws(NetworkError) {
        let descriptor = try open(receives: false)
        defer { close(descriptor) }
        guard ip.version == .v6 else { return try send(request(from: ip.bytes), through: descriptor) }
        // The flag 0x20 overrides the entries of the neighbours.
        let parts: [[UInt8]] = [[136, 0, 0, 0, 0x20, 0, 0, 0], ip.bytes, [2, 1], link.address.macBytes]
        try send(discovery(Array(parts.joined()), from: ip, group: 1), through: descriptor)
    }

    /// The MAC address of another computer that has the address. The question has no sender, so it changes no neighbour's entry.
    func owner() throws(NetworkError) -> UInt64? {
        let descriptor = try open(receives: true)
        defer { close(descriptor) }
        var frame = [UInt8](repeating: 0, count: 128)
        for _ in 0..<Self.probes {
            try send(question, through: descriptor)
            let end = ContinuousClock.now + Self.probePause
            while ContinuousClock.now < end {
                var wanted = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
                poll(&wanted, 1, 20)
                let count = recv(descriptor, &frame, 128, 0)
                guard count > 0, isClaim(frame[..<count]) else { continue }
                let sender = NetlinkBytes(bytes: frame[6..<12]).bigEndian
                if sender != link.address { return sender }
            }
        }
        return nil
    }

    private var frameType: [UInt8] { ip.version == .v4 ? [0x08, 0x06] : [0x86, 0xDD] }

    private var question: [UInt8] {
        guard ip.version == .v6 else { return request(from: [0, 0, 0, 0]) }
        let group: UInt128 = 0x1_FF00_0000 | ip.value & 0xFF_FFFF
        return discovery([135, 0, 0, 0, 0, 0, 0, 0] + ip.bytes, from: IPAddress(.v6, 0), group: group)
    }

    private func isClaim(_ frame: ArraySlice<UInt8>) -> Bool {
        guard ip.version == .v6 else { return frame.dropFirst(28).starts(with: ip.bytes) }
        return frame.dropFirst(62).starts(with: ip.bytes) && frame[20] == 58 && frame[54] == 136
    }

    /// A frame with a request of ARP.
    private func request(from sender: [UInt8]) -> [UInt8] {
        let own = link.address.macBytes
        let parts: [[UInt8]] = [
            UInt64.max.macBytes, own, frameType, [0, 1, 8, 0, 6, 4, 0, 1], own, sender, UInt64.zero.macBytes, ip.bytes,
        ]
        return Array(parts.joined())
    }

    /// A frame with a message of ICMPv6, for a multicast group of the link. The checksum of `message` is still zero.
    private func discovery(_ message: [UInt8], from source: IPAddress, group: UInt128) -> [UInt8] {
        let target = IPAddress(.v6, 0xFF02 << 112 | group).bytes
        var packet = source.bytes + target + message
        var sum = message.count + 58
        for (position, byte) in packet.enumerated() { sum += position.isMultiple(of: 2) ? Int(byte) << 8 : Int(byte) }
        while sum > 0xFFFF { sum = (sum >> 16) + (sum & 0xFFFF) }
        packet[34] = ~UInt8(sum >> 8)
        packet[35] = ~UInt8(sum & 0xFF)
        let header: [UInt8] = [0x60, 0, 0, 0, 0, UInt8(message.count), 58, 255]
        let parts: [[UInt8]] = [[0x33, 0x33], Array(target.suffix(4)), link.address.macBytes, frameType, header, packet]
        return Array(parts.joined())
    }

    private func open(receives: Bool) throws(NetworkError) -> Int32 {
        let descriptor = socket(AF_PACKET, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { throw NetworkError(call: "open a packet socket") }
        // A `sockaddr_ll` of packet(7).
        let parts: [[UInt8]] = [
            NetlinkBytes.of(UInt16(AF_PACKET)), receives ? frameType : [0, 0], NetlinkBytes.of(Int32(link.index)),
            Array(repeating: 0, count: 12),
        ]
        let code = Array(parts.joined()).withUnsafeBytes { bytes in
            bind(descriptor, bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t(bytes.count)) < 0 ? errno : 0
        }
        guard code == 0 else {
            close(descriptor)
            throw NetworkError(call: "open a packet socket on \(link.name)", code: code)
        }
        return descriptor
    }

    /// A full queue is no fault, because each frame is repeated.
    private func send(_ frame: [UInt8], through descriptor: Int32) throws(NetworkError) {
        guard write(descriptor, frame, frame.count) < 0, case let code = errno, code != ENOBUFS, code != EAGAIN else { return }
        throw NetworkError(call: "send a frame into \(link.name)", code: code)
    }
}
