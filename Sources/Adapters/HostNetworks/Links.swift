import Glibc
import NetworkPorts
import PoolModel

/// A network device.
struct Link: Hashable {
    /// The device group of all devices that the agent makes. Unlike an alias, the kernel sets it in the step that makes the device.
    static let ownGroup = 0x6F_766D

    var index: Int
    var name: String
    /// Empty for a physical card, and for the vif of a guest.
    var kind = ""
    var mtu = 1_500
    var master = 0
    /// The device below a VLAN device.
    var lower = 0
    /// The tag of a VLAN device, or the identifier of a VXLAN device.
    var tag = 0
    var isUp = true
    var isOwn = false
    var filtersVLANs = false
    var alias = ""
    var address: UInt64 = 0
    /// The source address of a VXLAN device.
    var local: IPAddress?

    /// Xen's scripts give this MAC address to each port of a guest, also to one with a `vifname`.
    var isGuest: Bool { name.hasPrefix("vif") || kind == "tun" || kind.isEmpty && address == 0xFEFF_FFFF_FFFF }

    /// The domain and the number of the interface, for `vif3.0` and `vif3.0-emu`.
    var interface: (domain: UInt32, number: UInt32)? {
        let parts = name.dropFirst(3).dropLast(name.hasSuffix("-emu") ? 4 : 0).split(separator: ".")
        guard name.hasPrefix("vif"), parts.count == 2, let domain = UInt32(parts[0]), let number = UInt32(parts[1]) else { return nil }
        return (domain, number)
    }

    /// The hook writes `ovm MAC BRIDGE` into the alias of a port. So this record ends with the device.
    var guest: (address: UInt64, bridge: String)? {
        let words = alias.split(separator: " ")
        guard words.count == 3, words[0] == "ovm", let address = UInt64(mac: words[1]) else { return nil }
        return (address, String(words[2]))
    }
}

/// The devices of the server at one moment.
struct Links {
    let all: [Link]
    private let names: [String: Int]

    init(_ all: [Link]) {
        self.all = all
        names = Dictionary(all.enumerated().map { ($1.name, $0) }) { first, _ in first }
    }

    subscript(name: String) -> Link? { names[name].map { all[$0] } }
    subscript(index index: Int) -> Link? { all.first { $0.index == index } }
    func ports(of link: Link) -> [Link] { all.filter { $0.master == link.index } }

    /// The physical cards below a device, through bridges, bonds and VLAN devices.
    func cards(below link: Link, throughVLANs: Bool = true) -> [String] {
        var found = [String]()
        var visited = Set<Int>()
        var open = [link]
        while let next = open.popLast() {
            guard !next.isGuest, next.name != "lo", visited.insert(next.index).inserted else { continue }
            switch next.kind {
            case "", "veth", "dsa": found.append(next.name)
            case "vlan" where !throughVLANs: break
            default: open += all.filter { $0.master == next.index || $0.index == next.lower }
            }
        }
        return found.sorted()
    }
}

/// Reads devices, routes and forwarding entries; rtnetlink(7). The numbers are those of linux/if_link.h and linux/neighbour.h.
struct LinkReader {
    struct Entry {
        let address: UInt64
        let port: Int
        /// The peer, in an entry of a VXLAN device.
        let destination: IPAddress?
        /// Whether the bridge has learned the entry from a frame.
        let isLearned: Bool
    }

    private let socket: Netlink

    init() throws(NetworkError) { socket = try Netlink(.route) }

    func links() throws(NetworkError) -> Links {
        // The mask leaves out the statistics.
        Links(try socket.ask(18, Self.header(AF_UNSPEC) + Self.attribute(29, 8)).map(Self.link))
    }

    func link(numbered index: Int) throws(NetworkError) -> Link? {
        try socket.ask(18, Self.header(AF_UNSPEC, index: index) + Self.attribute(29, 8), isDump: false).first.map(Self.link)
    }

