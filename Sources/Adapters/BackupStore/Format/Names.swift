/// The names that reach restic's arguments and the files of a backup.
enum Names {
    /// The pieces in one folder: 1 GiB of a disk.
    static let piecesInFolder = 256

    /// The whole path of a piece then fits the first field of a tar header.
    static func isFileName(_ name: String) -> Bool {
        (1...80).contains(name.utf8.count) && name.first != "." && name.utf8.allSatisfy { isPlain($0) }
    }

    static func isIdentifier(_ text: String) -> Bool {
        (8...64).contains(text.utf8.count) && text.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
    }

    /// A name for a file that is not complete yet. restic ignores it.
    static func draft() -> String { "\(draftPrefix)\(UInt64.random(in: 0...UInt64.max))" }

    static let draftPrefix = "ovm-draft-"

    static func folder(_ number: Int) -> String { padded(number, to: 6) }
    static func piece(_ index: Int) -> String { padded(index, to: 8) }

    /// The percent encoding of RFC 3986. restic would cut a tag at each comma.
    static func escaped(_ text: String) -> String {
        text.utf8.map { isPlain($0) || $0 == 0x7E ? String(UnicodeScalar($0)) : "%" + padded(Int($0), to: 2, radix: 16) }.joined()
    }

    static func unescaped(_ text: Substring) -> String {
        let parts = text.utf8.split(separator: UInt8(ascii: "%"), omittingEmptySubsequences: false)
        let rest = parts.dropFirst().flatMap { part in
            [UInt8(String(decoding: part.prefix(2), as: UTF8.self), radix: 16) ?? UInt8(ascii: "?")] + part.dropFirst(2)
        }
        return String(decoding: Array(parts[0]) + rest, as: UTF8.self)
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20) || "._-".utf8.contains(byte)
    }

    private static func padded(_ number: Int, to width: Int, radix: Int = 10) -> String {
        let digits = String(number, radix: radix, uppercase: true)
        return String(repeating: "0", count: max(0, width - digits.count)) + digits
    }
}
