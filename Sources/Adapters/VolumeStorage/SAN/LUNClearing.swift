import Glibc
import ServerEnvironment

/// Makes a part of a LUN read as zeros. A thin array keeps no space for it, if the array can do that.
///
/// A hole in a block device is WRITE SAME with zeros, which allows the array to unmap. Linux relies on the array's promise of zeros, and
/// checks nothing. An array that takes the request for a hint would show a guest the data of a deleted disk. So each byte is read back.
struct LUNClearing {
    private static let pieceBytes: Int = 4 << 20

    let path: String
    /// The folder of sysfs(5).
    let system: String
    /// Tests replace it by an array that keeps data.
    var fallocate: SANProgram = SANProgram.fallocate

    func clear(_ range: Range<Int64>) throws(StorageStop) {
        let place: [String] = ["--offset", "\(range.lowerBound)", "--length", "\(range.count)", path]
        let device: OpenFile = try OpenFile.device(at: path, writable: false)
        if mayUnmap(device), fallocate.run(["--punch-hole"] + place, within: SANProgram.longTime).status == 0 {
            if try hasOnlyZeros(range, on: device) { return }
        }
        // Without `--force` it would refuse the signatures of a deleted disk.
        try SANProgram.blkdiscard.output(["--force", "--zeroout"] + place, to: "clear a new disk")
    }

    /// Only this mode of drivers/scsi/sd.c is worth the reading. `writesame_10_unmap` cuts the address to 32 bits, so beyond 2 TiB it
    /// would clear another disk. The other modes unmap nothing.
    private func mayUnmap(_ device: OpenFile) -> Bool {
        var status: stat = stat()
        guard fstat(device.descriptor, &status) == 0 else { return false }
        return Self.zeroingModes(below: "\(system)/dev/block/\(status.deviceNumber)").allSatisfy { $0 == "writesame_16_unmap" }
    }

    /// One for each SCSI path.
    private static func zeroingModes(below folder: String) -> [String] {
        var modes: [String] = SystemFile.names(in: "\(folder)/device/scsi_disk", limit: 1_024).map { (disk: String) -> String in
            SystemFile.line("\(folder)/device/scsi_disk/\(disk)/zeroing_mode") ?? ""
        }
        for lower in SystemFile.names(in: "\(folder)/slaves", limit: 1_024) { modes += zeroingModes(below: "\(folder)/slaves/\(lower)") }
        return modes
    }

    private func hasOnlyZeros(_ range: Range<Int64>, on device: OpenFile) throws(StorageStop) -> Bool {
        let zeros: [UInt8] = [UInt8](repeating: 0, count: Self.pieceBytes)
        let memory: UnsafeMutableRawPointer = UnsafeMutableRawPointer.allocate(byteCount: Self.pieceBytes, alignment: 4_096)
        defer { memory.deallocate() }
        for offset in stride(from: range.lowerBound, to: range.upperBound, by: Self.pieceBytes) {
            let count: Int = Int(min(Int64(Self.pieceBytes), range.upperBound - offset))
            let piece: UnsafeMutableRawBufferPointer = UnsafeMutableRawBufferPointer(start: memory, count: count)
            guard try device.read(into: piece, at: offset) == count, memcmp(memory, zeros, count) == 0 else { return false }
        }
        return true
    }
}
