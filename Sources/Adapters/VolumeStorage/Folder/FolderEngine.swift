import AgentPorts
import Glibc
import PoolModel

/// A repository in a folder on XFS, ext4, NFS or another file system.
///
/// Each volume is a file with raw data. Clones share its blocks if the file system can do that.
struct FolderEngine: FileEngine {
    static let binName = ".bin"
    /// The folders of volumes that the pool makes.
    static let kinds = ["disks", "iso", "packages", "templates"]

    let place: RepositoryPlace
    let pool: PoolID
    let settings: VolumeStorageSettings
    let trials: CloningTrials

    // MARK: The repository

    /// Opens the folder if it is this repository. Without its storage, a mount point is an empty folder, and must not be written to.
    func openRoot() throws(StorageStop) -> OpenFolder {
        guard let root = try OpenFolder.open(place.location), try Self.identity(of: root) == place.identity else {
            throw .other("\(SystemText.thisServer) cannot find the repository at \(place.location). Mount the storage at that path.")
        }
        return root
    }

    /// Returns nil if the folder is not marked.
    static func identity(of root: OpenFolder) throws(StorageStop) -> UniqueIdentifier? {
        guard let bytes = try root.read(RepositoryMarker.name, limit: RepositoryMarker.limit) else { return nil }
        guard let marker = SmallDocument.decode(RepositoryMarker.self, bytes), let identity = UniqueIdentifier(marker.identity) else {
            throw .other(
                """
                The file \(root.path)/\(RepositoryMarker.name) is damaged. Check with `ovm storage ls` whether the pool already has a \
                repository in \(root.path). If that folder has no repository, delete the damaged file and try again. If that folder has a \
                repository, look up the repository's UUID with `ovm storage show NAME`. Then write that UUID into the damaged file, in the \
                form {"identity": "UUID"}.
                """)
        }
        return identity
    }

    func look() throws(StorageStop) -> RepositorySighting? {
        guard let root = try OpenFolder.open(place.location), try Self.identity(of: root) == place.identity else { return nil }
        LoopDevices.grow(below: place.location)
        let space = try Space(of: root)
        let capacity = Mebibytes(Int(clamping: space.capacity >> 20))
        let step = max(1, capacity.count / 128)
        // A full or read-only repository refuses the trial. The pool must still see it, so that disks can be used and deleted.
        let canClone: Bool
        do throws(StorageStop) { canClone = try trials.canClone(place.identity, in: root) } catch { canClone = false }
        return RepositorySighting(
            identity: place.identity, capacity: capacity, free: Mebibytes(Int(clamping: space.free >> 20) / step * step),
            canClone: canClone)
    }

    func prepare(as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        try HostFolders.requireStorage(place.location)
        guard let root = try OpenFolder.open(place.location) else {
            throw .other(
                "\(SystemText.thisServer) has no folder \(place.location). Create the folder or mount the storage, then try again.")
        }
        if let identity = try Self.identity(of: root) { return identity }
        let draft = "\(RepositoryMarker.name)-\(attempt.job)"
        try root.write(SmallDocument.encode(RepositoryMarker(identity: place.identity.description)), to: draft)
        for name in Self.kinds + [Self.binName] { _ = try root.folder(name, make: true) }
        // Another server may mark the same storage now. The first one wins, and the other one takes its identity.
        _ = try root.link(draft, as: RepositoryMarker.name)
        try root.remove(draft)
        try root.sync()
        return try Self.identity(of: root) ?? place.identity
    }

    func requireSpace(for bytes: Int64) throws(StorageStop) {
        let space = try Space(of: openRoot())
        guard space.free - space.reserve < bytes else { return }
        let need = bytes > 0 ? "The task needs \(Mebibytes(roundingUp: bytes)), and another" : "At least"
        throw .failed(
            VolumeError(
                .full,
                """
                \(place.location) is too full (\(space.free >> 20) MiB free). \(need) \(space.reserve >> 20) MiB must stay free for \
                running machines. Delete unused disks or ISO files, then try again.
                """))
    }

    // MARK: Volumes

    /// A volume's folder, with its name there.
    struct Location {
        let folder: OpenFolder
        let name: String
        var path: String { "\(folder.path)/\(name)" }
    }

