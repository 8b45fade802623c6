import PoolModel

@testable import HostNetworks

/// Builds the frames of one sender.
struct Frames {
    var source: UInt64 = 0x0200_0000_0001
    var target: UInt64 = 0xFFFF_FFFF_FFFF

    static func word(_ value: Int) -> [UInt8] { [UInt8(value >> 8), UInt8(value & 0xFF)] }
    static func zeros(_ count: Int) -> [UInt8] { Array(repeating: 0, count: count) }
    static func udp(_ from: Int, _ to: Int, _ data: [UInt8] = []) -> [UInt8] {
        word(from) + word(to) + word(8 + data.count) + [0, 0] + data
    }
    static func tcp(_ to: Int, flags: UInt8 = 2) -> [UInt8] { word(40_000) + word(to) + zeros(8) + [0x50, flags] + zeros(6) }
    static func tagged(_ frame: [UInt8], _ type: Int = 0x8100, tag: Int = 30) -> [UInt8] {
        frame[..<12] + word(type) + word(tag) + frame[12...]
    }

    func ethernet(_ type: Int, _ payload: [UInt8]) -> [UInt8] { target.macBytes + source.macBytes + Self.word(type) + payload }

    func arp(_ sender: String, about: String = "10.0.0.99", mac: UInt64? = nil, length: UInt8 = 6) -> [UInt8] {
        let head: [UInt8] = [0, 1, 8, 0, length, 4, 0, 1]
        return ethernet(0x806, head + (mac ?? source).macBytes + ip(sender).bytes + Self.zeros(6) + ip(about).bytes)
    }

    /// - Parameter fragment: the flags and the offset of IPv4.
    func packet(_ from: String, to: String? = nil, _ next: UInt8, _ payload: [UInt8], hops: UInt8 = 255, fragment: Int = 0) -> [UInt8] {
        let addresses = ip(from).bytes + ip(to ?? (ip(from).version == .v4 ? "10.0.0.99" : "fd00::99")).bytes
        guard ip(from).version == .v4 else {
            return ethernet(0x86DD, [[0x60, 0, 0, 0], Self.word(payload.count), [next, hops], addresses, payload].flatMap { $0 })
        }
        var header = [[0x45, 0], Self.word(20 + payload.count), [0, 0], Self.word(fragment), [hops, next, 0, 0], addresses].flatMap { $0 }
        let sum = stride(from: 0, to: 20, by: 2).reduce(0) { $0 + Int(header[$1]) * 256 + Int(header[$1 + 1]) }
        header[10...11] = Self.word(0xFFFF - sum % 0xFFFF)[...]
        return ethernet(0x800, header + payload)
    }

    /// First IPv6 fragments that end before the end of their transport header. The padding has the rest of a harmless header.
    func cutFragments(from: String) -> [String: [UInt8]] {
        func fragment(_ next: UInt8) -> [UInt8] { [next, 0, 0, 1, 0, 0, 0, 1] }
        func options(_ next: UInt8) -> [UInt8] { [next, 7, 1, 60] + Self.zeros(60) }
        let tcp = Self.tcp(80, flags: 0x10)
        return [
            "short fragment": packet(from, 44, fragment(6) + tcp[..<8], hops: 64) + tcp[8...],
            "options in a fragment": packet(from, 44, fragment(60) + options(6), hops: 64) + tcp,
            "options before a fragment": packet(from, 60, options(44) + fragment(6) + tcp[..<8], hops: 64) + tcp[8...],
        ]
    }

    /// A solicitation (135) or an advertisement (136), with an option for each MAC address.
    func neighbor(_ type: UInt8, from: String = "fd00::11", about: String = "fd00::11", macs: [UInt64] = []) -> [UInt8] {
        let options: [UInt8] = macs.flatMap { [type - 134, 1] + $0.macBytes }
        return packet(from, 58, [type] + Self.zeros(7) + ip(about).bytes + options)
    }
}
