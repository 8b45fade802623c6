package import PoolModel
import VMConfigFile

/// The disks that the backups of a machine leave out. The tag `no-backup.NAME` names one, by its name in the pool or by its device.
package struct SkippedDisks {
    private static let prefix = "no-backup."

    package private(set) var devices: [String] = []
    /// Normalized.
    private(set) var paths: [String] = []

    /// Parses the vm.cfg if the machine has such a tag.
    package init(of machine: VirtualMachine, in view: PoolView) {
        let names = Self.names(in: machine, view.state)
        guard !names.isEmpty else { return }
        let disks: [DiskConfiguration]
        do { disks = try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg").settings.disks } catch { return }
        // One tag must not hit two disks, so a device comes before a disk with the same name.
        let volumeNames = names.subtracting(disks.map(\.virtualDevice))
        for disk in disks where !disk.isCDROM {
            let path = disk.hostPath.map(StoragePath.normalized)
            let volume = path.flatMap { view.state.volumes.at($0) }
            guard names.contains(disk.virtualDevice) || volume.map({ volumeNames.contains($0.name.text) }) == true else { continue }
            devices.append(disk.virtualDevice)
            if let path { paths.append(path) }
        }
    }

    /// The files outside the repositories that are in the machine's CD drives. No backup has them.
    static func media(of machine: VirtualMachine, _ state: PoolState) -> [String] {
        guard state.context.decides(by: .backupNamesMedia) else { return [] }
        let disks: [DiskConfiguration]
        do { disks = try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg").settings.disks } catch { return [] }
        // An address in the network can have a password.
        let paths: [String] = disks.filter { $0.isCDROM && !$0.isOnNetwork }.compactMap(\.hostPath).map(StoragePath.normalized)
        return paths.filter { state.volumes.at($0) == nil }
    }

    static func isTag(_ key: TagKey) -> Bool { key.text.hasPrefix(prefix) }

    /// A user's tags count only while no plan selects the machine. He may have set them before the plan was made.
    static func names(in machine: VirtualMachine, _ state: PoolState) -> Set<String> {
        var keys: [TagKey] = machine.tags.keys.filter(isTag)
        if !keys.isEmpty, !state.backups.plans(of: machine).isEmpty { keys.removeAll { machine.authors.tags[$0] == .user } }
        return Set(keys.map { String($0.text.dropFirst(prefix.count)) })
    }
}
