import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolStateMachine
import ServerEnvironment
import VMConfigFile

/// Carries out one attempt of a job on a backup target. Each attempt begins from the start, and needs nothing of a former one.
struct BackupWorker: Sendable {
    /// The cause of a failed attempt.
    private struct Failure: Error {
        let cause: Message
    }

    let operation: BackupOperation
    let state: PoolState
    let secrets: any SecretOpener
    let server: ServerID
    let store: any BackupStorePort
    let captures: any CapturePort
    let volumes: any VolumePort
    let clock: any ClockPort
    let threads: CallThreads
    let progress: @Sendable (Int) -> Void
    let keeper: TargetKeeper
    let writes: any WriteRecordPort
    let newestState: @Sendable () async -> PoolState?
    /// See `AttestedImage`.
    let newestJob: @Sendable () async -> BackupJob?

    private var access: BackupAccess { operation.target.access }

    func perform() async -> StorageOperationResult {
        var findings = StorageFindings()
        do {
            findings.backup = try await keeper.asOwner { try await carryOut(among: $0, at: $1) }
            if !state.provesBackups { findings.backup = findings.backup?.inFormat1 }
            return .done(findings)
        } catch let error as BackupError where error.kind != .cancelled {
            return Task.isCancelled ? .cancelled : .failed(cause: error.message)
        } catch let error as Failure {
            return .failed(cause: error.cause)
        } catch let error as Refused {
            return .failed(cause: error.refusal.message)
        } catch let error as VolumeError {
            return Task.isCancelled ? .cancelled : .failed(cause: .backupCaptureFailed(cause: error.message))
        } catch {
            return error is BackupError || Task.isCancelled ? .cancelled : .failed(cause: .backupServerFails(targetDetail: "\(error)"))
        }
    }

    private func carryOut(among listed: [StoredBackup], at target: BackupTarget) async throws -> BackupFindings {
        switch operation.work {
        case .backUp(_, _, let freezes, _):
            guard let machine = operation.machine else { throw Failure(cause: .machineIsGone) }
            return try await backUp(machine, freezes: freezes, among: listed)
        case .savePool: return try await savePool(among: listed)
        case .saveDisk(let id): return try await saveDisk(id, among: listed)
        case .verify:
            try await markDoubts(among: listed)
            try await keeper.verify(operation.with(target).unread(among: listed), progress: progress)
            return BackupFindings()
        case .expire:
            if !target.mayExpire, let harm = target.harm { throw Failure(cause: harm) }
            // A damaged backup must not take the place of a sound one.
            var sound = listed.filter { target.ledger[$0.id]?.isDamaged != true || target.rejected.contains($0.id) }
            // Nor must the backup of a machine whose changes the pool has lost.
            let outdated: [UniqueIdentifier] = state.repositories.values.flatMap(\.outdatedMachines).compactMap { state.machines[$0]?.uuid }
            sound.removeAll { outdated.contains($0.subject.identifier) && !target.rejected.contains($0.id) }
            var held: HeldData = heldData
            let expired = try operation.with(target).expired(among: sound, at: clock.now().wall, keeping: held)
            if !expired.isEmpty { try await keeper.checkStructure(of: target) }
            let findings: BackupFindings = try await forget(expired)
            held.disks = []
            let extra: Set<String> = Set(try operation.with(target).expired(among: sound, at: clock.now().wall, keeping: held))
                .subtracting(expired)
            try requireFew(sound.filter { extra.contains($0.id) })
            return findings
        case .forget(let backups): return try await forget(backups)
        case .check(let readsAll):
            try await markDoubts(among: listed)
            return try await keeper.check(target, readsAll: readsAll, progress: progress)
        }
    }

    private var heldData: HeldData {
        let disks: [Volume] = state.volumes.values.filter { $0.kind == .disk }
        var held: HeldData = HeldData(images: Set(state.volumes.values.map { SavedPool.image(of: $0) }))
        held.disks = Set(disks.map(\.lineage))
        held.formerUsers = Set(disks.compactMap(\.formerUse?.machine))
        for machine in state.machinesInOrder where !machine.bootFiles.isEmpty {
            held.bootImages[machine.id] = Set(BootFile.allCases.map(\.image))
        }
        return held
    }

    /// A user could keep any number of backups, each for a small disk that he has detached. They stay, but the target gets an alert.
    ///
    /// - Parameter held: the backups that stay only for such disks.
    private func requireFew(_ held: [StoredBackup]) throws(Failure) {
        let most: [StoredBackup] = Dictionary(grouping: held, by: \.subject.identifier).values.max { $0.count < $1.count } ?? []
        guard most.count > BackupLimits.manualBackups else { return }
        throw Failure(cause: .backupsHeldForDisks(count: most.count, vm: most[0].subject.name))
    }