    /// The VLANs that each bridge and each port of a bridge is a member of, by the index of the device.
    func bridgeVLANs() throws(NetworkError) -> [Int: [Int]] {
        let found = try socket.ask(18, Self.header(AF_BRIDGE) + Self.attribute(29, 2)).map { message in
            let members = message.attributes(after: 16)[26]?.list().filter { $0.type == 2 } ?? []
            return (message.number(at: 4), members.map { $0.value.number(at: 2, size: 2) })
        }
        return Dictionary(found, uniquingKeysWith: +)
    }

    /// The forwarding entries of a bridge and its ports, or those of one port.
    func entries(of link: Link) throws(NetworkError) -> [Entry] {
        let isBridge = link.kind == "bridge"
        let request = Self.header(AF_BRIDGE, index: isBridge ? 0 : link.index) + Self.attribute(10, isBridge ? link.index : link.master)
        return try socket.ask(30, request).map { message in
            let values = message.attributes(after: 12)
            return Entry(
                address: values[2]?.bigEndian ?? 0, port: message.number(at: 4),
                destination: values[1].flatMap { IPAddress(bytes: $0.bytes) },
                isLearned: values[9] != nil && message.number(at: 8, size: 2) & 0xC0 == 0)
        }
    }

    /// The index of the device through which the server reaches an address. Nil without a route.
    func device(to peer: IPAddress, from local: IPAddress?) throws(NetworkError) -> Int? {
        let bits = UInt8(peer.version.bits)
        var request = [UInt8(peer.version == .v4 ? AF_INET : AF_INET6), bits, local == nil ? 0 : bits] + Array(repeating: 0, count: 9)
        request += NetlinkBytes.attribute(1, peer.bytes) + (local.map { NetlinkBytes.attribute(2, $0.bytes) } ?? [])
        return try socket.ask(26, request, isDump: false).first?.attributes(after: 12)[4]?.number()
    }

    private static func header(_ family: Int32, index: Int = 0) -> [UInt8] {
        NetlinkBytes.of(family) + NetlinkBytes.of(UInt32(index)) + NetlinkBytes.of(UInt64(0))
    }

    private static func attribute(_ type: UInt16, _ value: Int) -> [UInt8] { NetlinkBytes.attribute(type, NetlinkBytes.of(UInt32(value))) }

    private static func link(_ message: NetlinkBytes) -> Link {
        let values = message.attributes(after: 16)
        var link = Link(index: message.number(at: 4), name: values[3]?.text ?? "", kind: values[18]?[1]?.text ?? "")
        link.isUp = message.number(at: 8) & 1 != 0
        link.address = values[1]?.bigEndian ?? 0
        link.mtu = values[4]?.number() ?? 0
        // With the attribute 37, the lower device is in another namespace.
        link.lower = values[37] == nil ? values[5]?.number() ?? 0 : 0
        link.master = values[10]?.number() ?? 0
        link.alias = values[20]?.text ?? ""
        link.isOwn = values[27]?.number() == Link.ownGroup && link.name.hasPrefix(NetworkLimits.devicePrefix)
        guard let details = values[18]?[2] else { return link }
        if link.kind == "vlan" || link.kind == "vxlan" { link.tag = details[1]?.number() ?? 0 }
        if link.kind == "vxlan" { link.local = (details[4] ?? details[17]).flatMap { IPAddress(bytes: $0.bytes) } }
        if link.kind == "bridge" { link.filtersVLANs = details[7]?.number() == 1 }
        return link
    }
}

extension UInt64 {
    /// Reads `02:00:00:00:00:01`.
    init?(mac text: some StringProtocol) {
        guard text.utf8.count == 17, let bytes = Hexadecimal.decode(text.split(separator: ":").joined()), bytes.count == 6 else {
            return nil
        }
        self = NetlinkBytes(bytes: bytes[...]).bigEndian
    }

    var macBytes: [UInt8] { Array(NetlinkBytes.of(bigEndian).suffix(6)) }
    var macText: String { macBytes.map { Hexadecimal.encode([$0]) }.joined(separator: ":") }
}
