import AgentPorts
import PoolModel

/// The part of an attempt that concerns the whole target: its owner, its list, deletions, checks and repairs.
struct TargetKeeper: Sendable {
    /// A repair can uncover more damage: the index hides short packs, and these hide wrong bytes.
    private static let repairs = 5
    /// The backups that one restic reads. Each restic loads the whole index.
    private static let backupsOfReading: Int = 25

    let operation: BackupOperation
    let store: any BackupStorePort
    /// Commits a report, and returns the target as it is afterwards. Nil if the pool has not confirmed the report.
    let commit: @Sendable (TargetReport) async -> BackupTarget?

    private var access: BackupAccess { operation.target.access }

    /// Compares the target with the pool's ledger, and then does the work. The work ends if another pool takes the target over.
    ///
    /// - Parameter work: gets the target's list, and the target after the comparison.
    func asOwner(_ work: @escaping @Sendable ([StoredBackup], BackupTarget) async throws -> BackupFindings) async throws -> BackupFindings {
        // The list comes first, because it proves that the storage is mounted.
        let listed = try await readList()
        try await requireOwnership()
        let target = try await compare(listed, with: operation.target)
        // A new pool knows only the target. The retention deletes these backups instead.
        if operation.work != .expire { try await markAsDoubtful(listed.filter { target.rejected.contains($0.id) }) }
        return try await withThrowingTaskGroup(of: BackupFindings.self) { group in
            group.addTask { try await work(listed, target) }
            group.addTask { try await watchOwner() }
            defer { group.cancelAll() }
            return try await group.firstResult()
        }
    }

    /// A snapshot that gives I/O errors spoils the whole list. Only a check can set it aside.
    private func readList() async throws -> [StoredBackup] {
        do { return try await store.list(access, subject: nil) } catch {
            guard error.kind == .damaged, case .check = operation.work else { throw error }
        }
        try await beginWriting()
        try await unlocking { () throws(BackupError) in try await store.repair(TargetDamage(packs: [], isRestSound: false), in: access) }
        try await report { $0.beginsWriting = false }
        return try await store.list(access, subject: nil)
    }

    private func watchOwner() async throws -> BackupFindings {
        while true {
            try await Task.sleep(for: BackupLimits.ownerPause)
            do { try await requireOwnership() } catch is BackupError { continue }
        }
    }

    private func requireOwnership() async throws {
        let pool = operation.pool.pool
        guard try await store.claim(access, for: pool, takesOver: false) != pool else { return }
        throw Refused(.backupConflict, .backupTargetTakenOver(name: operation.target.name))
    }

    private func compare(_ listed: [StoredBackup], with target: BackupTarget) async throws -> BackupTarget {
        let differences = target.ledger.differences(fromList: listed, adopts: operation.work.isExclusive)
        return differences == TargetReport() ? target : try await report { $0 = differences }
    }

    @discardableResult
    private func report(_ fill: (inout TargetReport) -> Void) async throws -> BackupTarget {
        var report = TargetReport()
        fill(&report)
        report.job = operation.job
        report.attempt = operation.attempt
        guard let target = await commit(report) else { throw BackupError(.cancelled) }
        return target
    }

    /// Marks the backups at the target, and then in the ledger.
    func markAsDoubtful(_ backups: [StoredBackup]) async throws {
        let new: [String] = backups.filter { !$0.isDoubtful }.map(\.id)
        guard !new.isEmpty else { return }
        try await unlocking { () throws(BackupError) in try await store.markAsDoubtful(new, in: access) }
        await noteDoubts(about: new)
    }

    /// The next list would tell the ledger too.
    func noteDoubts(about backups: [String]) async {
        var report: TargetReport = TargetReport()
        report.doubtful = backups.map { BackupKey(of: $0) }
        if !backups.isEmpty { _ = await commit(report) }
    }

