import MachineLifecycle
package import PoolModel

/// Begins moves of disks, and switches to the new volumes. One entry changes the volumes and the vm.cfg, so the log always names one
/// complete disk.
enum DiskMover {
    // MARK: Beginning

    static func move(_ disk: VolumeReference, to target: RepositoryReference, _ state: inout PoolState) throws(Refused) -> CommandResult {
        let (volume, repository) = (try state.storage.existing(disk), try state.storage.existing(target))
        let guest = try DiskMoveReview(state).approve(volume, to: repository)
        let servers: [ServerID] = guest == nil ? try DeviceRemoval.servers(for: volume, state) : []
        var steps: [StorageJobSubject] = []
        for move in begin(CarriedDisks(repositories: [repository], volumes: [volume]), &state) {
            steps += servers.map { .move(.removeDevice(move, on: $0)) }
            steps.append(.move(.copy(DiskMove(move, guest: guest))))
        }
        return state.storage.beginJob(
            .moveVolume, about: .volume(volume.id), named: volume.name.text, volume.owners, steps, state.surroundings, &state.context)
    }

    /// Begins a migration, with its disks if it needs them.
    ///
    /// - Parameter isRequested: false for the migrations of maintenance jobs. No quota holds them up.
    static func migrate(
        _ id: VirtualMachineID, _ wish: MigrationRequest, _ carriage: DiskCarriage, isRequested: Bool, liftsUsersLimits: Bool = false,
        _ state: inout PoolState
    ) throws(Refused) -> CommandResult {
        let (step, carried) = try OperationReview(state).migrate(id, wish, carriage, liftsUsersLimits: liftsUsersLimits)
        if let carried, let placement = step.machine.placement {
            if isRequested { try DiskMoveReview(state).requirePermission(for: carried, of: step.machine) }
            try DiskMoveReview(state).requireRelocatable(carried, of: step.machine)
            let record = DiskMigration(
                task: state.context.newTask, guest: DiskMove.Guest(machine: id, server: placement.server, epoch: placement.epoch),
                epoch: step.machine.epoch, volumes: begin(carried, &state), isCharged: isRequested)
            state.storage.change { $0.migrations.append(record) }
        }
        return state.machines.begin(step, &state.context)
    }

    private static func begin(_ carried: CarriedDisks, _ state: inout PoolState) -> [VolumeMove] {
        let copies = reserve(carried, task: state.context.newTask, at: state.context.proposedAt, &state)
        for (volume, repository) in zip(carried.volumes, carried.repositories) {
            state.storage.setState(.moving(state.context.newTask), of: volume.id, at: state.appliedIndex)
            state.context.note(volume, .volumeChanged, .diskBeingMoved(volume: volume.name, repository: repository.name))
        }
        return zip(carried.volumes, copies).map { VolumeMove(old: $0.id, new: $1.id) }
    }

    /// Stores the new volumes. A forecast does that too, so that the next machine finds only the room that is left.
    @discardableResult
    static func reserve(_ carried: CarriedDisks, task: TaskID, at time: PoolTime, _ state: inout PoolState) -> [Volume] {
        let copies = DiskMoveReview(state).copies(of: carried, task: task, at: time)
        for copy in copies { state.storage.insert(copy) }
        state.storage.change { $0.nextVolume += UInt64(copies.count) }
        return copies
    }

    // MARK: Switching

    /// Takes the result of a step of a move, before the job takes it.
    ///
    /// - Returns: the result for the job. A complete copy counts as failed if the switch is not possible any more.
    static func take(_ result: StorageOperationResult, of job: StorageJob, _ state: inout PoolState) -> StorageOperationResult {
        if job.moveStep?.deviceServer != nil {
            guard case .done = result else { return result }
            return job.isCancelled ? .cancelled : job.failure.map { .failed(cause: $0) } ?? result
        }
        switch (job.subject, result) {
        case (.move(.copy(let move)), .done):
            guard !job.isCancelled else { return .cancelled }
            if let cause = job.failure { return .failed(cause: cause) }
            guard let switched = DiskSwitch([move.volumes], of: move.guest, state) else { return .failed(cause: .machineChangedDuringMove) }
            switched.commit(as: move.guest == nil ? .ready : .moving(job.id), job.id, isCharged: true, &state)
            return result
        case (.move(.copy(let move)), .failed):
            // The server has only seen that the guest's device is gone.
            return move.guest?.isPlaced(in: state.machines) == false ? .failed(cause: .machineChangedDuringMove) : result
        // Neither volume may be deleted while the mirror exists. So the step is repeated.
        case (.move(.settle), .failed): return .cancelled
        default: return result
        }
    }

