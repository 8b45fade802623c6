extension PlacementDecision {
    /// Says why the first server was chosen. The sentence follows one that names this server, and has no full stop.
    package var reasonOfChoice: String {
        let suitable = verdicts.compactMap { verdict -> (verdict: PlacementVerdict, free: Int)? in
            if case .score(let score) = verdict.finding { (verdict, score.smallest) } else { nil }
        }
        guard let chosen = suitable.first, suitable.count > 1 else { return "No other server is suitable" }
        let others = suitable.dropFirst()
        // An automatic start skips servers that are busy, and those on which it has failed.
        let better = others.first { other in
            let (theirs, ours) = (other.verdict.conflicts, chosen.verdict.conflicts)
            return theirs < ours || theirs == ours && other.free > chosen.free
        }
        if let name = better?.verdict.name {
            return "The pool skipped server \(name). Either \(name) is busy starting other machines, or an earlier attempt there failed"
        }
        if others.contains(where: { $0.free > chosen.free }) { return "That server fits the placement rules best" }
        let figures = suitable.prefix(4).map { "\($0.verdict.name) \($0.free / 10_000) % free" }.joined(separator: ", ")
        return others.contains { $0.free == chosen.free }
            ? "No other suitable server has more free resources (\(figures))"
            : "That server has the most free resources (\(figures))"
    }
}

extension PlacementVerdict {
    /// The number of broken soft rules, and of the machines in conflict. Both count before the score.
    var conflicts: (rules: Int, machines: Int) { (brokenRules.count, brokenRules.reduce(0) { $0 + $1.count }) }
}
