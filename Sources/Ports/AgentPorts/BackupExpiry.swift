package import PoolModel

extension BackupOperation {
    /// The reason why a user may not make one more backup of the machine. Nil if there is none.
    ///
    /// The backups of deleted machines have a limit too. Otherwise a group could fill the target with machines that it deletes again.
    package func excess(among stored: [StoredBackup], exists: (VirtualMachineID) -> Bool) -> Message? {
        guard isLimited, let machine else { return nil }
        let limit = BackupLimits.manualBackups
        let manual = stored.map { ListedBackup($0, at: target.name) }.filter { $0.run == nil && $0.pool == pool.pool }
        if manual.count(where: { $0.machine == machine.id }) >= limit { return .tooManyManualBackups(vm: machine.name, limit: limit) }
        let own = ObjectOwners(owner: machine.group == nil ? machine.owner : nil, group: machine.group)
        let left = manual.count { $0.tenant == own && $0.machine.map(exists) == false }
        return left >= limit ? .tooManyBackupsOfDeleted(limit: limit) : nil
    }

    /// Returns the identifiers of the backups that expire, sorted. These are the rejected ones, and those that their plans do not keep.
    ///
    /// Manual backups never expire. Nor do those of other pools, and those of a plan that was removed or no longer has this target.
    ///
    /// - Parameters:
    ///   - now: this server's clock.
    ///   - images: the files that the pool still lists. Its backups lack those that are lost, so the newest one with each file stays.
    /// - Throws: a refusal if a backup comes from the future. One of two clocks was wrong then, and so may be the days of the backups.
    package func expired(among stored: [StoredBackup], at now: PoolTime, keeping images: Set<String> = []) throws(Refused) -> [String] {
        let rejected = Set(target.rejected)
        let own = stored.filter { !rejected.contains($0.id) }.map { ListedBackup($0, at: target.name) }.filter { backup in
            guard backup.pool == pool.pool, let plan = backup.run?.plan else { return false }
            return retention[plan] != nil && backup.planNumber == planNumbers[plan]
        }
        if let early = own.first(where: { $0.stored.time > now + .seconds(24 * 3_600) }) {
            throw Refused(.backupConflict, .backupClockWrong(backup: early.stored.id.prefix(8)))
        }
        var expired = stored.map(\.id).filter(rejected.contains)
        for series in Dictionary(grouping: own, by: { $0.lineage + [$0.run?.plan.text ?? ""] }).values {
            let ordered = series.sorted { ($1.stored.sequence, $1.stored.id) < ($0.stored.sequence, $0.stored.id) }
            let positions = series[0].run.flatMap { retention[$0.plan] }?.expired(among: ordered.compactMap(\.run?.slot))
            var holders: [String: Int] = [:]
            for (position, backup) in ordered.enumerated().reversed() {
                for disk in backup.stored.disks where images.contains(disk.name) { holders[disk.name] = position }
            }
            expired += Set(positions ?? []).subtracting(holders.values).map { ordered[$0].stored.id }
        }
        return expired.sorted()
    }
}
