import AgentPorts
import Glibc

/// Proves that the storage of a folder takes writes now.
enum FolderProbe {
    /// Writes a random block, and reads it back from the storage.
    static func run(in folder: OpenFolder) throws(StorageStop) {
        let name = ".probe-\(UInt64.random(in: .min ... .max))"
        do throws(StorageStop) { try exchangeBlock(in: try folder.make(name)) } catch {
            try folder.remove(name)
            // Full storage has answered, and guests can still write to the blocks that they have.
            guard error.failure.kind == .full else { throw error }
        }
        try folder.remove(name)
    }

    private static func exchangeBlock(in file: OpenFile) throws(StorageStop) {
        let block = (0..<4_096).map { _ in UInt8.random(in: .min ... .max) }
        try file.write(block)
        try file.sync()
        posix_fadvise(file.descriptor, 0, 0, POSIX_FADV_DONTNEED)
        guard try file.read(limit: block.count) == block else {
            throw .other("The storage of \(file.path) has returned other data than was written. Check the file server, then try again.")
        }
    }
}
