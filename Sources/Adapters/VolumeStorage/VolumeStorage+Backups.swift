import AgentPorts
import PoolModel
import Synchronization

extension VolumeStorage {
    /// Makes a volume from a disk or file of a backup. The volume has the exact length of the original.
    func fetch(_ work: Work, _ source: BackupSource, _ target: BackupAccess) async throws(StorageStop) -> StorageFindings {
        guard let backups else { throw .other("This agent cannot read backups. Report this as a bug in ovm.") }
        let lost = LostPieces()
        let recorded: RecordedSectors = RecordedSectors()
        let way: CopyLane = lane(of: work.attempt.job, from: nil, to: work.volume.repository)
        var findings = try await make(work, size: .zero) { () throws(StorageStop) in
            let draft = try await threads.run { (_) throws(StorageStop) in
                try work.engine.requireSpace(for: min(source.space, source.size).bytes)
                return try work.engine.makeDraft(work.file, as: work.attempt, bytes: source.bytes, sharing: nil).file.path
            }
            try await whileSpaceLasts(work.engine) { () throws(VolumeError) in
                do throws(BackupError) {
                    if source.allowsHoles {
                        let pieces = try await backups.salvage(source, in: target, into: draft, pace: way, progress: work.progress)
                        return lost.numbers.withLock { $0 = pieces }
                    }
                    let sectorBytes: Int? = try await backups.restore(
                        disk: source.disk, bytes: source.bytes, of: source.backup, in: target, into: draft, isZeroed: true,
                        usesCache: !source.isTest, pace: way, progress: work.progress)
                    recorded.bytes.withLock { $0 = sectorBytes }
                } catch { throw VolumeError(error, reading: source) }
            }
            // The last repository with the former sectors may be lost. The bytes must come back all the same.
            if source.allowsHoles { return nil }
            let former: Int? = recorded.bytes.withLock { $0 }
            try await threads.run { (_) throws(StorageStop) in
                try DiskSectors.requireRestored(OpenFile.device(at: draft, writable: false), from: former, as: work.volume)
            }
            return nil
        }
        if let pieces = lost.numbers.withLock({ $0 }) {
            let size = Int(BackupImage.pieceBytes >> 20)
            findings.backup = BackupFindings(holes: pieces.map { $0 * size }.map { $0..<min($0 + size, source.size.count) })
        }
        return findings
    }
}

private final class LostPieces: Sendable {
    let numbers = Mutex<[Int]?>(nil)
}

private final class RecordedSectors: Sendable {
    let bytes: Mutex<Int?> = Mutex(nil)
}

extension VolumeError {
    /// Users read this text. So it lacks the words of restic, which can name the address of the target.
    fileprivate init(_ error: BackupError, reading source: BackupSource) {
        let (disk, server) = ("\(source.disk) of the backup \(source.backup.prefix(8))", SystemText.thisServer)
        let check = "An administrator can check the target (`ovm backup target check \(source.target)`)."
        switch error.kind {
        case .destinationFull:
            self.init(.full, "The repository has no space left for \(disk). Free some space, or restore into another repository.")
        case .damaged:
            let rest = "`ovm backup restore \(source.backup.prefix(8)) --allow-holes`"
            self.init(.other, "A piece of \(disk) is missing or damaged. Restore another backup, or the rest of this one (\(rest)).")
            blamesBackup = true
        case .notFound: self.init(.other, "The target no longer has \(disk). Choose another backup (`ovm backup ls`).")
        case .unreachable, .noRepository:
            self.init(.other, "\(server) cannot reach the backup target \"\(source.target)\". Try again when the target is back. \(check)")
        case .wrongKey, .denied, .untrusted:
            self.init(.other, "The key or the credentials for the backup target \"\(source.target)\" are no longer right. \(check)")
        case .wrongClock: self.init(.other, "The clocks of this server and of the backup target differ. Correct them, then try again.")
        case .local: self.init(.other, "\(server) cannot run restic, or cannot write \(disk). Check that server (`ovm doctor`).")
        case .invalid, .unfit, .targetFull, .locked, .cancelled, .noSuchPath, .unreadable, .other:
            self.init(.other, "\(server) cannot read \(disk). \(check)")
        }
    }
}
