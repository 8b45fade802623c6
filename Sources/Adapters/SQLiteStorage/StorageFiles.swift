internal import AgentPorts
import Glibc

/// The files of a pool database, and the checks of their permissions.
struct StorageFiles {
    let path: String

    /// SQLite's write-ahead log.
    var writeAheadLog: String { path + "-wal" }
    var folder: String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }
    private var companions: [String] { [writeAheadLog, path + "-shm", path + "-journal"] }

    /// Refuses a folder or a file that other users can access.
    func requirePrivacy() throws(LogStoreError) {
        try requireFolderPrivacy()
        guard try requirePrivacy(of: path, expected: S_IFREG, remedy: "chmod 600") else {
            throw failure(
                """
                The file does not exist. If the pool has other servers, remove this server from the pool, then join it again with a new \
                data directory.
                """)
        }
        for companion in companions { _ = try requirePrivacy(of: companion, expected: S_IFREG, remedy: "chmod 600") }
    }

    func requireFolderPrivacy() throws(LogStoreError) {
        guard try requirePrivacy(of: folder, expected: S_IFDIR, remedy: "chmod 700") else {
            throw failure("The folder \(folder) does not exist.")
        }
    }

    /// Checks one file or folder.
    ///
    /// - Returns: whether `name` exists.
    private func requirePrivacy(of name: String, expected: mode_t, remedy: String) throws(LogStoreError) -> Bool {
        var status = stat()
        guard stat(name, &status) == 0 else {
            if errno == ENOENT { return false }
            throw systemFailure(name)
        }
        guard status.st_mode & S_IFMT == expected else {
            throw failure("\(name) is not a \(expected == S_IFDIR ? "folder" : "plain file").")
        }
        guard status.st_mode & 0o077 == 0 else {
            let mode = String(status.st_mode & 0o777, radix: 8)
            throw failure("\(name) has mode \(mode), so other users can access it. Run `\(remedy) \(name)`.")
        }
        return true
    }

    /// The file that exists after the disk has refused a write or a sync.
    private var refusalMark: String { path + ".refused" }

    /// Refuses a database if the disk refused to store it in an earlier run. Its content may then exist only in the page cache. The next
    /// sync would find nothing to write and report success (hazard B17).
    func requireNoRefusal() throws(LogStoreError) {
        var status = stat()
        guard lstat(refusalMark, &status) == 0 else { return }
        throw .refusedBefore(path: path, mark: refusalMark)
    }

    /// Prevents later runs from opening the database until an operator has checked the disk.
    ///
    /// The mark is not synced, because this disk is not used any more. The mark is in the page cache, like the data that it warns about, so
    /// it lasts as long.
    func markRefusal() {
        let descriptor = open(refusalMark, O_CREAT | O_WRONLY | O_CLOEXEC | O_NOFOLLOW, 0o600)
        // If even this fails, the database cannot be written either, and the next run fails in the same way.
        if descriptor >= 0 { close(descriptor) }
    }

    /// Whether the database or one of its companion files exists.
    func exist() throws(LogStoreError) -> Bool {
        for name in [path] + companions {
            var status = stat()
            if lstat(name, &status) == 0 { return true }
            if errno != ENOENT { throw systemFailure(name) }
        }
        return false
    }

    /// Makes an empty database file with mode 0600. SQLite uses the same mode for its companion files.
    func createEmpty() throws(LogStoreError) {
        let descriptor = open(path, O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw systemFailure(path) }
        guard close(descriptor) == 0 else { throw systemFailure(path) }
    }

    /// Deletes the database and its companion files if they exist.
    func remove() throws(LogStoreError) {
        for name in [path] + companions where unlink(name) != 0 && errno != ENOENT { throw systemFailure(name) }
    }

    /// Gives the closed and complete database its final name. Refuses to replace an existing one.
    func publish(as final: StorageFiles) throws(LogStoreError) {
        // Use link(2), because rename(2) would replace an existing file.
        guard link(path, final.path) == 0 else { throw final.systemFailure(final.path) }
        try remove()
        try final.syncFolder()
    }

    /// Syncs the folder. Otherwise a synced file may still lose its name (hazard B18).
    func syncFolder() throws(LogStoreError) {
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw systemFailure(folder) }
        let isSynced = fsync(descriptor) == 0
        let code = errno
        close(descriptor)
        guard isSynced else { throw .inputOutput(path: folder, code: code) }
    }

    private func systemFailure(_ name: String) -> LogStoreError {
        let reason = String(cString: strerror(errno))
        return failure(name == path ? "The system reported: \(reason)." : "The system reported an error for \(name): \(reason).")
    }

    private func failure(_ reason: String) -> LogStoreError { .cannotOpen(path: path, reason: reason) }
}
