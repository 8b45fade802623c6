package import AgentPorts
import Dispatch
package import PoolModel
import ServerEnvironment
import Synchronization

/// Stores backups with restic.
package final class ResticStore: BackupStorePort {
    /// The time that a cancelled call gets to end its programs. Only storage that hangs needs more.
    private static let grace: DispatchTimeInterval = .seconds(15)
    /// The number of programs that restore one disk at the same time.
    private static let restorers = 4

    private let settings: BackupStoreSettings
    private let threads = CallThreads(name: "ovm.backup", most: 32, mostWaiting: 256)
    private let restores = Mutex(0)

    /// - Parameter folder: an absolute path for restic's cache and for temporary files. Only this store may use it.
    package convenience init(folder: String) { self.init(BackupStoreSettings(folder: folder)) }

    package init(_ settings: BackupStoreSettings) {
        self.settings = settings
        WorkFolder.removeLeftovers(in: settings.folder)
    }

    package func open(_ target: BackupAccess, mayCreate: Bool) async throws(BackupError) -> OpenedTarget {
        try await run(on: target) { (restic) throws(BackupError) in try restic.open(mayCreate: mayCreate) }
    }

    package func hostKeys(of address: String) async throws(BackupError) -> [String] {
        try await run { (call) throws(BackupError) in try SecureShell.hostKeys(of: address, call) }
    }

    package func backUp(
        _ content: BackupContent, to target: BackupAccess, progress: @escaping @Sendable (Int) -> Void
    ) async throws(BackupError) -> BackupReceipt {
        try await run(on: target) { (restic) throws(BackupError) in
            var backup = try BackupRun(content, restic, ProgressReport(progress))
            return try backup.run()
        }
    }

    package func list(_ target: BackupAccess, subject: UniqueIdentifier?) async throws(BackupError) -> [StoredBackup] {
        try await run(on: target) { (restic) throws(BackupError) in try restic.catalog(of: subject).backups }
    }

    package func markAsDoubtful(_ backups: [String], in target: BackupAccess) async throws(BackupError) {
        try await run(on: target) { (restic) throws(BackupError) in try DoubtMark.write(for: backups, restic) }
    }

    package func verify(_ backups: [UnreadBackup], in target: BackupAccess) async throws(BackupError) {
        do throws(BackupError) {
            try await run(on: target) { (restic) throws(BackupError) in try BackupVerification(restic).run(backups) }
        } catch {
            // Only a mount reads single files at little cost. A computer that cannot mount reads the whole backups.
            guard error.kind == .local, backups.contains(where: { $0.base != nil }) else { throw error }
            try await verify(backups.map { UnreadBackup(id: $0.id, base: nil) }, in: target)
        }
    }

    package func changeKey(of target: BackupAccess, to key: String) async throws(BackupError) {
        var changed: BackupAccess = target
        changed.key = key
        do throws(BackupError) {
            if key != target.key { try await run(on: target) { (restic) throws(BackupError) in try restic.replaceKey(by: key) } }
        } catch { throw error.hiding([key]) }
        _ = try await open(changed, mayCreate: false)
    }

    package func file(_ name: String, of backup: String, in target: BackupAccess) async throws(BackupError) -> [UInt8] {
        try await run(on: target) { (restic) throws(BackupError) in try restic.file(name, of: backup, limit: BackupContent.fileBytes) }
    }

    package func guestFolder(at path: [String], of backup: String, in target: BackupAccess) async throws(BackupError) -> GuestFolder {
        try await read(backup, in: target) { (disks) throws(BackupError) in try GuestTree(disks: disks).folder(at: path) }
    }

    package func guestFile(at path: [String], of backup: String, in target: BackupAccess) async throws(BackupError) -> GuestFile {
        try await read(backup, in: target) { (disks) throws(BackupError) in
            let file = try GuestTree(disks: disks).file(at: path)
            try file.reader.requireReadable(file.node, file.view(on: disks))
            guard file.node.bytes <= FoundFile.partBytes else {
                return GuestFile(bytes: file.node.bytes) { try await self.send(file, of: backup, in: target, to: $0) }
            }
            // A small file needs no second mount.
            var content: [UInt8] = []
            try file.copy(from: disks) { content += $0 }
            return GuestFile(bytes: file.node.bytes) { [content] in try await $0(content) }
        }
    }

    @discardableResult
    package func restore(
        disk: String, bytes: Int64, of backup: String, in target: BackupAccess, into path: String, isZeroed: Bool, usesCache: Bool = true,
        pace: any WritePace, progress: @escaping @Sendable (Int) -> Void
    ) async throws(BackupError) -> Int? {
        // Several programs for each of many restores would take the memory of Domain-0, and the threads of the backups.
        let isAlone = restores.withLock { count in
            count += 1
            return count == 1
        }
        defer { restores.withLock { $0 -= 1 } }
        var sectorBytes: Int?
        // Without the cache, each restic would fetch the index again.
        for mayShare in [isAlone && isZeroed && usesCache, false] {
            let outcome: DiskRestore.Outcome = try await run(on: target) { (restic) throws(BackupError) -> DiskRestore.Outcome in
                let destination = try RestoreDestination(path: path, bytes: bytes, isZeroed: isZeroed, pace: pace, call: restic.call)
                let reader = usesCache ? restic : restic.withEmptyCache
                return try DiskRestore.run(
                    disk: disk, of: backup, from: reader, into: destination, mayShare: mayShare, ProgressReport(progress))
            }
            sectorBytes = outcome.sectorBytes
            guard let failure = await restore(outcome.folders, of: backup, in: target, into: path, pace, progress) else { break }
            // One restic tells a missing folder from a deleted backup. It also needs less memory, and only one connection.
            guard [.notFound, .local, .other].contains(failure.kind) else { throw failure }
        }
        return sectorBytes
    }

    /// Returns the first failure, when all programs have ended.
    private func restore(
        _ folders: [Manifest.Disk], of backup: String, in target: BackupAccess, into path: String, _ pace: any WritePace,
        _ progress: @Sendable (Int) -> Void
    ) async -> BackupError? {
        await withTaskGroup(of: BackupError?.self) { (group) -> BackupError? in
            defer { group.cancelAll() }
            var begun = 0
            for done in folders.indices {
                for folder in folders[begun..<min(folders.count, done + Self.restorers)] {
                    group.addTask { await self.restore(folder, of: backup, in: target, into: path, pace) }
                    begun += 1
                }
                if let ended = await group.next(), let failure = ended { return failure }
                progress((done + 1) * 1_000 / folders.count)
            }
            return nil
        }
    }

    private func restore(
        _ folder: Manifest.Disk, of backup: String, in target: BackupAccess, into path: String, _ pace: any WritePace
    ) async -> BackupError? {
        do throws(BackupError) {
            try await run(on: target) { (restic) throws(BackupError) in
                let destination = try RestoreDestination(path: path, bytes: folder.bytes, isZeroed: true, pace: pace, call: restic.call)
                try DiskRestore.run(folder: folder, of: backup, from: restic, into: destination)
            }
            return nil
        } catch { return error }
    }

    package func salvage(
        _ source: BackupSource, in target: BackupAccess, into path: String, pace: any WritePace,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws(BackupError) -> [Int] {
        try await run(on: target) { (restic) throws(BackupError) in
            let destination = try RestoreDestination(path: path, bytes: source.bytes, isZeroed: true, pace: pace, call: restic.call)
            let salvage = DiskSalvage(name: source.disk, backup: source.backup, restic: restic, destination: destination)
            return try salvage.run(ProgressReport(progress))
        }
    }

    package func forget(_ backups: [String], in target: BackupAccess) async throws(BackupError) {
        try await run(on: target) { (restic) throws(BackupError) in try restic.forget(backups) }
    }

    package func prune(_ target: BackupAccess) async throws(BackupError) {
        try await run(on: target) { (restic) throws(BackupError) in try restic.prune() }
    }

    package func check(_ target: BackupAccess, part: (number: Int, count: Int)?) async throws(BackupError) -> TargetDamage? {
        try await run(on: target) { (restic) throws(BackupError) in try TargetRepair(restic).check(part: part) }
    }

    package func repair(_ damage: TargetDamage, in target: BackupAccess) async throws(BackupError) {
        try await run(on: target) { (restic) throws(BackupError) in try TargetRepair(restic).repair(packs: damage.packs) }
    }

    package func incompleteBackups(in target: BackupAccess) async throws(BackupError) -> [String] {
        try await run(on: target) { (restic) throws(BackupError) in try TargetRepair(restic).incompleteBackups() }
    }

    package func claim(_ target: BackupAccess, for pool: PoolID, takesOver: Bool) async throws(BackupError) -> PoolID {
        try await run(on: target) { (restic) throws(BackupError) in try OwnerMark(restic: restic).claim(for: pool, takesOver: takesOver) }
    }

    package func unlock(_ target: BackupAccess) async throws(BackupError) {
        try await run(on: target) { (restic) throws(BackupError) in try restic.run(["unlock"]) }
    }

    package func extendLocks(_ target: BackupAccess) async throws(BackupError) -> ObjectLock? {
        try await run(on: target) { (restic) throws(BackupError) in try restic.bucket?.extendLocks() }
    }

    /// The thread that reads is at most two parts ahead of the receiver.
    private func send(
        _ file: FoundFile, of backup: String, in target: BackupAccess, to receive: @Sendable ([UInt8]) async throws -> Void
    ) async throws {
        let (parts, writer) = AsyncStream.makeStream(of: [UInt8].self)
        let room = DispatchSemaphore(value: 0)
        // Dispatch ends the program if a semaphore is freed below its first value.
        room.signal()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                defer { writer.finish() }
                try await self.read(backup, in: target) { (disks) throws(BackupError) in
                    try file.copy(from: disks) { (part) throws(BackupError) in
                        while room.wait(timeout: .now() + .milliseconds(100)) == .timedOut { try disks.call.stop.check() }
                        writer.yield(part)
                    }
                }
            }
            for await part in parts {
                try await receive(part)
                room.signal()
            }
            try await group.waitForAll()
            try Task.checkCancellation()
        }
    }

    private func read<Value: Sendable>(
        _ backup: String, in target: BackupAccess, _ work: @escaping @Sendable (BackupDisks) throws(BackupError) -> Value
    ) async throws(BackupError) -> Value {
        try await run(on: target) { (restic) throws(BackupError) in
            try MountedBackup.with(backup, restic) { (mount) throws(BackupError) in try work(try BackupDisks(mount)) }
        }
    }

    private func run<Value: Sendable>(
        on target: BackupAccess, _ work: @escaping @Sendable (Restic) throws(BackupError) -> Value
    ) async throws(BackupError) -> Value {
        do {
            return try await run { (call) throws(BackupError) in try work(try Restic(target, call)) }
        } catch {
            throw error.hiding([target.key, target.secretAccessKey, target.accessKeyID])
        }
    }

    private func run<Value: Sendable>(
        _ work: @escaping @Sendable (StoreCall) throws(BackupError) -> Value
    ) async throws(BackupError) -> Value {
        let stop = CallStop()
        let outcome = CallOutcome<Result<Value, BackupError>>()
        let isAccepted = threads.submit { [settings] in outcome.finish(.success(StoreCall.perform(settings, stop, work))) }
        guard isAccepted else { throw BackupError(.local, "too many calls wait for backup targets") }
        let end = await withTaskCancellationHandler {
            await outcome.wait()
        } onCancel: {
            stop.set()
            DispatchQueue.global().asyncAfter(deadline: .now() + Self.grace) { outcome.finish(.failure(.cancelled)) }
        }
        guard case .success(let result) = end else { throw BackupError(.cancelled) }
        return try result.get()
    }
}

/// The places and limits of a store.
package struct BackupStoreSettings: Sendable {
    package var folder: String
    package var restic = "/usr/bin/restic"
    /// The kernel's device for FUSE.
    package var fuseDevice = "/dev/fuse"
    /// The time without progress after which a backup, a restore or a check is given up.
    package var stallLimit = Duration.seconds(300)
    /// The same for the calls that a person may wait for: opening a target, and listing its backups.
    package var answerLimit = Duration.seconds(45)
    /// The time to list a folder of a guest, to find a file, or to pass on the next mebibyte of it.
    package var fileLimit = Duration.seconds(120)
    /// The limit for the bytes that the replay of a guest's journal changes. mke2fs makes no larger journal by itself.
    package var overlayBytes: Int64 = 1 << 30
    /// Several programs share a restore only if restic reads the manifest within this time.
    var quickStart = Duration.seconds(3)
    /// They also need so many pieces in an average folder, because each folder costs one start.
    var sharedPieces: Int64 = 128

    package init(folder: String) { self.folder = folder }
}
