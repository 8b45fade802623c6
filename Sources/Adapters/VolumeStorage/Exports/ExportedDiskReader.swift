import DiskImages

/// Reads the disk of an export in whole units of 64 KiB, at the pace of its lane. A guest has written the bytes, so nothing interprets them.
struct ExportedDiskReader {
    static let unit: Int = 64 << 10

    /// The length of the disk in whole sectors.
    let diskBytes: Int64
    private let file: OpenFile
    private let length: Int64
    private let draft: OpenFile
    private let lane: CopyLane
    private let stop: StopSign

    /// - Parameter draft: the file of the export.
    init(_ file: OpenFile, into draft: OpenFile, _ lane: CopyLane, _ stop: StopSign) throws(StorageStop) {
        self.file = file
        self.draft = draft
        self.lane = lane
        self.stop = stop
        length = try file.length()
        diskBytes = PackageLayout.rounded(length)
        // The storage chooses the length, and the tables of an image take memory.
        guard length <= 64 << 40 else { throw .other("The disk \(file.path) has more than 64 TiB. Export it as raw data.") }
    }

    /// Calls `visit` for all units that are no holes, in their order.
    func forEachRun(ofAtMost most: Int, _ visit: (Range<Int>) throws(StorageStop) -> Void) throws(StorageStop) {
        var next: Int = 0
        while let data: Range<Int64> = try file.nextData(from: Int64(next * Self.unit), before: length) {
            next = (Int(data.upperBound) + Self.unit - 1) / Self.unit
            for first in stride(from: Int(data.lowerBound) / Self.unit, to: next, by: most) { try visit(first..<min(first + most, next)) }
        }
    }

    func read(_ units: Range<Int>) throws(StorageStop) -> [UInt8] { try read(units.count * Self.unit, from: units.lowerBound) }

    /// The bytes behind the end of the disk are zeros.
    func read(_ count: Int, from unit: Int) throws(StorageStop) -> [UInt8] {
        let start: Int64 = Int64(unit * Self.unit)
        let wanted: Int = Int(min(Int64(count), length - start))
        var bytes: [UInt8] = [UInt8](repeating: 0, count: count)
        try lane.read(wanted, for: draft, stop) { (part) throws(StorageStop) in
            let found: Result<Int, StorageStop> = bytes.withUnsafeMutableBytes { buffer in
                let rest: UnsafeMutableRawBufferPointer = UnsafeMutableRawBufferPointer(rebasing: buffer[part])
                return Result { () throws(StorageStop) in try file.read(into: rest, at: start + Int64(part.lowerBound)) }
            }
            guard try found.get() == part.count else { throw .shrunk(file.path) }
        }
        return bytes
    }

    /// The positions of those units within the bytes that are not all zeros.
    static func unitsWithData(in bytes: [UInt8]) -> [Int] {
        bytes.withUnsafeBytes { buffer in
            (0..<(buffer.count + unit - 1) / unit).filter { index in
                !DiskCopy.isZero(UnsafeRawBufferPointer(rebasing: buffer[index * unit..<min(buffer.count, (index + 1) * unit)]))
            }
        }
    }
}
