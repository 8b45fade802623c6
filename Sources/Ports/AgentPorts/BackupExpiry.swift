package import PoolModel

extension BackupOperation {
    /// The reason why a user may not make one more backup of the machine. Nil if there is none.
    ///
    /// The backups of deleted machines have a limit too. Otherwise a group could fill the target with machines that it deletes again.
    /// - Parameter diskQuota: that of the machine's group. One disk could otherwise pass through many machines, with new data in each.
    package func excess(among stored: [StoredBackup], diskQuota: Mebibytes? = nil, exists: (VirtualMachineID) -> Bool) -> Message? {
        guard isLimited, let machine else { return nil }
        let limit = BackupLimits.manualBackups
        let manual = stored.map { ListedBackup($0, at: target.name) }.filter { $0.run == nil && $0.pool == pool.pool }
        if manual.count(where: { $0.machine == machine.id }) >= limit { return .tooManyManualBackups(vm: machine.name, limit: limit) }
        let own = ObjectOwners(owner: machine.group == nil ? machine.owner : nil, group: machine.group)
        let left = manual.count { $0.tenant == own && $0.machine.map(exists) == false }
        if left >= limit { return .tooManyBackupsOfDeleted(limit: limit) }
        guard let diskQuota else { return nil }
        let used: Int = manual.filter { $0.tenant == own }.reduce(0) { $0 + $1.data.count }
        guard used > 0, used / limit >= diskQuota.count else { return nil }
        return .manualBackupsExceedQuota(used: Mebibytes(used), factor: limit, quota: diskQuota)
    }

    /// Returns the identifiers of the backups that expire, sorted. These are the rejected ones, and those that their plans do not keep.
    ///
    /// Manual backups never expire. Nor do those of other pools, and those of a plan that was removed or no longer has this target.
    /// A plan also keeps its newest backup and its newest verified one of each machine, and of each disk and file that the pool still has.
    ///
    /// - Throws: a refusal if a backup comes from the future. One of two clocks was wrong then, and so may be the days of the backups.
    package func expired(among stored: [StoredBackup], at now: PoolTime, keeping held: HeldData = HeldData()) throws(Refused) -> [String] {
        let all: [[ListedBackup]] = series(among: stored)
        if let early = all.joined().filter({ $0.stored.time > now + .seconds(24 * 3_600) }).map(\.stored.id).min() {
            throw Refused(.backupConflict, .backupClockWrong(backup: early.prefix(8)))
        }
        var expired: [String] = stored.map(\.id).filter(Set(target.rejected).contains)
        for ordered in all {
            let positions: [Int] = ordered[0].run.flatMap { retention[$0.plan] }?.expired(among: ordered.compactMap(\.run?.slot)) ?? []
            var newest: [String: Int] = [:]
            var newestVerified: [String: Int] = [:]
            for (position, backup) in ordered.enumerated().reversed() {
                let isProved: Bool = isVerified(backup.stored) && !backup.stored.isDoubtful
                for content in held.contents(of: backup, isOfLostLog: target.lostSpan?.contains(backup.stored.time) == true) {
                    newest[content] = position
                    if isProved { newestVerified[content] = position }
                }
            }
            expired += Set(positions).subtracting(newest.values).subtracting(newestVerified.values).map { ordered[$0].stored.id }
        }
        return expired.sorted()
    }

    /// The newest backup of each machine and plan, unless it has been read. They are sorted by identifier.
    package func unread(among stored: [StoredBackup]) -> [UnreadBackup] {
        let verified: [UniqueIdentifier: [StoredBackup]] = Dictionary(grouping: stored.filter(isVerified), by: \.subject.identifier)
        return series(among: stored).map(\.[0].stored).filter { !isVerified($0) && target.ledger[$0.id]?.isDamaged == false }.map {
            backup in
            UnreadBackup(id: backup.id, base: verified[backup.subject.identifier]?.max { $0.sequence < $1.sequence }?.id)
        }.sorted { $0.id < $1.id }
    }

    private func isVerified(_ backup: StoredBackup) -> Bool { target.ledger[backup.id]?.verifiedAt != nil }

    /// The backups of this pool's present plans, in one list for each machine and plan. The newest comes first.
    private func series(among stored: [StoredBackup]) -> [[ListedBackup]] {
        let rejected: Set<String> = Set(target.rejected)
        let own: [ListedBackup] = stored.filter { !rejected.contains($0.id) }.map { ListedBackup($0, at: target.name) }.filter { backup in
            guard backup.pool == pool.pool, let plan = backup.run?.plan else { return false }
            return retention[plan] != nil && backup.planNumber == planNumbers[plan]
        }
        return Dictionary(grouping: own, by: { $0.lineage + [$0.run?.plan.text ?? ""] }).values.map { series in
            series.sorted { ($1.stored.sequence, $1.stored.id) < ($0.stored.sequence, $0.stored.id) }
        }
    }
}

/// The disks and files that the pool still has. Later backups can lack them, because they were detached, left out or lost.
package struct HeldData: Sendable {
    /// The names of the ISO files and the disks of templates in the backups of the pool.
    package var images: Set<String> = []
    /// The `Volume.lineage` of each disk.
    package var disks: Set<UniqueIdentifier> = []
    /// The machines that have given up one of these disks.
    package var formerUsers: Set<VirtualMachineID> = []
    /// The machines that boot from files of their server, with the names that such files have in a backup.
    package var bootImages: [VirtualMachineID: Set<String>] = [:]

    package init(images: Set<String> = []) { self.images = images }

    /// Names the subject of a backup, and each of its parts that the pool still has.
    ///
    /// - Parameter isOfLostLog: whether the backup may have disks that a recovered pool has never heard of.
    fileprivate func contents(of backup: ListedBackup, isOfLostLog: Bool) -> [String] {
        let hasLostDisk: Bool = backup.machine.map(formerUsers.contains) == true
        let parts: [String] = backup.stored.disks.compactMap { disk in
            if let lineage = disk.lineage { return isOfLostLog || disks.contains(lineage) ? lineage.description : nil }
            if backup.machine.flatMap({ bootImages[$0] })?.contains(disk.name) == true { return disk.name }
            // A backup of release 0.1.0 does not name its volumes, so each of its devices may be the lost disk.
            return images.contains(disk.name) || hasLostDisk ? "\(disk.name)/\(images.contains(disk.name) ? 0 : disk.bytes)" : nil
        }
        return ["subject"] + parts
    }
}
