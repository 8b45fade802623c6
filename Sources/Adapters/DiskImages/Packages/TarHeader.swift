/// Writes the header of a file in a tar archive.
package enum TarHeader {
    /// - Parameter seconds: the time of the file since 1970.
    /// - Returns: 512 bytes, or more for a name of more than 100 bytes. GNU tar writes such a name as a file of its own.
    package static func bytes(_ name: String, length: Int64, seconds: Int64 = 0) -> [UInt8] {
        let header = block(name.utf8.prefix(100), type: "0", bytes: length, seconds: seconds)
        guard name.utf8.count > 100 else { return header }
        let start = block("././@LongLink".utf8, type: "L", bytes: Int64(name.utf8.count), seconds: 0)
        return start + name.utf8 + [UInt8](repeating: 0, count: -name.utf8.count & 511) + header
    }

    private static func block(_ name: some Collection<UInt8>, type: String, bytes: Int64, seconds: Int64) -> [UInt8] {
        var block = [UInt8](repeating: 0, count: 512)
        func put(_ field: some Collection<UInt8>, at offset: Int) { block.replaceSubrange(offset..<offset + field.count, with: field) }
        func octal(_ number: Int64, digits: Int) -> [UInt8] {
            Array((String(repeating: "0", count: digits) + String(number, radix: 8)).utf8.suffix(digits))
        }
        put(name, at: 0)
        put(octal(0o644, digits: 7), at: 100)
        put(octal(0, digits: 7), at: 108)
        put(octal(0, digits: 7), at: 116)
        // From 8 GiB on, the length has no room in octal digits. GNU tar, VMware and VirtualBox then use a binary number.
        put(bytes < 1 << 33 ? octal(bytes, digits: 11) : [0x80, 0, 0, 0] + withUnsafeBytes(of: bytes.bigEndian, Array.init), at: 124)
        put(octal(max(0, seconds), digits: 11), at: 136)
        put("        \(type)".utf8, at: 148)
        put("ustar\u{0}00".utf8, at: 257)
        put(octal(block.reduce(0) { $0 + Int64($1) }, digits: 6) + [0], at: 148)
        return block
    }
}
