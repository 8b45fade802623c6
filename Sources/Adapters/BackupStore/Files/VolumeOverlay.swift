import AgentPorts
import Glibc
import Synchronization

/// The blocks that the replay of a journal has changed in a volume. They are in a file without a name, which ends with this object.
final class VolumeOverlay: Sendable {
    static let blockBytes: Int64 = 4_096

    private let file: Int32
    private let limit: Int64
    /// The position in the file, by the position in the volume.
    private let places = Mutex<[Int64: Int64]>([:])

    init(_ call: StoreCall) throws(BackupError) {
        // The agent stops when the disk of its data is full, and it answers four requests at once.
        limit = min(call.settings.overlayBytes, call.work.freeBytes / 8)
        let path = try call.work.write("overlay", [])
        file = open(path, O_RDWR | O_CLOEXEC)
        guard file >= 0 else { throw .system("open \(path)") }
        unlink(path)
    }

    deinit { if file >= 0 { close(file) } }

    /// Nil if the block at this position of the volume has not changed.
    func block(at position: Int64) throws(BackupError) -> [UInt8]? {
        guard let place = places.withLock({ $0[position] }) else { return nil }
        var bytes = [UInt8](repeating: 0, count: Int(Self.blockBytes))
        guard pread(file, &bytes, bytes.count, off_t(place)) == bytes.count else { throw .system("read a replayed journal") }
        return bytes
    }

    /// Only one thread may write at a time.
    func store(_ block: [UInt8], at position: Int64) throws(BackupError) {
        let place: Int64 = places.withLock { $0[position] ?? Int64($0.count) * Self.blockBytes }
        guard place + Self.blockBytes <= limit else {
            throw BackupError(.unreadable, "the journal changes more than the \(limit >> 20) MiB for which this server has room")
        }
        guard pwrite(file, block, block.count, off_t(place)) == block.count else { throw .system("store a replayed journal") }
        places.withLock { $0[position] = place }
    }
}
