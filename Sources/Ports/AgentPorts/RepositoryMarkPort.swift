package import PoolModel

/// The pool's marks in the shared repositories. Each call reaches the storage past this server's cache, and ends within 20 s.
///
/// A server has two blocks, and the older one counts. So a single write that was under way when a replica took over proves nothing.
package protocol RepositoryMarkPort: Sendable {
    /// A number that changes if other storage is mounted in the place of the repository.
    func mount(of place: RepositoryPlace) async throws(VolumeError) -> UInt64

    /// Reads the mark of one server. Nil if one of its blocks has no mark of this pool.
    func mark(of server: ServerID, in place: RepositoryPlace) async throws(VolumeError) -> RepositoryMark?

    /// Reads the marks of all servers.
    func marks(in place: RepositoryPlace) async throws(VolumeError) -> [RepositoryMark]

    /// Writes a mark into one block of its server, and waits until the storage has it. Fails while an earlier write is under way.
    func write(_ mark: RepositoryMark, to block: MarkBlock, in place: RepositoryPlace) async throws(VolumeError)
}

package enum MarkBlock: Int, CaseIterable, Sendable {
    case first, second
}
