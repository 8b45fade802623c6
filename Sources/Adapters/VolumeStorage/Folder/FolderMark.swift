package import AgentPorts
package import PoolModel

/// The mark by which a server recognises the folder of a repository.
package enum FolderMark {
    /// Whether the folder at this place is the repository. Blocks as long as the storage hangs.
    package static func isPresent(at place: RepositoryPlace) throws(VolumeError) -> Bool {
        do throws(StorageStop) {
            guard let root = try OpenFolder.open(place.location) else { return false }
            return try FolderEngine.marker(of: root)?.identity == place.identity
        } catch {
            guard case .failed(let failure) = error else { return false }
            throw failure
        }
    }
}
