import AgentCore
import AgentPorts
import PoolModel

/// Keeps the lists of the targets. However many clients ask, at most one restic asks each target, and no client waits for a dead one.
actor BackupCatalog {
    private struct Entry {
        var backups: [ListedBackup] = []
        var failure: Message?
        /// The target's `changedAt` when it was asked.
        var version = LogIndex.zero
        var at = MonotonicInstant.zero
    }

    /// Another pool or a person can change a target too.
    private static let lifetime = Duration.seconds(30)
    private static let failureLifetime = Duration.seconds(5)
    /// Clients wait 15 seconds for an answer.
    private static let timeout = Duration.seconds(8)

    private let store: any BackupStorePort
    private let clock: any ClockPort
    private let (wishes, wisher) = AsyncStream.makeStream(of: BackupTarget.self)
    private var entries: [BackupName: Entry] = [:]
    private var asked: Set<BackupName> = []

    init(store: any BackupStorePort, clock: any ClockPort) { (self.store, self.clock) = (store, clock) }

    /// Asks the targets until the task is cancelled. A question outlives its client, so the next client gets the answer of a slow target.
    ///
    /// - Parameter report: gets the differences between a list and the pool's ledger.
    func run(report: @escaping @Sendable (TargetReport, BackupName) async -> Void) async {
        await withDiscardingTaskGroup { group in
            for await target in wishes {
                group.addTask { if let differences = await self.ask(target) { await report(differences, target.name) } }
            }
        }
    }

    func listings(of targets: [BackupTarget]) async -> [BackupListing] {
        entries = entries.filter { entry in targets.contains { $0.name == entry.key } }
        let start = clock.now().monotonic
        func isFresh(_ target: BackupTarget) -> Bool {
            guard let entry = entries[target.name], entry.version >= target.changedAt else { return false }
            return start - entry.at < (entry.failure == nil ? Self.lifetime : Self.failureLifetime)
        }
        while !targets.allSatisfy(isFresh), clock.now().monotonic - start < Self.timeout {
            for target in targets where !isFresh(target) && asked.insert(target.name).inserted { wisher.yield(target) }
            do { try await Task.sleep(for: .milliseconds(50)) } catch { break }
        }
        return targets.map { target in
            let (entry, rejected) = (entries[target.name] ?? Entry(), Set(target.rejected))
            return BackupListing(
                target: target.name, backups: entry.backups.filter { !rejected.contains($0.stored.id) },
                failure: isFresh(target) ? entry.failure : .backupTargetIsSlow)
        }
    }

    private func ask(_ target: BackupTarget) async -> TargetReport? {
        var entry = Entry(version: target.changedAt)
        do {
            entry.backups = try await store.list(target.access, subject: nil).map { ListedBackup($0, at: target.name) }
        } catch {
            entry.failure = error.message
        }
        entry.at = clock.now().monotonic
        entries[target.name] = entry
        asked.remove(target.name)
        var report = TargetReport()
        if let failure = entry.failure {
            report.isSuspect = !target.isSuspect && BackupTarget.isSuspect(after: failure)
        } else {
            report = target.ledger.differences(fromList: entry.backups.map(\.stored), adopts: false)
        }
        return report == TargetReport() ? nil : report
    }
}
