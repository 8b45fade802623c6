import Glibc
package import PoolModel

/// Reads the folders with the images of virtual machines, and their file systems.
package enum StorageRootReading {
    /// The default folders: Oracle VM Server's storage repository, block devices, and Linux's usual folder.
    package static let standard = ["/OVS", "/dev", "/srv"]

    /// File systems whose files may be visible to other servers.
    static let shared: Set<Substring> = [
        "nfs", "nfs4", "ocfs2", "gfs2", "ceph", "cifs", "smb3", "gpfs", "lustre", "9p", "fuse.glusterfs", "fuse.ceph-fuse", "fuse.sshfs",
    ]
    /// File systems in memory, such as `/dev`. They have no space for images.
    private static let memory: Set<Substring> = ["devtmpfs", "tmpfs", "ramfs", "rootfs"]

    /// Reads those of `paths` that are folders now. Blocks as long as one of their file systems does not answer.
    ///
    /// - Parameters:
    ///   - former: the result of the last read, for ``capacity(available:size:former:)``.
    ///   - mounts: the file with the mounted file systems (proc(5)).
    package static func read(_ paths: [String], former: [StorageRoot], mounts: String = "/proc/self/mounts") -> [StorageRoot] {
        let table = SystemFile.text(mounts) ?? ""
        return paths.compactMap { path in
            var space = statvfs()
            guard let real = realPath(path), isFolder(real), statvfs(real, &space) == 0 else { return nil }
            let type = fileSystem(of: real, in: table)
            let capacity = capacity(
                available: mebibytes(UInt64(space.f_bavail), of: UInt64(space.f_frsize)),
                size: mebibytes(UInt64(space.f_blocks), of: UInt64(space.f_frsize)), former: former.first { $0.path == path }?.capacity)
            return StorageRoot(
                path: path, isShared: type.map(shared.contains) ?? false, capacity: type.map(memory.contains) == true ? .zero : capacity)
        }
    }

    /// Finds out where the folder of a backup target is. Blocks as long as its file system does not answer.
    package static func backupFolder(at path: String) -> BackupFolder {
        let real = realPath(path) ?? path
        return BackupFolder(path: real, isShared: read([real], former: []).first?.isShared ?? false)
    }

    /// Returns the free space that is reported to the pool, in steps of a sixteenth of the size. It keeps `former` as long as that much is
    /// free and the difference is less than two steps. Each change is a write to the pool's log, so a disk that fills up must not cause one
    /// every second.
    package static func capacity(available: Mebibytes, size: Mebibytes, former: Mebibytes?) -> Mebibytes {
        let step = max(1, size.count / 16)
        if let former, former <= available, available.count < former.count + 2 * step { return former }
        return Mebibytes(available.count / step * step)
    }

    /// Returns the type of the file system that contains `path`. The nearest mount point counts. If it has several mounts, the last one
    /// counts.
    static func fileSystem(of path: String, in mounts: String) -> Substring? {
        var nearest: (point: Substring, type: Substring)?
        for line in mounts.split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count >= 3 else { continue }
            let (point, type) = (words[1], words[2])
            let isAbove = point == "/" || path == point || path.hasPrefix("\(point)/")
            if isAbove, point.utf8.count >= nearest?.point.utf8.count ?? 0 { nearest = (point, type) }
        }
        return nearest?.type
    }

    private static func isFolder(_ path: String) -> Bool {
        var kind = stat()
        return stat(path, &kind) == 0 && kind.st_mode & S_IFMT == S_IFDIR
    }

    /// Returns `path` without symbolic links, or nil if it does not exist.
    private static func realPath(_ path: String) -> String? {
        guard let real = realpath(path, nil) else { return nil }
        defer { free(real) }
        return String(cString: real)
    }

    private static func mebibytes(_ blocks: UInt64, of unit: UInt64) -> Mebibytes {
        let (high, low) = blocks.multipliedFullWidth(by: unit)
        return Mebibytes(Int(clamping: high == 0 ? low >> 20 : .max))
    }
}
