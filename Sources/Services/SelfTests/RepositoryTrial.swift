import APIClient
import APIDocuments
import PoolModel
import SelfTestGuest

/// Takes one guest with a disk through all servers of a repository, and then through a snapshot and a backup.
final class RepositoryTrial {
    /// A database is slow above this mean time of a synchronous write.
    private static let slowWrite: Duration = .milliseconds(20)
    /// The pool finds a copy by the next mark in the log, which can take a minute.
    private static let timeToFindCopy: Duration = .seconds(75)

    private let run: SelfTestRun
    private let repository: String
    private let guest: TestGuest
    private let mebibytes: Int
    /// The server on which the guest ran last.
    private var server: String
    /// The digest of the guest's random bytes. Nil if a failure has left the disk in an unknown state.
    private var digest: String?
    private var report: SelfTestReport { run.report }
    private var client: PoolClient { run.client }

    private init(_ run: SelfTestRun, repository: String, guest: TestGuest, mebibytes: Int, server: String) {
        self.run = run
        self.repository = repository
        self.guest = guest
        self.mebibytes = mebibytes
        self.server = server
    }

    static func perform(_ run: SelfTestRun, _ scope: SelfTestScope) async {
        if scope.repositories.isEmpty {
            let remedy: RemedyDocument = RemedyDocument(
                "Add storage, and repeat the test", command: "storage create", action: "storage-add")
            let cause: String = "The pool has no repository, so the test has tried no disk, no snapshot and no backup."
            run.report.add(SelfTestCheckDocument(.repository), Finding("no-repository", cause, remedy: remedy, status: .skipped))
        }
        var targets: [BackupTargetDocument]? = scope.targets
        var untried: [String: [BackupTargetDocument]] = [:]
        for server in scope.active { untried[server.name] = scope.targets?.filter(\.takesTestBackups) }
        for repository in scope.repositories where !Task.isCancelled {
            guard case let (trial, others)? = await begin(run, repository, scope) else {
                await run.tidy()
                continue
            }
            await trial.measure()
            for server in others {
                await trial.reach(untried.removeValue(forKey: trial.server) ?? [])
                await trial.move(to: server)
            }
            await trial.snapshot()
            if let chosen = targets {
                let last: [BackupTargetDocument] = untried.removeValue(forKey: trial.server) ?? []
                await trial.reach(last.filter { target in !chosen.contains { $0.name == target.name } })
                await trial.backUp(to: chosen)
            }
            // Each repository and each target is tried, but not each pair of them.
            targets = targets.map { Array($0.prefix(1)) }
            await run.tidy()
        }
    }

    /// Starts the guest on the first server that can do that. Returns the servers after that one too.
    private static func begin(_ run: SelfTestRun, _ repository: RepositoryDocument, _ scope: SelfTestScope) async
        -> (RepositoryTrial, [String])?
    {
        let name: String = repository.name
        let isShared: Bool = await isForAll(repository, run, scope)
        for server in scope.active {
            guard let finding = Evidence.finding(of: repository, on: server.name, isShared: isShared) else { continue }
            run.report.add(SelfTestCheckDocument(.repository, server: server.name, repository: name), finding)
        }
        let servers: [ServerDocument] = scope.active.filter {
            repository.servers.contains($0.name) && Evidence.oldCopy(of: repository, on: $0.name) == nil
        }
        let check: SelfTestCheckDocument = SelfTestCheckDocument(.repository, repository: name)
        guard !servers.isEmpty else {
            let cause: String = "None of the tested servers sees the repository \"\(name)\"."
            run.report.add(check, Finding("repository-elsewhere", cause, remedy: "Test a server that sees it.", status: .skipped))
            return nil
        }
        // The disk, its snapshot, the rollback, one in reserve, and a restore from each target.
        let needed: Int = GuestLayout.diskSize(filling: scope.fillMebibytes).count * (4 + (scope.targets?.count ?? 0))
        if let lack = Evidence.lackOfSpace(in: repository, forMebibytes: needed) {
            run.report.add(check, lack)
            return nil
        }
        run.report.announce("Making a disk in the repository \(name).")
        var made: TestGuest?
        await run.report.attempt(check, code: "disk-failed") { _ in
            made = try await TestGuest(run, for: servers, disk: TestGuest.Disk(repository: name, fillMebibytes: scope.fillMebibytes))
        }
        guard let guest = made else { return nil }
        for (index, server) in servers.enumerated() {
            let trial: RepositoryTrial = RepositoryTrial(
                run, repository: name, guest: guest, mebibytes: scope.fillMebibytes, server: server.name)
            if await trial.start(isShared: servers.count > 1) { return (trial, servers.dropFirst(index + 1).map(\.name)) }
        }
        return nil
    }