    /// Marks the backups that have trusted a wrong record of writes. A backup to another target has found that out.
    private func markDoubts(among listed: [StoredBackup]) async throws {
        let doubtful: [StoredBackup] = listed.filter { stored in
            let backup: ListedBackup = ListedBackup(stored, at: operation.target.name)
            // The ledger does not have a backup that has just been made.
            guard backup.pool == operation.pool.pool, operation.target.ledger[stored.id] != nil, let machine = backup.machine,
                let since = state.backups.result(of: machine, at: operation.target.name)?.doubtedSince
            else { return false }
            return stored.time > since
        }
        try await keeper.markAsDoubtful(doubtful)
    }

    // MARK: Backups

    private func backUp(_ machine: VirtualMachine, freezes: Bool, among listed: [StoredBackup]) async throws -> BackupFindings {
        let diskQuota: Mebibytes? = machine.group.flatMap { state.groups[$0]?.quota.disk }
        if let excess = operation.excess(among: listed, diskQuota: diskQuota, exists: { state.machines[$0] != nil }) {
            throw Failure(cause: excess)
        }
        let settings: DomainSettings
        do { settings = try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg").settings } catch {
            throw Failure(cause: .foreign(error.message))
        }
        let disks: [(device: String, disk: CaptureRequest.Disk)] = try disks(of: machine, with: settings)
        if let since = state.backups.result(of: machine.id, at: operation.target.name)?.doubtedSince {
            try await keeper.markAsDoubtful(listed.filter { $0.subject.identifier == machine.uuid && $0.time > since })
        }
        let paths: [String] = disks.compactMap { if case .path(let path) = $0.disk { path } else { nil } }
        let targets: [String: DiskTarget] = try await volumes.targets(of: paths, on: server)
        let present: PoolState = await newestState() ?? state
        let claims: [DiskClaim] = try await DiskClaimFinder(on: server, volumes).claims(of: targets, in: present)
        for claim in claims { try present.checkOwners(of: claim, machine) }
        let writers: ForeignWriters = ForeignWriters(to: claims, of: machine, on: server, newestState)
        // An agent of data format 1 would refuse to restore a backup with further images.
        let boot: CapturedBootFiles =
            state.provesBackups ? await CapturedBootFiles(of: settings, allowing: allowedDiskPaths, captures) : CapturedBootFiles()
        let result: Result<BackupFindings, any Error>
        do {
            result = .success(
                try await writers.excluded { [images = boot.images] in
                    try await backUp(disks, and: images, of: machine, freezes: freezes, beside: writers, among: listed)
                })
        } catch { result = .failure(error) }
        await boot.end()
        var findings: BackupFindings = try result.get()
        findings.lacksBootFiles = !boot.isComplete
        return findings
    }

    /// A backup must restore in a pool that has another key.
    private func opened<Value: SecretHolder>(_ value: Value) throws -> Value {
        guard let plain = secrets.opened(value) else { throw Failure(cause: .secretsCannotBeOpened) }
        return plain
    }

    private var allowedDiskPaths: [String] {
        state.settings.allowedDiskPaths + state.repositories.values.map(\.place).filter(\.kind.hasFiles).map(\.location).sorted()
    }

    private func backUp(
        _ disks: [(device: String, disk: CaptureRequest.Disk)], and bootFiles: [BackupImage], of machine: VirtualMachine, freezes: Bool,
        beside writers: ForeignWriters, among listed: [StoredBackup]
    ) async throws -> BackupFindings {
        let files = try SavedMachine(try opened(machine), PoolView(state, seenBy: .everything)).files()
        let newest = listed.last { $0.subject.identifier == machine.uuid }?.id
        let isRunning = machine.placement != nil
        var request = CaptureRequest(
            disks: disks.map(\.disk), isRunning: isRunning, freezing: freezes && isRunning ? machine.uuid : nil, tracksChanges: true)
        request.allowedDiskPaths = allowedDiskPaths
        request.job = operation.job
        let recorded = try await RecordedChanges(of: machine, disks, at: operation.target.name, writes, newestState)
        request.recorded = disks.filter { recorded.places[$0.device] != nil }.map(\.disk)
        let capture = try await captures.capture(request)
        let subject = BackupSubject(
            kind: .machine, identifier: machine.uuid, name: machine.name.text,
            labels: ListedBackup.labels(for: operation, isFrozen: capture.isFrozen))
        var images: [BackupImage] = []
        var ways: [BackupReading] = newest == nil || readsAll(machine.uuid, listed) ? [.noBase] : []
        for (disk, captured) in zip(disks, capture.images) {
            var image = BackupImage(name: disk.device, captured: isRunning ? captured : attested(captured, of: disk.disk, beside: writers))
            if case .volume(let place) = disk.disk { image.lineage = state.volumes.at(place.path)?.lineage }
            let way = await recorded.add(to: &image, after: newest)
            ways.append(way ?? BackupReading(captured.tracking))
            images.append(image)
        }
        let content = BackupContent(subject: subject, time: clock.now().wall, files: files, disks: images + bootFiles)
        let receipt = try await send(content, of: capture, after: listed)
        var findings = BackupFindings(receipt)
        let reasons: [BackupReading] = [.otherUse, .recordLost, .unsupported, .noBase]
        findings.reading = receipt.hadWrongStamps ? .trackingWrong : reasons.first { ways.contains($0) } ?? .changes
        findings.origins = recorded.origins
        findings.isFrozen = capture.isFrozen
        findings.hasFailedFreeze = request.freezing != nil && !disks.isEmpty && !capture.isFrozen
        await capture.end(receipt.hadWrongStamps ? .discardBase : .keepAsBase)
        return findings
    }

