import AgentPorts
import Glibc
import PoolModel
import ServerEnvironment

/// Finds the file or the part of a disk to which a path leads. Blocks as long as a file server does not answer.
///
/// A target gets a name for this server, and a name for all servers. If it has no identity that other servers know, the second name is
/// so vague that it also fits other disks.
struct DiskResolver {
    /// Devices on devices on devices.
    private static let deepest = 12

    private let here: String
    private let pool: PoolID
    private let system: String
    private lazy var mounted = MountTable().mounted
    /// Most disks are in a few folders.
    private var folders:
        [Substring: (repository: (folder: Substring, identity: UniqueIdentifier, file: RepositoryMarker)?, isOnNetwork: Bool)] = [:]

    /// - Parameter system: the folder of sysfs(5).
    init(on server: ServerID, of pool: PoolID, system: String) {
        self.pool = pool
        here = "server \(server)"
        self.system = system
    }

    /// Returns nil if the path leads nowhere. A target that is neither a file nor a block device has no parts.
    mutating func target(of path: String) throws(StorageStop) -> DiskTarget? { try target(of: path, depth: 0) }

    private mutating func target(of path: String, depth: Int) throws(StorageStop) -> DiskTarget? {
        var status = stat()
        guard stat(path, &status) == 0, let real = HostFolders.realPath(path) else {
            let code = errno
            guard [ENOENT, ENOTDIR, ELOOP, ENAMETOOLONG].contains(code) else { throw .system("find out which disk \(path) is", code) }
            return nil
        }
        var target = DiskTarget()
        switch status.st_mode & S_IFMT {
        case S_IFREG: target = try file(at: real, status)
        case S_IFBLK: target.parts = try parts(ofDevice: "\(system)/dev/block/\(status.deviceNumber)", &target, depth: depth)
        default: break
        }
        target.parts = Set(target.parts).sorted()
        target.isLink = lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFLNK
        return target
    }

    /// All clients of a file server see the same number of an inode.
    private mutating func file(at real: String, _ status: stat) throws(StorageStop) -> DiskTarget {
        let slash = real.lastIndex(of: "/") ?? real.startIndex
        let (folder, name) = (real[..<slash], String(real[slash...].dropFirst()))
        let facts =
            folders[folder] ?? (
                FolderEngine.repository(around: folder),
                StorageRootReading.read([String(folder)], former: []).first?.isShared ?? false
            )
        folders[folder] = facts
        var target = DiskTarget()
        (target.file, target.hasOtherNames) = (name, status.st_nlink > 1 || mounted.contains(real))
        let inode = DiskPart("inode \(status.st_ino)")
        target.parts = [DiskPart("\(here) device \(status.st_dev) \(inode.text)")]
        if let repository = facts.repository {
            target.isOfOtherPool = !repository.file.belongs(to: pool)
            let note = try OpenFolder.open(String(folder))?.note(VolumeNote.name(for: name))
            if note?.pool == pool.description { target.volume = note?.label?.identity }
            (target.repository, target.file) = (repository.identity, String(real.utf8.dropFirst(repository.folder.utf8.count + 1)))
            target.parts += [
                DiskPart("repository \(repository.identity) \(inode.text)"), inode.inner(name).inner("\(repository.identity)"),
            ]
        } else if facts.isOnNetwork {
            // Nobody knows which file server this is, so it may be any file with this number and this name.
            target.parts.append(target.hasOtherNames ? inode : inode.inner(name))
        } else {
            target.parts.append(inode.inner(name).inner("\(here) device \(status.st_dev)"))
        }
        return target
    }

    /// - Parameter target: gets the file behind a loop device.
    private mutating func parts(ofDevice link: String, _ target: inout DiskTarget, depth: Int) throws(StorageStop) -> [DiskPart] {
        guard depth < Self.deepest, let folder = HostFolders.realPath(link) else { return [] }
        if let number = SystemFile.line("\(folder)/partition") {
            return try parts(ofDevice: "\(folder)/..", &target, depth: depth + 1).map { $0.inner("partition \(number)") }
        }
        if let path = SystemFile.line("\(folder)/loop/backing_file"), let file = try self.target(of: path, depth: depth + 1) {
            target = file
            return file.parts
        }
        var below: [DiskPart] = []
        for name in SystemFile.names(in: "\(folder)/slaves", limit: 256) {
            below += try parts(ofDevice: "\(folder)/slaves/\(name)", &target, depth: depth + 1)
        }
        guard !below.isEmpty else { return parts(ofDisk: folder) }
        return Set(below.map { Self.part(of: $0, mappedAs: SystemFile.line("\(folder)/dm/uuid") ?? "") }).sorted()
    }

    /// A device of another kind, such as a multipath device or a RAID, counts as all that is below it.
    private static func part(of below: DiskPart, mappedAs uuid: String) -> DiskPart {
        // kpartx
        if uuid.hasPrefix("part"), let number = Int(uuid.dropFirst(4).prefix { $0 != "-" }) { return below.inner("partition \(number)") }
        // LVM-, the UUID of the group, and that of the volume, each with 32 characters.
        guard uuid.hasPrefix("LVM-"), uuid.utf8.count >= 68 else { return below }
        let group = "group \(uuid.dropFirst(4).prefix(32))"
        // The hidden volumes below a thin volume or a snapshot come and go, so they are left out.
        let disk = below.text.split(separator: "/").prefix { $0 != group }.joined(separator: "/")
        return DiskPart(disk).inner(group).inner("volume \(uuid.dropFirst(36).prefix(32))")
    }

    func parts(ofDisk folder: String) -> [DiskPart] {
        // An image of Ceph has no WWN. Its parent in sysfs is the folder in /sys/bus/rbd/devices.
        let image = ["cluster_fsid", "pool_id", "image_id"].compactMap { SystemFile.line("\(folder)/device/\($0)") }
        if image.count == 3 { return [DiskPart("ceph " + image.joined(separator: " "))] }
        let identity = SystemFile.line("\(folder)/device/wwid") ?? SystemFile.line("\(folder)/wwid")
        if let identity, StorageDevices.isUnique(identity) { return [DiskPart("disk \(identity)")] }
        return [
            DiskPart("\(here) disk \(SystemFile.line("\(folder)/dev") ?? "")"),
            DiskPart(anonymousDiskOf: SystemFile.line("\(folder)/size") ?? ""),
        ]
    }
}
