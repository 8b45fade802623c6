import PoolModel

/// Writes a disk image from its beginning to its end, at the pace of its lane. Another thread hashes the bytes meanwhile.
final class ImageOutput {
    private(set) var length: Int64 = 0
    private let file: OpenFile
    private let start: Int64
    private let lane: CopyLane
    private let stop: StopSign
    private let hasher: ArrivingDigest = ArrivingDigest()

    /// - Parameter start: the place of the image within the file.
    init(_ file: OpenFile, at start: Int64, _ lane: CopyLane, _ stop: StopSign) {
        self.file = file
        self.start = start
        self.lane = lane
        self.stop = stop
    }

    var digest: SHA256Digest { hasher.value }

    func append(_ bytes: [UInt8]) throws(StorageStop) {
        guard !bytes.isEmpty else { return }
        hasher.add(bytes)
        try lane.write(bytes, to: file, stop) { (part, offset) throws(StorageStop) in try file.write(part, at: start + length + offset) }
        length += Int64(bytes.count)
    }
}
