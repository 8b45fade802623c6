import Glibc

/// Tells for which sizes of a sector the partition table of a disk is valid. A table counts in sectors, but does not name their size.
enum PartitionSectors {
    private static let sizes: [Int] = [512, 4_096]

    /// Nil if the disk has no table.
    static func sizes(of disk: OpenFile) throws(StorageStop) -> [Int]? {
        // A guest writes past the cache.
        _ = posix_fadvise(disk.descriptor, 0, 0, POSIX_FADV_DONTNEED)
        let start: [UInt8] = try disk.read(limit: 8_192)
        guard start.count == 8_192, start[510] == 0x55, start[511] == 0xAA else { return nil }
        // The header of a GPT is in the second sector.
        let headers: [Int] = sizes.filter { start[$0...].starts(with: "EFI PART".utf8) }
        guard headers.isEmpty else { return headers }
        let entries: [Int] = [446, 462, 478, 494]
        // The first sector of a file system has the same signature, but code in this place.
        guard entries.allSatisfy({ start[$0] & 0x7F == 0 }) else { return nil }
        func number(at offset: Int) -> Int64 { start[offset..<offset + 4].reversed().reduce(Int64(0)) { $0 << 8 | Int64($1) } }
        let used: [Int] = entries.filter { start[$0 + 4] != 0 }
        let firsts: [Int64] = used.map { number(at: $0 + 8) }
        let ends: [Int64] = used.map { number(at: $0 + 8) + number(at: $0 + 12) }
        guard let end: Int64 = ends.max() else { return nil }
        guard try end * 4_096 <= disk.length() else { return [512] }
        // The first partition usually begins at 1 MiB.
        return firsts.min() == 256 ? [4_096] : sizes
    }
}
