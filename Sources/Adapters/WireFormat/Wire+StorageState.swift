import PoolModel
import PoolStateMachine
import SwiftProtobuf

// The managed storage in a snapshot.

extension WireStorageState {
    /// Nil if the pool never had a repository, and has no disk claims.
    init?(_ parts: PoolStorageParts) {
        guard !parts.repositories.isEmpty || parts.nextVolume > 1 || !parts.claims.isEmpty else { return nil }
        self.init()
        repositories = parts.repositories.map { WireRepositoryState($0) }
        volumes = parts.volumes.map { WireVolumeState($0) }
        templates = parts.templates.map { WireTemplateState($0) }
        snapshots = parts.snapshots.map { WireMachineSnapshot($0) }
        jobs = parts.jobs.map { WireStorageJobState($0) }
        migrations = parts.migrations.map { WireDiskMigration($0) }
        nextVolume = parts.nextVolume
        claims = parts.claims.sorted { $0.key < $1.key }.map { WireDisksResolved($0.key, nil, $0.value) }
    }

    func model() throws(WireError) -> PoolStorageParts {
        var parts = PoolStorageParts()
        parts.repositories = try repositories.converted { (wire) throws(WireError) in try wire.model() }
        parts.volumes = try volumes.converted { (wire) throws(WireError) in try wire.model() }
        parts.templates = try templates.converted { (wire) throws(WireError) in try wire.model() }
        parts.snapshots = try snapshots.converted { (wire) throws(WireError) in try wire.model() }
        parts.jobs = try jobs.converted { (wire) throws(WireError) in try wire.model() }
        parts.migrations = try migrations.converted { (wire) throws(WireError) in try wire.model() }
        parts.nextVolume = nextVolume
        for machine in claims { parts.claims[VirtualMachineID(machine.machine)] = machine.model }
        return parts
    }
}

extension WireOwners {
    init(_ owners: ObjectOwners) {
        self.init()
        if let known = owners.owner { owner = known.number }
        if let known = owners.group { group = known.number }
    }

    var model: ObjectOwners { ObjectOwners(owner: hasOwner ? AccountID(owner) : nil, group: hasGroup ? GroupID(group) : nil) }
}

extension WireRepositoryState {
    init(_ repository: Repository) {
        self.init()
        id = repository.id.number
        name = repository.name.text
        place = WireRepositoryPlace(repository.place)
        if let task = repository.job { job = task.number }
        changedAt = repository.changedAt.number
        overcommitPercent = Int64(repository.overcommitPercent)
        copyLimit = Int64(repository.copyLimit ?? 0)
        if let index = repository.recoveredAt { recoveredAt = index.number }
        outdatedMachines = repository.outdatedMachines.map(\.number)
        if let known = repository.mark { mark = WireRepositoryMark(known) }
        strayMachines = repository.strayMachines.map(\.number)
        if let known = repository.source { source = WireStorageSource(known) }
        if let held = repository.lock {
            lock.server = held.server.number
            lock.takenAt = held.takenAt.number
            lock.isGuarded = held.isGuarded
        }
    }

    func model() throws(WireError) -> Repository {
        var repository = Repository(
            id: RepositoryID(id), name: try WireField.repositoryName(name), place: try place.model(), job: hasJob ? TaskID(job) : nil,
            changedAt: LogIndex(changedAt))
        if PoolLimits.overcommitPercents.contains(Int(overcommitPercent)) { repository.overcommitPercent = Int(overcommitPercent) }
        if copyLimit > 0, PoolLimits.copyLimits.contains(Int(copyLimit)) { repository.copyLimit = Int(copyLimit) }
        repository.recoveredAt = hasRecoveredAt ? LogIndex(recoveredAt) : nil
        repository.outdatedMachines = outdatedMachines.map { VirtualMachineID($0) }
        if hasMark { repository.mark = try mark.model() }
        repository.strayMachines = strayMachines.map { VirtualMachineID($0) }
        if hasSource { repository.source = try source.model() }
        if hasLock {
            repository.lock = RepositoryLock(server: try WireField.server(lock.server, "lock.server"), takenAt: LogIndex(lock.takenAt))
        }
        repository.lock?.isGuarded = lock.isGuarded
        return repository
    }
}

