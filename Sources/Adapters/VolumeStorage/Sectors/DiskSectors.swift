import AgentPorts
import Glibc
import PoolModel

/// The sectors that a disk has for its guest. A copy with other sectors would lose its partitions.
struct DiskSectors: Hashable, Sendable {
    static let usual: Int = 512
    /// The volumes that are the disk of a guest, or will become one.
    private static let kinds: [VolumeKind] = [.disk, .templateDisk, .snapshot]

    let bytes: Int
    /// Whether the content also works with the usual sectors. File systems of Linux and LVM do, but a table for larger ones does not.
    let fitsUsual: Bool

    /// Refuses a new volume that would give the disk other sectors.
    func require(on copy: OpenFile, as volume: VolumePlace) throws(StorageStop) {
        guard Self.kinds.contains(volume.label.kind) else { return }
        let given: Int = try copy.sectorBytes()
        guard given != bytes, given != Self.usual || !fitsUsual else { return }
        throw Self.refusal(of: bytes, on: given, volume, or: "copy the files to a new disk within the guest")
    }

    /// An image without a sign of larger sectors has the usual ones.
    static func requireImported(_ draft: OpenFile, as volume: VolumePlace) throws(StorageStop) {
        let bytes: Int = try PartitionSectors.sizes(of: draft) == [4_096] ? 4_096 : usual
        try DiskSectors(bytes: bytes, fitsUsual: bytes == usual).require(on: draft, as: volume)
    }

    /// - Parameter recorded: the size of the sectors at the backup. Nil for one of release 0.1.0, where only a table shows them.
    static func requireRestored(_ draft: OpenFile, from recorded: Int?, as volume: VolumePlace) throws(StorageStop) {
        let given: Int = try draft.sectorBytes()
        guard kinds.contains(volume.label.kind), given != recorded else { return }
        let sizes: [Int]? = try PartitionSectors.sizes(of: draft)
        guard sizes != [given], let former: Int = recorded ?? sizes?.first else { return }
        // A table that is valid for both sizes tells nothing, so only the record can refuse it.
        if recorded == nil, sizes?.contains(given) == true { return }
        if sizes == nil, given == usual { return }
        throw refusal(of: former, on: given, volume, or: "restore only its bytes (`ovm backup restore ID --allow-holes`)")
    }

    private static func refusal(of bytes: Int, on given: Int, _ volume: VolumePlace, or other: String) -> StorageStop {
        .other(
            """
            The disk was made for sectors of \(bytes) bytes, but disks in \(volume.repository.location) have \(given). Its guest would not \
            find its data there. Choose a repository with sectors of \(bytes) bytes, or \(other).
            """)
    }

    /// The refusal of a new repository on a device with larger sectors.
    ///
    /// - Parameter remedy: how the device gets the usual sectors.
    static func tooLarge(_ bytes: Int, of storage: String, remedy: String) -> StorageStop {
        .other("\(storage) has sectors of \(bytes) bytes. Guests would get them too, and usual images boot only with 512. \(remedy)")
    }
}

extension DiskSectors {
    init(of disk: OpenFile) throws(StorageStop) {
        let bytes: Int = try disk.sectorBytes()
        var fitsUsual: Bool = true
        if bytes != Self.usual, let sizes: [Int] = try PartitionSectors.sizes(of: disk) { fitsUsual = sizes == [Self.usual] }
        self.init(bytes: bytes, fitsUsual: fitsUsual)
    }

    /// Four bits for another server. 0 stands for the usual sectors.
    var code: UInt8 { UInt8(min(7, bytes.trailingZeroBitCount - 9)) | (fitsUsual ? 0 : 8) }

    init(code: UInt8) { self.init(bytes: Self.usual << Int(code & 7), fitsUsual: code & 8 == 0) }
}

extension OpenFile {
    /// The sectors that a guest gets. The loop device of a file has the usual ones, on each file system.
    func sectorBytes() throws(StorageStop) -> Int {
        guard try !status().isFile else { return DiskSectors.usual }
        var bytes: Int32 = 0
        // BLKSSZGET of linux/fs.h.
        let result: Int32 = withUnsafeMutablePointer(to: &bytes) { ioctl(descriptor, 0x1268, UnsafeMutableRawPointer($0)) }
        guard result == 0 else { throw .system("read \(path)", errno) }
        return Int(bytes)
    }
}
