import PoolModel

/// An index of the rules of each machine, and of the placed machines that each tag selects. Derived from rules, tags and placements.
///
/// With it, a start reads only its own rules and the servers, however many machines and rules exist. The placements of machines that a rule
/// names are not indexed: a rule names few machines, and each is found by its name.
struct RuleIndex: Hashable, Sendable {
    private var rulesByMachine: [VirtualMachineName: Set<RuleID>] = [:]
    private var rulesByTag: [TagSelector: Set<RuleID>] = [:]
    /// The placed machines that a tag selects, by number. It has only tags that a rule uses, and no empty lists.
    private var placed: [TagSelector: [ServerID: [VirtualMachineID]]] = [:]

    /// A placed machine, as the index needs it.
    struct PlacedMachine {
        let id: VirtualMachineID
        let tags: [TagKey: String]
        let server: ServerID
    }

    // MARK: Looking

    /// The rules of a machine with this name and these tags, by number.
    func rules(of name: VirtualMachineName, _ tags: [TagKey: String]) -> [RuleID] {
        guard !rulesByTag.isEmpty || !rulesByMachine.isEmpty else { return [] }
        let named = rulesByMachine[name] ?? []
        return selectors(of: tags).reduce(into: named) { $0.formUnion(rulesByTag[$1] ?? []) }.sorted()
    }

    /// The placed machines that a tag selects, by server, each list by number.
    func placedMachines(selectedBy tag: TagSelector) -> [ServerID: [VirtualMachineID]] { placed[tag] ?? [:] }

    /// The tag selectors of rules that match these tags, in no order.
    private func selectors(of tags: [TagKey: String]) -> [TagSelector] {
        // A machine can have many tags, and the pool many rules. The shorter list is searched.
        guard tags.count < rulesByTag.count else { return rulesByTag.keys.filter { $0.selects(tags) } }
        return tags.flatMap { [TagSelector(key: $0.key), TagSelector(key: $0.key, value: $0.value)] }.filter { rulesByTag[$0] != nil }
    }

    // MARK: Changing

    /// - Parameter machines: all placed machines.
    mutating func add(_ rule: Rule, placed machines: [PlacedMachine]) {
        for name in rule.definition.machines { rulesByMachine[name, default: []].insert(rule.id) }
        for tag in rule.definition.tags {
            let isNew = rulesByTag[tag] == nil
            rulesByTag[tag, default: []].insert(rule.id)
            guard isNew else { continue }
            for machine in machines where tag.selects(machine.tags) { insert(machine.id, tag, machine.server) }
        }
    }

    mutating func remove(_ rule: Rule) {
        for name in rule.definition.machines {
            rulesByMachine[name]?.remove(rule.id)
            if rulesByMachine[name]?.isEmpty == true { rulesByMachine[name] = nil }
        }
        for tag in rule.definition.tags {
            rulesByTag[tag]?.remove(rule.id)
            guard rulesByTag[tag]?.isEmpty == true else { continue }
            rulesByTag[tag] = nil
            placed[tag] = nil
        }
    }

    mutating func place(_ id: VirtualMachineID, _ tags: [TagKey: String], on server: ServerID) {
        for tag in selectors(of: tags) { insert(id, tag, server) }
    }

    mutating func remove(_ id: VirtualMachineID, _ tags: [TagKey: String], from server: ServerID) {
        for tag in selectors(of: tags) { remove(id, tag, server) }
    }

    /// Updates the index after a tag of a placed machine has changed. Nil stands for no such tag.
    mutating func retag(_ id: VirtualMachineID, _ key: TagKey, from former: String?, to value: String?, on server: ServerID) {
        if let former { remove(id, [key: former], from: server) }
        if let value { place(id, [key: value], on: server) }
    }

    private mutating func insert(_ id: VirtualMachineID, _ tag: TagSelector, _ server: ServerID) {
        let position = placed[tag]?[server]?.position(of: id) ?? 0
        placed[tag, default: [:]][server, default: []].insert(id, at: position)
    }

    private mutating func remove(_ id: VirtualMachineID, _ tag: TagSelector, _ server: ServerID) {
        guard let position = placed[tag]?[server]?.position(of: id), placed[tag]?[server]?[position] == id else { return }
        placed[tag]?[server]?.remove(at: position)
        if placed[tag]?[server]?.isEmpty == true { placed[tag]?[server] = nil }
        if placed[tag]?.isEmpty == true { placed[tag] = nil }
    }
}

extension [VirtualMachineID] {
    /// The position of `id` in a list sorted by number, or the position where it belongs.
    func position(of id: VirtualMachineID) -> Int {
        var low = 0
        var high = count
        while low < high {
            let middle = (low + high) / 2
            if self[middle] < id { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Merges two lists that are sorted by number, without duplicates.
    func merged(with other: [VirtualMachineID]) -> [VirtualMachineID] {
        guard !isEmpty else { return other }
        var result: [VirtualMachineID] = []
        result.reserveCapacity(count + other.count)
        var (left, right) = (0, 0)
        while left < count || right < other.count {
            let takesLeft = right == other.count || left < count && self[left] <= other[right]
            let next = takesLeft ? self[left] : other[right]
            if takesLeft { left += 1 } else { right += 1 }
            if result.last != next { result.append(next) }
        }
        return result
    }
}
