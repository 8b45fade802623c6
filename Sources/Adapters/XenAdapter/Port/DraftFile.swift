import Glibc

/// A file that gets its final name only after it is complete and on the disk. Until then it is a draft, which only its owner can read.
package struct DraftFile: Hashable, Sendable {
    let path: String
    let draft: String

    private var folder: String { String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]) }

    /// Lets `body` write the draft, syncs the draft and renames it. After a failure, neither file is left.
    ///
    /// - Parameter body: receives the draft's descriptor. It may also open the draft by its path and write into the existing file.
    func write(_ body: (Int32) throws(FileFailure) -> Void) throws(FileFailure) {
        unlink(draft)
        let descriptor = open(draft, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw FileFailure("create \(draft)", errno) }
        defer { close(descriptor) }
        do throws(FileFailure) {
            try body(descriptor)
            guard fsync(descriptor) == 0 else { throw FileFailure("sync \(draft)", errno) }
            guard rename(draft, path) == 0 else { throw FileFailure("rename \(draft)", errno) }
            try syncFolder()
        } catch {
            unlink(draft)
            unlink(path)
            throw error
        }
    }

    /// Deletes the file and the draft, and syncs the folder. Both may be missing.
    func remove() throws(FileFailure) {
        for file in [path, draft] {
            guard unlink(file) == 0 || errno == ENOENT else { throw FileFailure("remove \(file)", errno) }
        }
        guard access(folder, F_OK) == 0 else { return }
        try syncFolder()
    }

    func syncFolder() throws(FileFailure) {
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileFailure("open \(folder)", errno) }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw FileFailure("sync \(folder)", errno) }
    }

    /// Returns the free bytes of a folder's file system as reported by statvfs(3), or nil if unknown.
    package static let freeBytes: @Sendable (String) -> UInt64? = { path in
        var status = statvfs()
        guard statvfs(path, &status) == 0 else { return nil }
        return UInt64(status.f_bavail) * UInt64(status.f_frsize)
    }

    /// Returns the file names in a folder, or none if the folder cannot be read.
    static func names(in folder: String) -> [String] {
        guard let directory = opendir(folder) else { return [] }
        defer { closedir(directory) }
        var names: [String] = []
        while let entry = readdir(directory) {
            names.append(withUnsafeBytes(of: entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) })
        }
        return names
    }
}

/// The reason why a file could not be written or deleted.
package struct FileFailure: Error, Hashable, Sendable {
    /// The reason, in whole sentences.
    package let reason: String

    package init(reason: String) { self.reason = reason }

    init(_ action: String, _ code: Int32) { reason = "The server could not \(action): \(String(cString: strerror(code)))." }
}
