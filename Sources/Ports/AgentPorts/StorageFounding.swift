import PoolModel
package import RaftCore

/// Creates the stable storage of a server that founds or joins a pool.
package protocol StorageFounding: Sendable {
    /// Creates the storage at `path`, completely or not at all. Existing files are never replaced.
    func create(path: String, initial: RaftStoredState) throws(LogStoreError)
}
