import PoolModel

/// A writable disk that a machine has given up in the present entry: by a detach, an edit, a rollback, a restore or its deletion.
struct ReleasedDisk: Sendable {
    let path: String
    let use: FormerUse

    static func all(of machine: VirtualMachine, keeping kept: [MachineDisk]) -> [ReleasedDisk] {
        guard machine.requirements.disks != kept else { return [] }
        let use = FormerUse(machine: machine.id, name: machine.name, owners: ObjectOwners(owner: machine.owner, group: machine.group))
        return machine.requirements.disks.filter { $0.access.isWritten && !kept.contains($0) }.map { ReleasedDisk(path: $0.path, use: use) }
    }

    /// Records in the volumes whose data they have.
    static func follow(_ state: inout PoolState) {
        guard !state.machines.releasedDisks.isEmpty else { return }
        let index = state.appliedIndex
        for disk in state.machines.releasedDisks {
            guard var volume = state.volumes.at(disk.path), volume.kind == .disk, volume.wasReady else { continue }
            volume.formerUse = disk.use
            state.storage.store(volume, at: index)
        }
        state.machines.releasedDisks = []
    }
}
