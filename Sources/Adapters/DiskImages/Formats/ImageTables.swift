import AgentPorts
import PoolModel

/// Follows the tables of an image to its data. QEMU reads zeros behind the end of a file, so it would convert half a file without an error.
/// For dynamic VHD and for VHDX, QEMU checks this itself.
struct ImageTables {
    private let image: ForeignBytes
    private let isWanted: () -> Bool
    /// The tables of a real image do not overlap. So a hostile one cannot make this read more than the file has.
    private var budget: Int64

    /// - Parameter isWanted: asked again and again. The work ends when it returns false.
    init(of image: ForeignBytes, while isWanted: @escaping () -> Bool) {
        self.image = image
        self.isWanted = isWanted
        budget = image.length
    }

    /// - Precondition: `ImageHeader` has accepted the image.
    mutating func requireComplete(_ format: PackageMember.Format) throws(VolumeError) {
        switch format {
        case .qcow2: try checkQCOW2()
        case .vmdk: try checkVMDK()
        case .vhd: if try !image.has(VHDFooter.signature, at: 0) { try require(512, UInt64(try VHDFooter.check(image))) }
        case .raw, .vhdx: break
        }
    }

    /// docs/interop/qcow2.txt in QEMU's sources
    private mutating func checkQCOW2() throws(VolumeError) {
        let header = Fields(bytes: try image.bytes(at: 0, count: 80), order: .big)
        let (bits, size) = (UInt64(header.number(at: 20, as: UInt32.self)), header.number(at: 24, as: UInt64.self))
        let hasSubclusters = header.number(at: 4, as: UInt32.self) == 3 && header.number(at: 72, as: UInt64.self) & 1 << 4 != 0
        let cluster: UInt64 = 1 << bits
        let step: Int = hasSubclusters ? 16 : 8
        let offsets: UInt64 = 0x00FF_FFFF_FFFF_FE00
        let first = try table(at: header.number(at: 40), UInt64(header.number(at: 36, as: UInt32.self)) * 8, .big)
        for index in 0..<first.bytes.count / 8 {
            let place = first.number(at: index * 8, as: UInt64.self) & offsets
            guard place != 0 else { continue }
            let second = try table(at: place, cluster, .big)
            for position in stride(from: 0, to: Int(cluster), by: step) {
                let entry: UInt64 = second.number(at: position)
                let start = (UInt64(index) * (cluster / UInt64(step)) + UInt64(position / step)) << bits
                guard entry != 0, start < size else { continue }
                if entry >> 62 & 1 == 1 {
                    // Compressed: a place, and the number of further sectors. The last one need not be full.
                    let shift = 62 - (bits - 8)
                    try require(entry & (1 << shift - 1) & ~511, (entry & (1 << 62 - 1)) >> shift * 512 + 1)
                } else if hasSubclusters {
                    let used = 32 - UInt64(second.number(at: position + 12, as: UInt32.self).leadingZeroBitCount)
                    if used > 0 { try require(entry & offsets, min(used * cluster / 32, size - start)) }
                } else if entry & offsets != 0, entry & 1 == 0 {
                    try require(entry & offsets, min(cluster, size - start))
                }
            }
        }
    }

    /// VMware Virtual Disk Format 5.0. All places and sizes are in sectors.
    private mutating func checkVMDK() throws(VolumeError) {
        var header = Fields(bytes: try image.bytes(at: 0, count: 79), order: .little)
        if header.number(at: 56, as: UInt64.self) == .max {
            // A stream has the real header before its last sector.
            guard try image.has(Array("KDMV".utf8), at: image.length - 1_024) else { throw cut }
            header = Fields(bytes: try image.bytes(at: image.length - 1_024, count: 79), order: .little)
        }
        let (sectors, grain) = (header.number(at: 12, as: UInt64.self), header.number(at: 20, as: UInt64.self))
        let (entries, directory) = (UInt64(header.number(at: 44, as: UInt32.self)), header.number(at: 56, as: UInt64.self))
        guard (1...1 << 21).contains(grain), (1...512).contains(entries), max(sectors, directory) < 1 << 48 else { throw cut }
        let isCompressed = header.number(at: 77, as: UInt16.self) != 0
        let first = try table(at: directory * 512, (sectors + grain * entries - 1) / (grain * entries) * 4, .little)
        var last: UInt64 = 0
        for index in 0..<first.bytes.count / 4 {
            let place = UInt64(first.number(at: index * 4, as: UInt32.self))
            // 1 stands for zeros.
            guard place > 1 else { continue }
            let second = try table(at: place * 512, entries * 4, .little)
            for position in 0..<entries {
                let (data, start) = (
                    UInt64(second.number(at: Int(position) * 4, as: UInt32.self)), (UInt64(index) * entries + position) * grain
                )
                guard data > 1, start < sectors else { continue }
                last = max(last, data)
                try require(data * 512, isCompressed ? 12 : min(grain, sectors - start) * 512)
            }
        }
        guard isCompressed, last > 0 else { return }
        let marker = Fields(bytes: try image.bytes(at: Int64(last * 512), count: 12), order: .little)
        try require(last * 512 + 12, UInt64(marker.number(at: 8, as: UInt32.self)))
    }

    private mutating func table(at offset: UInt64, _ count: UInt64, _ order: Fields.Order) throws(VolumeError) -> Fields {
        try require(offset, count)
        budget -= Int64(count)
        // QEMU has the same limit for a table.
        guard budget >= 0, count <= 128 << 20, isWanted() else { throw cut }
        return Fields(bytes: try image.bytes(at: Int64(offset), count: Int(count)), order: order)
    }

    private func require(_ offset: UInt64, _ count: UInt64) throws(VolumeError) {
        guard offset <= UInt64(image.length), count <= UInt64(image.length) - offset else { throw cut }
    }

    private var cut: VolumeError {
        image.refusal(
            "is incomplete or damaged: its tables name data that the file does not have", "Get a complete copy, then upload that.")
    }
}
