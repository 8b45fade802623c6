import AgentPorts

/// The header of a qcow2 file (docs/interop/qcow2.txt in QEMU's sources).
enum QCOW2Header {
    private static let shortBytes = 72
    private static let longBytes = 104
    /// Bits of the incompatible features.
    private static let corrupt: UInt64 = 1 << 1
    private static let externalData: UInt64 = 1 << 2
    /// Dirty, corrupt, external data, compression type, extended L2 entries.
    private static let known: UInt64 = 0b1_1111
    /// The type of the header extension with the name of a data file.
    private static let dataFileExtension: UInt32 = 0x4441_5441
    private static let clusterBits: ClosedRange<UInt32> = 9...21

    private static let flatten =
        "Run `qemu-img convert -O qcow2 FILE new.qcow2` on a computer that has all files of the disk, then upload new.qcow2."

    /// Returns the size of the disk in bytes.
    static func check(_ image: ForeignBytes) throws(VolumeError) -> Int64 {
        let fields = Fields(bytes: try image.bytes(at: 0, count: shortBytes), order: .big)
        let version: UInt32 = fields.number(at: 4)
        guard version == 2 || version == 3 else {
            throw image.refusal(
                "has version \(version) of the qcow format, which is not supported",
                "Convert it on your computer with `qemu-img convert -O qcow2 FILE new.qcow2`, then upload new.qcow2.")
        }
        guard fields.number(at: 8, as: UInt64.self) == 0 else {
            throw image.refusal("depends on a backing file\(backingName(of: image, fields))", flatten)
        }
        guard fields.number(at: 32, as: UInt32.self) == 0 else {
            throw image.refusal(
                "is encrypted",
                """
                Decrypt it on your computer with `qemu-img convert`, then upload the result. `man qemu-img` explains how to pass the \
                password.
                """)
        }
        let bits: UInt32 = fields.number(at: 20)
        guard clusterBits.contains(bits) else {
            throw image.refusal("has a damaged qcow2 header", "Get an intact copy of the file, then upload that.")
        }
        var headerBytes = Int64(shortBytes)
        if version == 3 { headerBytes = try checkFeatures(image) }
        guard (1 << Int64(bits)) >= headerBytes else {
            throw image.refusal("has a damaged qcow2 header", "Get an intact copy of the file, then upload that.")
        }
        try checkExtensions(of: image, from: headerBytes, to: Int64(1) << Int64(bits))
        return Int64(clamping: fields.number(at: 24, as: UInt64.self))
    }

    /// Returns the length of the header.
    private static func checkFeatures(_ image: ForeignBytes) throws(VolumeError) -> Int64 {
        let fields = Fields(bytes: try image.bytes(at: 0, count: longBytes), order: .big)
        let features: UInt64 = fields.number(at: 72)
        guard features & externalData == 0 else { throw image.refusal("keeps its data in a separate file", flatten) }
        guard features & corrupt == 0 else {
            throw image.refusal(
                "is marked as damaged", "Repair it on your computer with `qemu-img check -r all FILE`, then upload it again.")
        }
        guard features & ~known == 0 else {
            throw image.refusal(
                "uses qcow2 features that ovm does not support",
                "Make a copy without these features: `qemu-img convert -O qcow2 FILE new.qcow2`. Then upload new.qcow2.")
        }
        return Int64(max(longBytes, Int(fields.number(at: 100, as: UInt32.self))))
    }

    /// Looks through the extensions, which are between the header and the end of the first cluster.
    private static func checkExtensions(of image: ForeignBytes, from start: Int64, to end: Int64) throws(VolumeError) {
        let damaged = image.refusal("has a damaged qcow2 header", "Get an intact copy of the file, then upload that.")
        let cluster = try image.bytes(at: 0, most: Int(end))
        let fields = Fields(bytes: cluster, order: .big)
        var offset = Int(start)
        while offset + 8 <= cluster.count {
            let type: UInt32 = fields.number(at: offset)
            let length = Int(fields.number(at: offset + 4, as: UInt32.self))
            guard type != 0 else { return }
            guard type != dataFileExtension else { throw image.refusal("keeps its data in a separate file", flatten) }
            guard length <= cluster.count - offset - 8 else { throw damaged }
            offset += 8 + (length + 7) / 8 * 8
        }
    }

    /// Returns the name of the other file for the message. An unreadable name is left out.
    private static func backingName(of image: ForeignBytes, _ fields: Fields) -> String {
        let offset = Int64(clamping: fields.number(at: 8, as: UInt64.self))
        let length = Int(fields.number(at: 16, as: UInt32.self))
        guard (1...1_023).contains(length) else { return "" }
        do throws(VolumeError) {
            return ", \(PlainText.shown(String(decoding: try image.bytes(at: offset, count: length), as: UTF8.self)))"
        } catch { return "" }
    }
}
