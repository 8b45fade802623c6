import FoundationEssentials
import Glibc

extension PoolFileStore {
    package var exists: Bool { FileManager.default.fileExists(atPath: path) }

    /// Stores the token of a new session. The other credentials in the file stay for the time after the session.
    ///
    /// - Parameter known: the pool and its servers, for a file that does not exist yet.
    package func begin(session token: String, of known: PoolFile) throws(PoolFileError) {
        guard exists else {
            try makeFolder()
            var file = PoolFile(pool: known.pool, servers: known.servers, serversIndex: known.serversIndex)
            file.session = token
            return try file.write(to: path)
        }
        guard try read().pool == known.pool else { throw .otherPool(path: path) }
        try change { file in
            file.session = token
            // The login has reached the pool at these addresses. The file may have older ones.
            for server in known.servers {
                guard let index = file.servers.firstIndex(where: { $0.key == server.key }) else {
                    file.servers = [server] + file.servers.filter { $0.name != server.name }
                    continue
                }
                if file.servers[index].query != server.query { file.servers[index] = server }
            }
        }
    }

    /// Removes the token of a session that has ended.
    ///
    /// - Parameter successor: the file that commands would use without this one. If it exists and this file has no other credential, this
    ///   file is deleted. Otherwise root on a server would have to log in again, although the server's own file has a credential.
    package func endSession(successor: String = PoolFile.defaultDataDirectory + "/pool.json") throws(PoolFileError) {
        try change { $0.session = nil }
        let isUseless = try !read().hasCredential && path != successor && FileManager.default.isReadableFile(atPath: successor)
        guard isUseless else { return }
        guard unlink(path) == 0 else { throw .unwritable(path: path, cause: String(cString: strerror(errno))) }
    }

    private func makeFolder() throws(PoolFileError) {
        let folder = URL(filePath: path).deletingLastPathComponent().path
        do {
            try FileManager.default.createDirectory(
                atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw .noFolder(path: path)
        }
    }
}
