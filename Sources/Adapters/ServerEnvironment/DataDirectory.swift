import FoundationEssentials
import Glibc
import SystemBasics

/// An agent's data directory, mode 0700. It contains the configuration, the database, the certificates and the lock.
package struct DataDirectory: Hashable, Sendable {
    /// An absolute path without a slash at its end.
    package let path: String

    /// The default data directory.
    package static let standardPath = "/var/lib/ovm"

    /// Relative paths start at the working directory.
    package init(_ path: String) {
        let url = URL(filePath: path).standardizedFileURL
        var text = url.path
        while text.count > 1, text.hasSuffix("/") { text.removeLast() }
        self.path = text
    }

    package var configurationFile: String { "\(path)/agent.json" }
    package var databaseFile: String { "\(path)/pool.sqlite" }
    /// Exists while the server joins a pool. The database is then unfinished, unless there is an agent.json.
    package var joiningFile: String { "\(path)/joining" }
    package var poolFile: String { "\(path)/pool.json" }
    /// The settings of the identity provider. Only administrators write this file.
    package var signOnFile: String { "\(path)/sso.json" }
    package var simulatedFile: String { "\(path)/simulated.json" }
    package var simulatedSocket: String { "\(path)/simulated.sock" }
    /// Has one byte for each recent crash of the agent.
    package var crashFile: String { "\(path)/crashes" }
    /// The private key with which the server carries private networks.
    package var tunnelKeyFile: String { "\(path)/tunnel.key" }
    package var lockFile: String { "\(path)/lock" }
    /// The folder of the run counter. It is beside the data directory, so that it outlives it. The agent's sandbox allows writes only in
    /// named folders, so this is a folder.
    package var runsFolder: String { "\(path).runs" }
    package var usageFolder: String { "\(path)/usage" }
    package var certificateFolder: String { "\(path)/certificates" }
    package var operatorFolder: String { "\(path)/operator" }
    package var authorityCertificate: String { "\(certificateFolder)/authority.pem" }
    package var authorityKey: String { "\(certificateFolder)/authority.key" }
    package var serverCertificate: String { "\(certificateFolder)/server.pem" }
    package var serverKey: String { "\(certificateFolder)/server.key" }

    /// Whether the directory belongs to a pool.
    package var isFounded: Bool {
        let exists = { (file: String) in FileManager.default.fileExists(atPath: file) }
        return exists(configurationFile) || exists(databaseFile) && !exists(joiningFile)
    }

    /// Deletes the database of an interrupted join.
    ///
    /// - Precondition: the directory does not belong to a pool.
    package func removeUnfinishedDatabase() throws(EnvironmentError) {
        precondition(!isFounded, "\(path) belongs to a pool")
        for file in [databaseFile, databaseFile + "-wal", databaseFile + "-shm"] where unlink(file) != 0 && errno != ENOENT {
            throw .system(operation: "delete", path: file, code: errno)
        }
    }

    /// Deletes the mark of a join that has ended. Otherwise the next join could take the database for an unfinished one.
    package func endJoining() { unlink(joiningFile) }

    /// Makes the directory and its folders with mode 0700 if they are missing. Refuses existing ones that other users can access.
    package func create() throws(EnvironmentError) {
        for folder in [path, certificateFolder, operatorFolder] {
            if mkdir(folder, 0o700) != 0, errno != EEXIST {
                throw .system(operation: "create", path: folder, code: errno)
            }
            try requirePrivacy(of: folder)
        }
    }

    /// Refuses the directory if other users can access it.
    package func requirePrivacy() throws(EnvironmentError) { try requirePrivacy(of: path) }

    private func requirePrivacy(of folder: String) throws(EnvironmentError) {
        var status = stat()
        guard lstat(folder, &status) == 0 else {
            throw .system(operation: "access", path: folder, code: errno)
        }
        guard status.st_mode & S_IFMT == S_IFDIR else { throw .refused(operation: "use", path: folder, reason: "it is not a directory") }
        guard status.st_uid == geteuid() else { throw .notOwned(path: folder) }
        guard status.st_mode & 0o077 == 0 else { throw .notPrivate(path: folder, mode: status.st_mode) }
    }

    /// Locks the directory for this process, until the lock is released or the process ends.
    package func lock() throws(EnvironmentError) -> DirectoryLock { try DirectoryLock(self) }

    /// Writes a file of mode 0600, completely or not at all. Writes a temporary file first, syncs it, renames it and syncs the directory.
    package func write(_ bytes: [UInt8], to file: String) throws(EnvironmentError) {
        let draft = file + ".new"
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else { throw .system(operation: "write", path: draft, code: errno) }
        let code = Self.writeDurably(bytes, to: descriptor)
        close(descriptor)
        guard code == 0, rename(draft, file) == 0 else {
            let reason = code == 0 ? errno : code
            unlink(draft)
            throw .system(operation: "write", path: file, code: reason)
        }
        try synchronize(URL(filePath: file).deletingLastPathComponent().path)
    }

    /// Writes and syncs the bytes.
    ///
    /// - Returns: 0, or the error number.
    private static func writeDurably(_ bytes: [UInt8], to descriptor: Int32) -> Int32 {
        do { try FileStream(descriptor).write(bytes) } catch { return error.code }
        return fsync(descriptor) == 0 ? 0 : errno
    }

    /// Syncs a directory, so that its new names are durable.
    private func synchronize(_ folder: String) throws(EnvironmentError) {
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system(operation: "open", path: folder, code: errno) }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else {
            throw .system(operation: "sync", path: folder, code: errno)
        }
    }

    /// Reads a file of at most `limit` bytes. Refuses a file that other users can access.
    package func read(_ file: String, limit: Int) throws(EnvironmentError) -> [UInt8] {
        // Use O_NONBLOCK, because a pipe with this name would otherwise block the start.
        let descriptor = open(file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
        guard descriptor >= 0 else { throw .system(operation: "read", path: file, code: errno) }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            throw .refused(operation: "read", path: file, reason: "it is not a file")
        }
        guard status.st_uid == geteuid() else { throw .notOwned(path: file) }
        guard status.st_mode & 0o077 == 0 else { throw .notPrivate(path: file, mode: status.st_mode) }
        guard Int(status.st_size) <= limit else {
            throw .refused(operation: "read", path: file, reason: "the file is larger than \(limit) bytes")
        }
        var bytes = [UInt8](repeating: 0, count: Int(status.st_size))
        let count = bytes.withUnsafeMutableBytes { Glibc.read(descriptor, $0.baseAddress, $0.count) }
        guard count >= 0 else { throw .system(operation: "read", path: file, code: errno) }
        guard count == bytes.count else { throw .failed(cause: "\(file) changed while ovm was reading it.", advice: "Try again.") }
        return bytes
    }
}

