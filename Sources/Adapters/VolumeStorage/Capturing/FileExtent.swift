import CLinuxFiles

/// A part of a file that is contiguous on the disk, from FIEMAP.
struct FileExtent: Hashable, Sendable {
    /// The flags of linux/fiemap.h.
    static let last: UInt32 = 0x1
    static let shared: UInt32 = 0x2000
    private static let batch = 4_096

    /// The bytes of the file.
    let range: Range<Int64>
    /// The place of its first byte on the disk.
    let place: Int64
    let flags: UInt32

    /// With any other flag, the place is unknown or does not have the content.
    private var isTrusted: Bool { flags & ~Self.last == Self.shared }

    /// Zero if the file system cannot tell.
    static func count(of file: OpenFile) -> Int { max(0, Int(ovm_extents(file.descriptor, 0, nil, 0))) }

    /// Returns the extents in order. Nil if the file system cannot tell.
    static func all(of file: OpenFile) -> [FileExtent]? {
        var extents: [FileExtent] = []
        var found = [ovm_extent](repeating: ovm_extent(), count: batch)
        while true {
            let count = Int(ovm_extents(file.descriptor, extents.last?.range.upperBound ?? 0, &found, UInt32(batch)))
            guard count > 0 else { return count == 0 ? extents : nil }
            for one in found.prefix(count) {
                let start = max(one.start, extents.last?.range.upperBound ?? 0)
                guard start < one.start + one.length else { return nil }
                extents.append(FileExtent(range: start..<one.start + one.length, place: one.place + start - one.start, flags: one.flags))
            }
        }
    }

    /// Returns the pieces in which two files on one file system may differ. They are equal where both have a hole, or the same blocks.
    static func differences(_ former: [FileExtent], _ present: [FileExtent], bytes: Int64) -> PieceSet {
        var changed = PieceSet(bytes: bytes)
        var former = former[...]
        var present = present[...]
        var position = Int64(0)
        while !former.isEmpty || !present.isEmpty {
            let starts = [former.first, present.first].map { $0.map { max($0.range.lowerBound, position) } ?? .max }
            let start = min(starts[0], starts[1])
            let (old, new) = (starts[0] == start ? former.first : nil, starts[1] == start ? present.first : nil)
            position = min(old?.range.upperBound ?? starts[0], new?.range.upperBound ?? starts[1])
            if !isSame(old, new) { changed.insert(start..<position) }
            if old?.range.upperBound == position { former.removeFirst() }
            if new?.range.upperBound == position { present.removeFirst() }
        }
        return changed
    }

    private static func isSame(_ old: FileExtent?, _ new: FileExtent?) -> Bool {
        guard let old, let new, old.isTrusted, new.isTrusted else { return false }
        return old.place - old.range.lowerBound == new.place - new.range.lowerBound
    }
}
