import ServerEnvironment
import Glibc
import PoolModel

/// Refuses repositories in folders of the server's own system.
///
/// A repository's files become disks of virtual machines. So with `/etc` or the agent's own data as a repository, a guest could read the
/// secrets of the server.
enum HostFolders {
    private static let system = [
        "/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/proc", "/root", "/run", "/sbin", "/sys", "/usr", "/var/lib/ovm",
        "/var/lib/ovm.runs", "/var/lib/xen/dump", "/var/lib/xen/save", "/var/log",
    ]

    /// Checks the path itself, and the folder that it leads to.
    static func requireStorage(_ path: String, besides dataFolder: String) throws(StorageStop) {
        guard StoragePath.isAbsolute(path), !StoragePath.climbs(path), path.utf8.count <= 1_024 else {
            throw .other("\"\(path)\" cannot be a repository. Enter an absolute path without \"..\", such as /srv/ovm.")
        }
        guard let target = realPath(path), isOfSystem(target, besides: dataFolder) else { return }
        throw .other("\(path) contains files of the server's operating system. Use another folder, for example /srv/ovm or a mount point.")
    }

    /// Whether a path without links is in a folder of the system, or above one.
    static func isOfSystem(_ target: String, besides dataFolder: String) -> Bool {
        let own = system + [realPath(dataFolder) ?? dataFolder]
        return own.contains { StoragePath.isAt(target, orBelow: $0) || StoragePath.isBelow($0, target) }
    }

    /// Refuses a folder whose storage is not mounted now. It is an empty folder of the server's own disk then.
    static func requireMounted(_ path: String, table: MountTable) throws(StorageStop) {
        guard let missing = table.missingMount(above: realPath(path) ?? path) else { return }
        throw .other("\(SystemText.thisServer) has not mounted \(missing), although /etc/fstab lists it. Run `mount \(missing)` there.")
    }

    /// Keeps links and devices on shared storage from leading to the server's own files. Call this before anything opens the path.
    static func protect(_ path: String, _ mounts: SharedMounts = SharedMounts()) throws(StorageStop) {
        do { try mounts.protect(path) } catch { throw .other(error.message) }
    }

    /// Returns the path without links. Nil if it leads nowhere.
    static func realPath(_ path: String) -> String? {
        guard let real = realpath(path, nil) else { return nil }
        defer { free(real) }
        return String(cString: real)
    }
}
