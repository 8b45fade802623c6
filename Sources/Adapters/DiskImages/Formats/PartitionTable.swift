import AgentPorts
import PoolModel

/// Finds out from the first sectors of a disk which firmware can boot it (UEFI 2.10, chapter 5).
enum PartitionTable {
    /// An MBR, and a GPT with 128 entries.
    static let bytes = 32 << 10

    private static let systemPartition: [UInt8] = [
        0x28, 0x73, 0x2A, 0xC1, 0x1F, 0xF8, 0xD2, 0x11, 0xBA, 0x4B, 0, 0xA0, 0xC9, 0x3E, 0xC9, 0x3B,
    ]
    /// The type of the partition in which GRUB for a BIOS keeps its code.
    private static let biosPartition = Array("Hah!IdontNeedEFI".utf8)

    /// Nil for a disk that no firmware boots. A disk for both, such as a cloud image, gets a BIOS.
    static func firmware(of disk: ForeignBytes) throws(VolumeError) -> Firmware? {
        let start = try disk.bytes(at: 0, most: bytes)
        guard start.count >= 1_024, start[510] == 0x55, start[511] == 0xAA else { return nil }
        let hasCode = start[..<440].contains { $0 != 0 }
        guard start[512...].starts(with: "EFI PART".utf8) else {
            let hasSystemPartition = stride(from: 450, to: 510, by: 16).contains { start[$0] == 0xEF }
            return hasCode ? .bios : hasSystemPartition ? .uefi : nil
        }
        let header = Fields(bytes: start, order: .little)
        let (sector, step) = (header.number(at: 584, as: UInt64.self), Int(header.number(at: 596, as: UInt32.self)))
        guard sector < bytes / 512, step >= 128 else { return nil }
        let count = Int(header.number(at: 592, as: UInt32.self))
        let types = stride(from: Int(sector) * 512, to: start.count - 16, by: step).prefix(count).map { Array(start[$0..<$0 + 16]) }
        if hasCode, types.contains(biosPartition) { return .bios }
        return types.contains(systemPartition) ? .uefi : nil
    }
}