    /// Reads the backups from the target. Damage fails the job, and a full check follows.
    func verify(_ backups: [UnreadBackup], progress: @Sendable (Int) -> Void) async throws {
        for start in stride(from: 0, to: backups.count, by: Self.backupsOfReading) {
            progress(start * 1_000 / backups.count)
            let part: [UnreadBackup] = Array(backups[start...].prefix(Self.backupsOfReading))
            try await store.verify(part, in: access)
            try await report { $0.verified = part.map { BackupKey(of: $0.id) } }
        }
    }

    /// The log has the decision before the deletion. So an interrupted deletion does not look like a loss.
    func forget(_ backups: [String]) async throws {
        for start in stride(from: 0, to: backups.count, by: BackupLedger.limit) {
            let part = Array(backups[start...].prefix(BackupLedger.limit))
            try await report {
                $0.beginsWriting = true
                $0.released = part.map { BackupKey(of: $0) }
            }
            try await unlocking { () throws(BackupError) in try await store.forget(part, in: access) }
        }
    }

    /// Throws if the target lacks data, unless only the backups with known damage need it. It reads no piece of a disk.
    func checkStructure(of target: BackupTarget) async throws(BackupError) {
        guard let damage = try await store.check(access, part: nil) else { return }
        guard damage.isRestSound else { throw BackupError(.damaged) }
        let incomplete = try await store.incompleteBackups(in: access)
        guard incomplete.allSatisfy({ target.ledger[$0]?.isDamaged == true }) else { throw BackupError(.damaged) }
    }

    /// The object locks come first, because they end with time. Only a target without any harm is pruned.
    func check(_ target: BackupTarget, readsAll: Bool, progress: @Sendable (Int) -> Void) async throws -> BackupFindings {
        var findings = BackupFindings()
        findings.lockDays = try await store.extendLocks(access)?.days ?? 0
        progress(100)
        var found = try await heal(readsAll || target.isSuspect ? .all : .quarter)
        // A damaged backup seems to be healed, and only all data can prove that.
        if found.extent == .quarter, found.damaged.count < target.ledger.damagedCount { found = try await heal(.all) }
        let checked = try await report {
            $0.checked = found.extent
            $0.damaged = found.damaged.prefix(BackupLedger.limit).map { BackupKey(of: $0) }
        }
        progress(700)
        try await forget(found.damaged.filter { checked.ledger[$0]?.isReleased == true })
        // The check may have taken hours.
        if let harm = try await compare(try await store.list(access, subject: nil), with: checked).harm {
            throw Refused(.backupTargetFailed, harm)
        }
        try await beginWriting()
        try await unlocking { () throws(BackupError) in try await store.prune(access) }
        return findings
    }

    /// Checks and repairs until the index has only sound data. Returns the backups that lack a piece then.
    private func heal(_ first: TargetReport.Extent) async throws -> (damaged: [String], extent: TargetReport.Extent) {
        var extent = first
        for round in 0...Self.repairs {
            let part = extent == .all ? (number: 1, count: 1) : (number: operation.target.checks % 4 + 1, count: 4)
            guard let damage = try await store.check(access, part: part) else { return ([], extent) }
            let damaged = damage.isRestSound ? try await store.incompleteBackups(in: access) : []
            if damage.isRestSound, round > 0 { return (damaged, extent) }
            let isKnown = !damaged.isEmpty && damaged.allSatisfy { operation.target.ledger[$0]?.isDamaged == true }
            if !isKnown { try await report { $0.isSuspect = true } }
            // Known damage gets a repair too, because somebody may have put the missing files back.
            try await beginWriting()
            try await unlocking { () throws(BackupError) in try await store.repair(damage, in: access) }
            try await report { $0.beginsWriting = false }
            if isKnown, try await store.incompleteBackups(in: access) == damaged { return (damaged, extent) }
            extent = .all
        }
        throw BackupError(.damaged, "the damage is still there after \(Self.repairs) repairs")
    }

    private func beginWriting() async throws {
        try await requireOwnership()
        try await report { $0.beginsWriting = true }
    }

    func unlocking<Value>(_ work: () async throws(BackupError) -> Value) async throws(BackupError) -> Value {
        try await store.unlocking(access, work)
    }
}
