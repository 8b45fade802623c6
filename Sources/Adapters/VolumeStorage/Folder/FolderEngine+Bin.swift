import AgentPorts
import Glibc
import PoolModel

// Deleted volumes move to the folder `.bin`, as `JOB-NAME` with the number of the task that deleted them.
extension FolderEngine {
    /// Drafts without a change for this time belong to nobody. Their servers died, or could not reach the storage when they gave up.
    private static let draftTime: Duration = .seconds(7 * 24 * 3_600)

    func delete(_ file: String, as attempt: StorageAttempt) throws(StorageStop) {
        guard let location = try find(file), let bin = try openRoot().folder(Self.binName, make: true) else { return }
        guard try !isNewer(location, than: attempt.job) else { return }
        let (folder, binned) = (location.folder, "\(attempt.job)-\(location.name)")
        if let status = try folder.status(of: location.name), try bin.status(of: binned) == nil {
            guard status.isFile else {
                throw .other(
                    """
                    The path \(location.path) is not a regular file. The agent deletes only regular files. Log in to a server that has \
                    this path, and remove the path by hand.
                    """
                )
            }
            try folder.move(location.name, to: binned, in: bin)
            if let moved = try bin.status(of: binned), moved.inode != status.inode {
                // The call waited for the file server, and meanwhile another server deleted the volume and made a new one.
                _ = try bin.link(binned, as: location.name, in: folder)
                return try bin.remove(binned)
            }
        }
        try folder.move(VolumeNote.name(for: location.name), to: binned + ".json", in: bin)
        for draft in try drafts(of: location) where draft.attempt.isBefore(attempt) { try folder.remove(draft.text) }
        try folder.sync()
        try bin.sync()
    }

    func emptyBin() throws(StorageStop) {
        let root = try openRoot()
        guard let bin = try root.folder(Self.binName, make: true) else { return }
        // The file server's clock sets the times of its files, so it also has to tell the present time.
        guard futimens(bin.descriptor, nil) == 0 else { throw .system("change \(bin.path)", errno) }
        guard let now = try root.status(of: Self.binName)?.modified else { return }
        let space = try Space(of: root)
        let binTime = space.free < space.capacity / 5 ? .zero : settings.binTime
        for name in try bin.names() {
            guard let status = try bin.status(of: name), status.isFile, status.changed + binTime <= now else { continue }
            try bin.remove(name)
        }
        for kind in Self.kinds {
            guard let folder = try root.folder(kind) else { continue }
            for draft in try folder.names().compactMap(DraftName.init) {
                guard let status = try folder.status(of: draft.text), status.modified + Self.draftTime <= now else { continue }
                try folder.remove(draft.text)
            }
        }
    }
}