    /// Lets a copy without a mirror fail if its machine has an unmanaged domain. That domain may be gone before the copy ends.
    /// The copy also fails if a server could hide such a domain.
    static func followSightings(_ command: PoolCommand, _ state: inout PoolState) {
        DeviceRemoval.follow(command, &state)
        guard case .unmanagedDomains(_, _, let domains) = command else { return }
        for domain in domains {
            guard let machine = state.machines[domain.machine] else { continue }
            for volume in state.volumes(of: machine) {
                guard case .moving(let task) = volume.state, var job = state.storageJobs[task] else { continue }
                guard job.moveStep?.source == volume.id else { continue }
                job.failure = Message.machineChangedDuringMove
                state.storage.change { $0.jobs.store(job) }
            }
        }
    }

    /// Switches to the disks that have arrived with a machine.
    ///
    /// - Returns: false if that is not possible. The machine must then stay at its source.
    static func handOver(_ machine: VirtualMachine, _ state: inout PoolState) -> Bool {
        guard let record = state.diskMigration(of: machine) else { return true }
        guard let switched = DiskSwitch(record.volumes, of: record.guest, state) else { return false }
        switched.commit(as: .ready, record.task, isCharged: record.isCharged, &state)
        return true
    }

    /// Marks the unfinished copies at a recovery. The lost end of the log may have switched to one, and deleted its original (hazard B21).
    static func doubtCopies(_ state: inout PoolState) {
        var copies: [VolumeID] = []
        for job in state.storageJobs.values {
            if case .copy(let move)? = job.moveStep { copies.append(move.volumes.new) }
        }
        for record in state.storage.migrations where state.machines[record.guest.machine]?.migration?.epoch == record.epoch {
            copies += record.volumes.map(\.new)
        }
        for id in copies.sorted() {
            guard var copy = state.volumes[id] else { continue }
            copy.wasReady = true
            state.storage.store(copy, at: state.appliedIndex)
        }
    }

    // MARK: After a migration

    /// Follows the migrations that have ended. A migration can end with almost any command, so this runs after each one.
    static func followMigrations(_ state: inout PoolState) {
        for record in state.storage.migrations {
            let machine = state.machines[record.guest.machine]
            guard machine?.migration?.epoch != record.epoch else { continue }
            for move in record.volumes where state.volumes[move.old]?.state == .moving(record.task) {
                state.storage.setState(.ready, of: move.old, at: state.appliedIndex)
            }
            // A leftover may still have the volumes open. An entry begins at most one task.
            guard machine?.leftovers.contains(where: { $0.epoch == record.epoch || $0.epoch == record.guest.epoch }) != true,
                state.tasks[state.context.newTask] == nil
            else { continue }
            state.storage.change { $0.migrations.removeAll { $0 == record } }
            for move in record.volumes { state.storage.keepIfDoubted(move.new, &state.context) }
            let obsolete = record.volumes.flatMap { [$0.old, $0.new] }.compactMap { state.volumes[$0] }.filter {
                $0.state.job == record.task
            }
            guard let first = obsolete.first else { continue }
            for volume in obsolete { state.storage.setState(.deleting(state.context.newTask), of: volume.id, at: state.appliedIndex) }
            _ = state.storage.beginJob(
                .deleteVolume, about: .volume(first.id), named: first.name.text, first.owners, obsolete.map { .move(.remove($0.id)) },
                state.surroundings, &state.context)
        }
    }
}

/// The checked switch from old volumes to their complete copies.
private struct DiskSwitch {
    private static let mostFormerRepositories = 8

    private var pairs: [(old: Volume, new: Volume)] = []
    /// By the old paths.
    private var newPaths: [String: String] = [:]
    /// With the new paths. Nil if no machine has the disk.
    private(set) var machine: VirtualMachine?

    /// Nil if a domain may have written to an old volume alone, or if a machine would keep an old path.
    init?(_ moves: [VolumeMove], of guest: DiskMove.Guest?, _ state: PoolState) {
        var user: VirtualMachine?
        for move in moves {
            guard let old = state.volumes[move.old], let new = state.volumes[move.new] else { return nil }
            do throws(Refused) { user = try DiskMoveReview(state).user(of: old) } catch { return nil }
            guard guest.map({ $0.machine == user?.id && $0.isPlaced(in: state.machines) }) ?? (user?.placement == nil) else { return nil }
            pairs.append((old, new))
            newPaths[state.path(of: old)] = state.path(of: new)
        }
        guard let user else { return }
        guard guest != nil || state.sightings(of: user.id).isEmpty else { return nil }
        guard let relocated = user.relocating(newPaths) else { return nil }
        machine = relocated
    }

