import AgentPorts

/// Reads backups from their target. restic holds each blob against its hash.
struct BackupVerification {
    private let restic: Restic

    init(_ restic: Restic) {
        var reader: Restic = restic.withEmptyCache
        reader.isInBackground = true
        self.restic = reader
    }

    /// Ends the call, because its mount does.
    func run(_ backups: [UnreadBackup]) throws(BackupError) {
        var changed: [(backup: String, files: [String])] = []
        for backup in backups {
            guard Names.isIdentifier(backup.id), backup.base.map(Names.isIdentifier) ?? true else { throw BackupError(.notFound) }
            guard let base = backup.base else {
                try restic.run(["dump", "--no-lock", backup.id, "/"])
                continue
            }
            var files: [String] = []
            try restic.changedFiles(in: backup.id, since: base) { files.append(String($0.dropFirst())) }
            changed.append((backup.id, files))
        }
        guard let first = changed.first else { return }
        try MountedBackup.with(first.backup, restic) { (mount) throws(BackupError) in
            for (backup, files) in changed {
                for file in files {
                    try restic.call.stop.check()
                    restic.call.stop.allow(restic.call.settings.stallLimit)
                    if mount.read(file, of: backup, at: 0, upTo: Manifest.mostBytes) != nil { continue }
                    _ = try mount.dump(file, of: backup, limit: Manifest.mostBytes)
                }
            }
        }
    }
}
