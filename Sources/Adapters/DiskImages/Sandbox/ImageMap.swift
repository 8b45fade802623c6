import FoundationEssentials
import PoolModel

/// The places in an image file that have the data of its disk. All other parts of the disk are zeros.
///
/// The places come from `qemu-img map`, which a hostile file may have taken over. So each one is checked.
struct ImageMap {
    /// A part of the disk that lies in the file in one piece, without compression. All numbers are bytes.
    struct Extent: Hashable {
        let diskOffset: Int64
        /// From the beginning of the whole package.
        let fileOffset: Int64
        let length: Int64
    }

    private struct Line: Decodable {
        let start: Int64
        let length: Int64
        let zero: Bool
        /// Missing for compressed data.
        let offset: Int64?
    }

    /// These formats keep data in whole blocks of a file system, and have no blocks for the unused parts of a disk.
    static let formats: Set<PackageMember.Format> = [.qcow2, .vmdk]

    /// In the order of the disk.
    private(set) var extents: [Extent] = []

    /// - Returns: nil if some data is compressed, or if a place lies outside the image or the disk.
    init?(_ output: [UInt8], of member: PackageMember) {
        let lines: [Line]
        do { lines = try JSONDecoder().decode([Line].self, from: Data(output)) } catch { return nil }
        let diskBytes = Int64(member.size.count) << 20
        var end: Int64 = 0
        for line in lines {
            // For the file system, a length of zero would mean the whole rest of the package.
            guard line.start == end, line.length > 0, line.length <= diskBytes - end else { return nil }
            end += line.length
            if line.zero { continue }
            guard let offset = line.offset, offset >= 0, offset <= member.length - line.length else { return nil }
            extents.append(Extent(diskOffset: line.start, fileOffset: member.offset + offset, length: line.length))
        }
        guard Mebibytes(roundingUp: end) == member.size else { return nil }
    }
}
