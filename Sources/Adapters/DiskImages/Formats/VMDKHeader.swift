import AgentPorts

/// The header of a VMDK file that has its data and its description in one file (VMware Virtual Disk Format 5.0).
enum VMDKHeader {
    private static let headerBytes = 79
    /// QEMU reads the description at this place, whatever the header says.
    private static let fixedDescription = (offset: Int64(512), bytes: 20 * 512)
    private static let longestDescription = 1 << 20
    private static let types = ["monolithicsparse", "streamoptimized"]
    private static let advice =
        "Run `qemu-img convert -O qcow2 DISK.vmdk new.qcow2` on a computer that has all files of the disk, then upload new.qcow2."

    /// Returns the size of the disk in bytes.
    static func check(_ image: ForeignBytes) throws(VolumeError) -> Int64 {
        let fields = Fields(bytes: try image.bytes(at: 0, count: headerBytes), order: .little)
        let sectors = Int64(clamping: fields.number(at: 12, as: UInt64.self))
        let place = Int64(clamping: fields.number(at: 28, as: UInt64.self))
        let length = Int64(clamping: fields.number(at: 36, as: UInt64.self))
        // With a size of 0, QEMU takes the description for a list of other files. Without a description, the file is a part of a disk.
        guard sectors > 0, place > 0 else { throw isPart(of: image) }
        guard place <= image.length / ImageHeader.sectorBytes, length <= longestDescription / 512 else {
            throw image.refusal("has a damaged VMDK header", "Get an intact copy of the file, then upload that.")
        }
        let description = try image.bytes(at: place * ImageHeader.sectorBytes, most: Int(length * ImageHeader.sectorBytes))
        try check(description, of: image, isWhole: true)
        try check(try image.bytes(at: fixedDescription.offset, most: fixedDescription.bytes), of: image, isWhole: false)
        return sectors.multipliedReportingOverflow(by: ImageHeader.sectorBytes).overflow ? .max : sectors * ImageHeader.sectorBytes
    }

    private static func isPart(of image: ForeignBytes) -> VolumeError {
        image.refusal("is one of several files of a VMDK disk", advice)
    }

    /// - Parameter isWhole: whether these must be the bytes of the description.
    private static func check(_ bytes: [UInt8], of image: ForeignBytes, isWhole: Bool) throws(VolumeError) {
        let text = String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self).lowercased()
        let lines = text.split(whereSeparator: \.isNewline).map { $0.filter { $0 != " " && $0 != "\t" } }
        try VMDKDescriptor.refuseSnapshotOfVirtualBox(image, lines)
        let parents = lines.filter { $0.hasPrefix("parentcid=") }
        guard !text.contains("parentfilenamehint"), parents.allSatisfy({ $0 == "parentcid=ffffffff" }) else {
            throw image.refusal("depends on a parent VMDK file", advice)
        }
        guard isWhole else { return }
        let type = lines.first { $0.hasPrefix("createtype=") }?.dropFirst("createtype=".count).filter { $0 != "\"" }
        guard let type else { throw isPart(of: image) }
        guard types.contains(type) else {
            throw image.refusal("is a VMDK disk of the type \"\(PlainText.shown(type))\", which needs several files", advice)
        }
    }
}
