import Placement
import PoolModel

// The members of rules.
extension MachineTable {
    /// Whether a rule is visible: it names only visible machines. A rule with tags can select every machine, so it needs sight of
    /// everything. Deleted machines do not count.
    func sees(_ rule: RuleDefinition, _ visibility: Visibility) -> Bool {
        guard visibility != .everything else { return true }
        let members = rule.machines.compactMap { self.machine(named: $0) }
        return rule.tags.isEmpty && !members.isEmpty && members.allSatisfy(visibility.sees)
    }

    /// The members of a rule, by name. For a rule with tags this goes through all machines of the pool.
    func members(of definition: RuleDefinition) -> [VirtualMachine] { storedMembers(of: definition).map(\.machine) }

    /// The same members, without a copy of each.
    func storedMembers(of definition: RuleDefinition) -> [StoredMachine] {
        guard !definition.tags.isEmpty else { return definition.machines.compactMap { named($0) }.compactMap { stored($0) } }
        let found = stored.filter { definition.includes($0.machine.name, tags: $0.machine.tags) }
        return found.map { (name: $0.machine.name, stored: $0) }.sorted { $0.name < $1.name }.map(\.stored)
    }

    /// The placed members of a rule by server, each list by number. This reads the members only.
    func placedMembers(of definition: RuleDefinition) -> [ServerID: [VirtualMachineID]] {
        var found: [ServerID: [VirtualMachineID]] = [:]
        for name in definition.machines {
            guard let id = named(name), let server = self[id]?.placement?.server else { continue }
            found[server, default: []].append(id)
        }
        for server in Array(found.keys) { found[server]?.sort() }
        for tag in definition.tags {
            found.merge(ruleIndex.placedMachines(selectedBy: tag)) { $0.merged(with: $1) }
        }
        return found
    }

    /// The places where a rule is broken now.
    ///
    /// For anti-affinity these are the servers with several members. For affinity they are all servers with members, if there are several.
    func breaches(of definition: RuleDefinition) -> [(server: ServerID, machines: [VirtualMachineID])] {
        let placed = placedMembers(of: definition).sorted { $0.key < $1.key }.map { (server: $0.key, machines: $0.value) }
        switch definition.kind {
        case .affinity: return placed.count > 1 ? placed : []
        case .antiAffinity: return placed.filter { $0.machines.count > 1 }
        }
    }

    /// The members that are migrating to a server, by server, each list by number.
    func comingMembers(of definition: RuleDefinition) -> [ServerID: [VirtualMachineID]] {
        targets.compactMapValues { coming in
            let members = coming.filter { id in
                self[id].map { definition.includes($0.name, tags: $0.tags) } ?? false
            }
            return members.isEmpty ? nil : members.sorted()
        }
    }

    func placedOthers(among members: [VirtualMachineID], than id: VirtualMachineID) -> PlacedMembers? {
        guard let first = members.first(where: { $0 != id }).flatMap({ self[$0]?.name }) else { return nil }
        let isAmong = members.position(of: id) < members.count && members[members.position(of: id)] == id
        return PlacedMembers(first: first, count: members.count - (isAmong ? 1 : 0))
    }
}