    /// Whether all servers should see the repository.
    private static func isForAll(_ repository: RepositoryDocument, _ run: SelfTestRun, _ scope: SelfTestScope) async -> Bool {
        if await run.wasShared(repository) || Evidence.isShared(repository, among: scope.servers) { return true }
        if let answer: Bool = await run.isOnShare(repository) { return answer }
        let cause: String = "The server of the repository \"\(repository.name)\" has not reported whether that folder is local or a share."
        run.report.add(
            SelfTestCheckDocument(.repository, repository: repository.name),
            Finding("repository-connection", cause, remedy: Finding.usualRemedy, status: .warning))
        return false
    }

    // MARK: Servers

    private func start(isShared: Bool) async -> Bool {
        report.announce("Starting a guest with a disk in \(repository) on \(server).")
        return await report.attempt(check(.start), code: "start-failed") { check in
            do {
                try await guest.stop()
                check.milliseconds = try await guest.start(on: server)
            } catch {
                guard isShared else { throw error }
                throw try await explained(error, on: server)
            }
        }
    }

    private func measure() async {
        report.announce("Writing to \(repository) on \(server).")
        await report.attempt(check(.disk), code: "disk-failed") { check in
            let digest: String = try await prepare()
            let mean: Duration = try await guest.link.measureWrites().mean
            check.writeMicroseconds = Int(mean / Duration.microseconds(1))
            try await guest.compare(blocks: 0, digest: digest, mebibytes: mebibytes, "On server \(server)")
            guard mean > Self.slowWrite else { return }
            throw Finding(
                "slow-writes", "A synchronous write to \"\(repository)\" takes \(mean.roundedMilliseconds) ms on server \(server).",
                remedy: "Databases will be slow there. Check the write cache of the storage, and the network on the way.", status: .warning)
        }
    }

    private func move(to target: String) async {
        report.announce("Migrating a guest that writes to \(repository) from \(server) to \(target).")
        let begun: SelfTestCheckDocument = SelfTestCheckDocument(.migration, server: target, from: server, repository: repository)
        let hasPassed: Bool = await report.attempt(begun, code: "migration-failed") { check in
            let digest: String = try await prepare()
            let blocks: Int = try await guest.link.startWriting().acknowledged
            do {
                check.milliseconds = try await guest.migrate(from: server, to: target)
                server = target
                _ = try await guest.link.stopWriting()
                try await guest.compare(blocks: blocks, digest: digest, mebibytes: mebibytes, "After the migration to \(target)")
            } catch {
                throw try await explained(error, on: target)
            }
        }
        if hasPassed { await measure() }
    }

    /// A copy of the repository lacks the guest's disk. The guest's use of the storage makes the pool write the marks that prove it.
    private func explained(_ error: any Error, on server: String) async throws -> any Error {
        // A refusal has its reason already, because the pool has tried nothing.
        let isRefusal: Bool = error is ClientError
        // The storage is not the cause if a guest without a disk has failed there too.
        let failsWithoutDisk: Bool = report.document.checks.contains { check in
            check.server == server && check.repository == nil && ["start-failed", "migration-failed"].contains(check.code ?? "")
        }
        report.announce("Looking whether \(server) has a copy of \(repository).")
        let copy: Finding? = try await poll(for: isRefusal || failsWithoutDisk ? .zero : Self.timeToFindCopy, every: .seconds(1)) {
            Evidence.oldCopy(of: try await client.repository(repository), on: server)
        }
        if let copy { return copy }
        return error
    }

    // MARK: Copies

    private func snapshot() async {
        report.announce("Taking a snapshot in \(repository), and rolling back to it.")
        let name: String = "self-test"
        await returnTrip(check(.snapshot), code: "snapshot-failed", "After the rollback") {
            try await client.call(SnapshotAPI.createSnapshot, guest.name, body: CreateSnapshotRequest(name: name)).task.id
        } restore: {
            try await client.call(SnapshotAPI.rollBackToSnapshot, guest.name, name, body: RollbackRequest()).task.id
        }
    }

