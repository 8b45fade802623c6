import CLinuxFiles
import Glibc
import PoolModel

/// Makes the kernel refuse the links, devices and setuid programs on shared storage.
///
/// Other computers write to that storage. They can put a link in the place of a file between any check and the next open(2). Xen, QEMU and
/// restic open their files by path and as root, so only a flag of the mount closes that gap.
package struct SharedMounts: Sendable {
    /// The kernel has refused the flags.
    package struct Failure: Error, Hashable {
        package let mountPoint: String
        /// The value of `errno`.
        package let code: Int32

        /// One sentence with the cause, and one with the advice.
        package var message: String {
            """
            The agent cannot switch off links and devices on the shared storage at \(mountPoint): \(String(cString: strerror(code))). \
            Run `mount -o remount,bind,\(SharedMounts.flags.joined(separator: ",")) \(mountPoint)` on that server.
            """
        }
    }

    private static let flags = ["nosymfollow", "nodev", "nosuid"]
    /// The server's system needs its links. A writer of these mounts has the server anyway.
    private static let system = ["/", "/etc", "/opt", "/root", "/usr", "/var"]
    /// The limit of Linux for one path: path_resolution(7).
    private static let mostLinks = 40

    private let types: Set<Substring>

    /// - Parameter types: the file systems that count as shared. Nil: those of `StorageRootReading`.
    package init(types: Set<Substring>? = nil) { self.types = types ?? StorageRootReading.shared }

    /// Gives the flags to the first shared mount on the way to an absolute path, and to all mounts below it. Blocks as long as a file server
    /// does not answer.
    ///
    /// The flags stay until the storage is unmounted. An agent without root does nothing, because it runs no real guest.
    package func protect(_ path: String) throws(Failure) {
        guard geteuid() == 0 else { return }
        // An automounter mounts the storage at its first use.
        _ = access(path + "/.", F_OK)
        let mounts = sharedMounts()
        let unprotected = mounts.filter { !$0.isProtected }.map(\.point)
        guard !unprotected.isEmpty, let point = Self.first(of: Set(mounts.map(\.point)), onWayTo: path),
            unprotected.contains(where: { StoragePath.isAt($0, orBelow: point) })
        else { return }
        guard ovm_protect_mounts(point) == 0 else { throw Failure(mountPoint: point, code: errno) }
    }

    private func sharedMounts() -> [(point: String, isProtected: Bool)] {
        (SystemFile.text("/proc/self/mounts") ?? "").split(separator: "\n").compactMap { line in
            let fields = line.split(separator: " ")
            guard fields.count >= 4, types.contains(fields[2]), !Self.system.contains(String(fields[1])) else { return nil }
            let options = fields[3].split(separator: ",").map(String.init)
            return (Self.unescaped(fields[1]), Self.flags.allSatisfy(options.contains))
        }
    }

    /// The table has octal numbers for spaces and backslashes: getmntent(3).
    static func unescaped(_ field: Substring) -> String {
        let parts = field.split(separator: "\\", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { text, part in
            text + String(UnicodeScalar(UInt8(part.prefix(3), radix: 8) ?? 0)) + part.dropFirst(3)
        }
    }

    /// Follows a path as the kernel does, until it reaches one of these mount points. So it reads only links of the server's own disks.
    private static func first(of points: Set<String>, onWayTo path: String) -> String? {
        var reached: [Substring] = []
        var rest = path.split(separator: "/")[...]
        var links = 0
        while let name = rest.popFirst(), links <= mostLinks {
            if name == ".." { _ = reached.popLast() }
            if name == ".." || name == "." { continue }
            let next = "/" + (reached + [name]).joined(separator: "/")
            if points.contains(next) { return next }
            guard let target = target(ofLink: next) else {
                reached.append(name)
                continue
            }
            links += 1
            if target.hasPrefix("/") { reached = [] }
            rest = (target.split(separator: "/") + rest)[...]
        }
        return nil
    }

    private static func target(ofLink path: String) -> String? {
        var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let count = readlink(path, &buffer, Int(PATH_MAX))
        return count > 0 ? String(decoding: buffer.prefix(count), as: UTF8.self) : nil
    }
}
