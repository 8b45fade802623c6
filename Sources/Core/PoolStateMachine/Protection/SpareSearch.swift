import Placement
import PoolModel

/// Looks for a spare: another server that a placed machine may use, and that has last reported all its storage, networks and devices.
///
/// Lists ask this for each machine. So the search ends at the first spare, and looks at one machine alone. `FailureRoom` finds out
/// whether all machines of a server fit together.
struct SpareSearch {
    /// Nil if only the equipment of the servers counts.
    private var readiness: SpareReadiness?
    private let home: ServerID?
    private let preferred: [ServerID]
    private let needsHolder: Bool
    private let volumes: [(path: String, repository: Repository)]
    /// The requirements without the disks that are volumes.
    private let needs: MachineRequirements
    private let disks: DiskSituation
    private let allDisks: [MachineDisk]
    private let strayedFrom: RepositoryName?

    /// Looks for a spare that could take the machine at this moment.
    init(nowFor machine: VirtualMachine, _ state: PoolState) {
        self.init(for: RestartForm(of: machine, state).machine, state)
        readiness = SpareReadiness(for: machine, state)
    }

    init(for machine: VirtualMachine, _ state: PoolState) {
        let home = machine.placement?.server
        var volumes: [(path: String, repository: Repository)] = []
        var needs = machine.requirements
        needs.disks = []
        for disk in machine.requirements.disks {
            if let volume = state.volumes.at(disk.path), let repository = state.repositories[volume.repository] {
                volumes.append((path: disk.path, repository: repository))
            } else {
                needs.disks.append(disk)
            }
        }
        self.home = home
        self.volumes = volumes
        self.needs = needs
        allDisks = machine.requirements.disks
        strayedFrom = state.repository(strayedFrom: machine.id)
        preferred = machine.preferredServers
        needsHolder = machine.protection == .on
        disks = Self.situation(of: needs.diskPaths, on: home, state)
    }

    private static func situation(of paths: [String], on home: ServerID?, _ state: PoolState) -> DiskSituation {
        guard !paths.isEmpty, let home, let server = state.servers[home], let facts = server.facts else { return DiskSituation() }
        let roots: [StorageRoot] = paths.compactMap { PlacementPlanner.root(of: $0, facts) }
        return DiskSituation(
            folders: state.storage.folders(around: paths), home: DiskHome(server: home, name: server.name, facts: facts),
            neededRoots: roots.filter(\.isShared).map(\.path))
    }

    func succeeds(in state: PoolState) -> Bool {
        func isSpare(_ id: ServerID) -> Bool {
            guard let server = candidate(id, state) else { return false }
            return refusal(of: server, state) == nil
        }
        return state.servers.keys.contains(where: isSpare)
    }

    /// The first server that the machine may use, with its obstacle. Nil if no such server has an obstacle.
    func firstRefusal(in state: PoolState) -> Message? {
        for id in state.servers.keys.sorted() {
            guard let server = candidate(id, state), let found = refusal(of: server, state) else { continue }
            return Message.serverRefuses(server: server.name, reason: found.message)
        }
        return nil
    }

    private func candidate(_ id: ServerID, _ state: PoolState) -> Server? {
        guard id != home, preferred.isEmpty || preferred.contains(id), let server = state.servers[id] else { return nil }
        return !server.isRemoved && server.roles.contains(.virtualMachine) ? server : nil
    }

    private func refusal(of server: Server, _ state: PoolState) -> PlacementRefusal? {
        guard server.death == nil else { return .dead }
        guard !server.mustJoinAgain else { return .lost }
        if let strayedFrom { return .ranOnOldCopy(strayedFrom) }
        if !server.oldCopies.isEmpty, let repository = state.oldCopies(of: allDisks)[server.id] { return .oldCopy(repository) }
        for volume in volumes where !server.reaches(volume.repository.place) {
            return .repositoryNotSeen(volume.repository.name, path: volume.path)
        }
        guard let facts = server.facts else { return .joining }
        for root in disks.neededRoots where !facts.storageRoots.contains(where: { $0.path == root && $0.isShared }) {
            return .storageNotMounted(root: root)
        }
        if let found = PlacementPlanner.refusalOfFacts(facts, needs, disks) { return found }
        if let own = disks.home, let disk = needs.disks.first(where: { !disks.isSame($0.path, on: facts, and: own.facts) }) {
            return .diskElsewhere(path: disk.path, on: own.name)
        }
        for name in needs.devices {
            if let found = state.devices[name]?.refusal(on: server.id, facts) { return .device(name, found) }
        }
        if needsHolder, !state.canProtect(on: server.id) { return PlacementRefusal.cannotProtect }
        return readiness?.refusal(of: server, facts, state)
    }
}