/// Locks a data directory for one process (flock(2)). The system releases the lock when the process ends.
package final class DirectoryLock: Sendable {
    private let descriptor: Int32

    init(_ directory: DataDirectory) throws(EnvironmentError) {
        for _ in 0..<Self.attempts {
            let locked = try Self.lock(directory)
            if Self.isStillThere(locked, directory.lockFile) {
                descriptor = locked
                return
            }
            // An undone setup deletes its lock file. If we had opened that file before, our lock would protect nothing.
            close(locked)
        }
        throw .inUse(path: directory.path)
    }

    /// The number of attempts if the lock file disappears.
    private static let attempts = 10

    private static func lock(_ directory: DataDirectory) throws(EnvironmentError) -> Int32 {
        let file = directory.lockFile
        let descriptor = open(file, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else { throw .system(operation: "open", path: file, code: errno) }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            let code = errno
            close(descriptor)
            guard code == EWOULDBLOCK else {
                throw .system(operation: "lock", path: file, code: code)
            }
            throw .inUse(path: directory.path)
        }
        return descriptor
    }

    /// Whether the open file still has this name.
    private static func isStillThere(_ descriptor: Int32, _ file: String) -> Bool {
        var opened = stat()
        var named = stat()
        return fstat(descriptor, &opened) == 0 && lstat(file, &named) == 0 && opened.st_ino == named.st_ino
            && opened.st_dev == named.st_dev
    }

    deinit { close(descriptor) }
}
