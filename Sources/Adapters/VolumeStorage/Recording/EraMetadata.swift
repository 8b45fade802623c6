/// Reads the metadata of `dm-era`: the blocks of a disk that were written in each era.
///
/// The kernel has a set of bits for the present era, and a tree of such sets for former eras. It gradually moves those into an array
/// with the last era of each block. All three count. The formats are those of dm-era-target.c, dm-btree-internal.h and dm-array.c.
struct EraMetadata {
    private static let pageBytes = 4_096
    private static let damaged = StorageStop.other("The record of the written blocks is damaged. The next backup reads all data.")

    /// The places of the fields in the superblock.
    private enum Field {
        static let magic = 32
        static let version = 40
        static let blocks = 180
        static let era = 184
        static let presentSet = 192
        static let formerSets = 200
        static let lastEras = 208
        static let snapshot = 216
    }

    private let file: OpenFile
    private let superblock: [UInt8]

    init(_ file: OpenFile) throws(StorageStop) {
        self.file = file
        superblock = try Self.superblock(0, of: file)
    }

    var era: UInt32 { UInt32(superblock.number(at: Field.era, bytes: 4)) }
    var hasSnapshot: Bool { superblock.number(at: Field.snapshot) != 0 }

    /// Returns the blocks of this era and of all later ones, from the kernel's snapshot of the metadata. A block may come twice.
    func blocksInSnapshot(since era: UInt32) throws(StorageStop) -> [Int] {
        let place = superblock.number(at: Field.snapshot)
        guard place != 0 else { throw Self.damaged }
        return try formerBlocks(try Self.superblock(place, of: file), since: era)
    }

    /// The same for a device that is gone. Nil if the kernel has written its last changes meanwhile.
    func finalBlocks(since era: UInt32) throws(StorageStop) -> [Int]? {
        var blocks = try formerBlocks(superblock, since: era)
        let present = superblock.number(at: Field.presentSet)
        if present != 0 { blocks += try members(ofSet: present) }
        return try Self.superblock(0, of: file) == superblock ? blocks : nil
    }

    private var count: Int { Int(superblock.number(at: Field.blocks, bytes: 4)) }

    private func formerBlocks(_ roots: [UInt8], since era: UInt32) throws(StorageStop) -> [Int] {
        var blocks: [Int] = []
        // An unwritten block has the era 0.
        let first = UInt64(max(1, era))
        try visitArray(roots.number(at: Field.lastEras), count: count, width: 4) { if $1 >= first { blocks.append($0) } }
        for set in try leaves(of: roots.number(at: Field.formerSets), width: 12) where set.key >= first {
            blocks += try members(ofSet: set.place)
        }
        return blocks
    }

    private func members(ofSet root: UInt64) throws(StorageStop) -> [Int] {
        var blocks: [Int] = []
        try visitArray(root, count: (count + 63) / 64, width: 8) { index, word in
            for bit in 0..<64 where (word >> UInt64(bit)) & 1 == 1 { blocks.append(index * 64 + bit) }
        }
        return blocks
    }

    /// An array is a tree of pages with values. It must have exactly `count` of them.
    private func visitArray(_ root: UInt64, count: Int, width: Int, _ visit: (Int, UInt64) -> Void) throws(StorageStop) {
        let room = (Self.pageBytes - 24) / width
        let pages = try leaves(of: root, width: 8)
        guard pages.count == (count + room - 1) / room else { throw Self.damaged }
        for (number, leaf) in pages.enumerated() {
            let page = try Self.page(leaf.place, of: file, namedAt: 16)
            let used = min(room, count - number * room)
            guard leaf.key == UInt64(number), [4, 8, 12].map({ Int(page.number(at: $0, bytes: 4)) }) == [room, used, width] else {
                throw Self.damaged
            }
            for index in 0..<used { visit(number * room + index, page.number(at: 24 + index * width, bytes: width)) }
        }
    }

    /// The entries of a tree, in order. The last 8 bytes of each value are the place of a page.
    private func leaves(of root: UInt64, width: Int, depth: Int = 0) throws(StorageStop) -> [(key: UInt64, place: UInt64)] {
        let node = try Self.page(root, of: file, namedAt: 8)
        let kind = node.number(at: 4, bytes: 4)
        let used = Int(node.number(at: 16, bytes: 4))
        let room = Int(node.number(at: 20, bytes: 4))
        let size = Int(node.number(at: 24, bytes: 4))
        let isLeaf = kind == 2
        guard isLeaf || kind == 1, depth < 4, size == (isLeaf ? width : 8), used <= room, 32 + room * (8 + size) <= Self.pageBytes else {
            throw Self.damaged
        }
        var found: [(key: UInt64, place: UInt64)] = []
        let values = 32 + room * 8
        for index in 0..<used {
            let place = node.number(at: values + (index + 1) * size - 8)
            found += isLeaf ? [(node.number(at: 32 + index * 8), place)] : try leaves(of: place, width: width, depth: depth + 1)
        }
        return found
    }

    private static func superblock(_ place: UInt64, of file: OpenFile) throws(StorageStop) -> [UInt8] {
        let bytes = try page(place, of: file, namedAt: 8)
        guard bytes.number(at: Field.magic) == 2_126_579_579, bytes.number(at: Field.version, bytes: 4) == 1 else { throw damaged }
        return bytes
    }

    /// Each page has its own place in one field.
    private static func page(_ place: UInt64, of file: OpenFile, namedAt field: Int) throws(StorageStop) -> [UInt8] {
        guard place < 1 << 32 else { throw damaged }
        let bytes = try file.read(limit: pageBytes, at: Int64(place) * Int64(pageBytes))
        guard bytes.count == pageBytes, bytes.number(at: field) == place else { throw damaged }
        return bytes
    }
}

extension [UInt8] {
    /// The lowest byte comes first.
    fileprivate func number(at offset: Int, bytes: Int = 8) -> UInt64 {
        self[offset..<offset + bytes].reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
