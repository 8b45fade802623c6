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
    let store: any BackupStorePort
    let captures: any CapturePort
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
        case .backUp(_, _, let freezes):
            guard let machine = operation.machine else { throw Failure(cause: .machineIsGone) }
            return try await backUp(machine, freezes: freezes, among: listed)
        case .savePool: return try await savePool(among: listed)
        case .saveDisk(let id): return try await saveDisk(id, among: listed)
        case .expire:
            if !target.mayExpire, let harm = target.harm { throw Failure(cause: harm) }
            // A damaged backup must not take the place of a sound one.
            let sound = listed.filter { target.ledger[$0.id]?.isDamaged != true || target.rejected.contains($0.id) }
            let images = Set(state.volumes.values.map { SavedPool.image(of: $0) })
            let expired = try operation.expired(among: sound, at: clock.now().wall, keeping: images)
            if !expired.isEmpty { try await keeper.checkStructure(of: target) }
            return try await forget(expired)
        case .forget(let backups): return try await forget(backups)
        case .check(let readsAll): return try await keeper.check(target, readsAll: readsAll, progress: progress)
        }
    }

    // MARK: Backups

    private func backUp(_ machine: VirtualMachine, freezes: Bool, among listed: [StoredBackup]) async throws -> BackupFindings {
        let (disks, files) = (try disks(of: machine), try SavedMachine(machine, PoolView(state, seenBy: .everything)).files())
        if let excess = operation.excess(among: listed, exists: { state.machines[$0] != nil }) { throw Failure(cause: excess) }
        let newest = listed.last { $0.subject.identifier == machine.uuid }?.id
        let isRunning = machine.placement != nil
        var request = CaptureRequest(
            disks: disks.map(\.disk), isRunning: isRunning, freezing: freezes && isRunning ? machine.uuid : nil, tracksChanges: true)
        let folders = state.repositories.values.map(\.place).filter { $0.kind.hasFiles }.map(\.location)
        request.allowedDiskPaths = state.settings.allowedDiskPaths + folders.sorted()
        let recorded = try await RecordedChanges(of: machine, disks, at: operation.target.name, writes, newestState)
        request.recorded = disks.filter { recorded.places[$0.device] != nil }.map(\.disk)
        let capture = try await captures.capture(request)
        let subject = BackupSubject(
            kind: .machine, identifier: machine.uuid, name: machine.name.text,
            labels: ListedBackup.labels(for: operation, isFrozen: capture.isFrozen))
        var images: [BackupImage] = []
        var ways: [BackupReading] = newest == nil || needsHealing(machine.uuid, listed) ? [.noBase] : []
        for (disk, captured) in zip(disks, capture.images) {
            var image = BackupImage(name: disk.device, captured: isRunning ? captured : attested(captured, of: disk.disk))
            let way = await recorded.add(to: &image, after: newest)
            ways.append(way ?? BackupReading(captured.tracking))
            images.append(image)
        }
        let content = BackupContent(subject: subject, time: clock.now().wall, files: files, disks: images)
        let receipt = try await send(content, of: capture, after: listed)
        var findings = BackupFindings(receipt)
        let reasons: [BackupReading] = [.otherUse, .recordLost, .unsupported, .noBase]
        findings.reading = receipt.hadWrongStamps ? .trackingWrong : reasons.first { ways.contains($0) } ?? .changes
        findings.origins = recorded.origins
        findings.isFrozen = capture.isFrozen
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
        let capture = try await captures.capture(CaptureRequest(disks: [.volume(disk.place)], isRunning: false))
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
                guard let place = state.repositories[volume.repository]?.place, server?.sees(place.identity) == true else { continue }
                let disk = CaptureRequest.Disk.volume(VolumePlace(volume, in: place))
                // A file that somebody has removed must not keep the accounts from being saved. The job fails afterwards.
                let capture: any Capture
                do { capture = try await captures.capture(CaptureRequest(disks: [disk], isRunning: false)) } catch {
                    unreadable = unreadable ?? error
                    continue
                }
                open.append(capture)
                for captured in capture.images {
                    var image = BackupImage(name: SavedPool.image(of: volume), captured: captured)
                    // The content changes only with the volume, so later backups need not read it again.
                    let stamp = 1 + Int64((volume.label.identity.high &+ volume.changedAt.number) % (1 << 40))
                    image.stamps = image.stamps.map { $0 == 0 ? 0 : stamp }
                    images.append(image)
                }
            }
            let subject = BackupSubject(
                kind: .pool, identifier: operation.pool.pool, name: operation.pool.name,
                labels: ListedBackup.labels(for: operation, isFrozen: false))
            let files = [SavedPool.file: try APIJSON.bytes(of: SavedPool(state))]
            try Task.checkCancellation()
            result = .success(
                try await send(BackupContent(subject: subject, time: clock.now().wall, files: files, disks: images), after: listed))
        } catch { result = .failure(error) }
        for capture in open { await capture.end(.release) }
        let receipt = try result.get()
        if let unreadable { throw unreadable }
        return BackupFindings(receipt)
    }

    /// The disks of a machine, without its CD drives and those that its tags leave out. A backup has all of them, or fails.
    private func disks(of machine: VirtualMachine) throws -> [(device: String, disk: CaptureRequest.Disk)] {
        let settings: DomainSettings
        do { settings = try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg").settings } catch {
            throw Failure(cause: .foreign(error.message))
        }
        let skipped = SkippedDisks(of: machine, in: PoolView(state, seenBy: .everything)).devices
        let saved = settings.disks.filter { !$0.isCDROM && !skipped.contains($0.virtualDevice) }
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

    /// The file of a volume shows each write by its time, and nobody writes to a snapshot.
    private func attested(_ image: any CapturedImage, of disk: CaptureRequest.Disk) -> any CapturedImage {
        if case .volume(let place) = disk, place.repository.kind.hasFiles { return image }
        guard image.dependsOnPlacement else { return image }
        return AttestedImage(image: image, attempt: operation.attempt, newestJob: newestJob)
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

    private func needsHealing(_ subject: UniqueIdentifier, _ listed: [StoredBackup]) -> Bool {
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
        content.readsAll = content.subject.kind == .disk || needsHealing(content.subject.identifier, listed)
        return try await keeper.unlocking { () throws(BackupError) in try await store.backUp(content, to: access, progress: progress) }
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
