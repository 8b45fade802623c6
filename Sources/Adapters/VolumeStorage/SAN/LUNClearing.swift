import Glibc
import ServerEnvironment

/// Makes a part of a LUN read as zeros. A thin array keeps no space for it, if the array can do that.
///
/// A hole in a block device is WRITE SAME with zeros, which allows the array to unmap. Unlike a discard, that is no mere hint. But an
/// array that takes it for one would show a guest the data of a deleted disk. So samples with data must vanish, or all zeros are written.
struct LUNClearing {
    private static let blockBytes: Int64 = 4_096

    let path: String
    /// The folder of sysfs(5).
    let system: String
    /// Tests replace it by an array that keeps data.
    var fallocate: SANProgram = SANProgram.fallocate

    func clear(_ range: Range<Int64>) throws(StorageStop) {
        let place: [String] = ["--offset", "\(range.lowerBound)", "--length", "\(range.count)", path]
        let device: OpenFile = try OpenFile.device(at: path, writable: true)
        let samples: [Int64] = Self.samples(in: range, requestBytes: requestBytes(of: device))
        for offset in samples { try device.write([UInt8](repeating: 0xFF, count: Int(Self.blockBytes)), at: offset) }
        let isPunched: Bool = fallocate.run(["--punch-hole"] + place, within: SANProgram.longTime).status == 0
        if isPunched, try areZeros(samples, on: device) { return }
        // Without `--force` it would refuse the signatures of a deleted disk.
        try SANProgram.blkdiscard.output(["--force", "--zeroout"] + place, to: "clear a new disk")
    }

    /// The blocks at both ends of the range, and where its first requests meet. An array that unmaps only whole pages leaves data there.
    private static func samples(in range: Range<Int64>, requestBytes: Int64) -> [Int64] {
        let seams: [Int64] = [range.lowerBound, range.lowerBound + requestBytes, range.lowerBound + 2 * requestBytes, range.upperBound]
        let bytes: [Int64] = seams.flatMap { (seam: Int64) -> [Int64] in [seam - 1, seam] }.filter { range.contains($0) }
        return Set(bytes.map { $0 / blockBytes * blockBytes }).sorted()
    }

    /// The kernel cuts a hole into requests of this length.
    private func requestBytes(of device: OpenFile) -> Int64 {
        var status: stat = stat()
        guard fstat(device.descriptor, &status) == 0 else { return 0 }
        return SystemFile.line("\(system)/dev/block/\(status.deviceNumber)/queue/write_zeroes_max_bytes").flatMap { Int64($0) } ?? 0
    }

    private func areZeros(_ samples: [Int64], on device: OpenFile) throws(StorageStop) -> Bool {
        let zeros: [UInt8] = [UInt8](repeating: 0, count: Int(Self.blockBytes))
        for offset in samples {
            guard try device.read(limit: zeros.count, at: offset) == zeros else { return false }
        }
        return true
    }
}
