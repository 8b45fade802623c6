import Glibc
import PoolModel

/// The data directory of a simulated host, with the paths of its files.
package struct SimulatedHostFolder: Hashable, Sendable {
    package let path: String

    package init(_ path: String) {
        var text = path
        while text.count > 1, text.hasSuffix("/") { text.removeLast() }
        self.path = text
    }

    package var socket: String { "\(path)/simulated.sock" }
    package var settings: String { "\(path)/\(SimulatedHostSettings.fileName)" }
    package var journal: String { "\(path)/journal.jsonl" }
    package var savedStates: String { "\(path)/save" }
    package var dumps: String { "\(path)/dump" }
    package var lock: String { "\(path)/simulated.lock" }

    /// Exists while the holder bars the server from the storage.
    private var bar: String { "\(path)/barred" }

    /// Whether the server can read and write the slots. A test takes the storage away by creating the file `storage-cut`.
    package var reachesStorage: Bool { access("\(path)/storage-cut", F_OK) != 0 && access(bar, F_OK) != 0 }

    /// Shows the bar to the other processes of the server.
    func noteBar(after event: SimulatedHostEventKind) throws(SimulatedHostError) {
        if event == .barred, mknod(bar, S_IFREG | 0o600, 0) != 0, errno != EEXIST {
            throw .system(operation: "create", path: bar, code: errno)
        }
        if event == .unbarred || event == .booted, unlink(bar) != 0, errno != ENOENT {
            throw .system(operation: "remove", path: bar, code: errno)
        }
    }

    /// Throws an error if other users can access the folder, or if the socket path is too long.
    func requireUsable() throws(SimulatedHostError) {
        guard socket.utf8.count <= SimulatedHostLimits.socketPathBytes else { throw .socketPathTooLong(path: socket) }
        var status = stat()
        guard lstat(path, &status) == 0 else { throw .system(operation: "access", path: path, code: errno) }
        guard status.st_mode & S_IFMT == S_IFDIR else { throw .system(operation: "use", path: path, code: ENOTDIR) }
        guard status.st_uid == geteuid() else { throw .notOwned(path: path) }
        guard status.st_mode & 0o077 == 0 else { throw .notPrivate(path: path, mode: status.st_mode & 0o777) }
    }

    /// Locks the folder for this process until the descriptor is closed or the process ends (flock(2)).
    func takeLock() throws(SimulatedHostError) -> OwnedDescriptor {
        let descriptor = OwnedDescriptor(open(lock, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600))
        guard descriptor.number >= 0 else { throw .system(operation: "open", path: lock, code: errno) }
        guard flock(descriptor.number, LOCK_EX | LOCK_NB) == 0 else {
            guard errno == EWOULDBLOCK else { throw .system(operation: "lock", path: lock, code: errno) }
            throw .inUse(folder: path)
        }
        return descriptor
    }

    /// Returns a listening socket with mode 0600. It replaces the socket file of an ended process.
    ///
    /// The file gets its final name after the socket listens. So every process that sees the file can connect.
    func listen() throws(SimulatedHostError) -> OwnedDescriptor {
        let draft = socket + ".new"
        guard unlink(draft) == 0 || errno == ENOENT else { throw .system(operation: "remove", path: draft, code: errno) }
        let descriptor = OwnedDescriptor(Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0))
        guard descriptor.number >= 0 else { throw .system(operation: "create", path: draft, code: errno) }
        // On Linux, the file gets the mode of the descriptor. So other users can never connect, not even for a moment.
        guard fchmod(descriptor.number, 0o600) == 0 else { throw .system(operation: "set the permissions of", path: draft, code: errno) }
        guard try call(Glibc.bind, descriptor, draft) else { throw .system(operation: "bind", path: draft, code: errno) }
        guard Glibc.listen(descriptor.number, 16) == 0 else { throw .system(operation: "listen on", path: draft, code: errno) }
        guard rename(draft, socket) == 0 else { throw .system(operation: "rename", path: draft, code: errno) }
        return descriptor
    }

    /// Returns a blocking connection to the host. The attempts are 50 ms apart.
    func connect(attempts: Int) throws(SimulatedHostError) -> OwnedDescriptor {
        let descriptor = OwnedDescriptor(Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0))
        var code = errno
        for _ in 0..<attempts {
            if try call(Glibc.connect, descriptor, socket) { return descriptor }
            code = errno
            usleep(50_000)
        }
        throw .system(operation: "accept connections on", path: socket, code: code)
    }

    /// Calls bind(2) or connect(2). After a failure, `errno` has the reason.
    private func call(
        _ function: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Int32, _ descriptor: OwnedDescriptor, _ path: String
    ) throws(SimulatedHostError) -> Bool {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let isFitting = withUnsafeMutableBytes(of: &address.sun_path) { room in
            guard path.utf8.count < room.count else { return false }
            room.copyBytes(from: path.utf8)
            return true
        }
        guard isFitting else { throw .socketPathTooLong(path: path) }
        return withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                function(descriptor.number, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) == 0
            }
        }
    }

    /// Deletes the socket file, so that no client waits for a host that has ended.
    func removeSocket() { unlink(socket) }
}

/// A file descriptor that is closed together with its owner.
final class OwnedDescriptor: Sendable {
    /// The descriptor. It is negative if opening failed, and `errno` then has the reason.
    let number: Int32

    init(_ number: Int32) { self.number = number }

    deinit { if number >= 0 { close(number) } }
}

/// Reads small files.
enum BoundedFile {
    /// Reads a complete file.
    ///
    /// - Returns: nil if the file does not exist.
    static func read(_ path: String, limit: Int) throws(SimulatedHostError) -> [UInt8]? {
        // O_NONBLOCK: a pipe with this name must not block the start.
        let descriptor = OwnedDescriptor(open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK))
        guard descriptor.number >= 0 else {
            if errno == ENOENT { return nil }
            throw .system(operation: "read", path: path, code: errno)
        }
        var status = stat()
        guard fstat(descriptor.number, &status) == 0 else { throw .system(operation: "access", path: path, code: errno) }
        guard status.st_mode & S_IFMT == S_IFREG else { throw .badSettings(path: path, reason: "it is not a regular file") }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4_096)
        while true {
            let count = Glibc.read(descriptor.number, &chunk, chunk.count)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw .system(operation: "read", path: path, code: errno) }
            if count == 0 { return bytes }
            bytes.append(contentsOf: chunk[..<count])
            guard bytes.count <= limit else { throw .badSettings(path: path, reason: "it has more than \(limit) bytes") }
        }
    }
}