    /// No base stays, because such a disk is seldom saved twice.
    private func saveDisk(_ id: VolumeID, among listed: [StoredBackup]) async throws -> BackupFindings {
        guard let disk = operation.volumes.first else { throw Failure(cause: .backupNeedsReadyDisk) }
        var labels = ListedBackup.labels(for: operation, isFrozen: false)
        labels["group"] = state.volumes[id]?.group?.description
        labels["repository"] = disk.repository.text
        let subject = BackupSubject(kind: .disk, identifier: disk.place.label.identity, name: disk.place.label.name.text, labels: labels)
        var request: CaptureRequest = CaptureRequest(disks: [.volume(disk.place)], isRunning: false)
        request.job = operation.job
        let capture = try await captures.capture(request)
        let images = capture.images.map { BackupImage(name: "disk", captured: attested($0, of: .volume(disk.place))) }
        let receipt = try await send(
            BackupContent(subject: subject, time: clock.now().wall, files: [:], disks: images), of: capture, after: listed)
        await capture.end(.release)
        var findings = BackupFindings(receipt)
        findings.reading = .noBase
        return findings
    }

    /// Saves the description of the pool, with the ISO files and templates that this server sees.
    private func savePool(among listed: [StoredBackup]) async throws -> BackupFindings {
        let server = state.backups.jobs.first { $0.work == operation.work && $0.target == operation.target.name }?.server.flatMap {
            state.servers[$0]
        }
        var (open, images) = ([any Capture](), [BackupImage]())
        var unreadable: VolumeError?
        let result: Result<BackupReceipt, any Error>
        do {
            for volume in SavedPool.volumes(in: PoolView(state, seenBy: .everything)) where images.count < SavedPool.mostFiles {
                guard let file = state.place(of: volume), server?.sees(file.repository.identity) == true else { continue }
                // Somebody can write into a template, or replace an ISO file. A file shows that by its seal, and other storage by its base.
                let seal: WritePosition? = file.repository.kind.hasFiles ? await writes.position(of: file, in: nil) : nil
                // A file that somebody has removed must not keep the accounts from being saved. The job fails afterwards.
                let capture: any Capture
                var request: CaptureRequest = CaptureRequest(disks: [.volume(file)], isRunning: false, tracksChanges: seal == nil)
                request.job = operation.job
                do { capture = try await captures.capture(request) } catch {
                    unreadable = unreadable ?? error
                    continue
                }
                open.append(capture)
                for captured in capture.images {
                    var image = BackupImage(name: SavedPool.image(of: volume), captured: captured)
                    if case .resting(let number)? = seal, await writes.position(of: file, in: nil) == seal {
                        image.stamp(by: [volume.label.identity.high, number])
                    }
                    images.append(image)
                }
            }
            let subject = BackupSubject(
                kind: .pool, identifier: operation.pool.pool, name: operation.pool.name,
                labels: ListedBackup.labels(for: operation, isFrozen: false))
            let files = [SavedPool.file: try APIJSON.bytes(of: SavedPool(try opened(SavedSecrets(state)).state))]
            try Task.checkCancellation()
            result = .success(
                try await send(BackupContent(subject: subject, time: clock.now().wall, files: files, disks: images), after: listed))
        } catch { result = .failure(error) }
        var ending: CaptureEnding = .release
        if case .success(let receipt) = result { ending = receipt.hadWrongStamps ? .discardBase : .keepAsBase }
        for capture in open { await capture.end(ending) }
        let receipt = try result.get()
        if let unreadable { throw unreadable }
        return BackupFindings(receipt)
    }

