import PoolModel
import PoolStateMachine

/// Chooses the commands about snapshots. It has its own random numbers, so runs without snapshots do not change.
struct RandomSnapshots {
    private var random: SplitMix64

    init(seed: UInt64) { random = SplitMix64(seed: seed ^ 0x534E_4150) }

    /// Nil if the next request is about something else.
    mutating func next(in state: PoolState, _ workload: SimulationWorkload) -> PoolCommand? {
        guard workload.snapshotMillionths > 0, random.happens(workload.snapshotMillionths) else { return nil }
        guard let repository = RandomCommands.repository(in: state) else { return nil }
        let able = state.machinesInOrder.filter { machine in
            !machine.requirements.disks.isEmpty && machine.requirements.diskPaths.allSatisfy { state.volumes.at($0)?.state == .ready }
        }
        // A rollback needs several steps with one machine, so those with snapshots get more turns.
        let snapped = random.happens(600_000) ? able.filter { !state.snapshots.of($0.id).isEmpty } : []
        guard able.count > 1 || random.happens(700_000), let machine = random.choice(snapped.isEmpty ? able : snapped) else {
            return newMachine("vm\(random.below(workload.machines))", in: repository, state)
        }
        let snapshot = random.choice(state.snapshots.of(machine.id))
        let request: SnapshotRequest
        switch (random.below(10), snapshot) {
        case (0..<4, let snapshot?) where machine.status == .poweredOff:
            request = .rollBack(Self.rollback(of: machine, to: snapshot, withMemory: random.happens(700_000), state))
        case (0, _), (1..<4, _?): return .stopMachine(machine.id, force: true)
        case (1...5, _) where machine.status == .poweredOff: return .startMachine(machine.id)
        case (1...5, _) where machine.status == .suspended: return .resumeMachine(machine.id)
        case (6, let snapshot?): request = .delete(snapshot.name)
        default:
            var definition = SnapshotDefinition(name: Self.name("s\(random.below(8))"))
            definition.hasMemory = machine.status != .poweredOff && random.happens(300_000)
            definition.freezes = !definition.hasMemory && random.happens(500_000)
            request = .create(definition)
        }
        return .machine(.numbered(machine.id), .snapshot(request))
    }

    /// Makes room for a machine with two disks, or creates it.
    private mutating func newMachine(_ name: String, in repository: Repository, _ state: PoolState) -> PoolCommand? {
        guard let other = state.machine(named: Self.name(name)) else {
            return .createMachine(Self.machine(name, in: repository, state, &random))
        }
        return other.status == .poweredOff ? .deleteMachine(other.id, withDisks: true) : .stopMachine(other.id, force: true)
    }

    static func machine(_ name: String, in repository: Repository, _ state: PoolState, _ random: inout SplitMix64) -> MachineDefinition {
        let plain = RandomCommands.definition(name, memory: Mebibytes(1_024), &random)
        let names = (1...2).compactMap { VolumeName("\(name)-at\(state.appliedIndex)-\($0)") }
        var requirements = plain.requirements
        requirements.disks = names.map { MachineDisk(path(of: $0, in: repository)) }
        return MachineDefinition(
            name: plain.name, uuid: plain.uuid, configuration: plain.configuration, requirements: requirements, preferredServers: [],
            volumes: names.map {
                VolumeDefinition(name: $0, kind: .disk, repository: .numbered(repository.id), origin: .empty(Mebibytes(100)))
            },
            startsWhenReady: true)
    }

    /// The request that the API would make. Simulated machines have no disks in their texts.
    static func rollback(of machine: VirtualMachine, to snapshot: MachineSnapshot, withMemory: Bool, _ state: PoolState)
        -> RollbackDefinition
    {
        let names = snapshot.disks.indices.compactMap { VolumeName("\(machine.name)-r\(state.appliedIndex)-\($0)") }
        var requirements = snapshot.requirements
        requirements.disks = requirements.disks.map { disk in
            guard let place = snapshot.disks.firstIndex(where: { $0.path == disk.path }),
                let repository = state.volumes[snapshot.disks[place].volume].flatMap({ state.repositories[$0.repository] })
            else { return disk }
            return MachineDisk(path(of: names[place], in: repository), disk.access)
        }
        return RollbackDefinition(
            target: snapshot.id, present: SnapshotDefinition(name: name("before-\(state.appliedIndex)")), volumes: names,
            change: ConfigurationChange(
                basis: PoolState.digest(ofConfigurationOf: machine), configuration: snapshot.configuration, requirements: requirements,
                keepsDomain: withMemory, hostSettings: []))
    }

    private static func path(of disk: VolumeName, in repository: Repository) -> String {
        repository.place.path(of: VolumeKind.disk.file(named: disk, in: repository.place.kind))
    }

    static func name(_ text: String) -> SnapshotName {
        guard let name = SnapshotName(text) else { preconditionFailure("a name of our own is wrong") }
        return name
    }
}
