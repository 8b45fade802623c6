import Glibc
import ServerEnvironment

/// The disks of a thin pool that end within an extent.
///
/// LVM's device always has whole extents. So LVM has such a disk as `.whole-NAME`, and the disk's path is a link to a shorter device on
/// top of it. Without that device the path leads nowhere, so nobody sees a wrong length.
struct ShortVolumes {
    static let prefix: String = ".whole-"

    let lvm: LogicalVolumes
    let settings: VolumeStorageSettings

    private var mapper: any ThinMapper { settings.thinMapper }
    private var lock: LockFile { LockFile(folder: settings.runFolder, name: "thin-\(lvm.group)") }

    func path(of name: String) -> String { "\(settings.devices)/\(lvm.group)/\(name)" }

    /// It starts no program, because a guest may wait.
    func nameInLVM(of file: String) -> String { SystemFile.exists(path(of: Self.prefix + file)) ? Self.prefix + file : file }

    /// Makes the devices that are missing, as after a boot, and lets them follow a resize. One failure does not keep the others.
    func show(_ volumes: [LogicalVolumes.Volume]) throws(StorageStop) {
        let names: Set<String> = Set(volumes.filter(needsWork).map(\.name))
        guard !names.isEmpty else { return }
        try lock.holding { (_) throws(StorageStop) in
            var failure: StorageStop?
            // A volume may have been deleted since the listing.
            for volume in try lvm.volumes() where names.contains(volume.name) && needsWork(volume) {
                do throws(StorageStop) { try show(volume) } catch { failure = error }
            }
            if let failure { throw failure }
        }
    }

    /// Removes the device of a volume, and runs `work` before anybody makes it again.
    func hiding(_ volume: LogicalVolumes.Volume, _ work: () throws(StorageStop) -> Void) throws(StorageStop) {
        guard volume.isShort else { return try work() }
        try lock.holding { (_) throws(StorageStop) in
            let whole: String = path(of: volume.nameInLVM)
            // The link goes first, because another volume can get the device's name.
            if let device: String = mapper.device(over: whole), SystemFile.linkTarget(path(of: volume.name)) == device {
                unlink(path(of: volume.name))
            }
            try mapper.unmap(whole)
            try work()
        }
    }

    private func needsWork(_ volume: LogicalVolumes.Volume) -> Bool {
        guard volume.isShort, mapper.canMap(path(of: volume.nameInLVM)) else { return false }
        guard let device: String = mapper.device(over: path(of: volume.nameInLVM)), SystemFile.linkTarget(path(of: volume.name)) == device
        else { return true }
        return length(of: device) < volume.length
    }

    private func length(of device: String) -> Int64 {
        let descriptor: Int32 = open(device, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return 0 }
        defer { close(descriptor) }
        return Int64(lseek(descriptor, 0, SEEK_END))
    }

    private func show(_ volume: LogicalVolumes.Volume) throws(StorageStop) {
        let whole: String = path(of: volume.nameInLVM)
        let link: String = path(of: volume.name)
        try mapper.map(volume.length, of: whole, isWritable: true)
        guard let device: String = mapper.device(over: whole) else { throw .system("create \(link)", ENODEV) }
        guard SystemFile.linkTarget(link) != device else { return }
        // Only a link that leads nowhere is replaced. Another one belongs to a logical volume of an operator.
        if access(link, F_OK) != 0 { unlink(link) }
        guard symlink(device, link) == 0 else { throw .system("create \(link)", errno) }
    }
}