    /// Each server has its own way to a target, and its own restic. The restore is tried from one server, because it needs a boot.
    private func reach(_ targets: [BackupTargetDocument]) async {
        for target in targets {
            report.announce("Backing up a guest of \(server) to \(target.name).")
            var begun: SelfTestCheckDocument = check(.backup)
            begun.target = target.name
            await report.attempt(begun, code: "backup-failed") { check in
                _ = try await prepare()
                let milliseconds: Int = try await client.complete(try await beginBackup(to: target.name))
                check.mebibytesPerSecond = mebibytes * 1_000 / max(1, milliseconds)
            }
        }
    }

    private func beginBackup(to target: String) async throws -> UInt64 {
        var request: BackUpMachineRequest = BackUpMachineRequest()
        request.target = target
        return try await client.call(BackupAPI.backUpMachine, guest.name, body: request).task.id
    }

    private func backUp(to targets: [BackupTargetDocument]) async {
        if targets.isEmpty {
            let remedy: RemedyDocument = RemedyDocument(
                "Add one, and repeat the test", command: "backup target create", action: "backup-target-add")
            report.add(check(.backup), Finding("no-backup-target", "The pool has no backup target.", remedy: remedy, status: .skipped))
        }
        for target in targets {
            var begun: SelfTestCheckDocument = check(.backup)
            begun.target = target.name
            guard target.takesTestBackups else {
                let cause: String =
                    "The backup target \"\(target.name)\" is read-only or locks its backups, so the test writes nothing there."
                let remedy: String = "Test that target with the backup of a real machine."
                report.add(begun, Finding("backup-target-locked", cause, remedy: remedy, status: .skipped))
                continue
            }
            report.announce("Backing up a guest of \(repository) to \(target.name), and restoring it.")
            await returnTrip(begun, code: "backup-failed", "After the restore") {
                try await beginBackup(to: target.name)
            } restore: {
                try await restore(from: target.name)
            }
        }
    }

    private func restore(from target: String) async throws -> UInt64? {
        let status: Page<BackupStatusDocument> = try await client.call(BackupAPI.listBackupStatus, query: ["vm": guest.name])
        guard let backup = status.elements.first?.results.first(where: { $0.target == target })?.backup else {
            throw TaskFailure(cause: "The pool does not list the backup that it has just made.", remedy: nil)
        }
        let request: RestoreBackupRequest = RestoreBackupRequest(inPlace: true, repository: repository)
        return try await client.call(RestoreAPI.restoreBackup, backup, body: request).task
    }

    /// Saves the disk of the writing guest, overwrites its bytes, restores it, and compares it in a new boot.
    ///
    /// Both closures begin a task, and return its number.
    private func returnTrip(
        _ begun: SelfTestCheckDocument, code: String, _ moment: String, save: () async throws -> UInt64,
        restore: () async throws -> UInt64?
    ) async {
        await report.attempt(begun, code: code) { check in
            let saved: String = try await prepare()
            let blocks: Int = try await guest.link.startWriting().acknowledged
            // A simulated host has no device below the disk that could hold one moment of it.
            if report.document.isSimulated { _ = try await guest.link.stopWriting() }
            let milliseconds: Int = try await client.complete(try await save())
            check.mebibytesPerSecond = mebibytes * 1_000 / max(1, milliseconds)
            guard try await guest.link.stopWriting().failedWrites == 0 else { throw GuestFailure.diskError }
            digest = nil
            _ = try await guest.link.fill(mebibytes: mebibytes)
            try await guest.stop()
            try await client.complete(try await restore())
            try await guest.start(on: server)
            try await guest.compare(blocks: blocks, digest: saved, mebibytes: mebibytes, moment)
            digest = saved
        }
    }

    /// Lets the guest run with known bytes, also after a check that has failed. Returns their digest.
    private func prepare() async throws -> String {
        if let place = try await guest.place() {
            server = place
            _ = try await guest.link.stopWriting()
        } else {
            try await guest.stop()
            try await guest.start(on: server)
        }
        if let digest { return digest }
        let filled: String = try await guest.link.fill(mebibytes: mebibytes)
        digest = filled
        return filled
    }

    private func check(_ kind: SelfTestCheckDocument.Kind) -> SelfTestCheckDocument {
        SelfTestCheckDocument(kind, server: server, repository: repository)
    }
}
