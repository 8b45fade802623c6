import AgentPorts

/// The raw data in one file of a split disk of Workstation, such as `web-s001.vmdk` (VMware Virtual Disk Format 5.0).
///
/// A directory has the sectors of tables, and a table has the sectors of grains. The sectors 0 and 1 stand for zeros.
struct SparseExtent: ByteSource {
    private static let grainBytes: Int64 = 64 << 10
    private static let tableEntries: Int64 = 512
    /// The part of the disk that one table describes.
    private static let span = grainBytes * tableEntries

    let length: Int64
    private let file: ForeignBytes
    private let directory: Int64

    /// - Parameter length: the size that the descriptor states, in bytes.
    init(_ file: ForeignBytes, length: Int64) throws(VolumeError) {
        // The grains are in the order of the guest's writes, and a decompressor starts again for each step back.
        guard !file.isPacked else {
            throw file.refusal(
                "is a part of a split disk in a compressed or sparse archive", "Unpack it with `tar -xf FILE`, then import the folder.")
        }
        let header = Fields(bytes: try file.bytes(at: 0, count: 79), order: .little)
        guard header.bytes.starts(with: "KDMV".utf8), header.number(at: 12, as: UInt64.self) == length / 512 else {
            throw file.isIncomplete
        }
        let sector = header.number(at: 56, as: UInt64.self)
        guard header.number(at: 20, as: UInt64.self) == Self.grainBytes / 512, header.number(at: 44, as: UInt32.self) == Self.tableEntries,
            header.number(at: 77, as: UInt16.self) == 0, sector > 0, sector <= UInt32.max
        else {
            throw file.refusal(
                "has a layout that ovm cannot read", "Join the files with `qemu-img convert -O vmdk DISK.vmdk joined.vmdk`, and use that.")
        }
        self.length = length
        self.file = file
        directory = Int64(sector) * 512
    }

    /// The number of tables that `append` reads.
    var tables: Int { Int((length + Self.span - 1) / Self.span) }

    /// Adds the extent to its disk. Refuses a file that lacks some of its grains.
    func append(to disk: inout JoinedBytes) throws(VolumeError) {
        disk.use(ForeignBytes(self, name: file.name, isPacked: true))
        // Grains that share their place would turn a tiny file into terabytes.
        var room = file.length
        for start in stride(from: 0, to: length, by: Int(Self.span)) {
            let count = min(Self.span, length - start)
            let grains = try places(from: start, count: Int((count + Self.grainBytes - 1) / Self.grainBytes))
            var hasData = false
            for (index, place) in grains.enumerated() {
                guard let place else { continue }
                let size = min(Self.grainBytes, count - Int64(index) * Self.grainBytes)
                room -= size
                guard room >= 0, place + size <= file.length else { throw file.isIncomplete }
                hasData = true
            }
            if hasData { try disk.append(count, at: start) } else { try disk.appendZeros(count, of: file) }
        }
    }

    func bytes(at offset: Int64, count: Int, of name: String) throws(VolumeError) -> [UInt8] {
        var found: [UInt8] = []
        found.reserveCapacity(count)
        while found.count < count {
            let here = offset + Int64(found.count)
            let within = here % Self.grainBytes
            let wanted = min(count - found.count, Int(Self.grainBytes - within))
            if let place = try places(from: here, count: 1).first ?? nil {
                found += try file.bytes(at: place + within, count: wanted)
            } else {
                found += [UInt8](repeating: 0, count: wanted)
            }
        }
        return found
    }

    /// The places in the file of some grains of one table. Nil for zeros. Empty if all are zeros.
    private func places(from offset: Int64, count: Int) throws(VolumeError) -> [Int64?] {
        guard let table = try entries(at: directory + offset / Self.span * 4, count: 1).first ?? nil else { return [] }
        let index = offset % Self.span / Self.grainBytes
        return try entries(at: table + index * 4, count: count)
    }

    private func entries(at offset: Int64, count: Int) throws(VolumeError) -> [Int64?] {
        let fields = Fields(bytes: try file.bytes(at: offset, count: count * 4), order: .little)
        guard fields.bytes != [UInt8](repeating: 0, count: count * 4) else { return [] }
        return (0..<count).map { (index) -> Int64? in
            let sector = Int64(fields.number(at: index * 4, as: UInt32.self))
            return sector > 1 ? sector * 512 : nil
        }
    }
}