    /// The disks of a machine, without its CDs and those that its tags leave out. A backup has all of them, or fails.
    private func disks(of machine: VirtualMachine, with settings: DomainSettings) throws -> [(device: String, disk: CaptureRequest.Disk)] {
        let skipped = SkippedDisks(of: machine, in: PoolView(state, seenBy: .everything)).devices
        let saved: [DiskConfiguration] = settings.disks.filter { !isCD($0) && !skipped.contains($0.virtualDevice) }
        guard skipped.isEmpty || !saved.isEmpty else { throw Failure(cause: .backupSkipsAllDisks(vm: machine.name)) }
        return try saved.compactMap { disk in
            // A file of another format can have its data in further files.
            guard let path = disk.hostPath.map(StoragePath.normalized), !disk.isOnNetwork, disk.backendDomain == nil, disk.format == .raw
            else {
                throw Failure(cause: .backupDiskUnsupported(device: disk.virtualDevice))
            }
            guard let place = operation.volumes.first(where: { $0.place.path == path })?.place else {
                return (disk.virtualDevice, .path(path))
            }
            // The backup of the pool has the ISO files.
            return place.label.kind == .iso ? nil : (disk.virtualDevice, .volume(place))
        }
    }

    /// False for a disk of the pool in a CD drive. Otherwise a user could take a disk out of a plan with `devtype=cdrom`.
    private func isCD(_ disk: DiskConfiguration) -> Bool {
        guard disk.isCDROM else { return false }
        guard let path = disk.hostPath.map(StoragePath.normalized) else { return true }
        return !operation.volumes.contains { $0.place.path == path && $0.place.label.kind == .disk }
    }

    /// The file of a volume shows each write by its time, and nobody writes to a snapshot.
    private func attested(_ image: any CapturedImage, of disk: CaptureRequest.Disk, beside writers: ForeignWriters? = nil)
        -> any CapturedImage
    {
        if case .volume(let place) = disk, place.repository.kind.hasFiles { return image }
        guard image.dependsOnPlacement else { return image }
        return AttestedImage(image: image, attempt: operation.attempt) { [newestJob] in
            let job: BackupJob? = await newestJob()
            return await writers?.present() == nil ? job : nil
        }
    }

    /// The reason why the images may not have shown one moment.
    private func fault(of capture: any Capture) async -> VolumeError? {
        let images = capture.images
        return await withCheckedContinuation { continuation in
            let isBegun = threads.submit {
                do throws(VolumeError) {
                    for image in images { try image.confirm() }
                    continuation.resume(returning: nil)
                } catch {
                    continuation.resume(returning: error)
                }
            }
            if !isBegun { continuation.resume(returning: VolumeError(.other, "The storage does not answer.")) }
        }
    }

    /// Whether an operator wants that, or the target may lack data of the former backup.
    private func readsAll(_ subject: UniqueIdentifier, _ listed: [StoredBackup]) -> Bool {
        if case .backUp(_, _, _, readsAll: true) = operation.work { return true }
        // A check does not find each fault of a manifest. Such a parent must not fail the next backup too.
        let last = state.backups.result(of: operation.work.machine, at: operation.target.name)
        if last?.failure.code == Message.backupTargetDamaged.code { return true }
        return listed.last { $0.subject.identifier == subject }.flatMap { operation.target.doubt(about: $0.id) } != nil
    }

    /// Ends the capture if the backup fails.
    private func send(_ content: BackupContent, of capture: any Capture, after listed: [StoredBackup]) async throws -> BackupReceipt {
        do { return try await send(content, after: listed) } catch {
            // restic sees only a file that it cannot read. The image knows why.
            let fault = error.kind == .local ? await fault(of: capture) : nil
            await capture.end(.release)
            if let fault { throw fault }
            if error.detail == AttestedImage.refusal.message { throw AttestedImage.refusal }
            throw error
        }
    }

    private func send(_ given: BackupContent, after listed: [StoredBackup]) async throws(BackupError) -> BackupReceipt {
        var content = given
        content.readsAll = content.subject.kind == .disk || readsAll(content.subject.identifier, listed)
        let receipt: BackupReceipt = try await keeper.unlocking { () throws(BackupError) in
            try await store.backUp(content, to: access, progress: progress)
        }
        await keeper.noteDoubts(about: receipt.doubted)
        return receipt
    }

    // MARK: Work on the whole target

    private func forget(_ backups: [String]) async throws -> BackupFindings {
        var findings = BackupFindings()
        try await keeper.forget(backups)
        findings.deleted = backups.count
        return findings
    }
}

extension BackupFindings {
    fileprivate init(_ receipt: BackupReceipt) {
        self.init()
        func rounded(_ bytes: Int64) -> Mebibytes { Mebibytes(Int((min(max(0, bytes), 1 << 60) + (1 << 20) - 1) >> 20)) }
        backup = receipt.backup.id
        read = rounded(receipt.readBytes)
        added = rounded(receipt.addedBytes)
        doubtedSince = receipt.doubtedSince
    }
}

extension BackupReading {
    fileprivate init(_ tracking: ChangeTracking) {
        switch tracking {
        case .compared: self = .changes
        case .noBase: self = .noBase
        case .unsupported: self = .unsupported
        }
    }
}
