import AgentPorts
import CLinuxFiles
import Glibc

/// An open folder of a repository. Its functions take single names and follow no links, so they reach no file outside of the repository.
final class OpenFolder: Sendable {
    private let file: OpenFile
    var path: String { file.path }
    var descriptor: Int32 { file.descriptor }

    private init(_ file: OpenFile) { self.file = file }

    /// Opens the folder of a repository. The path may have links, because an operator has chosen it.
    ///
    /// - Returns: nil if there is no such folder.
    static func open(_ path: String) throws(StorageStop) -> OpenFolder? {
        let descriptor = Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else {
            let code = errno
            if code == ENOENT || code == ENOTDIR { return nil }
            throw .system("open the folder \(path)", code)
        }
        return OpenFolder(OpenFile(descriptor: descriptor, path: path == "/" ? "" : path))
    }

    /// Opens a folder of this server, and makes it and the folders above it if they are missing.
    static func making(_ path: String, mode: mode_t) throws(StorageStop) -> OpenFolder {
        var reached = ""
        for name in path.split(separator: "/") {
            reached += reached.isEmpty && !path.hasPrefix("/") ? "\(name)" : "/\(name)"
            if mkdir(reached, mode) == 0 {
                chmod(reached, mode)
            } else if errno != EEXIST {
                throw .system("create the folder \(reached)", errno)
            }
        }
        guard let folder = try OpenFolder.open(path) else { throw .system("open the folder \(path)", ENOTDIR) }
        return folder
    }

