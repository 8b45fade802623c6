extension PlacementDecision {
    /// Says why the first server was chosen. The sentence follows one that names this server, and has no full stop.
    package var reasonOfChoice: String {
        let suitable = verdicts.compactMap { verdict -> (verdict: PlacementVerdict, free: Int)? in
            if case .score(let score) = verdict.finding { (verdict, score.smallest) } else { nil }
        }
        guard let chosen = suitable.first, suitable.count > 1 else { return "No other server is suitable" }
        let others = suitable.dropFirst()
        // An automatic start skips servers that are busy, and those on which it has failed.
        let skipped = "The pool skipped a better server, because that server is starting other machines or has failed to start this one"
        if others.contains(where: { $0.verdict.conflicts < chosen.verdict.conflicts }) { return skipped }
        let freer = others.filter { $0.free > chosen.free }
        guard freer.isEmpty else {
            return freer.allSatisfy { $0.verdict.conflicts > chosen.verdict.conflicts }
                ? "That server fits the placement rules best" : skipped
        }
        let figures = suitable.prefix(4).map { "\($0.verdict.name) \($0.free / 10_000) %" }.joined(separator: ", ")
        return others.contains { $0.free == chosen.free }
            ? "That server is one of those with the most free resources (\(figures))"
            : "That server has the most free resources (\(figures))"
    }
}

extension PlacementVerdict {
    /// The number of broken soft rules, and of the machines in conflict. Both count before the score.
    var conflicts: (rules: Int, machines: Int) { (brokenRules.count, brokenRules.reduce(0) { $0 + $1.count }) }
}
