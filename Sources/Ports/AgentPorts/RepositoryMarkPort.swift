package import PoolModel

/// The pool's marks in the shared repositories. Each call reaches the storage past this server's cache, and ends within 20 s.
package protocol RepositoryMarkPort: Sendable {
    /// Reads the block of one server. Nil if it has no mark of this pool.
    func mark(of server: ServerID, in place: RepositoryPlace) async throws(VolumeError) -> RepositoryMark?

    /// Reads the marks of all servers.
    func marks(in place: RepositoryPlace) async throws(VolumeError) -> [RepositoryMark]

    /// Writes a mark into the block of its server, and waits until the storage has it.
    func write(_ mark: RepositoryMark, in place: RepositoryPlace) async throws(VolumeError)
}
