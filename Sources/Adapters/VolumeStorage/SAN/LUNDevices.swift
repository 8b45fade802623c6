import Glibc
import PoolModel
import ServerEnvironment

/// The devices that this server has for the volumes of one LUN, and the links to them.
///
/// A device has the UUID of its volume in its name. So it never serves a later volume with the same file name.
struct LUNDevices: Sendable {
    let mapper: any LUNMapper
    private let wwid: String
    private let root: String
    private let lock: LockFile

    init(wwid: String, settings: VolumeStorageSettings) {
        self.wwid = wwid
        if let standIn = settings.lunMapper { mapper = standIn } else { mapper = KernelLUNMapper(system: settings.system) }
        root = "\(settings.devices)/ovm"
        lock = LockFile(folder: settings.runFolder, name: "san-\(wwid)-devices")
    }

    private var folder: String { "\(root)/\(wwid)" }
    private var prefix: String { "ovm_\(wwid)-" }
    var files: [String] { SystemFile.names(in: folder, limit: 100_000) }
    /// In bytes, by the names of the devices.
    var sizes: [String: Int64] { mapper.sizes().filter { $0.key.hasPrefix(prefix) } }

    func path(of file: String) -> String { "\(folder)/\(file)" }
    func name(of volume: LUNGroup.Volume) -> String { prefix + volume.uuid }

    func isActive(_ volume: LUNGroup.Volume) -> Bool {
        device(of: volume.name) == name(of: volume) && sizes[name(of: volume)] != nil && SystemFile.exists(path(of: volume.name))
    }

    /// - Returns: the path of the link.
    @discardableResult
    func activate(_ volume: LUNGroup.Volume, of group: LUNGroup, as file: String) throws(StorageStop) -> String {
        let link = path(of: file)
        try lock.holding { (_) throws(StorageStop) in
            // The link comes first, so the sweep finds each device after a crash.
            if device(of: file) != name(of: volume) {
                for path in [root, folder] where mkdir(path, 0o755) == 0 { chmod(path, 0o755) }
                unlink(link)
                guard symlink(mapper.path(of: name(of: volume)), link) == 0 else { throw StorageStop.system("create \(link)", errno) }
            }
            try map(volume, of: group)
        }
        return link
    }

    func deactivate(_ file: String) throws(StorageStop) {
        try lock.holding { (_) throws(StorageStop) in
            guard let name = device(of: file) else { return }
            // A volume that was open while it got its name has two links.
            if links(to: name).count > 1 || mapper.remove(name) { unlink(path(of: file)) }
        }
    }

    /// Returns false if the device stays open. udev or a new process may have it for a moment.
    @discardableResult
    func remove(_ name: String) throws(StorageStop) -> Bool {
        try lock.holding { (_) throws(StorageStop) -> Bool in
            for round: UInt32 in 0..<4 {
                usleep(round * 50_000)
                guard mapper.remove(name) else { continue }
                for file in links(to: name) { unlink(path(of: file)) }
                return true
            }
            return false
        }
    }

    /// Follows the changes of other servers.
    ///
    /// - Parameter former: `sizes` from before the group was read. A newer device may belong to a volume that the group lacks.
    func update(_ former: [String: Int64], from group: LUNGroup) throws(StorageStop) {
        var gone = Set(former.keys)
        for volume in group.volumes {
            let name = self.name(of: volume)
            guard let bytes = former[name] else { continue }
            gone.remove(name)
            if volume.name.hasPrefix(LogicalVolumeName.binPrefix) {
                try remove(name)
            } else if bytes < volume.facts.length {
                try lock.holding { (_) throws(StorageStop) in
                    guard sizes[name] != nil else { return }
                    try map(volume, of: group)
                }
            }
        }
        for name in gone where try !remove(name) { mapper.cutOff(name) }
    }

    /// Returns false if a device is open. The slots then stay too.
    func removeAll() throws(StorageStop) -> Bool {
        let slots = device(of: SlotVolume.name)
        for name in sizes.keys where name != slots { guard try remove(name) else { return false } }
        if let slots, try !remove(slots) { return false }
        for file in files { unlink(path(of: file)) }
        rmdir(folder)
        return true
    }

    private func map(_ volume: LUNGroup.Volume, of group: LUNGroup) throws(StorageStop) {
        guard !volume.runs.isEmpty else {
            throw .other("The logical volume \(volume.name) is not linear, so the pool cannot use it. Choose another disk.")
        }
        // Another thread may have read newer metadata.
        guard (sizes[name(of: volume)] ?? 0) <= volume.facts.length else { return }
        try map(volume.facts.length, of: volume, group)
    }

    /// Gives the device of a complete draft its exact length. It stays under the new name if it is open.
    func shorten(_ volume: LUNGroup.Volume, of group: LUNGroup, to length: Int64) throws(StorageStop) {
        try lock.holding { (_) throws(StorageStop) in
            if sizes[name(of: volume)] ?? 0 > length { try map(length, of: volume, group) }
        }
    }

    private func map(_ length: Int64, of volume: LUNGroup.Volume, _ group: LUNGroup) throws(StorageStop) {
        func offset(_ extent: Int64) -> Int64 { group.start + extent * LUNGroup.extentBytes }
        var ranges: [Range<Int64>] = []
        var left: Int64 = length
        for run in volume.runs where left > 0 {
            let count: Int64 = min(left, offset(run.upperBound) - offset(run.lowerBound))
            ranges.append(offset(run.lowerBound)..<offset(run.lowerBound) + count)
            left -= count
        }
        // With LVM's form of the UUID, LVM does not scan the guest's data, and `DiskResolver` tells the volumes apart.
        try mapper.map(name(of: volume), uuid: "LVM-\(group.uuid)\(volume.uuid)", to: ranges, ofLUN: wwid)
    }

    private func device(of file: String) -> String? { SystemFile.linkTarget(path(of: file))?.split(separator: "/").last.map(String.init) }

    private func links(to name: String) -> [String] { files.filter { device(of: $0) == name } }
}
