package import AgentPorts
import CZlib

/// The parts of a new VMDK image of the type `streamOptimized`, in the order of the file (VMware Virtual Disk Format 5.0).
///
/// Each table follows its grains, and the real header is at the end. So no byte is written twice, and grains can be compressed in advance.
package struct VMDKStream {
    /// A compressed grain with its marker, in whole sectors.
    package struct Grain: Sendable {
        fileprivate let number: Int
        fileprivate let bytes: [UInt8]

        /// - Parameter data: the `grainBytes` bytes at the place `number` of the disk.
        package init(number: Int, data: UnsafeRawBufferPointer) throws(VolumeError) {
            var length: uLongf = compressBound(uLong(data.count))
            var packed: [UInt8] = [UInt8](repeating: 0, count: Int(length))
            let source: UnsafePointer<UInt8>? = data.baseAddress?.assumingMemoryBound(to: UInt8.self)
            // The usual level needs more than twice the time, and saves less than a tenth.
            guard compress2(&packed, &length, source, uLong(data.count), Z_BEST_SPEED) == Z_OK else {
                throw VolumeError(.other, "The server has too little memory to compress the disk. Try again when it is less busy.")
            }
            var marker: NewFields = NewFields(count: 12, order: .little)
            marker.set(UInt64(number * VMDKStream.grainSectors), at: 0)
            marker.set(UInt32(length), at: 8)
            let padding: Int = Int(PackageLayout.rounded(12 + Int64(length))) - 12 - Int(length)
            self.number = number
            bytes = marker.bytes + packed[..<Int(length)] + [UInt8](repeating: 0, count: padding)
        }
    }

    private enum Marker: UInt32 { case end, table, directory, footer }

    package static let grainBytes: Int = 1 << 16

    private static let grainSectors: Int = grainBytes / 512
    private static let entries: Int = 512
    private static let descriptorSectors: Int = 20

    private let sectors: Int
    /// The sector of the file that is written next.
    private var position: Int = grainSectors
    private var directory: [UInt32]
    private var table: (number: Int, places: [UInt32])?

    /// - Parameter diskBytes: a multiple of 512.
    package init(diskBytes: Int64) {
        let covered: Int = Self.entries * Self.grainSectors
        sectors = Int(diskBytes / 512)
        directory = [UInt32](repeating: 0, count: (sectors + covered - 1) / covered)
    }

    /// The bytes before the first grain.
    package var beginning: [UInt8] {
        let bytes: [UInt8] = header(directoryAt: .max) + Array(descriptor.utf8)
        return bytes + [UInt8](repeating: 0, count: Self.grainBytes - bytes.count)
    }

    /// Returns the next bytes of the file. The grains must come in the order of the disk.
    package mutating func add(_ grains: [Grain]) throws(VolumeError) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(grains.reduce(4_096) { $0 + $1.bytes.count })
        for grain in grains {
            if table?.number != grain.number / Self.entries {
                bytes += try endTable()
                table = (grain.number / Self.entries, [UInt32](repeating: 0, count: Self.entries))
            }
            let place: UInt32 = try reserve(grain.bytes.count)
            table?.places[grain.number % Self.entries] = place
            bytes += grain.bytes
        }
        return bytes
    }

    /// The bytes behind the last grain.
    package mutating func end() throws(VolumeError) -> [UInt8] {
        let last: [UInt8] = try endTable()
        let list: [UInt8] = Self.marked(NewFields.table(of: directory, order: .little, unit: 512), as: .directory)
        let footer: [UInt8] = header(directoryAt: UInt64(try reserve(list.count)) + 1)
        return [last, list, Self.marked(footer, as: .footer), Self.marked([], as: .end)].reduce([], +)
    }

    private mutating func endTable() throws(VolumeError) -> [UInt8] {
        guard let ended: (number: Int, places: [UInt32]) = table else { return [] }
        let bytes: [UInt8] = Self.marked(NewFields.table(of: ended.places, order: .little, unit: 512), as: .table)
        let marker: UInt32 = try reserve(bytes.count)
        directory[ended.number] = marker + 1
        table = nil
        return bytes
    }

    /// Returns the sector at which these bytes begin. The tables have 32 bits for it.
    private mutating func reserve(_ count: Int) throws(VolumeError) -> UInt32 {
        guard position + count / 512 < Int(UInt32.max) else {
            throw VolumeError(.other, "The compressed disk has more than 2 TiB, which a VMDK image cannot hold. Export it as qcow2.")
        }
        defer { position += count / 512 }
        return UInt32(position)
    }

    private static func marked(_ content: [UInt8], as kind: Marker) -> [UInt8] {
        var marker: NewFields = NewFields(count: 512, order: .little)
        marker.set(UInt64(content.count / 512), at: 0)
        marker.set(kind.rawValue, at: 12)
        return marker.bytes + content
    }

    private func header(directoryAt directory: UInt64) -> [UInt8] {
        var header: NewFields = NewFields(count: 512, order: .little)
        header.set(UInt32(0x564D_444B), at: 0)
        header.set(UInt32(3), at: 4)
        // The flags: a test for changed line ends, compressed grains, and markers.
        header.set(UInt32(0x3_0001), at: 8)
        header.set(UInt64(sectors), at: 12)
        header.set(UInt64(Self.grainSectors), at: 20)
        header.set(UInt64(1), at: 28)
        header.set(UInt64(Self.descriptorSectors), at: 36)
        header.set(UInt32(Self.entries), at: 44)
        header.set(directory, at: 56)
        header.set(UInt64(Self.grainSectors), at: 64)
        // The four characters of that test, and the number of deflate.
        header.set(UInt32(0x0A0D_200A), at: 73)
        header.set(UInt16(1), at: 77)
        return header.bytes
    }

    private var descriptor: String {
        """
        # Disk DescriptorFile
        version=1
        CID=\(String(UInt32.random(in: 0x1000_0000..<0xFFFF_FFFE), radix: 16))
        parentCID=ffffffff
        createType="streamOptimized"

        # Extent description
        RW \(sectors) SPARSE "disk.vmdk"

        # The Disk Data Base
        #DDB

        ddb.virtualHWVersion = "4"
        ddb.geometry.cylinders = "\(sectors / (255 * 63))"
        ddb.geometry.heads = "255"
        ddb.geometry.sectors = "63"
        ddb.adapterType = "lsilogic"
        ddb.toolsVersion = "2147483647"

        """
    }
}
