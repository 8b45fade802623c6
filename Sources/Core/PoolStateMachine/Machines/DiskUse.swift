import Placement
package import PoolModel

/// Finds the machines that have a disk, under any of its names.
///
/// It has copies of two tables. It must be gone before they change, or the change would copy them.
struct DiskUse {
    private let table: MachineTable
    private let storage: PoolStorage

    init(_ machines: MachineTable, _ storage: PoolStorage) { (table, self.storage) = (machines, storage) }

    /// The machines, running or not, whose access excludes `disk`, by number. They have its path, or a path that leads there.
    func machines(excluding disk: MachineDisk) -> [VirtualMachineID] {
        let (named, file) = (table.conflicting(with: disk), StoragePath.normalized(disk.path))
        let others = table.claims.machines(reaching: file).filter { id in
            !named.contains(id) && claims(of: id, excluding: disk.access).contains { $0.files.contains(file) }
        }
        return others.isEmpty ? named : (named + others).sorted()
    }

    /// The machine that writes to a volume now.
    func writer(of volume: VolumeID) -> VirtualMachine? {
        guard let volume = storage.volumes[volume] else { return nil }
        let writers = machines(excluding: MachineDisk(storage.path(of: volume), .read))
        return writers.lazy.compactMap { table[$0] }.first { $0.placement != nil }
    }

    /// One running machine for each disk in use that these steps copy.
    func writers(ofOriginals steps: [StorageJobSubject]) -> [VirtualMachine] { steps.compactMap { $0.source.flatMap(writer) } }

    func claims(of id: VirtualMachineID, excluding access: DiskAccess) -> [DiskClaim] {
        let disks = table[id]?.openDisks ?? []
        return table.claims[id].filter { claim in disks.contains { $0.path == claim.path && !$0.access.allows(access) } }
    }
}

// A running machine has its disks open. A suspended machine has parts of their file systems in its memory.
extension VirtualMachine {
    var isUsingDisks: Bool { placement != nil || isSuspended }
    private var isSuspended: Bool { if case .suspended = phase { true } else { false } }

    /// The servers on which its disks are in use, including the target of a migration.
    var diskServers: [ServerID] {
        [placement?.server ?? savedState?.server, migration?.target].compactMap { $0 }
    }

    /// Its disks, including those that are being attached.
    package var openDisks: [MachineDisk] {
        guard let change = deviceChange else { return requirements.disks }
        return requirements.disks + change.disks.filter { !requirements.disks.contains($0) }
    }
}
