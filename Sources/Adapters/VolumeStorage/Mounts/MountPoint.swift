import CLinuxFiles
import Glibc
import PoolModel
import ServerEnvironment

/// The folder of this server at which a filer's storage is mounted.
struct MountPoint {
    /// As the kernel's table has it.
    let path: String

    /// Resolves only the folders above, because the mount itself may hang.
    init(_ location: String) {
        let names = location.split(separator: "/")
        var resolved = location
        for count in names.indices.reversed() {
            guard let above = HostFolders.realPath("/" + names[..<count].joined(separator: "/")) else { continue }
            resolved = (above == "/" ? "" : above) + "/" + names[count...].joined(separator: "/")
            break
        }
        path = resolved
    }

    /// Refuses a folder in which a mount would hide something.
    func requireFree(_ settings: VolumeStorageSettings) throws(ConnectionFailure) {
        guard StoragePath.isAbsolute(path), !StoragePath.climbs(path), !HostFolders.isOfSystem(path, besides: settings.dataFolder) else {
            throw ConnectionFailure(fault: .occupied, detail: "\(path) belongs to the operating system")
        }
        var status = stat()
        guard lstat(path, &status) == 0 else { return }
        guard FileStatus(status).isFolder, SystemFile.names(in: path, limit: 1).isEmpty else {
            throw ConnectionFailure(fault: .occupied, detail: "\(path) is not an empty folder")
        }
    }

    /// Makes the folder immutable. Without its mount, not even root can fill the server's own disk through it.
    func make() throws(ConnectionFailure) {
        do throws(StorageStop) { try setImmutable(true, try OpenFolder.making(path, mode: 0o755)) } catch {
            throw error.asConnectionFailure(.other)
        }
    }

    /// A folder with files stays.
    func remove() throws(ConnectionFailure) {
        do throws(StorageStop) {
            if let folder = try OpenFolder.open(path) { try setImmutable(false, folder) }
        } catch { throw error.asConnectionFailure(.other) }
        rmdir(path)
    }

    private func setImmutable(_ isOn: Bool, _ folder: OpenFolder) throws(StorageStop) {
        let code = withExtendedLifetime(folder) { ovm_set_immutable(folder.descriptor, isOn ? 1 : 0) == 0 ? 0 : errno }
        // Some file systems and containers lack the flag. The missing mark of the repository then still stops the engine.
        guard [0, ENOTTY, EOPNOTSUPP, EPERM].contains(code) else { throw .system("protect the folder \(path)", code) }
    }
}
