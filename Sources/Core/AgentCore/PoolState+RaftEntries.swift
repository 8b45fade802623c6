import PoolModel
package import PoolStateMachine
package import RaftCore

extension PoolState {
    /// Applies an entry that has no command.
    ///
    /// Each change of the voters has one joint configuration, and cannot be undone once that is committed (hazard B3).
    package mutating func pass(_ entry: RaftEntry) {
        guard case .configuration(let configuration) = entry.content, configuration.isJoint else { return skip(to: entry.index) }
        changeVoters(from: configuration.outgoingVoters, to: configuration.voters, at: entry.index)
    }
}
