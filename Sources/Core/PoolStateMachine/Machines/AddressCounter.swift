import PoolModel

/// Gives out the MAC addresses of a pool: `02`, the last two bytes of the pool's UUID, and a counter of three bytes.
struct AddressCounter: Sendable {
    private let prefix: UInt64
    /// The counter of the address that was given out last. It begins again after 16,777,215.
    private(set) var last: UInt64

    init(of pool: PoolID?, after last: UInt64) {
        // The first byte marks a locally administered address (IEEE 802).
        prefix = 0x02 << 40 | ((pool?.low ?? 0) & 0xFFFF) << 24
        self.last = last
    }

    /// Returns the next free address. There always is one, because a pool has at most 640,000 interfaces.
    mutating func next(skipping isTaken: (UInt64) -> Bool) -> UInt64 {
        repeat { last = (last + 1) & 0xFF_FFFF } while isTaken(prefix | last)
        return prefix | last
    }

    /// An address in lower case, with colons.
    static func text(of address: UInt64) -> String {
        stride(from: 40, through: 0, by: -8).map { String(String(address >> UInt64($0) & 0xFF | 0x100, radix: 16).dropFirst()) }
            .joined(separator: ":")
    }
}
