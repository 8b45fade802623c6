import PoolModel

extension AccountTable {
    mutating func createGroup(_ definition: GroupDefinition, _ context: inout ApplyContext) throws(Refused) -> CommandResult {
        try requireFree(definition.name)
        guard groups.count < PoolLimits.groups else {
            throw Refused(.tooManyGroups, .groupLimitReached(limit: PoolLimits.groups))
        }
        let id = GroupID(context.index.number)
        store(AccountGroup(id: id, name: definition.name, quota: definition.quota))
        context.note(
            .group, definition.name.text, .groupCreated,
            .groupWasCreated(group: definition.name, limits: Self.limits(of: definition.quota)))
        return .group(id)
    }

    private func requireFree(_ name: GroupName) throws(Refused) {
        guard group(named: name) == nil else {
            throw Refused(.groupNameTaken, .groupExists(group: name))
        }
    }

    mutating func carryOut(
        _ request: GroupRequest, on reference: GroupReference, _ machines: MachineTable, _ storage: PoolStorage,
        _ context: inout ApplyContext
    ) throws(Refused) -> CommandResult {
        var group = try existingGroup(reference)
        let former = group
        switch request {
        case .rename(let name):
            guard name != former.name else { return .none }
            try requireFree(name)
            group.name = name
            // The event is added under both names, because people search for either.
            for object in [former.name, name] {
                context.note(.group, object.text, .groupChanged, .groupRenamed(former: former.name, group: name))
            }
        case .setQuota(let quota):
            guard quota != former.quota else { return .none }
            group.quota = quota
            context.note(
                .group, group.name.text, .groupChanged,
                .groupQuotaChanged(group: group.name, limits: Self.limits(of: quota), former: Self.limits(of: former.quota)))
        case .delete:
            try requireEmpty(group, machines, storage)
            remove(group)
            context.note(.group, group.name.text, .groupDeleted, .groupWasDeleted(group: group.name))
            return .none
        }
        group.changedAt = context.index
        store(group)
        return .none
    }

    private func requireEmpty(_ group: AccountGroup, _ machines: MachineTable, _ storage: PoolStorage) throws(Refused) {
        let owned = machines.of(group.id)
        if let machine = owned.first.flatMap({ machines[$0]?.name.text }) {
            throw Refused(.groupInUse, .groupHasMachines(group: group.name, vm: machine, rest: owned.count - 1))
        }
        let count = storage.volumes.count(of: group.id)
        if count > 0, let volume = storage.volumes.values.filter({ $0.group == group.id }).map(\.name).min() {
            throw Refused(.groupInUse, .groupHasVolumes(group: group.name, volume: volume, rest: count - 1))
        }
        if let template = storage.templates.values.filter({ $0.group == group.id }).map(\.name).min() {
            throw Refused(.groupInUse, .groupHasTemplates(group: group.name, template: template))
        }
        let members = members(of: group.id)
        if let member = members.first?.name {
            throw Refused(.groupInUse, .groupHasMembers(group: group.name, account: member, rest: members.count - 1))
        }
    }

    // MARK: Names

    /// The groups that a request names: sorted, without duplicates.
    func groups(_ references: [GroupReference]) throws(Refused) -> [GroupID] {
        try checkCount(of: references)
        var found: Set<GroupID> = []
        for reference in references { found.insert(try existingGroup(reference).id) }
        return found.sorted()
    }

    func checkCount(of groups: [some Any]) throws(Refused) {
        guard groups.count > PoolLimits.groupsPerAccount else { return }
        throw Refused(.invalidValue, .accountInTooManyGroups(limit: PoolLimits.groupsPerAccount, count: groups.count))
    }

    /// The names of groups, as a list for people.
    func names(of ids: [GroupID]) -> [GroupName] { ids.compactMap { groups[$0]?.name } }

    /// Describes a quota, as a text that follows the group's name.
    private static func limits(of quota: GroupQuota) -> [Message] {
        [
            quota.memory.map { Message.memoryLimit(size: $0 as Mebibytes) },
            quota.virtualCPUs.map { Message.processorLimit(count: $0 as Int) }, quota.disk.map { Message.diskLimit(size: $0 as Mebibytes) },
        ].compactMap(\.self)
    }
}
