import AgentPorts
import Glibc
import PoolModel

// Deleted volumes move to the folder `.bin`.
extension FolderEngine {
    /// Drafts without a change for this time belong to nobody. Their servers died, or could not reach the storage when they gave up.
    private static let draftTime: Duration = .seconds(7 * 24 * 3_600)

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

    func expire() throws(StorageStop) {
        let (root, bin) = (try openRoot(), try openBin())
        // The file server's clock sets the times of its files, so it also has to tell the present time.
        guard futimens(bin.folder.descriptor, nil) == 0 else { throw .system("change \(bin.folder.path)", errno) }
        guard let now = try root.status(of: Self.binName)?.modified else { return }
        for entry in try bin.entries() where entry.deleted + settings.binTime <= now { try bin.purge(entry.entry) }
        try expireBases(at: now)
        for kind in Self.kinds {
            guard let folder = try root.folder(kind) else { continue }
            for draft in try folder.names().compactMap(DraftName.init) {
                guard let status = try folder.status(of: draft.text), status.modified + Self.draftTime <= now else { continue }
                try folder.remove(draft.text)
            }
        }
    }
}
