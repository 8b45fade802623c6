import AgentPorts
import PoolModel

// Deleted volumes move to the folder `.bin`.
extension FolderEngine {
    /// Drafts without a change for this time belong to nobody. Their servers died, or could not reach the storage when they gave up.
    private static let draftTime: Duration = .seconds(7 * 24 * 3_600)
    /// The record of `FirstSights`, in the bin.
    private static let sightsName: String = ".first-sights"

    private func openBin() throws(StorageStop) -> FolderBin {
        guard let folder = try openRoot().folder(Self.binName, make: true) else { throw missing(Self.binName) }
        return FolderBin(folder, of: pool.description)
    }

    func delete(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> Bool {
        try delete(volume, as: attempt, needsBin: !volume.label.kind.skipsBin)
    }

    func deleteCopy(_ volume: VolumePlace, as attempt: StorageAttempt) throws(StorageStop) -> Bool {
        try delete(volume, as: attempt, needsBin: false)
    }

    /// - Parameter needsBin: whether the file stays if the bin has no room for it.
    func delete(_ volume: VolumePlace, as attempt: StorageAttempt, needsBin: Bool) throws(StorageStop) -> Bool {
        try discardBase(of: volume.label)
        guard let location = try find(volume.file) else { return true }
        for draft in try drafts(of: location) where draft.attempt.isBefore(attempt) { try location.folder.remove(draft.text) }
        guard var note = try location.note(), note.names(volume.label, of: pool),
            try location.folder.status(of: location.name)?.isFile != false
        else { return try location.folder.status(of: location.name) == nil }
        note.name = volume.label.name.text
        note.deleted = settings.now().milliseconds
        do throws(StorageStop) { try openBin().take(location, as: volume.binEntry, note) } catch {
            // A full file system may have no room for another name in the bin.
            guard error.failure.kind == .full else { throw error }
            guard !needsBin else {
                throw .failed(
                    VolumeError(
                        .full,
                        """
                        The storage is too full to move \(location.path) into the bin. Free some space, for example by emptying the bin \
                        (`ovm storage empty-bin`), then delete the disk again. If nobody needs its data, remove that file instead.
                        """))
            }
            try location.folder.remove(location.name)
            try location.folder.remove(VolumeNote.name(for: location.name))
        }
        try location.folder.sync()
        return true
    }

    func bin() throws(StorageStop) -> [BinEntry] {
        guard let folder = try openRoot().folder(Self.binName) else { return [] }
        return try FolderBin(folder, of: pool.description).entries()
    }

    func makeDraft(_ file: String, as attempt: StorageAttempt, restoring entry: String) throws(StorageStop) {
        let (bin, location) = (try openBin(), try make(file))
        guard try bin.entry(entry) != nil else { throw .notInBin }
        _ = try bin.folder.link(entry, as: DraftName(location.name, attempt).text, in: location.folder)
    }

    func purge(_ entry: String) throws(StorageStop) { try openBin().purge(entry) }

    func expire(at now: PoolTime?) throws(StorageStop) {
        try discardBasesIfFull()
        guard let now else { return }
        let root: OpenFolder = try openRoot()
        let bin: FolderBin = try openBin()
        let stamp: PoolTime = settings.now()
        try bin.expire(after: settings.binTime, at: now, stamp: stamp)
        var sights: FirstSights = FirstSights(try bin.folder.read(Self.sightsName, limit: FirstSights.limit) ?? [], at: now, stamp: stamp)
        func removeIfOld(_ name: String, in folder: OpenFolder, of kind: String, after life: Duration) throws(StorageStop) {
            guard let status: FileStatus = try folder.status(of: name), status.isFile else { return }
            let state: String = "\(kind)/\(name) \(status.inode) \(status.bytes) \(status.modified.milliseconds)"
            if sights.isOver(state, after: life) { try folder.remove(name) }
        }
        if let bases: OpenFolder = try root.folder(Self.basesName) {
            for name in try bases.names() { try removeIfOld(name, in: bases, of: Self.basesName, after: BaseRecord.life) }
        }
        for kind in Self.kinds {
            guard let folder: OpenFolder = try root.folder(kind) else { continue }
            for name in try folder.names() where DraftName(name) != nil {
                try removeIfOld(name, in: folder, of: kind, after: Self.draftTime)
            }
        }
        guard let record: [UInt8] = try sights.changedRecord() else { return }
        guard !record.isEmpty else { return try bin.folder.remove(Self.sightsName) }
        try bin.folder.replace(Self.sightsName, with: record, by: "\(Self.sightsName)-\(settings.server.number)")
    }
}
