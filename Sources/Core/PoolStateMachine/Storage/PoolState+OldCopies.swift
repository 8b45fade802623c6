package import PoolModel

// The facts about old copies, for placement, alerts and clients.
extension PoolState {
    /// The servers that have mounted an old copy of a repository, by number. A dead server may come back with other storage.
    func servers(withOldCopyOf repository: Repository) -> [Server] {
        let identity: UniqueIdentifier = repository.place.identity
        return activeServers.filter { $0.oldCopy(of: identity) != nil && $0.sighting(of: identity) != nil && $0.death == nil }
    }

    /// For each server, the first repository of these disks of which it has an old copy.
    func oldCopies(of disks: [MachineDisk]) -> [ServerID: RepositoryName] {
        var found: [ServerID: RepositoryName] = [:]
        for server in servers.values where !server.oldCopies.isEmpty {
            let homes: [Repository] = repositories(of: disks, on: server).sorted().compactMap { repositories[$0] }
            found[server.id] = homes.first { server.oldCopy(of: $0.place.identity) != nil }?.name
        }
        return found
    }

    /// The first repository on an old copy of which the machine has run.
    func repository(strayedFrom machine: VirtualMachineID) -> RepositoryName? {
        repositories.values.filter { $0.strayMachines.contains(machine) }.min { $0.id < $1.id }?.name
    }

    /// The reason why nobody may read or open the disks of this machine. Nil unless it has run on an old copy.
    package func obstacle(ofStray id: VirtualMachineID) -> Message? {
        guard let repository = repository(strayedFrom: id), let name = machines[id]?.name else { return nil }
        return .strayRefused(vm: name, repository: repository, remedy: Message.settleStrayMachine(vm: name, repository: repository))
    }

    /// The same for the machines whose disks a job copies.
    package func obstacle(ofStraysReadBy job: StorageJob) -> Message? {
        guard let source = job.subject.source.flatMap({ volumes[$0] }) else { return nil }
        return machines(having: source).sorted().lazy.compactMap(obstacle(ofStray:)).first
    }

    var oldCopyFindings: [AlertFinding] {
        repositories.values.sorted { $0.id < $1.id }.compactMap { repository in
            let holders: [Server] = servers(withOldCopyOf: repository)
            let strays: MachineGroup = MachineGroup(repository.strayMachines.compactMap(machines.stored))
            guard !holders.isEmpty || !strays.isEmpty else { return nil }
            let ages: [Int64] = holders.compactMap { $0.oldCopy(of: repository.place.identity) }.compactMap { $0.age(at: $0.foundAt) }
            let message: Message =
                holders.isEmpty
                ? .alertStrayMachines(repository: repository.name, vms: strays.names)
                : .alertOldCopy(
                    servers: holders.map(\.name), repository: repository.name, seconds: ages.max(), count: strays.count, vms: strays.names)
            let isCritical: Bool = !strays.isEmpty || isUnreachable(repository)
            return AlertFinding(
                "old-copy/\(repository.id)", isCritical ? .critical : .warning, message, extent: holders.count + strays.count,
                object: AlertObject(.repository, repository.name.text), machines: strays.numbers, hold: .seconds(5))
        }
    }
}

extension PoolView {
    /// The servers that have mounted an old copy of a repository, by number.
    package func servers(withOldCopyOf repository: Repository) -> [Server] { state.servers(withOldCopyOf: repository) }
}
