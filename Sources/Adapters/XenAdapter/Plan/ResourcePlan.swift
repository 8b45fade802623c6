package import PoolModel
import VMConfigFile

/// A domain's memory.
package struct MemoryPlan: Hashable, Sendable {
    /// The memory at the start.
    package var target: Mebibytes
    /// The upper limit for later changes, never below `target`.
    package var maximum: Mebibytes
    /// Xen's own data about the domain (`shadow_memory`).
    package var shadow: Mebibytes?
    /// The video memory (`videoram`). It is part of `target`.
    package var video: Mebibytes?

    init(_ requirements: MachineRequirements, keys: inout ConfigurationKeys) {
        target = requirements.memory
        maximum = max(requirements.memory, requirements.maximumMemory)
        shadow = keys.number("shadow_memory", 0...1_048_576).map { Mebibytes($0) }
        video = keys.domainType == .hvm ? keys.number("videoram", 0...1_024).map { Mebibytes($0) } : nil
    }
}

/// A domain's virtual CPUs.
package struct ProcessorPlan: Hashable, Sendable {
    /// The physical CPUs that virtual CPUs may use.
    package enum Affinity: Hashable, Sendable {
        /// The same CPUs for all virtual CPUs.
        case all(ProcessorSelection)
        /// One entry for each virtual CPU. Virtual CPUs beyond the list may use any CPU.
        case each([ProcessorSelection])
    }

    /// The number of CPUs that are online at the start.
    package var online: Int
    package var maximum: Int
    /// The only CPUs that Xen uses for the domain (`cpus`).
    package var hard: Affinity?
    /// The CPUs that Xen prefers for the domain (`cpus_soft`).
    package var soft: Affinity?
    /// The scheduling weight from 1 to 65,535 (`cpu_weight`). libxl's default is 256.
    package var weight: Int?
    /// The limit in hundredths of one CPU (`cap`). 0 means no limit.
    package var cap: Int?
    /// The name of a CPU pool (`pool`).
    package var pool: String?

    init(_ requirements: MachineRequirements, keys: inout ConfigurationKeys) {
        online = requirements.virtualCPUs
        maximum = max(requirements.virtualCPUs, requirements.maximumVirtualCPUs)
        hard = Self.affinity("cpus", &keys)
        soft = Self.affinity("cpus_soft", &keys)
        weight = keys.number("cpu_weight", 1...65_535)
        cap = keys.number("cap", 0...65_535).map { [maximum] in MachineLimits.cap($0, forAtMost: maximum) }
        pool = keys.text("pool")
    }

    private static func affinity(_ key: String, _ keys: inout ConfigurationKeys) -> Affinity? {
        let value = keys.take(key)
        let affinity: Affinity?
        switch value {
        case nil, .text(""): return nil
        case .list(let elements):
            let selections = elements.map { ProcessorSelection($0.flatText) }
            affinity = selections.contains(nil) ? nil : .each(selections.compactMap { $0 })
        case .some(let value): affinity = ProcessorSelection(value.flatText).map { .all($0) }
        }
        if affinity == nil { keys.warnShape(key, "a CPU list such as \"0-3,^1\", \"nodes:0\" or \"all\"") }
        return affinity
    }
}

/// A selection of physical CPUs in the syntax of xl.cfg(5): `all`, `0-3,^1`, `nodes:0-1,^node:1`.
package struct ProcessorSelection: Hashable, Sendable {
    /// One part of the selection. Later parts change the result of earlier ones.
    struct Term: Hashable {
        /// Whether the part removes CPUs (`^`).
        let isExcluded: Bool
        /// Whether the range contains NUMA nodes instead of CPUs.
        let isNodes: Bool
        /// The range, or nil for all.
        let range: ClosedRange<Int>?
    }

    let terms: [Term]

    /// The highest accepted number of a CPU or node.
    private static let highest = 65_535
    private static let mostTerms = 1_024

    /// Returns nil if the text is not a valid selection.
    package init?(_ text: String) {
        var terms: [Term] = []
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            guard terms.count < Self.mostTerms, let term = Self.term(part.filter { $0 != " " }[...]) else { return nil }
            terms.append(term)
        }
        self.terms = terms
    }

    private static func term(_ text: Substring) -> Term? {
        var rest = text
        let isExcluded = rest.hasPrefix("^")
        if isExcluded { rest = rest.dropFirst() }
        let isNodes = rest.hasPrefix("node:") || rest.hasPrefix("nodes:")
        if isNodes { rest = rest.drop { $0 != ":" }.dropFirst() }
        if rest == "all" { return Term(isExcluded: isExcluded, isNodes: isNodes, range: nil) }
        // xl accepts `node:0-node:1` too.
        let ends = rest.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false).map { number($0) }
        guard let low = ends.first ?? nil else { return nil }
        guard ends.count == 2 else { return Term(isExcluded: isExcluded, isNodes: isNodes, range: low...low) }
        guard let high = ends[1], high >= low else { return nil }
        return Term(isExcluded: isExcluded, isNodes: isNodes, range: low...high)
    }

    private static func number(_ text: Substring) -> Int? {
        guard (1...5).contains(text.utf8.count), text.allSatisfy({ $0.isASCII && $0.isNumber }), let number = Int(text) else { return nil }
        return number <= highest ? number : nil
    }

    /// Returns the selected CPUs of a server, sorted. The list is empty if no CPU matches.
    package func processors(of topology: XenTopology) -> [Int] {
        var chosen: Set<Int> = []
        for term in terms {
            let matching = topology.nodes.indices.filter { processor in
                guard let node = topology.nodes[processor] else { return false }
                return term.range?.contains(term.isNodes ? node : processor) ?? true
            }
            if term.isExcluded { chosen.subtract(matching) } else { chosen.formUnion(matching) }
        }
        return chosen.sorted()
    }
}

/// The physical CPUs of a server.
package struct XenTopology: Hashable, Sendable {
    /// The NUMA node of each CPU, by CPU number. It is nil for an offline CPU.
    package let nodes: [Int?]

    package init(nodes: [Int?]) { self.nodes = nodes }
}
