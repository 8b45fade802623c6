import PoolModel

/// The waiting machines that no server can take. The search is expensive, so a caller can use its result again while the state stays.
package struct StartSearch: Sendable {
    /// All machines of a pool can wait at once.
    private static let mostSearches = 1_000

    let impossible: Set<VirtualMachineID>
    private let index: LogIndex

    /// - Parameter former: the result for an earlier copy of the state. It is taken over if the copy has the same index.
    package init(_ state: PoolState, after former: StartSearch? = nil) {
        index = state.appliedIndex
        if let former, former.index == state.appliedIndex {
            impossible = former.impossible
            return
        }
        var found: Set<VirtualMachineID> = []
        var searchesLeft: Int = Self.mostSearches
        for id in state.awaitedStarts.values.joined().sorted() where searchesLeft > 0 {
            guard let machine: VirtualMachine = state.machines[id], let awaited = machine.awaitedStart, !awaited.isOverdue,
                awaited.failures.isEmpty, machine.placement == nil, state.volumes(of: machine).allSatisfy({ $0.state.job == nil })
            else { continue }
            searchesLeft -= 1
            if state.outlook(ofStarting: machine) == .impossible { found.insert(id) }
        }
        impossible = found
    }
}
