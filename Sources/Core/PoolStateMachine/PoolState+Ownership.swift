package import PoolModel

// The owners and groups of virtual machines, and the quotas of the groups.
extension PoolState {
    /// Chooses the group of a new machine, volume or template: the one that the definition names, or else the only group of its creator.
    func group(of reference: GroupReference?, _ entry: PoolEntry) throws(Refused) -> GroupID? {
        if let reference { return try existingGroup(reference).id }
        guard case .operator(_, let id, _) = entry.principal, let account = accounts[id], let first = account.groups.first else {
            return nil
        }
        guard account.groups.count > 1 else { return first }
        guard account.role < .manager else { return nil }
        throw Refused(
            .invalidValue,
            .groupIsAmbiguous(account: account.name, groups: names(of: account.groups), group: groups[first]?.name.text ?? "GROUP"))
    }

    mutating func assign(
        _ id: VirtualMachineID, owner: AccountReference?, group: GroupReference?, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        let machine = try existing(id)
        var changed = machine
        var (newOwner, newGroup) = (String?.none, GroupName?.none)
        if let owner {
            guard let account = accounts[try number(of: owner)] else { throw Self.notFound(owner) }
            changed.owner = account.id
            if changed.owner != machine.owner { newOwner = account.name }
        }
        if let group {
            let target = try existingGroup(group)
            changed.group = target.id
            if changed.group != machine.group { newGroup = target.name }
        }
        guard newOwner != nil || newGroup != nil else { return .none }
        if changed.group != machine.group, machine.usesQuota { try checkQuota(of: changed, needing: machine.reserved) }
        let disks = ownDisks(of: machine)
        if changed.group != machine.group {
            try checkQuota(of: changed.group, for: disks.reduce(machine.savedMemory) { $0 + $1.sizeInQuota })
        }
        store(changed)
        for var disk in disks {
            (disk.owner, disk.group) = (changed.owner, changed.group)
            store(disk)
        }
        note(
            entry, .machine, machine.name.text, .machineAssigned, .machineWasAssigned(vm: machine.name, account: newOwner, group: newGroup))
        return .none
    }

    /// Leaves the objects that an account has in these groups to the groups. As their owner, the account could still use them.
    mutating func disown(objectsIn left: [GroupID], by account: AccountID) {
        func isLeft(_ owner: AccountID?, _ group: GroupID?) -> Bool { owner == account && group.map(left.contains) == true }
        for var machine in left.flatMap({ machines.of($0) }).compactMap({ machines[$0] }) where machine.owner == account {
            machine.owner = nil
            store(machine)
        }
        for var volume in left.isEmpty ? [] : volumes.values.filter({ isLeft($0.owner, $0.group) }) {
            volume.owner = nil
            store(volume)
        }
        for var template in templates.values.filter({ isLeft($0.owner, $0.group) }) {
            template.owner = nil
            store(template)
        }
    }

    // MARK: Quotas

    /// The resources that the machines of a group use now, without one of them. Machines that the pool will start by itself count too.
    package func usage(of group: GroupID, without left: VirtualMachineID? = nil) -> (memory: Mebibytes, virtualCPUs: Int) {
        var sum = (memory: Mebibytes.zero, virtualCPUs: 0)
        for machine in machines.of(group).compactMap({ machines[$0] }) where machine.usesQuota && machine.id != left {
            sum.memory = sum.memory + machine.reserved.memory
            sum.virtualCPUs += machine.reserved.virtualCPUs
        }
        return sum
    }

    /// Refuses a machine that its group has no room for.
    ///
    /// - Parameter former: the size that the machine has now. A value that does not grow is always allowed, because the quota may be
    ///   newer than the machine's start.
    func checkQuota(
        of machine: VirtualMachine, needing new: MachineRequirements, insteadOf former: MachineRequirements? = nil
    ) throws(Refused) {
        guard let group = machine.group.flatMap({ groups[$0] }), group.quota != GroupQuota() else { return }
        let used = usage(of: group.id, without: machine.id)
        if let limit = group.quota.memory, new.memory > former?.memory ?? .zero, used.memory + new.memory > limit {
            throw Refused(
                .quotaExceeded,
                .memoryQuotaExceeded(
                    group: group.name, limit: limit, tooLarge: new.memory > limit, used: used.memory, vm: machine.name, needed: new.memory,
                    mebibytes: (used.memory + new.memory).count))
        }
        if let limit = group.quota.virtualCPUs, new.virtualCPUs > former?.virtualCPUs ?? 0, used.virtualCPUs + new.virtualCPUs > limit {
            throw Refused(
                .quotaExceeded,
                .processorQuotaExceeded(
                    group: group.name, limit: limit, tooLarge: new.virtualCPUs > limit, used: used.virtualCPUs, vm: machine.name,
                    needed: new.virtualCPUs, total: used.virtualCPUs + new.virtualCPUs))
        }
    }
}

extension VirtualMachine {
    /// Whether the machine counts in the quota of its group: it has a server, or the pool will start it by itself.
    fileprivate var usesQuota: Bool { placement != nil || waitsForStart }

    /// The size of its saved memory, from the request to suspend it on.
    var savedMemory: Mebibytes { savedState == nil ? .zero : requirements.memory }
}
