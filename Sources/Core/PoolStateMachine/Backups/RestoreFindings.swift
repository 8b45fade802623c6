import PoolModel

/// Records the facts about a backup that the restore of one of its disks has shown.
enum RestoreFindings {
    static func take(_ result: StorageOperationResult, of job: StorageJob, _ state: inout PoolState) {
        guard case .make(_, .backup(let source)) = job.subject else { return }
        switch result {
        case .failed(let cause) where cause.code == Message.backupUnreadable.code: break
        case .done(let findings) where source.allowsHoles:
            // An earlier attempt may have made the disk, and only that one knew the holes.
            let holes = findings.backup?.holes ?? [0..<source.size.count]
            let event = Message.diskRestoredWithHoles(
                disk: source.disk, backup: source.backup.prefix(8), holes: holes.map { "\($0.lowerBound)-\($0.upperBound)" })
            let owners = state.tasks[job.id]?.owners
            state.context.note(.task, job.id.description, .backupSalvaged, event, owners)
            guard findings.backup?.holes.isEmpty == false else { return }
        case .done, .failed, .cancelled: return
        }
        var report = TargetReport()
        report.damaged = [BackupKey(of: source.backup)]
        state.backups.take(report, at: source.target, state.context)
    }
}
