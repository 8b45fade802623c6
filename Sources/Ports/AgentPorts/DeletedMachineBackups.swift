package import PoolModel
package import PoolStateMachine

extension BackupListing {
    /// Each deleted machine counts at least so much, because its backups also cost room in the pool's ledger.
    private static let leastOfMachine: Int = 1_024

    /// The reason why a user may not delete the machine. Nil if there is none.
    ///
    /// The backups of a deleted machine never expire. So one disk quota could fill the target with any number of machines. Each of them
    /// counts with its largest backup, because the plan and not the user decides how many stay.
    /// - Parameter state: the view of the whole pool.
    package func excess(afterDeleting machine: VirtualMachine, in state: PoolView) -> Message? {
        let planned: [ListedBackup] = backups.filter { $0.run != nil && $0.pool == state.pool?.pool }
        // The machine may have had another group at the time of a backup.
        let groups: Set<GroupID> = Set(planned.filter { $0.machine == machine.id }.compactMap(\.owners.group))
        for id in groups.sorted() {
            guard let group = state.groups[id], let quota = group.quota.disk else { continue }
            var largest: [VirtualMachineID: Int] = [:]
            for backup in planned where backup.owners.group == id {
                guard let former = backup.machine, state.isDeleted(former) else { continue }
                largest[former] = max(largest[former] ?? Self.leastOfMachine, backup.data.count)
            }
            let used: Int = largest.values.reduce(0, +)
            let factor: Int = BackupLimits.manualBackups
            guard used > 0, used / factor >= quota.count else { continue }
            return .deletedMachinesExceedQuota(used: Mebibytes(used), group: group.name, factor: factor, quota: quota, vm: machine.name)
        }
        return nil
    }
}

extension ListedBackup {
    /// The data of all disks, before deduplication. The target may be forged, so no disk counts more than 4 PiB, and no sum overflows.
    var data: Mebibytes { stored.disks.reduce(Mebibytes.zero) { $0 + Mebibytes(wholeIn: min($1.dataBytes, 1 << 52)) } }
}
