import Glibc

/// Writes values in XDR (RFC 4506).
struct XDRWriter {
    private(set) var bytes: [UInt8] = []

    mutating func add(_ words: UInt32...) {
        for word in words { bytes += withUnsafeBytes(of: word.bigEndian, Array.init) }
    }

    mutating func add(long: UInt64) { add(UInt32(long >> 32), UInt32(truncatingIfNeeded: long)) }
    mutating func add(text: String) { add(opaque: Array(text.utf8)) }
    mutating func add(fixed: [UInt8]) { bytes += fixed + repeatElement(0, count: -fixed.count & 3) }

    mutating func add(opaque: [UInt8]) {
        add(UInt32(opaque.count))
        add(fixed: opaque)
    }
}

/// Reads values in XDR. Missing bytes are the error EPROTO.
struct XDRReader {
    private var rest: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { rest = bytes[...] }

    mutating func word() throws(SlotFault) -> UInt32 { try fixed(4).reduce(0) { $0 << 8 | UInt32($1) } }
    mutating func long() throws(SlotFault) -> UInt64 { try fixed(8).reduce(0) { $0 << 8 | UInt64($1) } }
    mutating func opaque() throws(SlotFault) -> [UInt8] { try fixed(Int(word())) }
    mutating func skip(_ count: Int) throws(SlotFault) { _ = try fixed(count) }

    mutating func fixed(_ count: Int) throws(SlotFault) -> [UInt8] {
        guard count <= rest.count else { throw .system(code: EPROTO) }
        defer { rest = rest.dropFirst(count + (-count & 3)) }
        return Array(rest.prefix(count))
    }

    /// Skips a value of this size that the sender may have left out.
    mutating func skipOptional(_ count: Int) throws(SlotFault) {
        if try word() != 0 { try skip(count) }
    }

    mutating func expect(_ words: UInt32...) throws(SlotFault) {
        for expected in words where try word() != expected { throw .system(code: EPROTO) }
    }

    /// Reads a status of NFS.
    mutating func expectSuccess() throws(SlotFault) {
        let status = try word()
        guard status == 0 else { throw .refused(status: status) }
    }
}