extension WireVolumeState {
    init(_ volume: Volume) {
        self.init()
        id = volume.id.number
        name = volume.name.text
        kind = volume.kind.rawValue
        repository = volume.repository.number
        file = volume.file
        mebibytes = Int64(volume.size.count)
        switch volume.state {
        case .making(let task): making = task.number
        case .ready: ready = true
        case .resizing(let task): resizing = task.number
        case .moving(let task): moving = task.number
        case .deleting(let task): deleting = task.number
        case .failed(let cause): failed = WireMessage(cause)
        }
        digest = WireField.data(volume.digest)
        if let known = volume.contents { contents = WirePackageContents(known) }
        owners = WireOwners(ObjectOwners(owner: volume.owner, group: volume.group))
        isApproved = volume.isApproved
        reservedMebibytes = Int64(volume.reserved.count)
        changedAt = volume.changedAt.number
        createdAt = volume.createdAt.milliseconds
        wasReady = volume.wasReady
        isRaw = volume.isRaw
        fileBytes = volume.fileBytes
        if let machine = volume.madeWith { madeWith = machine.number }
        wasMadeEmpty = volume.wasMadeEmpty
        provenance = volume.provenance?.rawValue ?? ""
        if let known = volume.predecessor { predecessor = WireUuid(known) }
        formerRepositories = volume.formerRepositories.map(\.number)
        if let use = volume.formerUse {
            formerUse.machine = use.machine.number
            formerUse.name = use.name.text
            formerUse.owners = WireOwners(use.owners)
        }
        writeRecords = volume.writeRecords.map { WireWriteRecord($0) }
        if let mark = volume.export { export = WireExportMark(mark) }
    }

    func model() throws(WireError) -> Volume {
        let owners = owners.model
        var volume = Volume(
            id: VolumeID(id), name: try WireField.volumeName(name), kind: try WireField.volumeKind(kind),
            repository: RepositoryID(repository), file: file, size: try WireField.size(mebibytes, "volume.mebibytes"),
            state: try stateModel(), digest: try WireField.expectedDigest(digest), contents: hasContents ? try contents.model() : nil,
            owner: owners.owner, group: owners.group, isApproved: isApproved,
            reserved: try WireField.size(reservedMebibytes, "volume.reserved_mebibytes"), changedAt: LogIndex(changedAt))
        (volume.createdAt, volume.madeWith) = (PoolTime(milliseconds: createdAt), hasMadeWith ? VirtualMachineID(madeWith) : nil)
        volume.wasReady = wasReady
        volume.isRaw = isRaw
        volume.wasMadeEmpty = wasMadeEmpty
        volume.provenance = VolumeProvenance(rawValue: provenance)
        guard provenance.isEmpty || volume.provenance != nil else { throw .unknown("volume.provenance") }
        volume.predecessor = hasPredecessor ? predecessor.model : nil
        volume.formerRepositories = formerRepositories.map { RepositoryID($0) }
        volume.fileBytes = fileBytes
        if hasFormerUse {
            guard let machine = VirtualMachineName(formerUse.name) else { throw .outOfRange("volume.former_use.name") }
            volume.formerUse = FormerUse(machine: VirtualMachineID(formerUse.machine), name: machine, owners: formerUse.owners.model)
        }
        for record in writeRecords { volume.writeRecords.append(try record.model()) }
        if hasExport { volume.export = try export.model() }
        return volume
    }

    private func stateModel() throws(WireError) -> VolumeState {
        switch state {
        case .making(let task): return .making(TaskID(task))
        case .ready: return .ready
        case .resizing(let task): return .resizing(TaskID(task))
        case .moving(let task): return .moving(TaskID(task))
        case .deleting(let task): return .deleting(TaskID(task))
        case .failed(let cause): return .failed(cause: try cause.model())
        case nil: throw .unknown("volume.state")
        }
    }
}

