import AgentPorts
import PoolModel

/// The result of our own look at the header of a disk image.
///
/// QEMU would guess the format from bytes that a stranger wrote, and open every file that they name. So this code decides the format, and
/// refuses images that need other files.
struct ImageHeader: Hashable, Sendable {
    let format: PackageMember.Format
    /// The size of the disk as the header has it, in bytes.
    let bytes: Int64

    static let sectorBytes: Int64 = 512

    /// - Parameter isRaw: whether an ISO file, and data that ends within a sector, count as raw data.
    /// - Throws: a refusal with its reason.
    init(of image: ForeignBytes, isRaw: Bool = false) throws(VolumeError) {
        let start = try image.bytes(at: 0, most: 16)
        format = try Self.format(of: image, start: start, isRaw: isRaw)
        switch format {
        case .raw: bytes = image.length
        case .qcow2: bytes = try QCOW2Header.check(image)
        case .vmdk: bytes = try VMDKHeader.check(image)
        case .vhd: bytes = try VHDFooter.check(image)
        case .vhdx: bytes = try VHDXHeader.check(image)
        }
        try Self.check(size: bytes, of: image)
    }

    /// Refuses disks that no volume can hold.
    static func check(size: Int64, of image: ForeignBytes) throws(VolumeError) {
        guard size > 0 else { throw image.refusal("is a disk of 0 bytes", "Choose another disk image.") }
        guard size >> 20 < Int64(PoolLimits.volumeMebibytes) else {
            throw image.refusal(
                "claims to be a disk of \(size >> 40) TiB",
                "The limit is \(PoolLimits.volumeMebibytes >> 20) TiB. Choose another disk image.")
        }
    }

    private static func format(of image: ForeignBytes, start: [UInt8], isRaw: Bool) throws(VolumeError) -> PackageMember.Format {
        if let format = PackageMember.Format(beginningWith: start) { return format }
        // A VHD file of fixed size is raw data with a footer.
        if try VHDFooter.isAtEnd(of: image) { return .vhd }
        try ForeignFormat.refuse(image, start: start)
        if isRaw { return .raw }
        if try image.has(Array("CD001".utf8), at: 0x8001) {
            throw image.refusal(
                "is an ISO file", "Upload it as such (`ovm iso upload`), or as a raw disk (`ovm disk import FILE --format raw`).")
        }
        guard image.length > 0, image.length % sectorBytes == 0 else {
            throw image.refusal(
                "is not a valid disk image. The format is unknown, and the size is not a multiple of 512 bytes",
                "Upload an OVA file, or a disk image in the format raw, qcow2, VMDK, VHD or VHDX.")
        }
        return .raw
    }
}

/// Formats that are recognised in order to give advice. As raw data they would make a disk that does not boot.
private struct ForeignFormat {
    let signature: [UInt8]
    let offset: Int64
    let cause: String
    let advice: String

    private init(_ signature: some Sequence<UInt8>, at offset: Int64 = 0, _ cause: String, _ advice: String) {
        self.signature = Array(signature)
        self.offset = offset
        self.cause = cause
        self.advice = advice
    }

    static func refuse(_ image: ForeignBytes, start: [UInt8]) throws(VolumeError) {
        for format in all where try image.has(format.signature, at: format.offset) {
            throw image.refusal(format.cause, format.advice)
        }
    }

    private static let convert = "Convert it on your computer with `qemu-img convert -O qcow2 FILE new.qcow2`, then upload new.qcow2."
    private static let manyFiles = "is one of several files of a VMDK disk"
    private static let convertAll =
        "Run `qemu-img convert -O qcow2 DISK.vmdk new.qcow2` on a computer that has all files of the disk, then upload new.qcow2."

    private static let all = [
        ForeignFormat([0x1F, 0x8B], "is compressed several times", "Decompress it with `gunzip FILE`, then upload the result."),
        ForeignFormat([0xFD] + "7zXZ".utf8, "is compressed with xz", "Decompress it with `unxz FILE`, then upload the result."),
        ForeignFormat("BZh".utf8, "is compressed with bzip2", "Decompress it with `bunzip2 FILE`, then upload the result."),
        ForeignFormat(
            [0x28, 0xB5, 0x2F, 0xFD], "is compressed several times", "Decompress it with `unzstd FILE`, then upload the result."),
        ForeignFormat("PK".utf8 + [3, 4], "is a ZIP file", "Unpack it with `unzip FILE`, then upload the disk image."),
        ForeignFormat("# Disk Descr".utf8, manyFiles, convertAll),
        ForeignFormat("COWD".utf8, manyFiles, convertAll),
        ForeignFormat(
            [0xBE, 0xBA, 0xFE, 0xCA, 0, 0, 0, 0], "is a snapshot of ESXi (SESparse), which has only the changes of a disk", convertAll),
        ForeignFormat([0x7F, 0x10, 0xDA, 0xBE], at: 0x40, "has the unsupported format VDI (VirtualBox)", convert),
        ForeignFormat("QED".utf8 + [0], "has the unsupported format QED", convert),
        ForeignFormat("WithoutFreeSpace".utf8, "is a Parallels disk image, which ovm cannot read", convert),
        ForeignFormat("WithouFreSpacExt".utf8, "is a Parallels disk image, which ovm cannot read", convert),
        ForeignFormat("<?xml".utf8, "is an XML file, not a disk image", "Upload it together with its disks, or as one OVA file."),
    ]
}
