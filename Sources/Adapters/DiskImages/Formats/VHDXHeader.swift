import AgentPorts

/// The metadata of a VHDX file (MS-VHDX).
enum VHDXHeader {
    private typealias Identifier = [UInt8]
    /// The two copies of the region table.
    private static let regionTables: [Int64] = [192 << 10, 256 << 10]
    private static let tableBytes = 64 << 10
    private static let entryBytes = 32
    private static let hasParent: UInt32 = 1 << 1

    // The identifiers as they are in a file.
    private static let metadataRegion = identifier(0x8B7C_A206, 0x4790, 0x4B9A, 0xB8FE_575F_050F_886E)
    private static let fileParameters = identifier(0xCAA1_6737, 0xFA36, 0x4D43, 0xB3B6_33F0_AA44_E76B)
    private static let parentLocator = identifier(0xA8D3_5F2D, 0xB30B, 0x454D, 0xABF7_D3D8_4834_AB0C)
    private static let diskSize = identifier(0x2FA5_4224, 0xCD1B, 0x4876, 0xB211_5DBE_D83B_F4B8)

    /// Returns the size of the disk in bytes.
    static func check(_ image: ForeignBytes) throws(VolumeError) -> Int64 {
        var size: Int64?
        // QEMU may read either copy, so both must be harmless.
        for table in regionTables where try image.has(Array("regi".utf8), at: table) {
            let regions = Fields(bytes: try image.bytes(at: table, count: tableBytes), order: .little)
            for entry in entries(in: regions, count: Int(regions.number(at: 8, as: UInt32.self)), from: 16)
            where identifier(at: entry, regions) == metadataRegion {
                size = try metadata(of: image, at: Int64(clamping: regions.number(at: entry + 16, as: UInt64.self)))
            }
        }
        guard let size else { throw damaged(image) }
        return size
    }

    /// Nil if the file names no parent.
    static func placeOfParentLocator(in image: ForeignBytes) throws(VolumeError) -> Int64? {
        let regions = Fields(bytes: try image.bytes(at: regionTables[0], count: tableBytes), order: .little)
        let all = entries(in: regions, count: Int(regions.number(at: 8, as: UInt32.self)), from: 16)
        guard let entry = all.first(where: { identifier(at: $0, regions) == metadataRegion }) else { throw damaged(image) }
        let region = Int64(clamping: regions.number(at: entry + 16, as: UInt64.self))
        guard region < JoinedBytes.longest else { throw damaged(image) }
        let table = Fields(bytes: try image.bytes(at: region, count: tableBytes), order: .little)
        let items = entries(in: table, count: Int(table.number(at: 10, as: UInt16.self)), from: 32)
        guard let item = items.first(where: { identifier(at: $0, table) == parentLocator }) else { return nil }
        return region + Int64(table.number(at: item + 16, as: UInt32.self))
    }

    private static func metadata(of image: ForeignBytes, at region: Int64) throws(VolumeError) -> Int64 {
        guard try image.has(Array("metadata".utf8), at: region) else { throw damaged(image) }
        let table = Fields(bytes: try image.bytes(at: region, count: tableBytes), order: .little)
        var size: Int64?
        for entry in entries(in: table, count: Int(table.number(at: 10, as: UInt16.self)), from: 32) {
            let place = region + Int64(table.number(at: entry + 16, as: UInt32.self))
            switch identifier(at: entry, table) {
            case fileParameters:
                let value = Fields(bytes: try image.bytes(at: place, count: 8), order: .little)
                guard value.number(at: 4, as: UInt32.self) & hasParent == 0 else {
                    throw image.refusal(
                        "depends on a parent VHDX file",
                        "Merge the files, for example with Merge-VHD of Hyper-V, then upload the result.")
                }
            case diskSize:
                size = Int64(clamping: Fields(bytes: try image.bytes(at: place, count: 8), order: .little).number(at: 0, as: UInt64.self))
            default: break
            }
        }
        guard let size else { throw damaged(image) }
        return size
    }

    /// Returns the places of the entries that are within the table.
    private static func entries(in table: Fields, count: Int, from first: Int) -> [Int] {
        (0..<min(count, (tableBytes - first) / entryBytes)).map { first + $0 * entryBytes }
    }

    private static func damaged(_ image: ForeignBytes) -> VolumeError {
        image.refusal("has a damaged VHDX header", "Get an intact copy of the file, then upload that.")
    }

    private static func identifier(at offset: Int, _ fields: Fields) -> Identifier { Array(fields.bytes[offset..<offset + 16]) }

    /// The first three parts of an identifier are stored with the lowest byte first, and the rest as it is written.
    private static func identifier(_ first: UInt32, _ second: UInt16, _ third: UInt16, _ rest: UInt64) -> Identifier {
        withUnsafeBytes(of: first.littleEndian, Array.init) + withUnsafeBytes(of: second.littleEndian, Array.init)
            + withUnsafeBytes(of: third.littleEndian, Array.init) + withUnsafeBytes(of: rest.bigEndian, Array.init)
    }
}
