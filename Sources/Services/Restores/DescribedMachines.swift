import AgentPorts
package import Backups
import PoolModel

/// Matches the machines in the description of a lost pool with backups. A user can choose the UUID of a deleted machine, so that alone
/// proves nothing.
package struct DescribedMachines {
    private let machines: [String: SavedPool.Machine]
    /// The names of the accounts that may not use all machines.
    private let users: Set<String>
    private let description: RestoreSource

    package init(_ saved: SavedPool, from description: RestoreSource) {
        machines = Dictionary(saved.machines.map { ($0.uuid, $0) }) { first, _ in first }
        users = Set(saved.accounts.filter { (OperatorRole(word: $0.role) ?? .user) < .manager }.map(\.name))
        self.description = description
    }

    /// Whether the lost pool has made this backup after its description.
    func isLater(_ source: RestoreSource) -> Bool {
        source.pool == description.backup.subject.identifier && source.backup.time > description.backup.time
    }

    /// Whether the description has the machine of this backup, or one that has come back from it for the same owners.
    func has(_ source: RestoreSource) -> Bool {
        guard let machine = machines[source.backup.subject.identifier.description] else { return false }
        let labels = source.backup.subject.labels
        // The machine may have got other owners since the backup.
        if source.pool == description.backup.subject.identifier, !isLater(source), let number = machine.number, number == labels["machine"]
        {
            return true
        }
        guard machine.group == labels["groupName"] else { return false }
        return machine.group != nil || user(machine.owner) == user(labels["ownerName"])
    }

    /// The machines whose UUID is in no backup of other owners. A present machine could come from such a backup.
    package func undisputed(among backups: [RestoreSource]) -> [SavedPool.Machine] {
        let disputed = Set(backups.filter { $0.backup.subject.kind == .machine && !has($0) }.map(\.backup.subject.identifier.description))
        return machines.values.filter { !disputed.contains($0.uuid) }
    }

    private func user(_ name: String?) -> String? { name.flatMap { users.contains($0) ? $0 : nil } }
}
