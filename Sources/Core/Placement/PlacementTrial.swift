package import PoolModel

/// Tries many placements one after the other, on tables of integers. It chooses the servers that `PlacementPlanner.decide` would choose.
///
/// `decide` collects a reason for every server, which is too slow for thousands of machines. A trial compares numbers first. It asks the
/// planner about disks and equipment only for the server that it is about to choose. A server is named by its place among the candidates.
package struct PlacementTrial: Sendable {
    /// The resources and the rules of one machine, in the terms of one trial.
    package struct Demand: Sendable {
        package let memory: Int
        package let virtualCPUs: Int
        fileprivate let overhead: Int
        fileprivate let rates: [Rate]
        fileprivate let rules: [Int]
        fileprivate let devices: [String]
    }

    /// The rate that a machine needs on one bridge, in kilobits per second.
    fileprivate struct Rate: Sendable {
        let bridge: String
        var needed: Int
        /// For each server.
        let links: [Links]
    }

    /// The places in `links` of the two limits of a bridge: its own cards, and those of its group. -1 stands for no limit.
    fileprivate struct Links: Sendable {
        var own = -1
        var group = -1
    }

    private struct Host: Sendable {
        let isOpen: Bool
        let memory: Int
        let processors: Int
        let chargesOverhead: Bool
        var usedMemory = 0
        var usedProcessors = 0
        var machines = 0
        /// The automatic starts that are under way.
        var starts = 0
    }

    /// A server that has room, with the numbers by which `decide` compares servers. The least is the best.
    private struct Fit {
        let place: Int
        let rank: (brokenRules: Int, machinesInConflict: Int, score: Int, sum: Int, machines: Int)
    }

    private enum Finding {
        case fits(Fit)
        case breaks(rule: Int)
        case lacksDevice(Int)
        case exceedsMemory
        case exceedsProcessors
        case exceedsRate(rate: Int, needed: Int, free: Int)
    }

    package let candidates: [PlacementCandidate]
    /// The places of the candidates, sorted by name.
    private let byName: [Int]
    private var hosts: [Host]
    private var links: [(speed: Int, used: Int)] = []
    private var linksOfBridge: [String: [Links]] = [:]
    private let ruleNames: [RuleName]
    private var rules: [(isHard: Bool, isAffinity: Bool, members: Int)]
    /// For each rule, the number of its members on each server.
    private var members: [[Int]]
    /// For each server, the number of machines that use each PCI or USB device.
    private var deviceUsers: [[String: Int]]

    /// Begins with empty servers. The reservations of the candidates do not count.
    ///
    /// - Parameter candidates: sorted by number.
    package init(candidates: [PlacementCandidate], overcommitRatio: Int, rules: [RuleDefinition]) {
        self.candidates = candidates
        byName = candidates.indices.sorted { candidates[$0].name < candidates[$1].name }
        hosts = candidates.map { candidate in
            Host(
                isOpen: candidate.availability == .active && candidate.roles.contains(.virtualMachine) && candidate.facts != nil,
                memory: candidate.facts?.capacity.count ?? 0, processors: (candidate.facts?.processors ?? 0) * overcommitRatio,
                chargesOverhead: candidate.facts?.chargesOverhead ?? false)
        }
        deviceUsers = Array(repeating: [:], count: candidates.count)
        ruleNames = rules.map(\.name)
        self.rules = rules.map { ($0.strength == .hard, $0.kind == .affinity, 0) }
        members = Array(repeating: Array(repeating: 0, count: candidates.count), count: rules.count)
        let none = Array(repeating: Links(), count: candidates.count)
        for (place, candidate) in candidates.enumerated() {
            for limit in candidate.facts.map(NetworkRoom.limits) ?? [] {
                for bridge in limit.bridges {
                    let path: WritableKeyPath<Links, Int> = limit.bridges.count > 1 ? \.group : \.own
                    linksOfBridge[bridge, default: none][place][keyPath: path] = links.count
                }
                links.append((limit.speed, 0))
            }
        }
    }

    /// - Parameter rules: the places of the machine's rules in the list that the trial began with.
    package func demand(of needs: MachineRequirements, rules: [Int]) -> Demand {
        var rates: [Rate] = []
        for interface in needs.interfaces {
            if let known = rates.firstIndex(where: { $0.bridge == interface.bridge }) {
                rates[known].needed += interface.rate.count
            } else if let links = linksOfBridge[interface.bridge] {
                rates.append(Rate(bridge: interface.bridge, needed: interface.rate.count, links: links))
            }
        }
        return Demand(
            memory: needs.memory.count, virtualCPUs: needs.virtualCPUs, overhead: needs.overhead.count, rates: rates, rules: rules,
            devices: needs.devices)
    }

    // MARK: Changing

    package mutating func add(_ demand: Demand, on place: Int) { count(demand, on: place, 1) }
    package mutating func remove(_ demand: Demand, from place: Int) { count(demand, on: place, -1) }

    private mutating func count(_ demand: Demand, on place: Int, _ sign: Int) {
        let taken: Int = memory(for: demand, on: place)
        hosts[place].usedMemory += sign * taken
        hosts[place].usedProcessors += sign * demand.virtualCPUs
        hosts[place].machines += sign
        for name in demand.devices { deviceUsers[place][name, default: 0] += sign }
        for rate in demand.rates {
            let limits = rate.links[place]
            if limits.own >= 0 { links[limits.own].used += sign * rate.needed }
            if limits.group >= 0 { links[limits.group].used += sign * rate.needed }
        }
        for rule in demand.rules {
            members[rule][place] += sign
            rules[rule].members += sign
        }
    }

    /// Places a machine as an automatic start does: on the best server that is not busy with other starts.
    ///
    /// - Parameters:
    ///   - question: has the trial's candidates. Only its preferred servers, its disks and its equipment count.
    ///   - failed: a server that takes nothing.
    /// - Returns: the server. Nil if none can take the machine.
    package mutating func start(_ demand: Demand, _ question: PlacementQuestion, without failed: Int? = nil) -> Int? {
        var fits: [Fit] = []
        fits.reserveCapacity(hosts.count)
        for place in byName where place != failed && isAllowed(place, question) {
            if case .fits(let fit) = finding(of: demand, on: place) { fits.append(fit) }
        }
        guard var chosen = Self.best(of: &fits, question, where: { _ in true }) else { return nil }
        let limit = PoolLimits.automaticStartsOfServer
        if hosts[chosen.place].starts >= limit {
            let broken = chosen.rank.brokenRules
            if let free = Self.best(of: &fits, question, where: { hosts[$0.place].starts < limit && $0.rank.brokenRules == broken }) {
                chosen = free
            } else {
                finishStarts()
            }
        }
        hosts[chosen.place].starts += 1
        add(demand, on: chosen.place)
        return chosen.place
    }

    /// Lets all machines that were started run, so that no server is busy.
    package mutating func finishStarts() {
        for place in hosts.indices { hosts[place].starts = 0 }
    }

    /// Returns the best server that has the disks and the equipment. Better ones without them are taken out of the list.
    private static func best(of fits: inout [Fit], _ question: PlacementQuestion, where isWanted: (Fit) -> Bool) -> Fit? {
        while true {
            var best: Int?
            for index in fits.indices where isWanted(fits[index]) && best.map({ fits[index].rank < fits[$0].rank }) ?? true { best = index }
            guard let best else { return nil }
            if PlacementPlanner.refusalOfEquipment(at: fits[best].place, question) == nil { return fits[best] }
            fits.remove(at: best)
        }
    }

    // MARK: Looking

    /// The memory that the machines on a server reserve, in MiB.
    package func usedMemory(on place: Int) -> Int { hosts[place].usedMemory }

    /// The memory that a machine takes on a server, in MiB.
    package func memory(for demand: Demand, on place: Int) -> Int { demand.memory + (hosts[place].chargesOverhead ? demand.overhead : 0) }

    /// Whether a server takes machines.
    package func isOpen(_ place: Int) -> Bool { hosts[place].isOpen }

    /// Whether a server has the free resources for a machine, and no hard rule forbids it.
    package func hasRoom(for demand: Demand, on place: Int) -> Bool {
        if case .fits = finding(of: demand, on: place) { true } else { false }
    }

    /// The number of soft rules that a machine would break on a server, and of the machines in conflict.
    package func softConflicts(of demand: Demand, on place: Int) -> (rules: Int, machines: Int) {
        var found = (rules: 0, machines: 0)
        for rule in demand.rules where !rules[rule].isHard {
            let others = conflicts(with: rule, on: place)
            if others > 0 { found = (found.rules + 1, found.machines + others) }
        }
        return found
    }

    /// The reason why `start` finds no server. It is that of the server with the most free memory, among those with the machine's
    /// equipment if there are any. Nil if no allowed server takes machines.
    package func obstacle(to demand: Demand, _ question: PlacementQuestion, without failed: Int) -> (ServerName, PlacementRefusal)? {
        let free = { (place: Int) in hosts[place].memory - hosts[place].usedMemory }
        var first: (ServerName, PlacementRefusal)?
        for place in byName.filter({ $0 != failed && isAllowed($0, question) }).sorted(by: { free($0) > free($1) }) {
            if let refusal = PlacementPlanner.refusalOfEquipment(at: place, question) {
                first = first ?? (candidates[place].name, refusal)
            } else if let refusal = refusal(of: demand, on: place) {
                return (candidates[place].name, refusal)
            }
        }
        return first
    }

    private func refusal(of demand: Demand, on place: Int) -> PlacementRefusal? {
        let host = hosts[place]
        return switch finding(of: demand, on: place) {
        case .fits: nil
        case .breaks(let rule):
            .brokenRule(
                RuleConflict(
                    rule: ruleNames[rule], kind: rules[rule].isAffinity ? .affinity : .antiAffinity, machine: nil,
                    count: conflicts(with: rule, on: place), server: nil))
        case .lacksDevice(let index): .device(demand.devices[index], .taken)
        case .exceedsMemory:
            .notEnoughMemory(
                needed: Mebibytes(memory(for: demand, on: place)), free: Mebibytes(max(0, host.memory - host.usedMemory)),
                overhead: Mebibytes(memory(for: demand, on: place) - demand.memory))
        case .exceedsProcessors: .notEnoughProcessors(needed: demand.virtualCPUs, free: max(0, host.processors - host.usedProcessors))
        case .exceedsRate(let rate, let needed, let free):
            .notEnoughNetwork(bridge: demand.rates[rate].bridge, needed: KilobitsPerSecond(needed), free: KilobitsPerSecond(free))
        }
    }

    private func isAllowed(_ place: Int, _ question: PlacementQuestion) -> Bool {
        hosts[place].isOpen && (question.preferredServers.isEmpty || question.preferredServers.contains(candidates[place].server))
    }

    /// The number of members with which a further member on this server would be in conflict.
    private func conflicts(with rule: Int, on place: Int) -> Int {
        let here = members[rule][place]
        return rules[rule].isAffinity ? (here > 0 ? 0 : rules[rule].members) : here
    }

    private func finding(of demand: Demand, on place: Int) -> Finding {
        for rule in demand.rules where rules[rule].isHard && conflicts(with: rule, on: place) > 0 { return .breaks(rule: rule) }
        for index in demand.devices.indices where deviceUsers[place][demand.devices[index], default: 0] > 0 { return .lacksDevice(index) }
        let host = hosts[place]
        let memory = max(0, host.memory - host.usedMemory) - self.memory(for: demand, on: place)
        guard memory >= 0 else { return .exceedsMemory }
        let processors = max(0, host.processors - host.usedProcessors) - demand.virtualCPUs
        guard processors >= 0 else { return .exceedsProcessors }
        var network = PlacementPlanner.wholeShare
        for index in demand.rates.indices {
            let limits = demand.rates[index].links[place]
            for isGroup in 0...1 {
                let link = isGroup == 0 ? limits.own : limits.group
                guard link >= 0 else { continue }
                let needed =
                    isGroup == 0
                    ? demand.rates[index].needed : demand.rates.reduce(0) { $1.links[place].group == link ? $0 + $1.needed : $0 }
                let free = max(0, links[link].speed - links[link].used)
                guard needed <= free else { return .exceedsRate(rate: index, needed: needed, free: free) }
                network = min(network, PlacementPlanner.share(of: free - needed, in: links[link].speed))
            }
        }
        let score = PlacementScore(
            memory: PlacementPlanner.share(of: memory, in: host.memory),
            processors: PlacementPlanner.share(of: processors, in: host.processors), network: network, disk: PlacementPlanner.wholeShare,
            machines: host.machines)
        let soft = softConflicts(of: demand, on: place)
        return .fits(Fit(place: place, rank: (soft.rules, soft.machines, -score.smallest, -score.sum, score.machines)))
    }
}
