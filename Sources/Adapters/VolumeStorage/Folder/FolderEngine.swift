import AgentPorts
import Glibc
import PoolModel

/// A repository in a folder on XFS, ext4, NFS or another file system.
///
/// Each volume is a file with raw data. Clones share its blocks if the file system can do that.
struct FolderEngine: FileEngine {
    static let binName = ".bin"
    /// The folders of volumes that the pool makes.
    static let kinds = ["disks", "exports", "iso", "packages", "snapshots", "templates"]

    let place: RepositoryPlace
    let pool: PoolID
    let settings: VolumeStorageSettings
    let trials: CloningTrials
    let binSizes: BinSizes

    // MARK: The repository

    /// Opens the folder, whatever it has. Nil if there is none.
    func openFolder() throws(StorageStop) -> OpenFolder? {
        try HostFolders.protect(place.location, settings.sharedMounts)
        return try OpenFolder.open(place.location)
    }

    /// Opens the folder if it is this repository. Without its storage, a mount point is an empty folder, and must not be written to.
    func openRoot() throws(StorageStop) -> OpenFolder {
        guard let root = try openFolder(), let marker = try Self.marker(of: root), marker.identity == place.identity
        else {
            throw .other("\(SystemText.thisServer) cannot find the repository at \(place.location). Mount the storage at that path.")
        }
        guard marker.file.belongs(to: pool) else { throw .owned(place.location, by: marker.file.pool ?? "") }
        return root
    }

    func probe() throws(StorageStop) { try FolderProbe.run(in: try openRoot()) }

    func markArea() throws(StorageStop) -> MarkArea { .folder(try openRoot()) }

    func folder(of file: String) throws(StorageStop) -> (folder: OpenFolder, name: String) {
        let location = try make(file)
        return (location.folder, location.name)
    }

    /// Returns nil if the folder is not marked.
    static func marker(of root: OpenFolder) throws(StorageStop) -> (identity: UniqueIdentifier, file: RepositoryMarker)? {
        guard let bytes = try root.read(RepositoryMarker.name, limit: RepositoryMarker.limit) else { return nil }
        guard let marker = SmallDocument.decode(RepositoryMarker.self, bytes), let identity = UniqueIdentifier(marker.identity) else {
            throw .other(
                """
                The file \(root.path)/\(RepositoryMarker.name) is damaged. Check (`ovm storage ls`) whether the pool already has a \
                repository in \(root.path). If that folder has no repository, delete the damaged file and try again. If that folder has a \
                repository, look up the repository's UUID (`ovm storage show NAME`). Then write that UUID into the damaged file, in the \
                form {"identity": "UUID"}.
                """)
        }
        return (identity, marker)
    }

    /// The nearest repository at or above a path that has no links, with its folder.
    static func repository(around path: Substring) -> (folder: Substring, identity: UniqueIdentifier, file: RepositoryMarker)? {
        var folder = path
        while !folder.isEmpty {
            do throws(StorageStop) {
                if let root = try OpenFolder.open(String(folder)), let found = try marker(of: root) {
                    return (folder, found.identity, found.file)
                }
            } catch { return nil }
            folder = folder[..<(folder.lastIndex(of: "/") ?? folder.startIndex)]
        }
        return nil
    }

    func look() throws(StorageStop) -> RepositorySighting? {
        guard let root = try openFolder(), let marker = try Self.marker(of: root), marker.identity == place.identity,
            marker.file.belongs(to: pool)
        else { return nil }
        LoopDevices.grow(below: place.location)
        let space = try Space(of: root)
        let capacity = Mebibytes(Int(clamping: space.capacity >> 20))
        let step = max(1, capacity.count / 128)
        // A full or read-only repository refuses the trial. The pool must still see it, so that disks can be used and deleted.
        let canClone: Bool
        do throws(StorageStop) { canClone = try trials.canClone(place.identity, in: root) } catch { canClone = false }
        return RepositorySighting(
            identity: place.identity, capacity: capacity, free: Mebibytes(Int(clamping: space.free >> 20) / step * step),
            canClone: canClone, binned: binSizes.size(of: self, in: root))
    }

    func canClone() throws(StorageStop) -> Bool { try trials.canClone(place.identity, in: openRoot()) }

    func prepare(as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        try HostFolders.requireStorage(place.location, besides: settings.dataFolder)
        guard let root = try openFolder() else {
            throw .other(
                "\(SystemText.thisServer) has no folder \(place.location). Create the folder or mount the storage, then try again.")
        }
        if let marker = try Self.marker(of: root) {
            guard marker.file.belongs(to: pool) else { throw .owned(place.location, by: marker.file.pool ?? "") }
            return marker.file.pool == nil ? try takeOver(isKnown: false, as: attempt) : marker.identity
        }
        try HostFolders.requireMounted(place.location, table: settings.mountTable)
        try requireOutsideOfRepositories(root)
        let draft = Self.markerDraft()
        try root.write(SmallDocument.encode(RepositoryMarker(identity: place.identity.description, pool: pool.description)), to: draft)
        for name in Self.kinds + [Self.binName] { _ = try root.folder(name, make: true) }
        // Another server may mark the same storage now. The first one wins.
        if settings.isOnSMB(root.descriptor) {
            _ = try root.move(draft, toNew: RepositoryMarker.name)
        } else {
            _ = try root.link(draft, as: RepositoryMarker.name)
        }
        try root.remove(draft)
        try root.sync()
        guard let marker = try Self.marker(of: root) else { return place.identity }
        guard marker.file.belongs(to: pool) else { throw .owned(place.location, by: marker.file.pool ?? "") }
        return marker.identity
    }

