package import PoolModel

/// Decides where a virtual machine starts: it filters the servers, scores them and chooses one. A start, an explanation and a what-if
/// question all call this one function.
package enum PlacementPlanner {
    /// The whole share, in millionths.
    package static let wholeShare = 1_000_000

    /// - Returns: the choice and the reason for every server. Equal questions give equal decisions on every server.
    package static func decide(_ question: PlacementQuestion) -> PlacementDecision {
        let verdicts = question.candidates.indices.map { verdict(on: $0, question) }
        // A verdict is large. So its place is found by a few numbers.
        let ranks = verdicts.indices.map { Rank(of: verdicts[$0], at: $0) }
        let ordered = ranks.sorted { left, right in
            left.numbers == right.numbers ? verdicts[left.place].name < verdicts[right.place].name : left.numbers < right.numbers
        }.map { verdicts[$0.place] }
        guard let best = ordered.first, case .score = best.finding else {
            return PlacementDecision(chosen: nil, verdicts: ordered)
        }
        return PlacementDecision(chosen: best.server, verdicts: ordered)
    }

    /// The place of a verdict among all verdicts. The least rank is the best.
    ///
    /// Fewer broken soft rules come first, then fewer machines in conflict, then the higher score. Ties are decided by the larger sum of
    /// shares, then by fewer virtual machines, then by the name. Refused servers come last, by their names.
    private struct Rank {
        let numbers: (brokenRules: Int, machinesInConflict: Int, score: Int, sum: Int, machines: Int)
        let place: Int

        init(of verdict: PlacementVerdict, at place: Int) {
            self.place = place
            switch verdict.finding {
            case .score(let score):
                let conflicts = verdict.conflicts
                numbers = (conflicts.rules, conflicts.machines, -score.smallest, -score.sum, score.machines)
            case .refused: numbers = (Int.max, 0, 0, 0, 0)
            }
        }
    }

    private static func verdict(on place: Int, _ question: PlacementQuestion) -> PlacementVerdict {
        let candidate = question.candidates[place]
        let finding = judge(candidate, at: place, question)
        var broken: [RuleConflict] = []
        if case .score = finding { broken = conflicts(on: candidate, question, .soft) }
        return PlacementVerdict(server: candidate.server, name: candidate.name, finding: finding, brokenRules: broken)
    }

    private static func judge(_ candidate: PlacementCandidate, at place: Int, _ question: PlacementQuestion) -> PlacementFinding {
        if let sighting = question.sighting { return .refused(.runsUnmanaged(sighting)) }
        if let refusal = refusalOfState(candidate, question) { return .refused(refusal) }
        guard let facts = candidate.facts else { return .refused(.joining) }
        if let refusal = question.savedState?.refusal(of: candidate.server, facts, question.requirements.domainType) {
            return .refused(refusal)
        }
        if let refusal = question.move?.refusal(of: candidate.server, facts, question) { return .refused(refusal) }
        if let refusal = refusalOfDisks(on: candidate.server, at: place, facts, question) { return .refused(refusal) }
        if let refusal = refusalOfFacts(facts, question.requirements, question.disks) { return .refused(refusal) }
        if let refusal = question.refusalOfDevices(on: candidate.server, facts) { return .refused(refusal) }
        if candidate.lacksProtection { return .refused(.cannotProtect) }
        if let conflict = conflicts(on: candidate, question, .hard).first { return .refused(.brokenRule(conflict)) }
        return room(on: candidate, facts, question)
    }

    /// Returns those reasons against a start on a candidate that do not depend on its other machines.
    static func refusalOfEquipment(at place: Int, _ question: PlacementQuestion) -> PlacementRefusal? {
        if let sighting = question.sighting { return .runsUnmanaged(sighting) }
        if question.candidates[place].lacksProtection { return .cannotProtect }
        guard let facts = question.candidates[place].facts else { return .joining }
        if let refusal = question.refusalOfDevices(on: question.candidates[place].server, facts) { return refusal }
        return refusalOfDisks(on: question.candidates[place].server, at: place, facts, question)
            ?? refusalOfFacts(facts, question.requirements, question.disks)
    }

    /// Returns the rules of this strength that the machine would break on the candidate.
    private static func conflicts(
        on candidate: PlacementCandidate, _ question: PlacementQuestion, _ strength: RuleStrength
    ) -> [RuleConflict] {
        question.rules.compactMap { rule in
            guard rule.strength == strength else { return nil }
            return rule.conflict(on: candidate.server) { server in question.candidates.first { $0.server == server }?.name }
        }
    }

    private static func refusalOfState(_ candidate: PlacementCandidate, _ question: PlacementQuestion) -> PlacementRefusal? {
        let isPreferred = question.preferredServers.isEmpty || question.preferredServers.contains(candidate.server)
        guard isPreferred else { return .notPreferred }
        guard !question.leftOut.contains(candidate.server) else { return .leftOut }
        switch candidate.availability {
        case .inMaintenance: return .inMaintenance
        case .lost: return .lost
        case .stopped: return .stopped
        case .joining: return .joining
        case .dead: return .dead
        case .active: return candidate.roles.contains(.virtualMachine) ? nil : .withoutRole
        }
    }

    /// Returns the type of domain, the storage root or the network that a server lacks.
    package static func refusalOfFacts(
        _ facts: ServerFacts, _ requirements: MachineRequirements, _ disks: DiskSituation
    ) -> PlacementRefusal? {
        guard facts.domainTypes.contains(requirements.domainType) else { return .domainTypeNotSupported(requirements.domainType) }
        for path in requirements.diskPaths where StoragePath.isAbsolute(path) && !disks.isVolume(path) && root(of: path, facts) == nil {
            // A file in a repository needs no storage root.
            if disks.folder(around: path, on: facts) == nil { return .storageNotSeen(path: path) }
        }
        for interface in requirements.interfaces where !facts.bridges.contains(where: { $0.name == interface.bridge }) {
            return .bridgeMissing(interface.bridge)
        }
        for interface in requirements.interfaces {
            for name in interface.settings.vlans where !facts.bridges.contains(where: { $0.name == name }) { return .bridgeMissing(name) }
        }
        return nil
    }

    private static func room(
        on candidate: PlacementCandidate, _ facts: ServerFacts, _ question: PlacementQuestion
    ) -> PlacementFinding {
        let needs = question.requirements
        let reserved = candidate.reservations
        for name in needs.devices where reserved.devices.contains(name) { return .refused(.device(name, .taken)) }
        let freeMemory = facts.capacity - reserved.memory(on: facts)
        let memory: Mebibytes = facts.memory(for: needs)
        guard memory <= freeMemory else {
            return .refused(.notEnoughMemory(needed: memory, free: freeMemory, overhead: memory - needs.memory))
        }

        let processorCapacity = facts.processors * question.overcommitRatio
        let freeProcessors = max(0, processorCapacity - reserved.virtualCPUs)
        guard needs.virtualCPUs <= freeProcessors else {
            return .refused(.notEnoughProcessors(needed: needs.virtualCPUs, free: freeProcessors))
        }

        var networkShare = wholeShare
        let network = NetworkRoom(facts, reserved: reserved.rates, needs: question.network)
        for bound in network.bounds {
            guard bound.needed <= bound.free else {
                return .refused(
                    .notEnoughNetwork(
                        bridge: bound.bridge, needed: KilobitsPerSecond(bound.needed), free: KilobitsPerSecond(bound.free)))
            }
            networkShare = min(networkShare, share(of: bound.free - bound.needed, in: bound.speed))
        }

        let diskCapacity = facts.storageRoots.filter { !$0.isShared }.reduce(Mebibytes.zero) { $0 + $1.capacity }
        let freeDisk = diskCapacity - reserved.newImages
        guard needs.newImageSize <= freeDisk || needs.newImageSize == .zero else {
            return .refused(.notEnoughDisk(needed: needs.newImageSize, free: freeDisk))
        }
        let diskShare = needs.newImageSize == .zero ? wholeShare : share(of: (freeDisk - needs.newImageSize).count, in: diskCapacity.count)

        return .score(
            PlacementScore(
                memory: share(of: (freeMemory - memory).count, in: facts.capacity.count),
                processors: share(of: freeProcessors - needs.virtualCPUs, in: processorCapacity), network: networkShare,
                disk: diskShare, machines: reserved.machines))
    }

    /// Returns `part` of `whole` in millionths, rounded down, without overflow.
    static func share(of part: Int, in whole: Int) -> Int {
        guard whole > 0, part > 0 else { return 0 }
        // The wide division is several times slower.
        if part <= Int.max / wholeShare { return min(wholeShare, part * wholeShare / whole) }
        let product = part.multipliedFullWidth(by: wholeShare)
        return min(wholeShare, whole.dividingFullWidth(product).quotient)
    }
}