    func commit(as newState: VolumeState, _ task: TaskID, isCharged: Bool, _ state: inout PoolState) {
        let followers = machinesWithSavedDevices(state)
        for var (old, new) in pairs {
            state.storage.remove(new)
            (old.name, new.name) = (new.name, old.name)
            new.owner = old.owner
            new.group = old.group
            new.madeWith = old.madeWith
            new.formerUse = old.formerUse
            if state.context.decides(by: .volumeKnowsItsPast) { new.predecessor = old.lineage }
            var left = [old.repository]
            for id in old.formerRepositories where id != new.repository { left.append(id) }
            new.formerRepositories = Array(left.prefix(Self.mostFormerRepositories))
            new.digest = old.digest
            if old.kind == .iso { new.isApproved = old.isApproved }
            new.state = newState
            new.wasReady = true
            new.reserved = .zero
            new.changedAt = state.appliedIndex
            old.state = .deleting(task)
            state.storage.store(old, at: state.appliedIndex)
            state.storage.insert(new)
            if isCharged { state.accountTable.addToBin(old, state.context) }
            let repository = state.repositories[new.repository]?.name
            state.context.note(new, .volumeChanged, .diskHasMoved(volume: new.name, repository: repository, path: state.path(of: new)))
        }
        if let machine { state.machines.store(machine, at: state.appliedIndex) }
        for id in followers {
            guard var follower = state.machines[id] else { continue }
            follower.nextStart = SavedDeviceReview(of: follower, state).relocated(newPaths)
            state.machines.store(follower, at: state.appliedIndex)
        }
        for (_, new) in pairs {
            let path = state.path(of: new)
            state.machines.generationIDs.noteMove(to: path)
        }
        relocateSnapshots(&state)
    }

    /// The machines whose saved devices are up to date, and that have a moving disk now or after their next start.
    private func machinesWithSavedDevices(_ state: PoolState) -> [VirtualMachineID] {
        var found: [VirtualMachineID] = []
        for stored in state.machines.stored {
            guard let disks = stored.machine.nextStart?.devices?.disks else { continue }
            let isSaved = disks.contains { newPaths[StoragePath.normalized($0.path)] != nil }
            guard isSaved || stored.machine.id == machine?.id else { continue }
            if SavedDeviceReview(of: stored.machine, state).isUpToDate { found.append(stored.machine.id) }
        }
        return found.sorted()
    }

    /// A snapshot has no copy of a read-only disk, only its path.
    private func relocateSnapshots(_ state: inout PoolState) {
        guard var past = machine else { return }
        for snapshot in state.snapshots.of(past.id) where snapshot.work == nil {
            let uncopied = Set(snapshot.requirements.diskPaths.map(StoragePath.normalized)).subtracting(snapshot.disks.map(\.path))
            var paths: [String: String] = [:]
            for (old, new) in pairs where uncopied.contains(state.path(of: old)) { paths[state.path(of: old)] = state.path(of: new) }
            past.configuration = snapshot.configuration
            past.requirements = snapshot.requirements
            // A copied disk may have had the new path. A rollback could not tell the two apart.
            guard !paths.isEmpty, !snapshot.disks.contains(where: { paths.values.contains($0.path) }), let moved = past.relocating(paths)
            else { continue }
            var changed = MachineSnapshot(
                id: snapshot.id, machine: snapshot.machine, name: snapshot.name, configuration: moved.configuration,
                requirements: moved.requirements, createdAt: snapshot.createdAt)
            changed.description = snapshot.description
            changed.disks = snapshot.disks
            changed.memory = snapshot.memory
            changed.consistency = snapshot.consistency
            changed.expiresAt = snapshot.expiresAt
            state.storage.store(changed)
        }
    }
}

extension DiskMove.Guest {
    func isPlaced(in machines: MachineTable) -> Bool { machines[machine]?.placement?.epoch == epoch }
}

extension PoolState {
    /// The task that moves a disk of a machine, also with a migration.
    package func diskMove(of machine: VirtualMachine) -> TaskID? {
        for volume in volumes(of: machine) { if case .moving(let task) = volume.state { return task } }
        return nil
    }

    /// The disks that travel with the present migration of a machine.
    package func diskMigration(of machine: VirtualMachine) -> DiskMigration? {
        storage.migrations.first { $0.guest.machine == machine.id && $0.epoch == machine.migration?.epoch }
    }

    /// The machine as it will be after the handover of its present migration. Nil if its disks cannot be switched.
    package func withMigratedDisks(_ machine: VirtualMachine) -> VirtualMachine? {
        diskMigration(of: machine).flatMap { DiskSwitch($0.volumes, of: $0.guest, self)?.machine }
    }

    /// Whether the domain that a move mirrors can still exist.
    package func isPlaced(_ guest: DiskMove.Guest) -> Bool { guest.isPlaced(in: machines) }
}
