import PoolModel

extension [RaftEntry] {
    /// Returns the first entries, up to the one that uses up `budget`. The budget counts writes of tags, which are the cheapest entries.
    func piece(of budget: Int) -> [RaftEntry] {
        var left = budget
        let last = firstIndex { entry in
            // The checks of an entry read all of its texts.
            left -= entry.applyCost + entry.size / 2_048
            return left <= 0
        }
        return last.map { Array(self[...$0]) } ?? self
    }
}

extension RaftEntry {
    /// The work of the state machine for this entry in a full pool, roughly. `make bench` measures it for each route.
    fileprivate var applyCost: Int {
        guard case .command(let entry) = content else { return 1 }
        return switch entry.command {
        case .machine(_, .putTag), .machine(_, .deleteTag): 1
        // These may look at every machine, volume or storage job.
        case .createRule, .rule, .account, .group, .repository, .createTemplate, .network, .device: 128
        default: 4
        }
    }
}
