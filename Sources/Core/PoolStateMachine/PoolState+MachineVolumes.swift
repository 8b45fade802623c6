import PoolModel

// The volumes of virtual machines: a machine can be created, given away and deleted together with its disks.
extension PoolState {
    /// Checks the new volumes of a machine. Each one must be a disk in its configuration.
    func planDisks(
        _ definitions: [VolumeDefinition], of requirements: MachineRequirements, _ owners: ObjectOwners, _ entry: PoolEntry
    ) throws(Refused) -> [PlannedVolume] {
        guard !definitions.isEmpty else { return [] }
        let plan = try plan(definitions, owners, entry)
        for planned in plan {
            let (volume, path) = (planned.volume, path(of: planned.volume))
            guard let disk = requirements.disks.first(where: { StoragePath.normalized($0.path) == path }) else {
                throw Refused(.invalidValue, .newVolumeNotInConfiguration(path: path, kind: volume.kind, volume: volume.name))
            }
            guard volume.kind != .iso || !disk.access.isWritten else {
                throw Refused(.invalidValue, .newVolumeIsReadOnly(kind: volume.kind, volume: volume.name))
            }
            guard volume.kind == .disk || volume.kind == .iso else {
                throw Refused(.invalidValue, .volumeKindNotForMachine(volume: volume.name))
            }
        }
        return plan
    }

    /// The volumes that belong to one machine alone: its disks, and the ISO file with its settings for the first boot.
    func ownDisks(of machine: VirtualMachine) -> [Volume] {
        volumes(of: machine).filter { volume in
            // The account may have been revoked. The machine has no owner then.
            let owner = volume.owner.flatMap { accounts[$0]?.id }
            return (volume.kind == .disk || volume.isFirstBoot) && owner == machine.owner && volume.group == machine.group
                && machines(having: volume) == [machine.id]
        }
    }

    /// The volumes that are deleted with a machine. A disk that was only attached stays.
    func disksToDelete(with machine: VirtualMachine, _ entry: PoolEntry) throws(Refused) -> [Volume] {
        let usable = usableMachines(of: entry.principal)
        let found = volumes(of: machine).filter { volume in
            volume.madeWith == machine.id && usable.sees(owner: volume.owner, group: volume.group)
                && machines(having: volume) == [machine.id]
        }
        guard !found.isEmpty else { return [] }
        for volume in found { try requireIdle(volume) }
        try requireRoomForJob()
        return found
    }
}
