import MachineLifecycle
import Placement
package import PoolModel

/// The disks that a migration takes along to one server.
package struct CarriedDisks: Hashable, Sendable {
    /// The target of each volume.
    package let repositories: [Repository]
    /// At least one.
    package let volumes: [Volume]

    /// The target of the first volume.
    package var repository: Repository { repositories[0] }
}

/// Says whether a migration may take disks along.
package enum DiskCarriage: Hashable, Sendable {
    case none
    /// Local disks go to a local repository of the target, if no server can take the machine without that.
    case ifNeeded
    /// The disks that the target does not see go to this repository.
    case into(RepositoryID)
}

/// Checks moves of disks before anything is stored.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct DiskMoveReview {
    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    // MARK: One disk

    /// - Returns: the placement that writes to the disk, if there is one.
    func approve(_ volume: Volume, to repository: Repository) throws(Refused) -> DiskMove.Guest? {
        guard volume.repository != repository.id else {
            throw Refused(.invalidValue, .diskAlreadyThere(volume: volume.name, repository: repository.name))
        }
        // An ISO file reaches block storage only by a move.
        let kinds = [repository, state.repositories[volume.repository]].compactMap { $0?.place.kind }
        try requireMovable(volume, orISO: kinds.contains(where: \.needsActivation))
        let machine = try user(of: volume)
        let carried = CarriedDisks(repositories: [repository], volumes: [volume])
        try requirePermission(for: carried, of: machine)
        try state.storage.requireRoomForJob()
        try check(carried, of: machine)
        try requireRelocatable(carried, of: machine)
        guard let machine, let placement = machine.placement else {
            if let machine, let sighting = state.sightings(of: machine.id).first {
                throw Refused(.machineRunsUnmanaged, .snapshotOfUnmanagedDomain(vm: machine.name, instance: sighting.message))
            }
            try requireCommonServer(for: volume, and: repository)
            return nil
        }
        let server = state.directory[placement.server]
        guard placement.order == nil, [.running, .paused].contains(machine.status), server.isHeard else {
            throw Refused(.machineStateForbids, .machineBusyForDiskMove(vm: machine.name))
        }
        guard access(of: machine, to: volume) == [.write] else {
            throw Refused(.volumeInUse, .sharedDiskMovesOnlyOff(volume: volume.name, vm: machine.name))
        }
        guard state.servers[server.id]?.sees(repository.place.identity) == true else {
            throw Refused(.noServerFits, .diskNeedsMigration(vm: machine.name, server: server.name, repository: repository.name))
        }
        return DiskMove.Guest(machine: machine.id, server: server.id, epoch: placement.epoch)
    }

    private func requireCommonServer(for volume: Volume, and repository: Repository) throws(Refused) {
        guard let source = state.repositories[volume.repository],
            !state.servers(seeing: source).contains(where: { $0.roles.contains(.utility) && $0.sees(repository.place.identity) })
        else { return }
        throw Refused(.noServerFits, .diskNeedsCommonServer(source: source.name, repository: repository.name))
    }

    // MARK: Migrations

    /// The disks that a placed machine would take along to each server. Servers are left out if they need none, or cannot take them.
    func plans(for machine: VirtualMachine, _ carriage: DiskCarriage) -> [ServerID: CarriedDisks] {
        guard carriage != .none, !state.volumes(of: machine).isEmpty else { return [:] }
        var plans: [ServerID: CarriedDisks] = [:]
        for server in state.activeServers where server.id != machine.placement?.server {
            do throws(Refused) { plans[server.id] = try plan(for: machine, on: server, carriage) } catch { continue }
        }
        return plans
    }

    /// - Returns: nil if the pool would not move a disk for this migration by itself.
    func plan(for machine: VirtualMachine, on server: Server, _ carriage: DiskCarriage) throws(Refused) -> CarriedDisks? {
        let volumes = state.volumes(of: machine).filter { state.repositories[$0.repository].map { server.sees($0.place.identity) } != true }
        let repositories: [Repository]
        if case .into(let id) = carriage {
            let repository = try state.storage.existing(RepositoryReference.numbered(id))
            guard server.sees(repository.place.identity) else {
                throw Refused(.noServerFits, .targetLacksRepository(server: server.name, repository: repository.name))
            }
            guard !volumes.isEmpty else {
                throw Refused(.invalidValue, .noDiskToTakeAlong(server: server.name, vm: machine.name, repository: repository.name))
            }
            repositories = Array(repeating: repository, count: volumes.count)
        } else {
            // A disk stays on shared storage, which the target may only have failed to mount.
            guard carriage != .none, !volumes.isEmpty,
                volumes.allSatisfy({ state.repositories[$0.repository].map(isLocal) == true }),
                let own = localTargets(of: volumes, on: server)
            else { return nil }
            repositories = own
        }
        for volume in volumes {
            try requireMovable(volume)
            guard try user(of: volume)?.id == machine.id, [[.write], [.read]].contains(access(of: machine, to: volume)) else {
                throw Refused(.volumeInUse, .sharedDiskMovesOnlyOff(volume: volume.name, vm: machine.name))
            }
        }
        let carried = CarriedDisks(repositories: repositories, volumes: volumes)
        try check(carried, of: machine)
        return carried
    }

    /// Throws the reason why the disks cannot go along, if that explains a refused migration better than Placement does.
    func explainRefusal(of machine: VirtualMachine, to target: ServerID?, _ carriage: DiskCarriage) throws(Refused) {
        var servers = [target.flatMap { state.servers[$0] }].compactMap { $0 }
        if target == nil, case .into(let id) = carriage, let repository = state.repositories[id] {
            servers = state.servers(seeing: repository).filter { $0.id != machine.placement?.server }
            guard !servers.isEmpty else { throw Refused(.noServerFits, .targetLacksRepository(repository: repository.name)) }
        }
        guard let first = servers.first, first.id != machine.placement?.server, case let plans = plans(for: machine, carriage),
            !servers.contains(where: { plans[$0.id] != nil })
        else { return }
        _ = try plan(for: machine, on: first, carriage)
    }

    /// Shared storage stays shared while all servers but one have lost it.
    private func isLocal(_ repository: Repository) -> Bool {
        if case .repository(let place)? = state.settings.availability.slots, place == repository.place { return false }
        let servers = state.servers(seeing: repository)
        guard repository.source == nil, servers.count == 1, let facts = servers[0].facts else { return false }
        return PlacementPlanner.root(of: repository.place.path(of: "disks"), facts)?.isShared != true
    }

    /// Each disk goes back to its last repository on the server, or else to the one with the most room. Nil if the server has none.
    private func localTargets(of volumes: [Volume], on server: Server) -> [Repository]? {
        let own = state.repositories.values.filter { server.sees($0.place.identity) && $0.job == nil && $0.takesDisks && isLocal($0) }
        func room(_ repository: Repository) -> Mebibytes { state.space(of: repository).map { min($0.available, $0.unallocated) } ?? .zero }
        let ordered = own.sorted { $0.id < $1.id }
        guard let roomiest = ordered.max(by: { room($0) < room($1) }) else { return nil }
        var targets: [Repository] = []
        var taken: [RepositoryID: Mebibytes] = [:]
        for volume in volumes {
            let last = volume.formerRepositories.first { id in own.contains { $0.id == id } }
            let home: Repository = own.first { $0.id == last } ?? roomiest
            // The whole size must fit, because the former file may still be in the bin. A full repository would harm its other guests.
            let needed: Mebibytes = taken[home.id, default: .zero] + home.place.kind.allocation(for: volume.size)
            let fits = needed <= room(home)
            if fits { taken[home.id] = needed }
            targets.append(fits ? home : roomiest)
        }
        return targets
    }

    // MARK: Both

    /// Refuses a requester who may not manage the machine and the disks, or whose group has no room for the copies.
    func requirePermission(for carried: CarriedDisks, of machine: VirtualMachine?) throws(Refused) {
        let principal = state.context.principal
        let usable = state.usableMachines(of: principal)
        guard machine.map(usable.sees) ?? true, carried.volumes.allSatisfy({ usable.sees($0.owners) }) else {
            throw Refused.notAllowed(principal, without: .manager)
        }
        for group in Set(carried.volumes.compactMap(\.group)).sorted() {
            try state.checkQuota(of: group, for: carried.volumes.filter { $0.group == group }.reduce(.zero) { $0 + $1.size })
        }
    }

    /// It reads the vm.cfg, so it is no part of a plan for each server.
    func requireRelocatable(_ carried: CarriedDisks, of machine: VirtualMachine?) throws(Refused) {
        let paths = zip(carried.volumes, copies(of: carried, task: TaskID(0), at: .zero)).map { (state.path(of: $0), state.path(of: $1)) }
        guard let machine, let first = paths.first, machine.relocating(Dictionary(paths) { one, _ in one }) == nil else { return }
        throw Refused(.machineStateForbids, .diskPathNotReplaceable(path: first.1, vm: machine.name))
    }

    private func requireMovable(_ volume: Volume, orISO: Bool = false) throws(Refused) {
        guard volume.kind == .disk || orISO && volume.kind == .iso else {
            throw Refused(.volumeStateForbids, .onlyDisksMove(volume: volume.name))
        }
        try state.storage.requireReady(volume)
        try state.storage.requireUnread(volume)
    }

    /// The one machine that has the volume. The pool cannot change where a link leads.
    func user(of volume: Volume) throws(Refused) -> VirtualMachine? {
        let (users, path) = (state.machines(having: volume), state.path(of: volume))
        guard users.count <= 1, !users.contains(where: { state.diskClaims[$0].contains { $0.files.contains(path) } }) else {
            throw Refused(.volumeInUse, .diskOfSeveralMachines(volume: volume.name))
        }
        return users.first.flatMap { state.machines[$0] }
    }

    private func access(of machine: VirtualMachine, to volume: Volume) -> [DiskAccess] {
        machine.requirements.disks.filter { state.volumes.at($0.path)?.id == volume.id }.map(\.access)
    }

    private func check(_ carried: CarriedDisks, of machine: VirtualMachine?) throws(Refused) {
        var needs: [(repository: RepositoryID, size: Mebibytes, data: Mebibytes)] = []
        for (volume, repository) in zip(carried.volumes, carried.repositories) {
            try repository.requireSuitable(for: volume.kind)
            // Only the servers know how much data a disk has.
            needs.append((repository: repository.id, size: volume.size, data: Mebibytes(1)))
            guard let job = repository.job else { continue }
            throw Refused(.volumeStateForbids, .repositoryBeingPrepared(repository: repository.name, task: job))
        }
        guard state.volumes.count + carried.volumes.count <= PoolLimits.volumes else {
            throw Refused(.tooManyVolumes, .volumeLimitReached(limit: PoolLimits.volumes))
        }
        // A restore and a rollback replace disks. So they exclude a move as they exclude a deletion.
        if let id = machine?.id {
            try state.restores.requireUndisturbed(by: .deleteMachine(id), state.machines)
            try SnapshotReview.requireNoWork(on: id, for: .delete(withDisks: true), in: state)
        }
        if let machine, machine.protection == .on,
            let repository = carried.repositories.first(where: { state.servers(seeing: $0).count < 2 })
        {
            throw Refused(.protectionUnavailable, .protectedDiskMustBeShared(vm: machine.name, repository: repository.name))
        }
        try RepositoryRoom(state.storage, state.serverTable).require(needs)
    }

    /// The new volumes. Each has a name of its own until the switch, and the file of the disk's name if that is free.
    func copies(of carried: CarriedDisks, task: TaskID, at time: PoolTime) -> [Volume] {
        var copies: [Volume] = []
        for (old, repository) in zip(carried.volumes, carried.repositories) {
            let place = repository.place
            let id = VolumeID(state.storage.content.nextVolume + UInt64(copies.count))
            func first(_ stem: String, _ isFree: (VolumeName) -> Bool) -> VolumeName {
                var names = (0...).lazy.compactMap { VolumeName("\(old.name.text.prefix(50))-\(stem)\(id)" + ($0 > 0 ? "-\($0)" : "")) }
                    .makeIterator()
                while let name = names.next() { if isFree(name) { return name } }
                preconditionFailure("all names are taken")
            }
            func isFree(fileOf name: VolumeName) -> Bool {
                let file = old.kind.file(named: name, in: place.kind)
                let path = place.path(of: file)
                return state.volumes.at(path) == nil && state.machines.conflicting(with: MachineDisk(path, .write)).isEmpty
                    && !copies.contains { $0.file == file }
            }
            let fileName = isFree(fileOf: old.name) ? old.name : first("", isFree(fileOf:))
            // In format 1, LVM rounds up to its extents. With the old size, no later copy of the disk would have room for all of it.
            let size: Mebibytes = state.context.decides(by: .lengthIsExactInLVM) ? old.size : place.kind.allocation(for: old.size)
            var copy = Volume(
                id: id, name: first("move-") { name in state.volumes.named(name) == nil && !copies.contains { $0.name == name } },
                kind: old.kind, repository: repository.id, file: old.kind.file(named: fileName, in: place.kind), size: size,
                state: .making(task), owner: old.owner, group: old.group, reserved: Mebibytes(1),
                changedAt: state.appliedIndex)
            (copy.createdAt, copy.isRaw) = (time, old.isRaw)
            copies.append(copy)
        }
        return copies
    }
}
