package import PoolModel

extension PoolState {
    /// One rule for each repository, in the order of their numbers. It looks at each placed machine.
    package func copyRules(on server: ServerID) -> [CopyRule] {
        var rules: [RepositoryID: CopyRule] = repositories.mapValues { CopyRule(repository: $0.place, limit: $0.copyLimit) }
        for host in servers.keys {
            for id in machines(on: host) {
                for disk in machines[id]?.openDisks ?? [] {
                    guard let volume: Volume = volumes.at(disk.path) else { continue }
                    if host == server {
                        rules[volume.repository]?.guestDisks.append(StoragePath.normalized(disk.path))
                    } else {
                        rules[volume.repository]?.hasGuestsElsewhere = true
                    }
                }
            }
        }
        return rules.sorted { $0.key.number < $1.key.number }.map(\.value)
    }
}
