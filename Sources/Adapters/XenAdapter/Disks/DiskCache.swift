import FoundationEssentials
import Glibc

/// Disk data of a guest that Domain-0 has cached but not written yet.
///
/// Xen's script serves a disk file through a loop device. Written blocks stay in Domain-0's cache for up to 30 s, even after the domain has
/// gone. On shared storage, Domain-0 would then overwrite newer blocks of another server.
package enum DiskCache {
    /// Writes all cached data to the storage. Blocks as long as the storage does not answer.
    ///
    /// The loop devices come first. Their flush waits for writes that they have accepted but not finished.
    ///
    /// - Parameters:
    ///   - path: the disk file or block device. A file that no longer exists has nothing to write.
    ///   - blockDevices: the kernel's folder of block devices.
    package static func sync(_ path: String, blockDevices: String = "/sys/block") throws(DiskFailure) {
        guard let real = realpath(path, nil) else {
            guard isGone(errno) else { throw DiskFailure("access \(path)", errno) }
            return
        }
        defer { free(real) }
        let file = String(cString: real)
        for device in loopDevices(of: file, in: blockDevices) { try syncOne("/dev/\(device)") }
        try syncOne(file)
    }

    /// Returns the kernel names of the loop devices that serve a file.
    package static func loopDevices(of file: String, in folder: String) -> [String] {
        DraftFile.names(in: folder).filter { name in
            name.hasPrefix("loop") && FileManager.default.contents(atPath: "\(folder)/\(name)/loop/backing_file") == Data("\(file)\n".utf8)
        }.sorted()
    }

    static func isBlockDevice(_ path: String) -> Bool { deviceNumber(path) != nil }

    /// The number of a block device, such as `8:16`, by makedev(3). Nil for any other file.
    static func deviceNumber(_ path: String) -> String? {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFBLK else { return nil }
        let major = (status.st_rdev >> 8) & 0xFFF
        let minor = (status.st_rdev & 0xFF) | ((status.st_rdev >> 12) & 0xF_FF00)
        return "\(major):\(minor)"
    }

    private static func syncOne(_ path: String) throws(DiskFailure) {
        // O_NONBLOCK: a pipe without a writer or a drive without a medium must not block the thread.
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)
        guard descriptor >= 0 else {
            guard isGone(errno) else { throw DiskFailure("open \(path)", errno) }
            return
        }
        defer { close(descriptor) }
        // EINVAL: the file has no cache.
        guard fsync(descriptor) == 0 || errno == EINVAL else { throw DiskFailure(notFlushed: path, errno) }
    }

    private static func isGone(_ code: Int32) -> Bool { [ENOENT, ENOTDIR, ENXIO, ENODEV].contains(code) }
}

/// The reason why a disk was not synced.
package struct DiskFailure: Error, Hashable, Sendable {
    /// The reason as a sentence.
    package let reason: String
    /// Whether the kernel tried to write the blocks and gave up. It does not write them later.
    package let isFinal: Bool

    fileprivate init(_ action: String, _ code: Int32) {
        reason = FileFailure(action, code).reason
        isFinal = false
    }

    fileprivate init(notFlushed path: String, _ code: Int32) {
        reason = "The cached writes to \(path) could not be saved: \(String(cString: strerror(code)))."
        isFinal = true
    }
}
