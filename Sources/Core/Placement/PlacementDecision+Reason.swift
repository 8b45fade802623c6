package import PoolModel

extension PlacementDecision {
    /// Says why the first server was chosen. The sentence follows one that names this server, and has no full stop.
    package var reasonOfChoice: Message {
        let suitable = verdicts.compactMap { verdict -> (verdict: PlacementVerdict, free: Int)? in
            if case .score(let score) = verdict.finding { (verdict, score.smallest) } else { nil }
        }
        guard let chosen = suitable.first, suitable.count > 1 else { return Message.onlySuitableServer }
        let others = suitable.dropFirst()
        // An automatic start skips servers that are busy, and those on which it has failed.
        let better = others.first { other in
            let (theirs, ours) = (other.verdict.conflicts, chosen.verdict.conflicts)
            return theirs < ours || theirs == ours && other.free > chosen.free
        }
        if let name = better?.verdict.name {
            return .betterServerSkipped(server: name)
        }
        if others.contains(where: { $0.free > chosen.free }) { return .fitsRulesBest }
        let figures = suitable.prefix(4).map { Message.freeShare(server: $0.verdict.name, percent: $0.free / 10_000) }
        return others.contains { $0.free == chosen.free }
            ? .equallyFree(figures: figures)
            : .mostFree(figures: figures)
    }
}

extension PlacementVerdict {
    /// The number of broken soft rules, and of the machines in conflict. Both count before the score.
    var conflicts: (rules: Int, machines: Int) { (brokenRules.count, brokenRules.reduce(0) { $0 + $1.count }) }
}
