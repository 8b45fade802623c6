import AgentPorts
import PoolModel

/// Recognises raw data. Any file could be a raw disk, so only its content shows whether somebody has chosen the right one, and all of it.
package enum RawContent {
    /// The bytes at the beginning of a disk that state its size.
    package static let startBytes = 4_608

    /// Content whose size is not checked: Btrfs, LVM, LUKS, Linux RAID, exFAT, SquashFS, Oracle ASM, OCFS2.
    private static let signatures: [(bytes: [UInt8], offset: Int64)] =
        [
            (Array("_BHRfS_M".utf8), 0x10040), (Array("LABELONE".utf8), 512), ("LUKS".utf8 + [0xBA, 0xBE], 0),
            ([0xFC, 0x4E, 0x2B, 0xA9], 4_096), (Array("EXFAT   ".utf8), 3), (Array("hsqs".utf8), 0),
            (Array("ORCLDISK".utf8), 32), (Array("OCFSV2".utf8), 8_192),
        ]

    /// Whether the data has a known partition table or file system, and is as long as that says.
    static func isKnownDisk(_ data: ForeignBytes) throws(VolumeError) -> Bool {
        if let bytes = try statedSize(of: data) { return bytes <= Double(data.length) }
        for signature in signatures where try data.has(signature.bytes, at: signature.offset) { return true }
        return false
    }

    /// Whether the data is certainly not a whole disk.
    static func isCut(_ data: ForeignBytes) throws(VolumeError) -> Bool {
        let stated = try statedSize(of: data) ?? 0
        return data.length % ImageHeader.sectorBytes != 0 || stated > Double(data.length)
    }

    /// The size in bytes that a partition table or a file system needs. A product of foreign numbers may be too large for an integer.
    private static func statedSize(of data: ForeignBytes) throws(VolumeError) -> Double? {
        statedSize(beginningWith: try data.bytes(at: 0, most: startBytes))
    }

    /// The same for the first `startBytes` of a disk. Nil for unknown data.
    package static func statedSize(beginningWith bytes: [UInt8]) -> Double? {
        let start = bytes + [UInt8](repeating: 0, count: max(0, startBytes - bytes.count))
        let (little, big) = (Fields(bytes: start, order: .little), Fields(bytes: start, order: .big))
        func has(_ text: String, at offset: Int) -> Bool { start[offset...].starts(with: text.utf8) }
        func short(_ offset: Int) -> Double { Double(little.number(at: offset, as: UInt16.self)) }
        func word(_ offset: Int) -> Double { Double(little.number(at: offset, as: UInt32.self)) }
        func long(_ offset: Int) -> Double { Double(little.number(at: offset, as: UInt64.self)) }
        // GPT: the place of the second header, which is the last sector.
        for sector in [512, 4_096] where has("EFI PART", at: sector) { return (long(sector + 32) + 1) * Double(sector) }
        if has("SWAPSPACE2", at: 4_086) { return (word(1_028) + 1) * 4_096 }
        if has("XFSB", at: 0) { return Double(big.number(at: 4, as: UInt32.self)) * Double(big.number(at: 8, as: UInt64.self)) }
        if short(510) == 0xAA55 {
            if has("NTFS    ", at: 3) { return long(40) * short(11) }
            let entries = stride(from: 446, to: 510, by: 16).filter { start[$0 + 4] != 0 }
            if !entries.isEmpty, entries.allSatisfy({ start[$0] & 0x7F == 0 }) {
                return entries.map { (word($0 + 8) + word($0 + 12)) * 512 }.max()
            }
            if has("FAT", at: 54) || has("FAT32", at: 82) { return max(short(19), word(32)) * short(11) }
        }
        // ext2, ext3 and ext4
        guard short(1_080) == 0xEF53, word(1_048) <= 6 else { return nil }
        return word(1_028) * Double(1_024 << Int(word(1_048)))
    }

    /// Refuses data that a guest cannot use as it is.
    static func require(_ data: ForeignBytes, isCD: Bool) throws(VolumeError) {
        if let format = PackageMember.Format(beginningWith: try data.bytes(at: 0, most: 16)) {
            throw data.refusal(
                "is a disk image (\(format.rawValue)), not \(isCD ? "an ISO file" : "raw data")",
                "Make a disk from it (`ovm disk import`), or a template (`ovm template import`).")
        }
        let advice = "Check that you have the right file, and all of it. To use it as it is, choose the format `raw`."
        guard isCD else {
            guard try isKnownDisk(data) else { throw data.refusal("has no known and complete partition table or file system", advice) }
            return
        }
        // A hybrid image has partitions behind its file system.
        guard try statedSize(of: data) ?? 0 <= Double(data.length) else { throw data.refusal("is shorter than its partitions", advice) }
        // UDF without ISO 9660 (ECMA-167).
        if try data.has(Array("BEA01".utf8), at: 0x8001) { return }
        guard try data.has(Array("CD001".utf8), at: 0x8001) else { throw data.refusal("is not an ISO file", advice) }
        // The primary volume descriptor (ECMA-119 8.4).
        let fields = Fields(bytes: try data.bytes(at: 0x8000, count: 132), order: .little)
        let bytes = Int64(fields.number(at: 80, as: UInt32.self)) * Int64(fields.number(at: 128, as: UInt16.self))
        guard fields.number(at: 0, as: UInt8.self) == 1, bytes > data.length else { return }
        throw data.refusal("is incomplete: it has \(data.length) of \(bytes) bytes", advice)
    }
}
