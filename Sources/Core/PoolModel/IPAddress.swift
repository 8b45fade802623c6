/// An IPv4 or IPv6 address. All IPv4 addresses sort before the IPv6 addresses.
package struct IPAddress: Hashable, Comparable, Sendable, CustomStringConvertible {
    package enum Version: Int, Hashable, Sendable, CaseIterable {
        case v4 = 4
        case v6 = 6

        /// The length of an address.
        package var bits: Int { self == .v4 ? 32 : 128 }
    }

    package let version: Version
    package let value: UInt128

    /// Only the lower 32 bits count for IPv4.
    package init(_ version: Version, _ value: UInt128) {
        self.version = version
        self.value = version == .v4 ? value & 0xFFFF_FFFF : value
    }

    /// Reads 4 or 16 bytes in network order. Nil for another length.
    package init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 4 || bytes.count == 16 else { return nil }
        self.init(bytes.count == 4 ? .v4 : .v6, bytes.reduce(0) { $0 << 8 | UInt128($1) })
    }

    /// Reads `10.0.0.7`, or an IPv6 address without a zone (RFC 4291, 2.2). Nil for any other text, and for `010.0.0.7`, which some
    /// programs read as octal.
    package init?(_ text: some StringProtocol) {
        let bytes = Array(text.utf8.prefix(46))
        guard bytes.count <= 45, let found = bytes.contains(Self.colon) ? Self.readV6(bytes[...]) : Self.readV4(bytes[...]) else {
            return nil
        }
        self.init(bytes: found)
    }

    /// In network order.
    package var bytes: [UInt8] { stride(from: version.bits - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: value >> $0) } }

    /// The canonical text (RFC 5952 for IPv6).
    package var description: String {
        guard version == .v6 else { return bytes.map { String($0) }.joined(separator: ".") }
        let groups = stride(from: 112, through: 0, by: -16).map { UInt16(truncatingIfNeeded: value >> $0) }
        var zeros = 0..<0
        for start in groups.indices {
            let count = groups[start...].prefix { $0 == 0 }.count
            if count > max(1, zeros.count) { zeros = start..<start + count }
        }
        func text(_ part: ArraySlice<UInt16>) -> String { part.map { String($0, radix: 16) }.joined(separator: ":") }
        return zeros.isEmpty ? text(groups[...]) : "\(text(groups[..<zeros.lowerBound]))::\(text(groups[zeros.upperBound...]))"
    }

    /// 169.254.0.0/16 and fe80::/10.
    package var isLinkLocal: Bool { version == .v4 ? value >> 16 == 0xA9FE : value >> 118 == 0x3FA }

    /// Whether an interface in a network can have the address. That excludes loopback, multicast and reserved addresses.
    package var isUnicast: Bool {
        let first = value >> (version.bits - 8)
        return version == .v4 ? first != 0 && first != 127 && first < 224 : first != 0 && first != 0xFF
    }

    package static func < (left: IPAddress, right: IPAddress) -> Bool {
        (left.version.rawValue, left.value) < (right.version.rawValue, right.value)
    }

    private static let colon = UInt8(ascii: ":")

    /// Reads up to five decimal digits without a sign or a leading zero.
    static func decimal(_ digits: some Collection<UInt8>) -> Int? {
        guard (1...5).contains(digits.count), digits.allSatisfy({ (0x30...0x39).contains($0) }), digits.count == 1 || digits.first != 0x30
        else { return nil }
        return digits.reduce(0) { $0 * 10 + Int($1 - 0x30) }
    }

    private static func readV4(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        let parts = text.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        let bytes = parts.compactMap { decimal($0).flatMap { UInt8(exactly: $0) } }
        return parts.count == 4 && bytes.count == 4 ? bytes : nil
    }

    private static func readV6(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        guard let gap = text.indices.dropLast().first(where: { text[$0] == colon && text[$0 + 1] == colon }) else {
            return readGroups(text, isEnd: true).flatMap { $0.count == 16 ? $0 : nil }
        }
        guard let head = readGroups(text[..<gap], isEnd: false), let tail = readGroups(text[(gap + 2)...], isEnd: true),
            head.count + tail.count < 16
        else { return nil }
        return head + Array(repeating: 0, count: 16 - head.count - tail.count) + tail
    }

    /// - Parameter isEnd: whether the last group may be an IPv4 address.
    private static func readGroups(_ text: ArraySlice<UInt8>, isEnd: Bool) -> [UInt8]? {
        var bytes: [UInt8] = []
        for group in text.isEmpty ? [] : text.split(separator: colon, omittingEmptySubsequences: false) {
            if isEnd, group.endIndex == text.endIndex, let last = readV4(group) { return bytes + last }
            let digits = group.compactMap { $0 < 0x80 ? Character(Unicode.Scalar($0)).hexDigitValue : nil }
            guard (1...4).contains(group.count), digits.count == group.count else { return nil }
            let number = digits.reduce(0) { $0 << 4 | $1 }
            bytes += [UInt8(number >> 8), UInt8(number & 0xFF)]
        }
        return bytes
    }
}

