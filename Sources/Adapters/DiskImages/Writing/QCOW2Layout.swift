/// The tables of a new qcow2 image (docs/interop/qcow2.txt in QEMU's sources).
///
/// All tables come before the data, and the data is in the order of the disk. So the file is written, and hashed, from beginning to end.
package struct QCOW2Layout {
    package static let clusterBytes: Int = 1 << 16

    private static let entries: Int = clusterBytes / 8
    private static let countsOfBlock: Int = clusterBytes / 2
    /// Marks a cluster that has one reference.
    private static let isOwned: UInt64 = 1 << 63

    private let diskBytes: Int64
    /// For each table of the second level, one bit for each cluster that has data. A table without data has no bits.
    private var tables: [[UInt64]]

    /// - Parameter diskBytes: a multiple of 512.
    package init(diskBytes: Int64) {
        self.diskBytes = diskBytes
        tables = Array(repeating: [], count: Self.parts(of: Int(diskBytes), each: Self.entries * Self.clusterBytes))
    }

    /// Notes that a cluster of the disk has data.
    package mutating func add(cluster: Int) {
        let table: Int = cluster / Self.entries
        if tables[table].isEmpty { tables[table] = Array(repeating: 0, count: Self.entries / 64) }
        tables[table][cluster % Self.entries / 64] |= 1 << UInt64(cluster % 64)
    }

    package var dataClusters: Int { tables.reduce(0) { $0 + $1.reduce(0) { $0 + $1.nonzeroBitCount } } }

    /// The first clusters with data from `first` on, which follow each other. Nil if there is none.
    package func run(from first: Int, most: Int) -> Range<Int>? {
        let end: Int = tables.count * Self.entries
        var start: Int = first
        while start < end, !has(start) {
            start = tables[start / Self.entries].isEmpty ? (start / Self.entries + 1) * Self.entries : start + 1
        }
        var next: Int = start
        while next < min(end, start + most), has(next) { next += 1 }
        return next > start ? start..<next : nil
    }

    /// Makes all bytes before the data, in parts: the header, the first level, the counts of references, and the second level.
    package func writeTables<Failure: Error>(_ write: ([UInt8]) throws(Failure) -> Void) throws(Failure) {
        let used: [Int] = tables.indices.filter { !tables[$0].isEmpty }
        let countTable: Int = 1 + Self.parts(of: tables.count, each: Self.entries)
        let others: Int = countTable + used.count + dataClusters
        // The counts also count their own clusters.
        var blocks: Int = Self.parts(of: others, each: Self.countsOfBlock)
        while blocks * Self.countsOfBlock < others + blocks + Self.parts(of: blocks, each: Self.entries) { blocks += 1 }
        let firstBlock: Int = countTable + Self.parts(of: blocks, each: Self.entries)
        let total: Int = others + blocks + firstBlock - countTable
        var next: Int = firstBlock + blocks
        func place() -> UInt64 {
            next += 1
            return UInt64((next - 1) * Self.clusterBytes) | Self.isOwned
        }
        try write(header(countTable: countTable, clusters: firstBlock - countTable))
        try write(Self.clusters(tables.map { $0.isEmpty ? 0 : place() }))
        try write(Self.clusters((firstBlock..<firstBlock + blocks).map { UInt64($0 * Self.clusterBytes) }))
        for block in 0..<blocks {
            try write(Self.clusters([UInt16](repeating: 1, count: min(Self.countsOfBlock, total - block * Self.countsOfBlock))))
        }
        for table in used { try write(Self.clusters((0..<Self.entries).map { has(table * Self.entries + $0) ? place() : 0 })) }
    }

    private func has(_ cluster: Int) -> Bool {
        let bits: [UInt64] = tables[cluster / Self.entries]
        return !bits.isEmpty && bits[cluster % Self.entries / 64] >> UInt64(cluster % 64) & 1 == 1
    }

    /// Version 3, without a backing file, encryption, snapshots or features.
    private func header(countTable: Int, clusters: Int) -> [UInt8] {
        var header: NewFields = NewFields(count: Self.clusterBytes, order: .big)
        header.set(UInt32(0x5146_49FB), at: 0)
        header.set(UInt32(3), at: 4)
        header.set(UInt32(Self.clusterBytes.trailingZeroBitCount), at: 20)
        header.set(UInt64(diskBytes), at: 24)
        header.set(UInt32(tables.count), at: 36)
        header.set(UInt64(Self.clusterBytes), at: 40)
        header.set(UInt64(countTable * Self.clusterBytes), at: 48)
        header.set(UInt32(clusters), at: 56)
        // A count has 2⁴ bits, and the header has 104 bytes.
        header.set(UInt32(4), at: 96)
        header.set(UInt32(104), at: 100)
        return header.bytes
    }

    private static func clusters<Number: FixedWidthInteger>(_ numbers: [Number]) -> [UInt8] {
        NewFields.table(of: numbers, order: .big, unit: clusterBytes)
    }

    private static func parts(of count: Int, each size: Int) -> Int { (count + size - 1) / size }
}
