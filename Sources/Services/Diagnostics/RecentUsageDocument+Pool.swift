package import APIDocuments
import PoolModel
package import PoolStateMachine
import UsageRecords

extension RecentUsageDocument {
    /// The figures of several servers together.
    init(sumOf parts: [RecentUsageDocument], missing: [String]) {
        let shared: [String: [RecentRepositoryDocument]] = Dictionary(grouping: parts.flatMap(\.repositories), by: \.name)
        let repositories: [RecentRepositoryDocument] = shared.map { name, seen in
            RecentRepositoryDocument(name, seen.reduce(Strain.unknown) { $0 + $1.strain }, users: seen.flatMap(\.users))
        }
        self.init(
            servers: parts.flatMap(\.servers).sorted { $0.name < $1.name }, machines: parts.flatMap(\.machines).sorted { $0.id < $1.id },
            repositories: repositories.sorted { $0.name < $1.name }, missing: missing.sorted())
    }

    /// The part that the reader of a view may see.
    package func seen(in state: PoolView) -> RecentUsageDocument {
        guard state.visibility != .nothing else { return RecentUsageDocument() }
        guard !state.isComplete else { return self }
        return hiding(machines: { state.storedMachine(VirtualMachineID($0)) == nil }, tasks: { state.task(TaskID($0)) == nil })
    }

    /// The traffic of hidden machines and tasks stays, without their names and numbers.
    func hiding(machines isHiddenMachine: (UInt64) -> Bool, tasks isHiddenTask: (UInt64) -> Bool) -> RecentUsageDocument {
        var shown: RecentUsageDocument = self
        shown.machines.removeAll { isHiddenMachine($0.id) }
        shown.repositories = repositories.map { repository -> RecentRepositoryDocument in
            let users: [RepositoryUserDocument] = repository.users.map { user -> RepositoryUserDocument in
                let kind: RepositoryUserDocument.Kind = RepositoryUserDocument.Kind(rawValue: user.kind) ?? .copy
                if let id: UInt64 = user.id, !(kind == .machine ? isHiddenMachine(id) : isHiddenTask(id)) { return user }
                return RepositoryUserDocument(
                    kind == .machine ? .others : kind, nil, nil, traffic: user.traffic, operations: user.operations)
            }
            return RecentRepositoryDocument(repository.name, repository.strain, users: users)
        }
        return shown
    }
}