    /// Returns nil if the folder of the volume does not exist.
    func find(_ file: String, making: Bool = false) throws(StorageStop) -> Location? {
        guard let file = VolumeFile(file) else {
            throw .other(
                """
                "\(file)" is not a valid path for a disk or an ISO file. Use a relative path such as disks/web01.img. The path can be at \
                most \(VolumeFile.deepest) levels deep. Each name in it must have 1 to \(VolumeFile.longestName) bytes, no leading dot and \
                no control characters.
                """
            )
        }
        var folder = try openRoot()
        for name in file.folders {
            guard let next = try folder.folder(name, make: making) else { return nil }
            folder = next
        }
        return Location(folder: folder, name: file.name)
    }

    /// Finds the folder of a volume, and makes it if it is missing.
    func make(_ file: String) throws(StorageStop) -> Location {
        guard let location = try find(file, making: true) else { throw missing(file) }
        return location
    }

    func missing(_ file: String) -> StorageStop {
        .other(
            """
            The file \(place.path(of: file)) is missing. Somebody may have deleted or renamed it before the task could finish. \
            Check the repository with `ovm storage check`.
            """)
    }

    func open(_ file: String) throws(StorageStop) -> OpenFile {
        guard let location = try find(file), let file = try location.folder.open(location.name, O_RDONLY) else { throw missing(file) }
        return file
    }

    func adopt(_ file: String, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        guard let location = try find(file), let volume = try location.folder.open(location.name, O_RDONLY) else { throw missing(file) }
        let status = try volume.status()
        let note = VolumeNote(pool: pool.description, job: attempt.job.number)
        try location.folder.replace(
            VolumeNote.name(for: location.name), with: SmallDocument.encode(note), by: DraftName(location.name, attempt, .note).text)
        try location.folder.sync()
        return StorageFindings(size: Mebibytes(roundingUp: status.bytes))
    }

    func grow(_ file: String, to size: Mebibytes, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        guard let location = try find(file), let volume = try location.folder.open(location.name, O_RDWR),
            try !isNewer(location, than: attempt.job)
        else { throw missing(file) }
        if try volume.status().bytes < size.bytes {
            try volume.setLength(size.bytes)
            try volume.sync()
            LoopDevices.grow(below: place.location)
        }
        return StorageFindings(size: Mebibytes(roundingUp: try volume.status().bytes))
    }

    func note(of location: Location) throws(StorageStop) -> VolumeNote? {
        guard let bytes = try location.folder.read(VolumeNote.name(for: location.name), limit: VolumeNote.limit) else { return nil }
        return SmallDocument.decode(VolumeNote.self, bytes)
    }

    /// Whether a later task made the volume with this name. Then the task `job` was about a former volume, and is done.
    ///
    /// A server may lose its connection during a call. It carries out the call when the file server is back, maybe hours later.
    func isNewer(_ location: Location, than job: TaskID) throws(StorageStop) -> Bool {
        if let note = try note(of: location), note.job > job.number { return true }
        guard let inode = try location.folder.status(of: location.name)?.inode else { return false }
        for draft in try drafts(of: location) where draft.attempt.job > job {
            if try location.folder.status(of: draft.text)?.inode == inode { return true }
        }
        return false
    }
}

/// The space of a file system in bytes.
struct Space {
    let capacity: Int64
    let free: Int64
    /// Disks of running machines have holes. If they could not grow, the guests would get errors.
    var reserve: Int64 { min(capacity / 50, 4 << 30) }

    init(of folder: OpenFolder) throws(StorageStop) {
        var status = statvfs()
        guard fstatvfs(folder.descriptor, &status) == 0 else { throw .system("read the free space of \(folder.path)", errno) }
        capacity = Self.bytes(UInt64(status.f_blocks), UInt64(status.f_frsize))
        free = Self.bytes(UInt64(status.f_bavail), UInt64(status.f_frsize))
    }

    private static func bytes(_ blocks: UInt64, _ unit: UInt64) -> Int64 {
        let (bytes, isTooLarge) = blocks.multipliedReportingOverflow(by: unit)
        return isTooLarge ? .max : Int64(clamping: bytes)
    }
}