    /// Opens a folder in this one, and makes it before if `make` is set.
    ///
    /// - Returns: nil if there is no such folder.
    func folder(_ name: String, make: Bool = false) throws(StorageStop) -> OpenFolder? {
        let whole = "\(path)/\(name)"
        if make {
            if mkdirat(descriptor, name, 0o700) == 0 {
                try sync()
            } else if errno != EEXIST {
                throw .system("create the folder \(whole)", errno)
            }
        }
        let inner = openat(descriptor, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard inner >= 0 else {
            let code = errno
            if code == ENOENT, !make { return nil }
            if code == ELOOP || code == ENOTDIR {
                throw .other("\(whole) is a link or a file, but must be a folder. Replace it with a folder, then try again.")
            }
            throw .system("open the folder \(whole)", code)
        }
        return OpenFolder(OpenFile(descriptor: inner, path: whole))
    }

    /// Opens a plain file. Returns nil if there is none with this name.
    func open(_ name: String, _ flags: Int32) throws(StorageStop) -> OpenFile? {
        let whole = "\(path)/\(name)"
        // A pipe with this name would block an open call without O_NONBLOCK.
        let descriptor = openat(self.descriptor, name, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            let code = errno
            if code == ENOENT, flags & O_CREAT == 0 { return nil }
            if code == ELOOP { throw Self.notPlain(whole) }
            throw .system("open \(whole)", code)
        }
        let file = OpenFile(descriptor: descriptor, path: whole)
        guard try file.status().isFile else { throw Self.notPlain(whole) }
        return file
    }

    private static func notPlain(_ path: String) -> StorageStop {
        .other("\(path) is a link or a device, but must be a regular file. Replace it with a regular file, then try again.")
    }

    /// Makes a new file that only its owner can open.
    func make(_ name: String) throws(StorageStop) -> OpenFile {
        guard let file = try open(name, O_RDWR | O_CREAT | O_EXCL) else { throw .system("create \(path)/\(name)", ENOENT) }
        return file
    }

    /// Returns nil if there is nothing with this name. Does not follow a link.
    func status(of name: String) throws(StorageStop) -> FileStatus? {
        var status = stat()
        guard fstatat(descriptor, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else {
            let code = errno
            if code == ENOENT { return nil }
            throw .system("read \(path)/\(name)", code)
        }
        return FileStatus(status)
    }

    /// Gives a file a second name, unless that name exists.
    ///
    /// - Returns: false if it exists.
    func link(_ name: String, as other: String, in folder: OpenFolder? = nil) throws(StorageStop) -> Bool {
        let target = folder ?? self
        guard linkat(descriptor, name, target.descriptor, other, 0) == 0 else {
            let code = errno
            if code == EEXIST { return false }
            if code == EPERM || code == EOPNOTSUPP || code == EMLINK {
                throw .other("The file system of \(path) does not support hard links. Use a folder on XFS, ext4, NFS, OCFS2 or GFS2.")
            }
            throw .system("rename \(path)/\(name) to \(other)", code)
        }
        return true
    }

    /// Renames a file, unless the new name exists. NFS cannot do that.
    ///
    /// - Returns: false if it exists.
    func move(_ name: String, toNew other: String) throws(StorageStop) -> Bool {
        guard ovm_rename_to_new(descriptor, name, descriptor, other) != 0 else { return true }
        let code = errno
        guard code == EEXIST else { throw .system("rename \(path)/\(name) to \(other)", code) }
        return false
    }

    /// Moves a file and replaces another one with the new name.
    ///
    /// - Returns: false if there is no such file.
    @discardableResult
    func move(_ name: String, to other: String, in folder: OpenFolder? = nil) throws(StorageStop) -> Bool {
        guard renameat(descriptor, name, (folder ?? self).descriptor, other) == 0 else {
            let code = errno
            if code == ENOENT { return false }
            throw .system("rename \(path)/\(name)", code)
        }
        return true
    }

    /// Deletes a file. It may be missing.
    func remove(_ name: String) throws(StorageStop) {
        guard unlinkat(descriptor, name, 0) == 0 || errno == ENOENT else { throw .system("delete \(path)/\(name)", errno) }
    }

    /// Returns the names in the folder, sorted, so that each run treats them in the same order.
    func names() throws(StorageStop) -> [String] {
        // A new description has a reading position of its own. The stream closes it.
        let reader = openat(descriptor, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard reader >= 0 else { throw .system("read the folder \(path)", errno) }
        guard let stream = fdopendir(reader) else {
            close(reader)
            throw .system("read the folder \(path)", ENOMEM)
        }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    /// Writes a small file to the disk under a temporary name, and then gives it its name. Replaces a former file.
    func replace(_ name: String, with bytes: [UInt8], by draft: String) throws(StorageStop) {
        do throws(StorageStop) { try write(bytes, to: draft) } catch {
            try remove(draft)
            // A full file system still has the block of the former file.
            guard error.failure.kind == .full, bytes.count <= 4_096, try status(of: name)?.linkCount == 1, let file = try open(name, O_RDWR)
            else { throw error }
            try file.write(bytes)
            try file.setLength(Int64(bytes.count))
            return try file.sync()
        }
        try move(draft, to: name)
    }

    /// Writes a new small file to the disk. A file with the same name is deleted before.
    func write(_ bytes: [UInt8], to name: String) throws(StorageStop) {
        try remove(name)
        let file = try make(name)
        try file.write(bytes)
        try file.sync()
    }

    /// Reads a small file. Returns nil if it is missing or has more than `limit` bytes.
    func read(_ name: String, limit: Int) throws(StorageStop) -> [UInt8]? {
        guard let file = try open(name, O_RDONLY), try file.status().bytes <= Int64(limit) else { return nil }
        return try file.read(limit: limit)
    }

    /// Waits until the disk has all names of the folder.
    func sync() throws(StorageStop) { try file.sync() }
}

extension OpenFile {
    func write(_ bytes: [UInt8], at offset: Int64 = 0) throws(StorageStop) {
        // Closures of `withUnsafeBytes` throw typed errors only if the compiler can infer them.
        let result: Result<Void, StorageStop> = bytes.withUnsafeBytes { buffer in
            do throws(StorageStop) { return .success(try write(buffer, at: offset)) } catch { return .failure(error) }
        }
        try result.get()
    }

    func read(limit: Int, at offset: Int64 = 0) throws(StorageStop) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: limit)
        let result: Result<Int, StorageStop> = bytes.withUnsafeMutableBytes { buffer in
            do throws(StorageStop) { return .success(try read(into: buffer, at: offset)) } catch { return .failure(error) }
        }
        return Array(bytes.prefix(try result.get()))
    }
}
