import Glibc
import PoolModel

/// An open file or block device. The last reference closes it.
final class OpenFile: Sendable {
    let descriptor: Int32
    /// The path for messages and for other programs.
    let path: String
    private let isDirect: Bool

    init(descriptor: Int32, path: String, isDirect: Bool = false) {
        self.isDirect = isDirect
        self.descriptor = descriptor
        self.path = path
    }

    deinit { close(descriptor) }

    func status() throws(StorageStop) -> FileStatus {
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw .system("read \(path)", errno) }
        return FileStatus(status)
    }

    /// The length in bytes, also of a block device.
    func length() throws(StorageStop) -> Int64 {
        let end = lseek(descriptor, 0, SEEK_END)
        guard end >= 0 else { throw .system("read \(path)", errno) }
        // The holder of the storage chooses this number, and callers round it up.
        guard end < 1 << 60 else { throw .system("read \(path)", EFBIG) }
        return Int64(end)
    }

    func setLength(_ bytes: Int64) throws(StorageStop) {
        guard ftruncate(descriptor, off_t(bytes)) == 0 else { throw .system("allocate \(path)", errno) }
    }

    /// Writes all bytes at `offset`.
    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(StorageStop) {
        if isDirect, !Self.isAligned(bytes, at: offset) { return try writeUnaligned(bytes, at: offset) }
        try writePlainly(bytes, at: offset)
    }

    func writePlainly(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(StorageStop) {
        var done = 0
        while done < bytes.count {
            let rest = UnsafeRawBufferPointer(rebasing: bytes[done...])
            let count = pwrite(descriptor, rest.baseAddress, rest.count, off_t(offset) + off_t(done))
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw .system("write to \(path)", count < 0 ? errno : EIO) }
            done += count
        }
    }

    /// Reads at `offset` into the buffer.
    ///
    /// - Returns: the number of bytes, which is less than the buffer's only at the end of the file.
    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(StorageStop) -> Int {
        if isDirect, !Self.isAligned(UnsafeRawBufferPointer(buffer), at: offset) { return try readUnaligned(into: buffer, at: offset) }
        return try readPlainly(into: buffer, at: offset)
    }

    func readPlainly(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(StorageStop) -> Int {
        var done = 0
        while done < buffer.count {
            let rest = UnsafeMutableRawBufferPointer(rebasing: buffer[done...])
            let count = pread(descriptor, rest.baseAddress, rest.count, off_t(offset) + off_t(done))
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw .system("read \(path)", errno) }
            if count == 0 { break }
            done += count
        }
        return done
    }

    /// Waits until the disk has the content.
    func sync() throws(StorageStop) {
        guard fsync(descriptor) == 0 else { throw .system("save \(path)", errno) }
    }
}

/// The properties of a file that the engines use.
struct FileStatus: Hashable, Sendable {
    let inode: UInt64
    let linkCount: UInt64
    let isFile: Bool
    let isFolder: Bool
    let isLink: Bool
    let bytes: Int64
    let allocatedBytes: Int64
    /// The last change of the content, by the clock of the file server.
    let modified: PoolTime
    /// The last change of the content, of the name or of the properties.
    let changed: PoolTime

    init(_ status: stat) {
        inode = UInt64(status.st_ino)
        linkCount = UInt64(status.st_nlink)
        isFile = status.st_mode & S_IFMT == S_IFREG
        isFolder = status.st_mode & S_IFMT == S_IFDIR
        isLink = status.st_mode & S_IFMT == S_IFLNK
        bytes = Int64(status.st_size)
        allocatedBytes = min(max(Int64(status.st_blocks), 0), 1 << 50) * 512
        modified = Self.time(status.st_mtim)
        changed = Self.time(status.st_ctim)
    }

    private static func time(_ time: timespec) -> PoolTime {
        PoolTime(ofFile: Int64(time.tv_sec), milliseconds: Int64(time.tv_nsec) / 1_000_000)
    }
}

extension PoolTime {
    /// The time of a file. Anybody with access to the storage can set any number of seconds.
    init(ofFile seconds: Int64, milliseconds: Int64 = 0) {
        self.init(milliseconds: min(max(seconds, -1 << 50), 1 << 50) * 1_000 + milliseconds)
    }
}

extension Mebibytes {
    /// The size in bytes. A number from outside that is too large for a file stays too large.
    var bytes: Int64 {
        let (bytes, isTooLarge) = Int64(count).multipliedReportingOverflow(by: 1 << 20)
        return isTooLarge ? .max : bytes
    }

    init(roundingUp bytes: Int64) { self.init(Int(max(0, bytes - 1) >> 20) + (bytes > 0 ? 1 : 0)) }
}