/// The addresses that begin with the same bits, such as `10.0.0.0/8`.
package struct Subnet: Hashable, Sendable, CustomStringConvertible {
    package let first: IPAddress
    package let prefixLength: Int

    /// The subnet of an address. Nil if the prefix is longer than the address.
    package init?(around address: IPAddress, prefixLength: Int) {
        guard (0...address.version.bits).contains(prefixLength) else { return nil }
        let shift = address.version.bits - prefixLength
        first = IPAddress(address.version, (address.value >> shift) << shift)
        self.prefixLength = prefixLength
    }

    /// Reads `ADDRESS/PREFIX`, or one address. Nil if the address has bits beyond the prefix, which is often a typing error.
    package init?(_ text: some StringProtocol) {
        guard let given = StaticAddress(text) else { return nil }
        self.init(around: given.address, prefixLength: given.prefixLength ?? given.address.version.bits)
        guard first == given.address else { return nil }
    }

    package var last: IPAddress { IPAddress(first.version, first.value | ~(UInt128.max << (first.version.bits - prefixLength))) }

    /// The addresses that interfaces can have: all but the first one, and but the broadcast address of IPv4. RFC 3021 and RFC 6164 allow
    /// all addresses of the smallest subnets.
    package var hosts: ClosedRange<IPAddress> {
        guard first.version.bits - prefixLength > 1 else { return first...last }
        return IPAddress(first.version, first.value + 1)...IPAddress(first.version, last.value - (first.version == .v4 ? 1 : 0))
    }

    package func contains(_ address: IPAddress) -> Bool { (first...last).contains(address) }
    package var description: String { prefixLength == first.version.bits ? "\(first)" : "\(first)/\(prefixLength)" }
}

/// The fixed address of an interface.
package struct StaticAddress: Hashable, Sendable, CustomStringConvertible {
    package let address: IPAddress
    /// In a request, nil takes the length from the range of the network. A stored address always has one.
    package var prefixLength: Int?
    /// Nil takes the gateway of the network's range, if there is one.
    package var gateway: IPAddress?

    package init(_ address: IPAddress, prefixLength: Int? = nil, gateway: IPAddress? = nil) {
        self.address = address
        self.prefixLength = prefixLength
        self.gateway = gateway
    }

    /// Reads `ADDRESS` or `ADDRESS/PREFIX`.
    package init?(_ text: some StringProtocol) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count <= 2, let address = IPAddress(parts[0]) else { return nil }
        self.init(address)
        guard parts.count == 2 else { return }
        guard let length = IPAddress.decimal(parts[1].utf8), length <= address.version.bits else { return nil }
        prefixLength = length
    }

    package var subnet: Subnet? { prefixLength.flatMap { Subnet(around: address, prefixLength: $0) } }
    package var description: String { prefixLength.map { "\(address)/\($0)" } ?? "\(address)" }
}

extension IPAddress: MessageArgument {
    package var messageValue: MessageValue? { .text(description) }
}
