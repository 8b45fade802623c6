import PoolModel

// The quotas of the groups.
extension AccountTable {
    /// Refuses a machine that its group has no room for.
    ///
    /// - Parameter former: the size that the machine has now. A value that does not grow is always allowed, because the quota may be
    ///   newer than the machine's start.
    func checkQuota(
        of machine: VirtualMachine, needing new: MachineRequirements, insteadOf former: MachineRequirements?, _ machines: MachineTable,
        _ memory: QuotaMemory
    ) throws(Refused) {
        guard let group = machine.group.flatMap({ groups[$0] }), group.quota != GroupQuota() else { return }
        let used = machines.usage(of: group.id, without: machine.id, memory)
        let needed: Mebibytes = memory.of(new)
        if let limit = group.quota.memory, needed > former.map(memory.of) ?? .zero, used.memory + needed > limit {
            throw Refused(
                .quotaExceeded,
                .memoryQuotaExceeded(
                    group: group.name, limit: limit, tooLarge: needed > limit, used: used.memory, vm: machine.name, needed: needed,
                    mebibytes: (used.memory + needed).count))
        }
        if let limit = group.quota.virtualCPUs, new.virtualCPUs > former?.virtualCPUs ?? 0, used.virtualCPUs + new.virtualCPUs > limit {
            throw Refused(
                .quotaExceeded,
                .processorQuotaExceeded(
                    group: group.name, limit: limit, tooLarge: new.virtualCPUs > limit, used: used.virtualCPUs, vm: machine.name,
                    needed: new.virtualCPUs, total: used.virtualCPUs + new.virtualCPUs))
        }
    }

    /// Refuses volumes for which a group's quota has no room.
    func checkQuota(of group: GroupID?, for added: Mebibytes, _ machines: MachineTable, _ volumes: VolumeTable, at poolTime: PoolTime)
        throws(Refused)
    {
        guard added > .zero, let group = group.flatMap({ groups[$0] }), let limit = group.quota.disk else { return }
        let saved = machines.of(group.id).compactMap { machines[$0] }.reduce(Mebibytes.zero) { $0 + $1.savedMemory }
        let binned = group.excessOfBin(at: poolTime)
        let used = volumes.size(of: group.id) + saved + binned

        guard used + added > limit else { return }
        throw Refused(
            .quotaExceeded,
            .diskQuotaExceeded(
                group: group.name, limit: limit, used: used, saved: saved, binned: binned, added: added, mebibytes: (used + added).count))
    }

    /// Counts a deleted volume against the quota of its group, while its file is in the bin.
    mutating func addToBin(_ volume: Volume, _ context: ApplyContext) {
        // The file of an export skips the bin.
        guard volume.kind != .export else { return }
        guard var group = volume.group.flatMap({ groups[$0] }), group.quota.disk != nil else { return }
        group.addToBin(volume.size, at: context.time)
        group.changedAt = context.index
        store(group)
    }
}
