import AgentPorts
import CLinuxFiles
import Glibc
import PoolModel
import Synchronization

/// Finds the room for the stores of temporary snapshots. The system's own file system is often much smaller than a busy disk.
final class SnapshotStores: Sendable {
    /// The unit of the copies.
    static let chunkBytes: Int64 = 64 << 10
    private static let smallest: Int64 = 32 << 20
    /// A repository whose last look is older may hang, or may have left the pool.
    private static let sightingLife: Duration = .seconds(60)

    private let usualFolder: String
    private let repositories = Mutex<[RepositoryPlace: (engine: FolderEngine, time: MonotonicInstant)]>([:])

    init(usualFolder: String) { self.usualFolder = usualFolder }

    /// Only XFS counts: it is local, and allocates a store at once. The guest's writes must not wait for a file server.
    func note(seen engine: FolderEngine) {
        guard let root: OpenFolder = Self.root(of: engine), ovm_is_on_xfs(root.descriptor) == 1 else { return }
        repositories.withLock { $0[engine.place] = (engine, WorkWatch.now()) }
    }

    /// Makes a file without a name. It gets its space at once, and leaves most of the free space to the pool's log and to guests.
    func make(for original: OpenFile) throws(StorageStop) -> (file: OpenFile, folder: String) {
        let whole: Int64 = (try original.length() / Self.chunkBytes + 2) * Self.chunkBytes
        var folder: OpenFolder = try OpenFolder.local(usualFolder)
        var bytes: Int64 = min(whole, try Self.room(in: folder))
        let now: MonotonicInstant = WorkWatch.now()
        for (engine, time) in repositories.withLock({ Array($0.values) }) where bytes < whole && now - time < Self.sightingLife {
            guard let root: OpenFolder = Self.root(of: engine) else { continue }
            let room: Int64 = min(whole, try Self.room(in: root))
            guard room > bytes else { continue }
            folder = root
            bytes = room
        }
        guard bytes >= min(whole, Self.smallest) else {
            throw .failed(
                VolumeError(
                    .full,
                    """
                    \(SystemText.thisServer) has too little space in \(folder.path) for a temporary snapshot of \(original.path) \
                    (\(Mebibytes(wholeIn: try Space(of: folder).free)) free). Free some space there, or stop the machine first.
                    """))
        }
        let file: OpenFile = try folder.makeNameless()
        let code: Int32 = posix_fallocate(file.descriptor, 0, off_t(bytes))
        guard code == 0 else { throw .system("allocate \(file.path)", code) }
        return (file, folder.path)
    }

    /// Nil for a repository that is away or read-only.
    private static func root(of engine: FolderEngine) -> OpenFolder? {
        do throws(StorageStop) {
            let root: OpenFolder = try engine.openRoot()
            return faccessat(root.descriptor, ".", W_OK, 0) == 0 ? root : nil
        } catch { return nil }
    }

    private static func room(in folder: OpenFolder) throws(StorageStop) -> Int64 {
        let space: Space = try Space(of: folder)
        return (space.free - min(space.capacity / 10, 8 << 30)) / 4 / chunkBytes * chunkBytes
    }
}
