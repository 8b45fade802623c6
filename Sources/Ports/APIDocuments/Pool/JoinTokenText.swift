/// The content of a join token and its text. The text is `ovm1.` and a fixed binary layout with a checksum, in base64url.
///
/// The layout has big-endian numbers: pool (16 bytes), authority (32), expiry (8), token ID (8), secret (32), roles (1), number of
/// addresses (1), each address (1 byte for its length, then its text), CRC-32 of everything before (4).
package struct JoinTokenText: Hashable, Sendable, CustomStringConvertible {
    /// The pool's UUID, 16 bytes.
    package let pool: [UInt8]
    /// The SHA-256 of the public key of the pool's authority, 32 bytes. The joining server checks it before it sends anything.
    package let authority: [UInt8]
    package let expiresAt: APITime
    package let tokenID: UInt64
    /// The one-time secret, 32 bytes.
    package let secret: [UInt8]
    package let roles: Roles
    /// The query ports of 1 to 8 members. The joining server tries them in order.
    package let addresses: [NetworkAddress]

    /// The roles that a token grants; at least one.
    package enum Roles: UInt8, Hashable, Sendable, CaseIterable {
        case virtualMachine = 1
        case utility = 2
        case both = 3

        /// The names of the roles on the command line and in the API.
        package var words: [String] {
            switch self {
            case .virtualMachine: ["vm"]
            case .utility: ["utility"]
            case .both: ["vm", "utility"]
            }
        }
    }

    /// The possible numbers of addresses.
    package static let addressCount = 1...8
    /// The greatest length of a token text, in bytes. A longer text is refused without being read.
    package static let longestText = 4_096
    private static let prefix = "ovm1."

    /// Creates a token. Returns nil if a value is outside the bounds above.
    package init?(
        pool: [UInt8], authority: [UInt8], expiresAt: APITime, tokenID: UInt64, secret: [UInt8], roles: Roles, addresses: [NetworkAddress]
    ) {
        guard pool.count == 16, authority.count == 32, secret.count == 32, Self.addressCount.contains(addresses.count) else { return nil }
        self.pool = pool
        self.authority = authority
        self.expiresAt = expiresAt
        self.tokenID = tokenID
        self.secret = secret
        self.roles = roles
        self.addresses = addresses
    }

    /// Reads a token's text. Spaces and line breaks around it are ignored.
    package init(text: String) throws(JoinTokenTextError) {
        guard text.utf8.count <= Self.longestText else { throw .tooLong(bytes: text.utf8.count) }
        let token = text.drop { $0.isWhitespace }.reversed().drop { $0.isWhitespace }.reversed()
        let trimmed = String(token)
        guard trimmed.hasPrefix(Self.prefix) else { throw trimmed.hasPrefix("ovm") && trimmed.contains(".") ? .otherVersion : .notAToken }
        guard let bytes = Base64URL.decode(trimmed.dropFirst(Self.prefix.count)), bytes.count > 4 else { throw .damaged }
        let content = Array(bytes.dropLast(4))
        guard Checksum.crc32(content) == bytes.suffix(4).reduce(0, { $0 << 8 | UInt32($1) }) else { throw .damaged }
        guard let read = Self.read(content) else { throw .damaged }
        self = read
    }

    /// The text. It is a secret: never log it.
    package var text: String {
        var bytes = pool + authority + Self.bytes(UInt64(bitPattern: expiresAt.milliseconds)) + Self.bytes(tokenID) + secret
        bytes.append(roles.rawValue)
        bytes.append(UInt8(addresses.count))
        for address in addresses {
            let letters = Array(address.description.utf8)
            bytes.append(UInt8(letters.count))
            bytes += letters
        }
        let checksum = Checksum.crc32(bytes)
        bytes += [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: checksum >> $0) }
        return Self.prefix + Base64URL.encode(bytes)
    }

    /// The secret in the format of `JoinRequestDocument.secret`: base64url without padding.
    package var secretText: String { Base64URL.encode(secret) }

    /// The pool's UUID in the 8-4-4-4-12 format.
    package var poolText: String {
        let digits = pool.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
        return [0..<4, 4..<6, 6..<8, 8..<10, 10..<16].map { digits[$0].joined() }.joined(separator: "-")
    }

    /// The number and the pool of the token, without its secret.
    package var description: String { "join token \(tokenID) of pool \(poolText)" }

    private static func read(_ content: [UInt8]) -> JoinTokenText? {
        var rest = content[...]
        guard let pool = take(16, from: &rest), let authority = take(32, from: &rest), let expiry = take(8, from: &rest),
            let tokenID = take(8, from: &rest), let secret = take(32, from: &rest), let figures = take(2, from: &rest),
            let roles = Roles(rawValue: figures[0])
        else { return nil }
        var addresses: [NetworkAddress] = []
        for _ in 0..<figures[1] {
            guard let length = take(1, from: &rest), let letters = take(Int(length[0]), from: &rest) else { return nil }
            guard let text = String(validating: letters, as: UTF8.self), let address = NetworkAddress(text) else { return nil }
            guard address.description == text else { return nil }
            addresses.append(address)
        }
        let milliseconds = Int64(bitPattern: number(expiry))
        guard rest.isEmpty, APITime.bounds.contains(milliseconds) else { return nil }
        return JoinTokenText(
            pool: pool, authority: authority, expiresAt: APITime(milliseconds: milliseconds), tokenID: number(tokenID), secret: secret,
            roles: roles, addresses: addresses)
    }

    private static func take(_ count: Int, from rest: inout ArraySlice<UInt8>) -> [UInt8]? {
        guard rest.count >= count else { return nil }
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
    }

    private static func number(_ bytes: [UInt8]) -> UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }

    private static func bytes(_ number: UInt64) -> [UInt8] { (0..<8).map { UInt8(truncatingIfNeeded: number >> (56 - 8 * $0)) } }
}

/// The reason why this agent cannot use a text as a join token.
package enum JoinTokenTextError: Error, Hashable, Sendable {
    case tooLong(bytes: Int)
    /// The text does not begin like a token.
    case notAToken
    /// The text begins like a token of another version of ovm.
    case otherVersion
    /// The checksum or the layout is wrong.
    case damaged

    /// One sentence that says what happened, and one that says what to do.
    package var message: String {
        switch self {
        case .tooLong(let bytes):
            """
            A join token has at most \(JoinTokenText.longestText) bytes, but your input has \(bytes). \
            Copy the one line that `ovm pool token create` printed.
            """
        case .notAToken:
            "This is not a join token. A join token begins with `ovm1.`. Copy the whole line that `ovm pool token create` printed."
        case .otherVersion:
            "This join token is from another version of ovm. Install the pool's version of ovm here, then join again."
        case .damaged:
            """
            This join token is damaged. Its checksum does not match. \
            Copy the whole line that `ovm pool token create` printed, or create another token.
            """
        }
    }
}

/// The checksum of join tokens.
enum Checksum {
    /// Computes CRC-32 (ISO-HDLC, as in Ethernet and zip). It detects every error within 32 adjacent bits.
    static func crc32(_ bytes: [UInt8]) -> UInt32 {
        ~bytes.reduce(~UInt32(0)) { remainder, byte in
            (0..<8).reduce(remainder ^ UInt32(byte)) { value, _ in value >> 1 ^ (value & 1 == 1 ? 0xEDB8_8320 : 0) }
        }
    }
}