    /// The files of an outer repository would become volumes a second time. Another file system that is mounted there has none of them.
    private func requireOutsideOfRepositories(_ root: OpenFolder) throws(StorageStop) {
        guard let outer = Self.repository(around: (HostFolders.realPath(place.location) ?? "")[...]) else { return }
        guard outer.file.belongs(to: pool) else { throw .owned(String(outer.folder), by: outer.file.pool ?? "") }
        var (inner, around) = (stat(), stat())
        guard fstat(root.descriptor, &inner) == 0, stat(String(outer.folder), &around) == 0, inner.st_dev == around.st_dev else { return }
        throw .other("\(place.location) is a folder of the repository at \(outer.folder). Use that one (`ovm storage ls`).")
    }

    /// Two pools can have tasks with the same number.
    private static func markerDraft() -> String { "\(RepositoryMarker.name)-\(UInt64.random(in: .min ... .max))" }

    func takeOver(isKnown: Bool, as attempt: StorageAttempt) throws(StorageStop) -> UniqueIdentifier {
        try HostFolders.requireStorage(place.location, besides: settings.dataFolder)
        guard let root = try openFolder(), var marker = try Self.marker(of: root),
            !isKnown || marker.identity == place.identity
        else { throw .nothingToTakeOver(place.location) }
        if marker.file.pool != pool.description { try requireNoLife(in: .folder(root), at: place.location) }
        if let former = marker.file.pool, let bin = try root.folder(Self.binName) { try FolderBin(bin, of: former).give(to: pool) }
        marker.file.pool = pool.description
        try root.replace(RepositoryMarker.name, with: SmallDocument.encode(marker.file), by: Self.markerDraft())
        try root.sync()
        return marker.identity
    }

    func requireSpace(for bytes: Int64) throws(StorageStop) {
        let space = try Space(of: openRoot())
        guard space.free - space.reserve < bytes else { return }
        let need = bytes > 0 ? "The task needs \(Mebibytes(roundingUp: bytes)), and another" : "At least"
        throw .failed(
            VolumeError(
                .full,
                """
                \(place.location) is too full (\(Mebibytes(wholeIn: space.free)) free). \(need) \(Mebibytes(wholeIn: space.reserve)) must \
                stay free for running machines. Delete unused disks or ISO files, then try again.
                """))
    }

    // MARK: Volumes

    /// A volume's folder, with its name there.
    struct Location {
        let folder: OpenFolder
        let name: String
        var path: String { "\(folder.path)/\(name)" }

        func note() throws(StorageStop) -> VolumeNote? { try folder.note(VolumeNote.name(for: name)) }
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
            Check the repository (`ovm storage check`).
            """)
    }

    func open(_ file: String) throws(StorageStop) -> OpenFile {
        guard let location = try find(file), let file = try location.folder.open(location.name, O_RDONLY) else { throw missing(file) }
        return file
    }

    func note(of file: String) throws(StorageStop) -> VolumeNote? { try find(file)?.note() }

    func adopt(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        guard let location = try find(volume.file), let file = try location.folder.open(location.name, O_RDONLY) else {
            throw missing(volume.file)
        }
        let note = VolumeNote(volume.label, of: pool, job: attempt.job, bytes: try file.status().bytes)
        try location.folder.replace(
            VolumeNote.name(for: location.name), with: SmallDocument.encode(note), by: DraftName(location.name, attempt, .note).text)
        try location.folder.sync()
        return StorageFindings(size: Mebibytes(roundingUp: try file.status().bytes))
    }

    func grow(_ volume: VolumePlace, to size: Mebibytes, as attempt: StorageAttempt) throws(StorageStop) -> StorageFindings {
        guard let location = try find(volume.file), let file = try location.folder.open(location.name, O_RDWR) else {
            throw missing(volume.file)
        }
        guard try location.note()?.names(volume.label, of: pool) == true else { throw .foreign(location.path) }
        let length: Int64 = try file.status().bytes
        // `VolumeNote.leastBytes` needs a whole MiB, also if another program has enlarged the file.
        let wanted: Int64 = max(size, Mebibytes(roundingUp: length)).bytes
        if length < wanted {
            try file.setLength(wanted)
            try file.sync()
            LoopDevices.grow(below: place.location)
        }
        return StorageFindings(size: Mebibytes(roundingUp: try file.status().bytes))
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

extension OpenFolder {
    /// Returns nil if there is no such note, or if it is damaged or no regular file.
    func note(_ name: String) throws(StorageStop) -> VolumeNote? {
        guard try status(of: name)?.isFile == true, let bytes = try read(name, limit: VolumeNote.limit) else { return nil }
        return SmallDocument.decode(VolumeNote.self, bytes)
    }
}
