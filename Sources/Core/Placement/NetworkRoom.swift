import PoolModel

/// The rates that a machine needs.
struct NetworkNeeds: Hashable, Sendable {
    /// By bridge, in kilobits per second.
    let rates: [String: Int]
    /// The bridges, sorted by name.
    let bridges: [String]

    init(_ interfaces: [InterfaceRequirement]) {
        var rates: [String: Int] = [:]
        for interface in interfaces { rates[interface.bridge, default: 0] += interface.rate.count }
        self.rates = rates
        bridges = rates.keys.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }
}

/// The free capacity of the cards behind a machine's bridges.
///
/// Bridges can share cards, so each bridge has two limits: its own cards, and all cards of its group. A group contains all bridges that
/// share cards, directly or through other bridges. A rate that is reserved on one of them uses the cards of the whole group.
struct NetworkRoom {
    /// A limit for the rates of a machine, in kilobits per second.
    struct Bound {
        /// The bridge that the refusal names.
        let bridge: String
        /// The rate that the machine needs on this bridge, or on the whole group.
        let needed: Int
        /// The rate that is not reserved yet.
        let free: Int
        /// The speed of all cards together. More than 0.
        let speed: Int
    }

    /// One or two limits for each bridge of the machine, sorted by name. A bridge without cards has no limit.
    let bounds: [Bound]

    /// - Parameter reserved: the reserved rates by bridge, in kilobits per second.
    init(_ facts: ServerFacts, reserved: [String: Int], needs: NetworkNeeds) {
        let rates = needs.rates
        bounds = needs.bridges.flatMap { name -> [Bound] in
            guard let bridge = facts.bridges.first(where: { $0.name == name }) else { return [] }
            let sharesCards = facts.bridges.contains { other in
                other.name != name && other.cards.contains { bridge.cards.contains($0) }
            }
            guard sharesCards else {
                // Most bridges have their own cards. Then both limits are equal, and no group has to be found.
                let speed = facts.cards.reduce(0) { bridge.cards.contains($1.name) ? $0 + $1.speed.count : $0 }
                guard speed > 0 else { return [] }
                let free = max(0, speed - (reserved[name] ?? 0))
                return [Bound(bridge: name, needed: rates[name] ?? 0, free: free, speed: speed)]
            }
            let own = Group(of: bridge)
            return [own, own.grown(by: facts)].compactMap { group in
                let speed = group.speed(facts)
                guard speed > 0 else { return nil }
                return Bound(bridge: name, needed: group.sum(rates), free: max(0, speed - group.sum(reserved)), speed: speed)
            }
        }
    }

    /// All limits of a server: one for each bridge with cards, and one for each group of several bridges. The speeds are more than 0.
    static func limits(of facts: ServerFacts) -> [(bridges: [String], speed: Int)] {
        var limits: [(bridges: [String], speed: Int)] = []
        var grouped: Set<String> = []
        for bridge in facts.bridges where !bridge.cards.isEmpty {
            let own = Group(of: bridge)
            limits.append(([bridge.name], own.speed(facts)))
            guard !grouped.contains(bridge.name) else { continue }
            let group = own.grown(by: facts)
            grouped.formUnion(group.bridges)
            if group.bridges.count > 1 { limits.append((group.bridges.sorted(), group.speed(facts))) }
        }
        return limits.filter { $0.speed > 0 }
    }

    /// Bridges and the cards behind them. The sets are used only for sums and memberships, so their order does not matter.
    private struct Group {
        private(set) var bridges: Set<String>
        private var cards: Set<String>

        init(of bridge: NetworkBridge) {
            bridges = [bridge.name]
            cards = Set(bridge.cards)
        }

        /// Returns the group with all bridges that can be reached over the server's cards.
        func grown(by facts: ServerFacts) -> Group {
            let known = Set(facts.cards.map(\.name))
            var group = self
            group.cards.formIntersection(known)
            var count = 0
            while group.bridges.count > count {
                count = group.bridges.count
                for bridge in facts.bridges where !group.cards.isDisjoint(with: bridge.cards) {
                    group.bridges.insert(bridge.name)
                    group.cards.formUnion(known.intersection(bridge.cards))
                }
            }
            return group
        }

        func speed(_ facts: ServerFacts) -> Int { facts.cards.filter { cards.contains($0.name) }.reduce(0) { $0 + $1.speed.count } }
        func sum(_ rates: [String: Int]) -> Int { bridges.reduce(0) { $0 + (rates[$1] ?? 0) } }
    }
}
