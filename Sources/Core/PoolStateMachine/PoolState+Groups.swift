import PoolModel

extension PoolState {
    mutating func createGroup(_ definition: GroupDefinition, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        try requireFree(definition.name)
        guard groups.count < PoolLimits.groups else {
            throw Refused(.tooManyGroups, "The pool has reached its limit of \(PoolLimits.groups) groups. Delete some first.")
        }
        let id = GroupID(appliedIndex.number)
        groups[id] = AccountGroup(id: id, name: definition.name, quota: definition.quota)
        note(
            entry, .group, definition.name.text, .groupCreated,
            "Group \"\(definition.name)\" was created. It \(Self.sentence(of: definition.quota, "has", "may use")).")
        return .group(id)
    }

    private func requireFree(_ name: GroupName) throws(Refused) {
        guard group(named: name) == nil else {
            throw Refused(
                .groupNameTaken,
                "There is already a group named \"\(name)\". Choose another name, or look at that group: `ovm group show \(name)`.")
        }
    }

    mutating func carryOut(_ request: GroupRequest, on id: GroupID, _ entry: PoolEntry) throws(Refused) -> CommandResult {
        guard var group = groups[id] else { throw Self.notFound(GroupReference.numbered(id)) }
        let former = group
        switch request {
        case .rename(let name):
            guard name != former.name else { return .none }
            try requireFree(name)
            group.name = name
            // The event is added under both names, because people search for either.
            for object in [former.name, name] {
                note(entry, .group, object.text, .groupChanged, "Group \"\(former.name)\" was renamed to \"\(name)\".")
            }
        case .setQuota(let quota):
            guard quota != former.quota else { return .none }
            group.quota = quota
            note(
                entry, .group, group.name.text, .groupChanged,
                """
                Group "\(group.name)" \(Self.sentence(of: quota, "now has", "may now use")). Before, it \
                \(Self.sentence(of: former.quota, "had", "could use")).
                """)
        case .delete:
            try requireEmpty(group)
            groups[id] = nil
            note(entry, .group, group.name.text, .groupDeleted, "Group \"\(group.name)\" was deleted.")
            return .none
        }
        group.changedAt = appliedIndex
        groups[id] = group
        return .none
    }

    private func requireEmpty(_ group: AccountGroup) throws(Refused) {
        func refusal(_ kind: String, _ first: String, _ count: Int, _ remedy: String) -> Refused {
            let names = count > 1 ? "\(first) and \(count - 1) more" : first
            return Refused(.groupInUse, "Group \"\(group.name)\" still has \(kind): \(names). \(remedy)")
        }
        let owned = machines.of(group.id)
        if let machine = owned.first.flatMap({ machines[$0]?.name.text }) {
            throw refusal(
                "virtual machines", machine, owned.count,
                "Move each of them to another group first: `ovm vm set \(machine) --group GROUP`.")
        }
        let count = volumes.count(of: group.id)
        if count > 0, let volume = volumes.values.filter({ $0.group == group.id }).map(\.name).min() {
            throw refusal("disks or ISO files", "\"\(volume)\"", count, "Delete each of them first: `ovm disk rm \(volume)`.")
        }
        if let template = templates.values.filter({ $0.group == group.id }).map(\.name).min() {
            throw refusal("templates", "\"\(template)\"", 1, "Delete each of them first: `ovm template rm \(template)`.")
        }
        let members = members(of: group.id)
        if let member = members.first?.name {
            throw refusal(
                "members", member, members.count,
                "Remove each member first: `ovm account set \(member) --remove-group \(group.name)`.")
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

    func existingGroup(_ reference: GroupReference) throws(Refused) -> AccountGroup {
        guard let group = groups[try number(of: reference)] else { throw Self.notFound(reference) }
        return group
    }

    func checkCount(of groups: [some Any]) throws(Refused) {
        guard groups.count > PoolLimits.groupsPerAccount else { return }
        throw Refused(
            .invalidValue,
            """
            An account can be in at most \(PoolLimits.groupsPerAccount) groups, but this one would be in \(groups.count). Choose fewer \
            groups.
            """)
    }

    /// The names of groups, as a list for people.
    func names(of ids: [GroupID]) -> String { ids.compactMap { groups[$0] }.map { "\"\($0.name)\"" }.joined(separator: ", ") }

    /// Returns ` VERB group NAMES`, or nothing without names.
    static func words(for names: String, _ verb: String) -> String {
        names.isEmpty ? "" : " \(verb) \(names.contains(where: { $0 == "," }) ? "the groups" : "group") \(names)"
    }

    /// Describes a quota, as a text that follows the group's name.
    private static func sentence(of quota: GroupQuota, _ has: String, _ mayUse: String) -> String {
        let limits = [
            quota.memory.map { "\($0) of memory" }, quota.virtualCPUs.map { "\($0) virtual CPUs" },
            quota.disk.map { "\($0) of disk space" },
        ].compactMap(\.self)
        return limits.isEmpty ? "\(has) no quota" : "\(mayUse) at most \(enumeration(limits))"
    }
}
