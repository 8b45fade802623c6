import Glibc
import PoolModel

/// The storage that is released to users, as this server sees it.
///
/// The pool compares only the text of a path. This check follows links, because a link in a released folder could lead to any file. It does
/// so for all machines: the pool does not know who chose which disk.
package struct ReleasedStorage: Sendable {
    private let paths: [String]

    package init(_ paths: [String]) { self.paths = paths }

    /// Rejects disks in released folders that are links to files outside, or device nodes.
    ///
    /// Somebody who can write to a local folder could still replace a file before Xen opens it. `SharedMounts` protects the others.
    package func check(_ disks: [DiskPlan]) throws(XenRefusal) {
        for disk in disks where disk.script == nil {
            guard let path = disk.path, isReleased(path) else { continue }
            // Xen reports a missing file itself.
            guard let target = Self.resolved(path) else { continue }
            guard paths.compactMap(Self.resolved).contains(where: { StoragePath.isAt(target, orBelow: $0) }) else {
                throw XenRefusal(
                    cause: "The disk \(path) is a symbolic link to a file that only administrators may attach.",
                    remedy: "Ask an administrator to attach the link's target directly.")
            }
            guard Self.isFile(target) else {
                throw XenRefusal(
                    cause: "The disk \(path) is not a regular file.",
                    remedy: "If the disk is a block device, ask an administrator to attach it by its path in /dev.")
            }
        }
    }

    /// Whether the path is in a released folder of files. All names in `/dev` are links and devices, and only the system makes them.
    private func isReleased(_ path: String) -> Bool {
        !StoragePath.isBelow(path, "/dev") && paths.contains { StoragePath.isAt(path, orBelow: $0) }
    }

    private static func resolved(_ path: String) -> String? {
        guard let resolved = realpath(path, nil) else { return nil }
        defer { free(resolved) }
        return String(cString: resolved)
    }

    private static func isFile(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
    }
}
