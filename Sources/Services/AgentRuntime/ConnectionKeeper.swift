import AgentCore
package import AgentPorts
import PoolModel
package import PoolStateMachine

/// Tells this server's storage which connections the pool wants.
package struct ConnectionKeeper: Sendable {
    private static let pause = Duration.milliseconds(500)

    private let storage: any StorageConnectionPort
    private let stored: [StorageConnection]
    private let storedIndex: LogIndex

    /// Begins with the connections of the stored log. The slots must be reachable also while the pool has no master.
    package init(_ preview: PoolState, storage: any StorageConnectionPort, secrets: any SecretOpener) {
        self.storage = storage
        stored = preview.storageConnections
        storedIndex = preview.appliedIndex
        storage.keepConnected(stored.compactMap { secrets.opened($0) })
    }

    /// Runs until the task is cancelled.
    package func run(beside loop: AgentLoop) async {
        var known = ConnectionFacts()
        var idleAt: LogIndex?
        while await Cadence.wait(Self.pause, idleAt: idleAt, in: loop) {
            let read = await loop.read(.stale) { state, context -> [StorageConnection] in
                // After a start, the state is that of an old snapshot. It would end the connections that were added since.
                state.appliedIndex < storedIndex && context.age == nil ? stored : state.storageConnections
            }
            if case .value(let wanted, _) = read { storage.keepConnected(wanted.compactMap { loop.secrets.opened($0) }) }
            let facts = storage.connectionFacts()
            if facts != known { loop.refreshFacts() }
            known = facts
            idleAt = nil
            if case .value(let wanted, let context) = read, wanted.isEmpty, facts.reports.isEmpty { idleAt = context.index }
        }
    }
}
