import PoolModel
import PoolStateMachine

/// Clients that move the disks of their machines, and migrate these machines with their disks. They have random numbers of their own.
///
/// They add a second shared repository, and a local one for each of the first three servers.
final class MovingClients {
    /// The beginning of the names of their machines. Each has one disk with the same name.
    static let prefix = "mover"
    private static let mark: UInt64 = 0x6D6F_7665

    private unowned let pool: PoolSimulation
    private var random: SplitMix64

    init(_ pool: PoolSimulation) {
        self.pool = pool
        random = SplitMix64(seed: pool.settings.seed ^ Self.mark)
    }

    // MARK: Repositories and machines

    /// - Parameter server: nil for the shared repository.
    static func repository(of server: ServerID?, isThin: Bool = false) -> RepositoryDefinition {
        guard let name = RepositoryName(server.map { "local\($0)" } ?? "second") else { preconditionFailure("a name of our own is wrong") }
        let identity = UniqueIdentifier(high: mark, low: server?.number ?? 0)
        let folder = (server == nil ? "/OVS/" : "/srv/") + name.text
        let place = RepositoryPlace(kind: isThin ? .thinPool : .folder, location: isThin ? "\(name.text)/thin" : folder, identity: identity)
        return RepositoryDefinition(name: name, place: place, server: server.map { .numbered($0) })
    }

    static func isOwn(_ place: RepositoryPlace) -> Bool { place.identity.high == mark }

    static func sees(_ place: RepositoryPlace, _ server: ServerID) -> Bool {
        isOwn(place) && [0, server.number].contains(place.identity.low)
    }

    static func machine(_ number: Int, in repository: RepositoryDefinition) -> MachineDefinition {
        let text = "\(prefix)\(number)"
        guard let name = VirtualMachineName(text), let disk = VolumeName(text) else { preconditionFailure("a name of our own is wrong") }
        let path = repository.place.path(of: VolumeKind.disk.file(named: disk, in: repository.place.kind))
        return MachineDefinition(
            name: name, uuid: UniqueIdentifier(high: mark, low: UInt64(number)),
            configuration: "name = '\(name)'\nkernel = '/boot/guest'\ndisk = ['\(path),raw,xvda,w']",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(256), virtualCPUs: 1, disks: [MachineDisk(path)]),
            preferredServers: [], hostSettings: [],
            volumes: [VolumeDefinition(name: disk, kind: .disk, repository: .named(repository.name), origin: .empty(Mebibytes(100)))],
            startsWhenReady: true)
    }

    // MARK: Requests

    func request() {
        guard !pool.isHealing else { return }
        pool.queue.add(.action { [self] in request() }, at: pool.now + random.nanoseconds(20_000_000...300_000_000))
        guard let server = random.choice(pool.serversInOrder.filter { $0.isRunning && $0.pausedUntil <= pool.now }),
            let command = command(in: pool.checks.reference)
        else { return }
        pool.submit(command, to: server)
    }

    private func command(in state: PoolState) -> PoolCommand? {
        let isThin = pool.settings.workload.variesStorage
        let local = state.activeServers.filter { $0.id.number <= 3 }.map { Self.repository(of: $0.id, isThin: isThin) }
        let wanted = [Self.repository(of: nil)] + local
        // The first repository of the pool belongs to the other clients.
        guard RandomCommands.repository(in: state) != nil, let repository = random.choice(wanted) else { return nil }
        guard state.repository(.named(repository.name)) != nil else { return .addRepository(repository) }
        let definition = Self.machine(random.below(2), in: repository)
        guard let machine = state.machine(named: definition.name) else { return .createMachine(definition) }
        guard let disk = state.volumes(of: machine).first else { return nil }
        switch random.below(16) {
        case 0..<5: return .volume(.numbered(disk.id), .move(to: .named(repository.name)))
        case 5..<8: return .migrateMachine(machine.id, MigrationRequest(to: nil, bandwidth: nil, repository: .named(repository.name)))
        case 8, 9: return .migrateMachine(machine.id, MigrationRequest())
        case 10: return disk.state.job.map { .cancelTask($0) }
        case 11: return random.happens(500_000) ? .stopMachine(machine.id, force: true) : .rebootMachine(machine.id, force: true)
        default: return machine.placement == nil ? .startMachine(machine.id) : Self.intrusion(during: disk.state.job, state)
        }
    }

    /// Tries to give the unfinished copy of a move to another machine. That machine would keep the path if the move fails.
    private static func intrusion(during move: TaskID?, _ state: PoolState) -> PoolCommand? {
        guard let move, let name = VirtualMachineName("intruder"),
            let copy = state.volumes.values.filter({ $0.state == .making(move) && $0.madeWith == nil }).min(by: { $0.id < $1.id })
        else { return nil }
        let disks = [MachineDisk(state.path(of: copy))]
        return .createMachine(
            MachineDefinition(
                name: name, uuid: UniqueIdentifier(high: mark, low: mark), configuration: "",
                requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(256), virtualCPUs: 1, disks: disks),
                preferredServers: [], hostSettings: []))
    }
}
