package import AgentPorts
import PoolModel
package import RaftCore

extension SQLitePoolStorage {
    /// Makes and opens the database of a server that founds or joins a pool.
    ///
    /// The database is made under another name, and renamed when it is complete. After a crash there is either no database or a complete
    /// one.
    ///
    /// - Parameters:
    ///   - path: an absolute path in a folder of mode 0700.
    ///   - initial: the first state of the server.
    /// - Throws: `.cannotOpen` if a database exists already. It is never replaced.
    package static func create(
        path: String, coding: any EntryCoding, initial: RaftStoredState, limits: StorageLimits = StorageLimits()
    ) throws(LogStoreError) -> SQLitePoolStorage {
        let files = StorageFiles(path: path)
        try files.requireFolderPrivacy()
        guard try !files.exist() else {
            throw .cannotOpen(
                path: path,
                reason: "Files of an earlier pool are in the way. Move \(path)* out of the data directory, then try again.")
        }
        let draft = StorageFiles(path: path + ".new")
        try draft.remove()
        try draft.createEmpty()
        let connection = try StorageConnection(draft, coding: coding, isNew: true)
        try connection.initialize(with: initial)
        try connection.makeDurable()
        try connection.close()
        try draft.publish(as: files)
        return try SQLitePoolStorage(path: path, coding: coding, limits: limits)
    }
}
