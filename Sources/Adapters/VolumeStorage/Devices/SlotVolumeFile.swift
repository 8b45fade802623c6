import PoolModel

/// The parts of the `SlotVolume` that the engines write.
enum SlotVolumeFile {
    private static let block = 4_096
    private static let probes = UInt64(MarkArea.offset - SlotVolume.markOffset) / UInt64(block) - 1

    static func writeMark(at path: String, repository: UniqueIdentifier, pool: PoolID) throws(StorageStop) {
        let file = try OpenFile.device(at: path, writable: true)
        try file.write(SlotVolume.mark(repository: repository, pool: pool), at: SlotVolume.markOffset)
        try file.sync()
    }

    /// Writes a random block, and reads it back from the storage.
    static func probe(at path: String, server: ServerID) throws(StorageStop) {
        let file = try OpenFile.device(at: path, writable: true)
        var number = server.number % probes
        for _ in 0..<4 {
            let offset = SlotVolume.markOffset + Int64(number + 1) * Int64(block)
            let written = (0..<block).map { _ in UInt8.random(in: .min ... .max) }
            try file.write(written, at: offset)
            try file.sync()
            if try file.read(limit: block, at: offset) == written { return }
            // Another probe may have used the same block meanwhile.
            number = UInt64.random(in: 0..<probes)
        }
        throw .other("The storage of \(path) has returned other data than was written. Check that storage, then try again.")
    }
}
