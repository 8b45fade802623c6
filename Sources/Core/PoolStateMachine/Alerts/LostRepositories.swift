import PoolModel

/// The repositories that are gone or hang, each with all that suffers from it.
struct LostRepositories {
    /// Servers look every 5 seconds, so the first message usually has all of them. With 15 seconds to notice a hang, it leaves within 30.
    private static let hold = Duration.seconds(7)
    /// A guest can fail for this time before the pool notices the loss.
    private static let detection = Duration.seconds(15)

    private(set) var findings: [AlertFinding] = []
    // These sets keep their members until the alert ends, because the symptoms outlast the loss.
    private(set) var repositories: Set<RepositoryID> = []
    private(set) var machines: Set<VirtualMachineID> = []
    private(set) var serversWithoutSlots: Set<ServerID> = []
    /// The servers that the pool has fenced for one of these losses.
    private(set) var fencedServers: Set<ServerID> = []
    /// False while no machine and no lease needs one of the lost repositories.
    private(set) var isNeeded = false
    /// The repositories that no working server reaches. The local ones of a lost server are among them.
    let unreachable: Set<RepositoryID>

    private let state: PoolState
    private let servers: [Server]
    private let justFenced: Set<String>
    /// The open and the ended alerts of this kind.
    private let alerts: [Alert]

    /// - Parameter fences: the recent events of that kind.
    init(_ state: PoolState, fences: [PoolEvent]) {
        self.state = state
        justFenced = Set(fences.filter { $0.message["cause"] == .text(FenceCause.storageLost.rawValue) }.map(\.object))
        servers = state.activeServers.filter { !$0.isWitness }
        alerts = state.alerts.all.filter { $0.cause.message.code == Message.alertRepositoryLost.code }
        let unreachable = Set(state.repositories.values.filter(state.isUnreachable).map(\.id))
        self.unreachable = unreachable
        var users: [RepositoryID: Set<ServerID>] = [:]
        var waiting: [RepositoryID: Set<VirtualMachineID>] = [:]
        for stored in state.machines.stored {
            for disk in state.unreachedDisks(of: stored.machine, unreachable: unreachable) {
                let server = stored.machine.placement?.server
                if let server { users[disk.repository, default: []].insert(server) }
                if disk.isWritten || server == nil { waiting[disk.repository, default: []].insert(stored.machine.id) }
            }
        }
        for repository in state.repositories.values.sorted(by: { $0.id < $1.id }) where repository.job == nil {
            review(repository, users: users[repository.id] ?? [], waiting: waiting[repository.id] ?? [])
        }
    }

    /// Whether a loss explains the present troubles of a machine, also of one that is off.
    func explains(_ machine: VirtualMachine) -> Bool {
        if machines.contains(machine.id) { return true }
        guard !repositories.isEmpty else { return false }
        return state.volumes(of: machine).contains { volume in
            volume.kind == .disk && repositories.contains(volume.repository) && unreachable.contains(volume.repository)
        }
    }

    /// Whether the machine was waiting for its disks at an earlier time.
    func hadHit(_ machine: VirtualMachineID, at time: PoolTime) -> Bool {
        alerts.contains { $0.cause.since <= time + Self.detection && time <= $0.endedAt ?? time && $0.cause.affects(machine) }
    }

    /// - Parameter users: the servers that do not reach the repository, although one of their machines has a volume there.
    private mutating func review(_ repository: Repository, users: Set<ServerID>, waiting: Set<VirtualMachineID>) {
        let subject = "repository/\(repository.id)"
        let place = repository.place
        let known = alerts.first { $0.isOpen && $0.cause.subject == subject }?.cause
        // Only the open alert remembers a server whose machines have left it.
        let former = Set(servers.filter { known?.mentions($0) == true && !$0.isInMaintenance }.map(\.id))
        let hasSlots = state.leaseTerms?.slots == .repository(place)
        let isNeededByAll = hasSlots && state.protection.isAvailable
        let lacking = servers.filter { server in
            guard !server.hasMounted(place) else { return false }
            guard server.isUp else { return former.contains(server.id) }
            if server.waits(for: place) || users.contains(server.id) || former.contains(server.id) { return true }
            return isNeededByAll && server.roles.contains(.virtualMachine) && !server.isInMaintenance
        }
        // A server that is down keeps its last facts. So its local repositories are left to its own alert.
        let isLost = !lacking.isEmpty || !servers.contains { $0.sighting(of: place.identity) != nil }
        guard isLost || known != nil else { return }
        repositories.insert(repository.id)
        machines.formUnion(waiting.union(known?.machines ?? []))
        if hasSlots || !users.isEmpty || !machines.isEmpty { isNeeded = true }
        if hasSlots { serversWithoutSlots.formUnion(former.union(lacking.map(\.id)).filter { state.servers[$0]?.isUp == true }) }
        let announced = Set(servers.filter { known?.mentions($0, in: "fenced") == true }.map(\.id))
        fencedServers.formUnion(announced)
        guard isLost else { return }
        if !lacking.isEmpty, !servers.contains(where: \.isUp) {
            findings.append(.unchanged(subject))
            return
        }
        let fresh = lacking.filter { $0.lease.fence?.cause == .storageLost || justFenced.contains($0.name.text) }
        let fenced = announced.union(fresh.map(\.id))
        fencedServers.formUnion(fenced)
        let fencedNames = servers.filter { fenced.contains($0.id) }.map(\.name)
        let group = MachineGroup(waiting.compactMap(state.machines.stored))
        let failure = (lacking + servers).filter(\.isUp).compactMap { $0.connectionReport(at: place.location)?.failure }.first
        let message = Message.alertRepositoryLost(
            repository: repository.name, everywhere: unreachable.contains(repository.id), servers: lacking.map(\.name), count: group.count,
            vms: group.names, fenced: fencedNames, slots: isNeededByAll, cause: failure?.causeOfAlert)
        findings.append(
            AlertFinding(
                subject, group.isEmpty ? .warning : .critical, message, extent: max(1, lacking.count) + fenced.count,
                object: AlertObject(.repository, repository.name.text), machines: group.numbers,
                hold: fenced == announced ? Self.hold : Duration.zero))
    }
}
