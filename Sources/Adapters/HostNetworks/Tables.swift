import NetworkPorts
import PoolModel

/// Rules for `nft -f`. A comment in each base chain has a hash of them, so the kernel itself shows which rules it has.
struct StampedRules: Hashable {
    /// Stands for the comment in the template.
    static let mark = "@STAMP@"

    let text: String
    let stamp: String

    init(template: String) {
        // FNV-1a. The hash must be the same in each run of the agent.
        stamp = String(template.utf8.reduce(0xCBF2_9CE4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }, radix: 16)
        text = template.filling(Self.mark, with: "comment \"\(stamp)\"")
    }

    /// Reads rules that the agent has stored.
    init(stored: String) {
        text = stored
        stamp = stored.split(separator: "\n").first { $0.hasSuffix("\"") }?.split(separator: "\"").last.map(String.init) ?? ""
    }
}

/// Reads the state of nftables. The numbers are those of linux/netfilter/nf_tables.h.
///
/// The program is too slow for that: with 1,000 tables, `nft list tables` takes minutes, and `nft list sets` reads all UDP flows.
struct TableReader {
    enum Family: UInt8 {
        case inet = 1
        case netdev = 5
        case bridge = 7
    }

    private let socket: Netlink

    init() throws(NetworkError) { socket = try Netlink(.netfilter) }

    /// Each transaction of any program changes this number.
    func generation() throws(NetworkError) -> UInt64? { try ask(16, .netdev, [], isDump: false).first?[1]?.bigEndian }

    func tables(_ family: Family = .netdev) throws(NetworkError) -> [String] { try ask(1, family, []).compactMap { $0[1]?.text } }

    /// The comment in a chain. Nil if the chain is missing or empty.
    func stamp(_ family: Family = .netdev, table: String, chain: String) throws(NetworkError) -> String? {
        try ask(7, family, [table, chain]).lazy.compactMap { $0[7] }.first.map { NetlinkBytes(bytes: $0.bytes.dropFirst(2)).text }
    }

    func addresses(table: String, set: String) throws(NetworkError) -> [IPAddress] {
        try ask(13, .netdev, [table, set]).flatMap { $0[3]?.list() ?? [] }.compactMap {
            $0.value[1]?[1].flatMap { IPAddress(bytes: $0.bytes) }
        }
    }

    /// The names of the counters that are not zero, for each table.
    func usedCounters() throws(NetworkError) -> [String: [String]] {
        let used = try ask(19, .netdev, []).filter { $0[3]?.bigEndian == 1 && $0[4]?[2]?.bigEndian != 0 }
        return Dictionary(used.map { ($0[1]?.text ?? "", [$0[2]?.text ?? ""]) }, uniquingKeysWith: +)
    }

    /// - Parameter names: the attributes 1 and 2.
    private func ask(_ type: UInt16, _ family: Family, _ names: [String], isDump: Bool = true) throws(NetworkError) -> [[Int: NetlinkBytes]]
    {
        let attributes = names.enumerated().flatMap { NetlinkBytes.attribute(UInt16($0 + 1), Array($1.utf8) + [0]) }
        return try socket.ask(10 << 8 | type, [family.rawValue, 0, 0, 0] + attributes, isDump: isDump).map { $0.attributes(after: 4) }
    }
}

extension String {
    /// Replaces a mark of the form `@NAME@`.
    func filling(_ mark: String, with value: String) -> String {
        var (result, rest) = ([UInt8](), Array(utf8)[...])
        while let at = rest.firstIndex(of: UInt8(ascii: "@")) {
            let isMark = rest[at...].starts(with: mark.utf8)
            result += rest[..<at] + (isMark ? Array(value.utf8) : [rest[at]])
            rest = rest[at...].dropFirst(isMark ? mark.utf8.count : 1)
        }
        return String(decoding: result + rest, as: UTF8.self)
    }
}
