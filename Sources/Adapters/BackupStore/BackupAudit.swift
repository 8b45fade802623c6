import AgentPorts
import PoolModel

/// Compares a draft with the backup before it. A piece with new content under an old stamp shows a write that the server has missed.
struct BackupAudit {
    /// A piece of a disk.
    struct Piece: Hashable {
        let disk: String
        let index: Int
    }

    /// The backups of the subject, the oldest first. The last one is the parent.
    let former: [StoredBackup]
    /// The disks of the new backup.
    let disks: [BackupImage]
    /// For each of these disks: whether each piece has the same stamp and size as in the parent.
    let unchanged: [String: [Bool]]
    let restic: Restic

    /// Whether the new backup reads a piece that should not have changed.
    func hasPieces(in sequence: Int64, readsAll: Bool) -> Bool {
        unchanged.values.contains { flags in
            flags.indices.contains { flags[$0] && (readsAll || PieceView.isAudited($0, sequence: sequence)) }
        }
    }

    func wrongPieces(in draft: String) throws(BackupError) -> [Piece] {
        guard let parent = former.last else { return [] }
        var wrong: [Piece] = []
        try restic.changedFiles(in: draft, since: parent.id) { path in
            let names: [String] = path.split(separator: "/").map(String.init)
            guard names.count == 3, let flags = unchanged[names[0]], let index = Int(names[2]), flags.indices.contains(index) else {
                return
            }
            if flags[index] { wrong.append(Piece(disk: names[0], index: index)) }
        }
        return wrong
    }

    /// The backups that have taken one of these pieces from their parent, since it was last read. The newest comes first.
    func doubtedBackups(lacking pieces: [Piece], sequence: Int64) throws(BackupError) -> [StoredBackup] {
        var open: [Piece] = pieces
        var doubted: [StoredBackup] = []
        for (position, backup) in former.enumerated().reversed() {
            open.removeAll { piece in (backup.sequence..<sequence).contains { PieceView.isAudited(piece.index, sequence: $0) } }
            let before: StoredBackup? = position > 0 ? former[position - 1] : nil
            // A backup with a new stamp has read the piece. If its parent is gone, nothing tells whether the stamp was new.
            if let before, before.sequence == backup.sequence - 1 { open = try keepingStamps(open, in: before) }
            guard !open.isEmpty, backup.sequence > 1 else { break }
            doubted.append(backup)
            if let before, before.sequence != backup.sequence - 1 { open = try keepingStamps(open, in: before) }
        }
        return doubted
    }

    /// The pieces that have their present stamps in this backup too. All of them if its manifest is damaged.
    private func keepingStamps(_ pieces: [Piece], in backup: StoredBackup) throws(BackupError) -> [Piece] {
        guard !pieces.isEmpty else { return [] }
        let manifest: Manifest
        do { manifest = try restic.manifest(of: backup.id) } catch {
            guard error.kind == .damaged || error.kind == .notFound else { throw error }
            return pieces
        }
        return disks.flatMap { disk -> [Piece] in
            let stamps: [Int64]? = manifest.disks.first { $0.name == disk.name }?.stamps(disk.stamps.count)
            return pieces.filter { $0.disk == disk.name && stamps?[$0.index] == disk.stamps[$0.index] }
        }
    }
}
