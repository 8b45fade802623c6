import Glibc
import NetworkPorts

/// A socket for questions to the kernel; netlink(7). All changes but those of the pool's address go through `ip`, `bridge` and `nft`.
final class Netlink {
    enum Family: Int32 {
        case route = 0
        case netfilter = 12
    }

    private static let attempts = 20
    private let descriptor: Int32
    private var buffer = [UInt8](repeating: 0, count: 65_536)

    init(_ family: Family) throws(NetworkError) {
        descriptor = socket(AF_NETLINK, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue), family.rawValue)
        guard descriptor >= 0 else { throw NetworkError(call: "open a netlink socket") }
        var timeout = timeval(tv_sec: 10, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    /// Returns the answers without their netlink headers. There are none if the object does not exist, or if no route leads to it.
    func ask(_ type: UInt16, _ body: [UInt8], isDump: Bool = true) throws(NetworkError) -> [NetlinkBytes] {
        let request = Self.request(type, flags: isDump ? 0x301 : 1, body)
        for _ in 0..<Self.attempts {
            guard send(descriptor, request, request.count, 0) == request.count else { throw NetworkError(call: "ask the kernel") }
            if let answers = try receive(isDump: isDump) { return answers }
        }
        throw NetworkError("The network settings of the server change too often to be read. The agent retries.")
    }

    /// Sends a change, and waits for its acknowledgement.
    ///
    /// - Parameter call: describes the change in an error.
    func change(_ type: UInt16, flags: UInt16 = 0, _ body: [UInt8], call: String) throws(NetworkError) {
        let request = Self.request(type, flags: flags | 5, body)
        guard send(descriptor, request, request.count, 0) == request.count else { throw NetworkError(call: call) }
        _ = try receive(isDump: false, call: call)
    }

    private static func request(_ type: UInt16, flags: UInt16, _ body: [UInt8]) -> [UInt8] {
        let header = NetlinkBytes.of(UInt32(16 + body.count)) + NetlinkBytes.of(type) + NetlinkBytes.of(flags)
        return header + NetlinkBytes.of(UInt64(0)) + body
    }

    /// Nil if a change has interrupted the dump. Such a dump can lack objects.
    private func receive(isDump: Bool, call: String = "read the network settings") throws(NetworkError) -> [NetlinkBytes]? {
        var (answers, isWhole) = ([NetlinkBytes](), true)
        while true {
            let count = recv(descriptor, &buffer, 65_536, 0)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw NetworkError(call: "read the kernel's answer") }
            var rest = NetlinkBytes(bytes: Array(buffer[..<count])[...])
            while case let length = rest.number(size: 4), (16...max(16, rest.bytes.count)).contains(length) {
                let body = NetlinkBytes(bytes: rest.bytes.prefix(length).dropFirst(16))
                if rest.number(at: 6, size: 2) & 0x10 != 0 { isWhole = false }
                // The types 2 and 3 are an error and the end of a dump.
                if (2...3).contains(rest.number(at: 4, size: 2)) {
                    let code = 0 &- Int32(truncatingIfNeeded: body.number(size: 4))
                    if [0, ENOENT, ENODEV, ENETUNREACH, EHOSTUNREACH].contains(code) { return isWhole ? answers : nil }
                    throw NetworkError(call: call, code: code)
                }
                answers.append(body)
                if !isDump { return answers }
                rest.bytes = rest.bytes.dropFirst((length + 3) & ~3)
            }
        }
    }
}

/// A part of a netlink message.
struct NetlinkBytes {
    var bytes: ArraySlice<UInt8>

    static func of(_ number: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: number) { Array($0) } }

    static func attribute(_ type: UInt16, _ value: [UInt8]) -> [UInt8] {
        of(UInt16(4 + value.count)) + of(type) + value + Array(repeating: 0, count: -value.count & 3)
    }

    var text: String { String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self) }
    /// The last 8 bytes, in network order.
    var bigEndian: UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }

    /// Reads a number of up to 4 bytes in the order of x86. Missing bytes count as zero.
    func number(at offset: Int = 0, size: Int = 4) -> Int {
        var (value, index) = (0, min(bytes.endIndex, bytes.startIndex + offset + size))
        while index > bytes.startIndex + offset {
            index -= 1
            value = value << 8 | Int(bytes[index])
        }
        return value
    }

    /// The attributes that follow a header of this length, in their order.
    func list(after header: Int = 0) -> [(type: Int, value: NetlinkBytes)] {
        var found: [(type: Int, value: NetlinkBytes)] = []
        var rest = NetlinkBytes(bytes: bytes.dropFirst(header))
        while case let length = rest.number(size: 2), length >= 4, length <= rest.bytes.count {
            let start = rest.bytes.startIndex
            found.append((rest.number(at: 2, size: 2) & 0x3FFF, NetlinkBytes(bytes: bytes[start + 4..<start + length])))
            rest.bytes = rest.bytes.dropFirst((length + 3) & ~3)
        }
        return found
    }

    func attributes(after header: Int = 0) -> [Int: NetlinkBytes] {
        Dictionary(list(after: header).map { ($0.type, $0.value) }) { first, _ in first }
    }

    subscript(type: Int) -> NetlinkBytes? { list().first { $0.type == type }?.value }
}