extension WireTemplateState {
    init(_ template: Template) {
        self.init()
        id = template.id.number
        name = template.name.text
        description_p = template.description
        configuration = template.configuration
        requirements = WireRequirements(template.requirements)
        volumes = template.volumes.map(\.number)
        owners = WireOwners(ObjectOwners(owner: template.owner, group: template.group))
        isApproved = template.isApproved
        spec = template.spec
        changedAt = template.changedAt.number
    }

    func model() throws(WireError) -> Template {
        let owners = owners.model
        return Template(
            id: TemplateID(id), name: try WireField.machineName(name, "template.name"), description: description_p,
            configuration: configuration, requirements: try requirements.model(), volumes: volumes.map(VolumeID.init),
            owner: owners.owner, group: owners.group, isApproved: isApproved, changedAt: LogIndex(changedAt), spec: spec)
    }
}

// MARK: Jobs

extension WireStorageStep {
    init(_ subject: StorageJobSubject) {
        self.init()
        switch subject {
        case .prepare(let repository): prepare = repository.number
        case .takeOver(let repository): takeOver = repository.number
        case .emptyBin(let repository): emptyBin = repository.number
        case .make(let volume, let origin):
            make = .with {
                $0.volume = volume.number
                $0.origin = WireVolumeOrigin(origin)
            }
        case .restoreMemory(let volume): restoreMemory = volume.number
        case .resize(let volume, let size):
            resize = .with {
                $0.volume = volume.number
                $0.mebibytes = Int64(size.count)
            }
        case .delete(let volume): delete = volume.number
        case .move(.copy(let move)): copyDisk = WireDiskMove(move)
        case .move(.settle(let move, isSwitched: false)): settleOnOld = WireDiskMove(move)
        case .move(.settle(let move, isSwitched: true)): settleOnNew = WireDiskMove(move)
        case .move(.remove(let volume)): removeMoved = volume.number
        }
    }

    func model() throws(WireError) -> StorageJobSubject {
        switch step {
        case .prepare(let repository): return .prepare(RepositoryID(repository))
        case .takeOver(let repository): return .takeOver(RepositoryID(repository))
        case .emptyBin(let repository): return .emptyBin(RepositoryID(repository))
        case .make(let wire): return .make(VolumeID(wire.volume), try wire.origin.model())
        case .restoreMemory(let volume): return .restoreMemory(VolumeID(volume))
        case .resize(let wire): return .resize(VolumeID(wire.volume), try WireField.size(wire.mebibytes, "storage_step.mebibytes"))
        case .delete(let volume): return .delete(VolumeID(volume))
        case .copyDisk(let move): return .move(.copy(try move.model()))
        case .settleOnOld(let move): return .move(.settle(try move.model(), isSwitched: false))
        case .settleOnNew(let move): return .move(.settle(try move.model(), isSwitched: true))
        case .removeMoved(let volume): return .move(.remove(VolumeID(volume)))
        case nil: throw .unknown("storage_step.step")
        }
    }
}

extension WireStorageJobState {
    init(_ job: StorageJob) {
        self.init()
        id = job.id.number
        steps = ([job.subject] + job.nextSubjects).map { WireStorageStep($0) }
        if let known = job.server { server = known.number }
        attempt = Int64(job.attempt)
        isCancelled = job.isCancelled
        clones = job.clones.map(\.number)
        isImport = job.isImport
        if let known = job.onlyServer { onlyServer = known.number }
        if let known = job.failure { failure = WireMessage(known) }
    }

    func model() throws(WireError) -> StorageJob {
        let subjects = try steps.converted { (wire) throws(WireError) in try wire.model() }
        guard let first = subjects.first else { throw .unknown("storage_job.steps") }
        var job = StorageJob(
            id: TaskID(id), subject: first, nextSubjects: Array(subjects.dropFirst()),
            server: hasServer ? try WireField.server(server, "storage_job.server") : nil,
            attempt: try WireField.amount(attempt, "storage_job.attempt"), isCancelled: isCancelled,
            onlyServer: hasOnlyServer ? try WireField.server(onlyServer, "storage_job.only_server") : nil,
            failure: hasFailure ? try failure.model() : nil)
        job.clones = clones.map { VolumeID($0) }
        job.isImport = isImport
        return job
    }
}
