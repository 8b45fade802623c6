import PoolModel

/// Checks the export of a machine, and plans its volumes: the files, and usually a temporary copy of each disk before them.
///
/// It has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct ExportPlanner {
    struct Plan {
        let machine: VirtualMachine
        let format: ExportFormat
        let owners: ObjectOwners
        /// In the order of the job's steps.
        var volumes: [PlannedVolume] = []
    }

    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    private var principal: Principal { state.context.principal }

    func plan(_ request: ExportRequest, of id: VirtualMachineID) throws(Refused) -> Plan {
        let machine = try state.machines.existing(id)
        // The export of a manager uses no quota, and the group does not get it.
        let owners = ObjectOwners(owner: state.context.account, group: state.role(of: principal) == .user ? machine.group : nil)
        let originals = try originals(request.disks, of: machine)
        let repository = try repository(request.repository, for: originals, of: machine)
        try requireTurn(of: machine, owners, volumes: 2 * originals.count)
        // The size of a file is unknown until it is complete. It counts from then on.
        try state.checkQuota(of: owners.group, for: Mebibytes(1))
        try RepositoryRoom(state.storage, state.serverTable).require([(repository.id, .zero, Mebibytes(1))])

        var plan = Plan(machine: machine, format: request.format, owners: owners)
        let isDirect: Bool = needsNoCopies(of: originals, for: request.format)
        let sources: [ExportedDisk] = isDirect ? request.disks : try addCopies(of: originals, as: request.disks, to: &plan)
        var hardware = ExportedHardware(
            name: machine.name, size: machine.requirements.size, addresses: machine.requirements.interfaces.map { $0.address ?? 0 },
            isUEFI: request.isUEFI)
        hardware.guest = request.guest
        for disks in request.format == .ova ? [sources] : sources.map({ [$0] }) {
            var file = try nextVolume(
                of: plan, in: repository, format: request.format, device: request.format == .ova ? nil : disks[0].device)
            (file.owner, file.group) = (owners.owner, owners.group)
            var recipe: ExportRecipe = ExportRecipe(request.format, disks: disks, hardware: hardware)
            recipe.readsOriginal = isDirect
            plan.volumes.append(PlannedVolume(volume: file, origin: .exported(recipe)))
        }
        return plan
    }

    /// No machine starts while a job reads its disks. A qcow2 image takes about as long as a full copy, so a start waits no longer for it.
    /// A clone is quicker, and the other formats need much longer to compress their data, or to hash their holes.
    private func needsNoCopies(of originals: [Volume], for format: ExportFormat) -> Bool {
        guard format == .qcow2, state.context.decides(by: .exportReadsRestingDisks) else { return false }
        let use: DiskUse = DiskUse(state.machines, state.storage)
        return originals.allSatisfy { use.writer(of: $0.id) == nil && !state.storage.canClone($0.id, state.surroundings) }
    }

    private func addCopies(of originals: [Volume], as disks: [ExportedDisk], to plan: inout Plan) throws(Refused) -> [ExportedDisk] {
        var copies: [ExportedDisk] = []
        for (disk, original) in zip(disks, originals) {
            let home = try state.storage.existing(RepositoryReference.numbered(original.repository))
            var copy = try nextVolume(of: plan, in: home, format: nil, device: disk.device)
            copy.size = original.size
            plan.volumes.append(PlannedVolume(volume: copy, origin: .copy(of: .numbered(original.id), size: original.size)))
            copies.append(ExportedDisk(device: disk.device, volume: copy.id))
        }
        return copies
    }

    private func originals(_ disks: [ExportedDisk], of machine: VirtualMachine) throws(Refused) -> [Volume] {
        let own = state.storage.volumes(of: machine)
        let found = disks.compactMap { disk in own.first { $0.id == disk.volume } }
        guard (1...PoolLimits.volumesPerCommand).contains(disks.count), found.count == disks.count,
            Set(disks.map(\.device)).count == disks.count, Set(disks.map(\.volume)).count == disks.count
        else { throw Refused(.invalidValue, .exportDiskInvalid(vm: machine.name)) }
        for volume in found {
            guard HostAccessReview(state).mayUse(volume, isWritten: false) else { throw Refused.notAllowed(principal, without: .manager) }
            try state.storage.requireReady(volume)
        }
        // Only one server can hold the writes of a guest.
        if machine.migration != nil, let task = machine.task { throw Refused(.volumeInUse, .originalMigrates(task: task)) }
        return found
    }

    private func repository(
        _ reference: RepositoryReference, for disks: [Volume], of machine: VirtualMachine
    ) throws(Refused) -> Repository {
        let repository = try state.storage.existing(reference)
        if let job = repository.job { throw Refused(.volumeStateForbids, .repositoryBeingPrepared(repository: repository.name, task: job)) }
        guard repository.place.kind.hasFiles else { throw Refused(.invalidValue, .exportNeedsFolder(repository: repository.name)) }
        let places = ([repository] + disks.compactMap { state.repositories[$0.repository] }).map(\.place.identity)
        guard state.serverTable.active.contains(where: { $0.roles.contains(.utility) && places.allSatisfy($0.sees) }) else {
            throw Refused(.volumeStateForbids, .exportOutOfReach(vm: machine.name, repository: repository.name))
        }
        return repository
    }

    private func requireTurn(of machine: VirtualMachine, _ owners: ObjectOwners, volumes count: Int) throws(Refused) {
        let running = state.storageJobs.keys.sorted().compactMap { state.tasks[$0] }.filter { $0.kind == .export }
        if let task = running.first(where: { $0.machine == machine.id }) {
            throw Refused(.volumeInUse, .exportRunning(task: task.id, vm: machine.name))
        }
        let tenant = state.tenant(limiting: owners)
        // A file counts in the quota only when it is complete. So a group can exceed its quota, but only by one export.
        let limit = owners.group.flatMap { state.groups[$0]?.quota.disk } == nil ? ExportRequest.mostRunning : 1
        guard running.count(where: { state.tenant(ofJob: $0.id) == tenant }) < limit else {
            throw Refused(.tooManyRequests, .tooManyExports(limit: limit))
        }
        guard state.volumes.count + count <= PoolLimits.volumes else {
            throw Refused(.tooManyVolumes, .volumeLimitReached(limit: PoolLimits.volumes))
        }
        try state.storage.requireRoomForJob()
    }

    /// A volume without owners, such as `web01-4711-xvda.qcow2`. The number of the task keeps the names of two exports apart.
    private func nextVolume(of plan: Plan, in repository: Repository, format: ExportFormat?, device: String?) throws(Refused) -> Volume {
        let task = state.context.newTask
        let parts = [String(plan.machine.name.text.prefix(48)), task.description] + (device.map { [$0] } ?? [])
        let (stem, suffix) = (parts.joined(separator: "-"), ".\(format?.suffix ?? "copy")")
        guard let name = VolumePlanner(state).freeName(stem, suffix: suffix, .export, in: repository.id) else {
            throw Refused(.invalidValue, .exportDiskInvalid(vm: plan.machine.name))
        }
        var volume = Volume(
            id: VolumeID(state.storage.content.nextVolume + UInt64(plan.volumes.count)), name: name, kind: .export,
            repository: repository.id, file: VolumeKind.export.file(named: name, in: repository.place.kind), size: .zero,
            state: .making(task), changedAt: state.appliedIndex)
        volume.createdAt = state.context.proposedAt
        volume.export = ExportMark(task: task, machine: plan.machine.id, format: format, device: device)
        try VolumePlanner(state).requireFreePath(of: volume, isAdopted: false)
        return volume
    }
}

extension PoolStorage {
    mutating func beginExport(_ plan: ExportPlanner.Plan, _ pool: StorageSurroundings, _ context: inout ApplyContext) -> CommandResult {
        let machine = plan.machine
        context.note(machine, .machineExporting, .exportBegan(vm: machine.name, format: plan.format.rawValue, task: context.newTask))
        let steps = create(plan.volumes, &context)
        return beginJob(.export, about: .machine(machine.id), named: machine.name.text, plan.owners, steps, pool, &context)
    }

    /// Deletes the temporary copies of an ended export, and the files that it has not finished. A copy can have its file although its step
    /// has not begun, so each volume gets a deletion.
    mutating func endExport(_ task: TaskID, _ pool: StorageSurroundings, _ context: inout ApplyContext) {
        let left = volumes.values.filter { volume in
            volume.export?.task == task && (volume.export?.format == nil || !volume.wasReady)
        }.sorted { $0.id < $1.id }
        guard let first = left.first else { return }
        let nobody = ObjectOwners(owner: nil, group: nil)
        _ = beginDeletion(of: left, .deleteVolume, about: .volume(first.id), named: first.name.text, nobody, pool, &context)
    }
}
