import AgentCore
import AgentPorts
import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The requests about backups.
struct BackupHandlers: Handlers {
    static let routes = [
        Route(BackupAPI.listBackups, listBackups),
        Route(BackupAPI.backUpMachine, backUpMachine),
        Route(BackupAPI.backUpDisk, backUpDisk),
        Route(BackupAPI.deleteBackup, deleteBackup),
        Route(BackupAPI.listBackupStatus, listBackupStatus),
    ]

    let api: PoolAPI

    func listBackups(_ request: APIRequest) async throws(APIRefusal) -> Reply<BackupListDocument> {
        let (page, name) = (try ListPage<String>(request) { $0 }, request.query["vm"])
        if let name, VirtualMachineName(name) == nil { throw .badField("vm", name, expected: "the name of a virtual machine") }
        let uuid = name.flatMap { UniqueIdentifier($0) }
        let (listings, isAdministrator) = (try await listings(for: request), try await isAdministrator(request))
        return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let shown = listings.flatMap(\.backups).filter { backup in
                let subject = backup.stored.subject
                if let uuid { return state.sees(backup) && subject.kind == .machine && subject.identifier == uuid }
                return state.sees(backup)
                    && (name == nil || subject.kind == .machine && subject.name == name || state.machine(of: backup)?.name.text == name)
            }
            let (backups, next) = page.cut(shown) {
                "\(1 << 60 + max(0, min($0.stored.time.milliseconds, 1 << 59)))-\($0.stored.id.prefix(16))"
            }
            var list = BackupListDocument(
                backups: backups.map { BackupDocument($0, state, showsTarget: isAdministrator) },
                faults: listings.compactMap { listing in
                    listing.failure.map { failure in
                        BackupFaultDocument(
                            isAdministrator ? .backupListFailed(name: listing.target, cause: failure) : failure, isAdministrator)
                    }
                })
            list.next = next
            return list
        }
    }

    func backUpMachine(_ request: APIRequest, _ wanted: BackUpMachineRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        let target = try wanted.target.map { (text) throws(APIRefusal) in try Self.name(text) }
        let command = BackupCommand.backUp(
            try References.machine(request), target: target, freezes: wanted.freeze ?? false, readsAll: wanted.readAll ?? false)
        return try await MachineActionHandlers(api: api).beginTask(.backup(command), request)
    }

    func backUpDisk(_ request: APIRequest, _ wanted: BackUpDiskRequest) async throws(APIRefusal) -> Reply<TaskBegunDocument> {
        let named = try wanted.target.map { (text) throws(APIRefusal) in try Self.name(text) }
        let state = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state }.document
        let disk = try state.volume(atPath: request.parameter("name"))
        let usual = state.backupTargets.first { $0.writeObstacle == nil } ?? state.backupTargets.first
        guard let target = named ?? usual?.name else { throw APIRefusal(PoolRefusal(.backupConflict, .noBackupTarget)) }
        return try await MachineActionHandlers(api: api).beginTask(.backup(.begin(.saveDisk(disk.id), target: target)), request)
    }

    func deleteBackup(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        let isForced = try RequestValues.isSet("force", request)
        let backup = try await find(request.parameter("id"), request)
        let state = try await reads.look(request, .stale) { state, _ throws(APIRefusal) in state }.document
        // Somebody who has broken into a user's account must not be able to delete the backups of a plan.
        let isManual = backup.run == nil && backup.pool == state.pool?.pool && backup.machine != nil
        if !isManual { try SessionHandlers.checkIsAdministrator(try await callers.caller(of: request)) }
        let owners = state.owners(of: backup) ?? backup.tenant
        let others = try await listings(for: request).flatMap(\.backups).filter { other in
            other.lineage == backup.lineage && other.stored.id != backup.stored.id && !state.isBeingDeleted(backup: other.stored.id)
                && state.record(of: other.stored.id, at: other.target)?.isDamaged != true
                && (!state.isDoubtful(other) || state.isDoubtful(backup))
        }
        guard isForced || !others.isEmpty else {
            let message = Message.backupIsLast(backup: backup.stored.id.prefix(8), name: backup.stored.subject.name)
            throw APIRefusal(PoolRefusal(.forceNeeded, message))
        }
        return try await writes.writeEnding(
            .backup(.forget([backup.stored.id], target: backup.target, owners: isManual ? owners : nil)),
            for: request.with(backup: backup.stored))
    }

    func listBackupStatus(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<BackupStatusDocument>> {
        let page = try ListPage<VirtualMachineName>(request, read: VirtualMachineName.init)
        let name = request.query["vm"]
        let time = clock.now().wall
        let isAdministrator = try await isAdministrator(request)
        return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let one = try name.map { (text) throws(APIRefusal) in try state.machine(atPath: text) }
            let (machines, next) = page.cut(one.map { [$0] } ?? state.machinesToBackUp, by: \.name)
            let plans = state.backupPlans.map(\.definition).filter(\.isOn)
            let documents = machines.map { machine in
                var document = BackupStatusDocument(
                    vm: machine.name.text, hasPlan: plans.contains { $0.selects(machine) },
                    results: state.backupStandings(of: machine, at: time).map { BackupResultDocument($0, isAdministrator) })
                let skipped = SkippedDisks(of: machine, in: state).devices
                document.skippedDisks = skipped.isEmpty ? nil : skipped
                return document
            }
            return Page(documents, next: next?.text)
        }
    }

    // MARK: For other handlers

    /// Finds a backup that the caller may use, by at least 8 digits of its identifier.
    func find(_ text: String, _ request: APIRequest) async throws(APIRefusal) -> ListedBackup {
        guard (8...64).contains(text.utf8.count), text.allSatisfy({ $0.isASCII && $0.isHexDigit && !$0.isUppercase }) else {
            throw .badValue("backup", text, expected: "8 to 64 hexadecimal digits in lower case")
        }
        let listings = try await listings(for: request)
        let found = try await reads.look(request, .stale) { state, _ throws(APIRefusal) in
            listings.flatMap(\.backups).filter { $0.stored.id.hasPrefix(text) && state.sees($0) }.map {
                (backup: $0, isUsable: state.sees($0, with: request.usable))
            }
        }.document
        guard found.count < 2 else { throw APIRefusal(PoolRefusal(.backupConflict, .backupIsAmbiguous(backup: text))) }
        if let (backup, isUsable) = found.first {
            guard !isUsable else { return backup }
            let requester = try await callers.caller(of: request).principal.subject
            throw APIRefusal(PoolRefusal(.notAllowed, .roleNeeded(requester: requester, role: OperatorRole.manager)))
        }
        guard let failure = listings.compactMap(\.failure).first else {
            throw APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackup(backup: text)))
        }
        throw APIRefusal(PoolRefusal(.backupTargetFailed, try await isAdministrator(request) ? failure : failure.withoutTargetDetail))
    }

    /// Refuses a user's deletion of a machine if plans have saved too much of the deleted machines of its group.
    func requireRoom(afterDeleting reference: MachineReference, _ request: APIRequest) async throws(APIRefusal) {
        guard try await callers.caller(of: request).role == .user else { return }
        let saved: VirtualMachine? = try await reads.look(.stale, seenBy: .everything) { state, _ throws(APIRefusal) -> VirtualMachine? in
            guard let machine = state.machine(reference), request.usable.sees(machine) else { return nil }
            guard state.groups.values.contains(where: { $0.quota.disk != nil }) else { return nil }
            return state.backupStandings(of: machine, at: state.poolTime).contains { $0.result != nil } ? machine : nil
        }.document
        guard let saved else { return }
        let lists: [BackupListing] = try await listings(for: request)
        let excess: Message? = try await reads.look(.stale, seenBy: .everything) { state, _ throws(APIRefusal) -> Message? in
            lists.compactMap { $0.excess(afterDeleting: saved, in: state) }.first
        }.document
        if let excess { throw APIRefusal(PoolRefusal(.backupConflict, excess)) }
    }

    /// The lists of all targets, with the results of all jobs that had ended before the request. The caller must filter them.
    func listings(for request: APIRequest) async throws(APIRefusal) -> [BackupListing] {
        _ = try await reads.look(request, try RequestValues.consistency(of: request)) { state, context throws(APIRefusal) in
            if !state.backupTargets.isEmpty { try TargetReach.require(for: request, state, context) }
            return true
        }
        return await api.backups?.listings() ?? []
    }

    func isAdministrator(_ request: APIRequest) async throws(APIRefusal) -> Bool {
        try await callers.caller(of: request).role == .administrator
    }

    static func name(_ text: String) throws(APIRefusal) -> BackupName {
        guard let name = BackupName(text) else {
            throw .badValue(
                "name", text, expected: "1 to 63 letters, digits, dots, hyphens and underscores, beginning with a letter or a digit")
        }
        return name
    }

    // MARK: Metrics

    static func metrics(of state: PoolView) -> [MetricTable] {
        var (times, failures) = (MetricTable(lastGood), MetricTable(failing))
        for machine in state.backupTargets.isEmpty ? [] : state.machinesInOrder {
            for standing in state.backupStandings(of: machine, at: state.poolTime) {
                guard let result = standing.result else { continue }
                let (name, target) = (MetricLabel("machine", machine.name.text), MetricLabel("target", standing.target.text))
                if result.good != nil { times.add(result.since.milliseconds / 1_000, name, target) }
                failures.add(result.failure.isEmpty ? 0 : 1, name, target)
            }
        }
        return [MetricTable(unplanned, state.machinesWithoutBackupPlan), times, failures]
    }

    private static let unplanned = MetricFamily("ovm_backup_unplanned_machines", .gauge, "Virtual machines that no plan backs up")
    private static let lastGood = MetricFamily(
        "ovm_backup_last_success_timestamp_seconds", .gauge, "End of the last good backup, by virtual machine and target")
    private static let failing = MetricFamily(
        "ovm_backup_failing", .gauge, "1 if the last backup has failed, by virtual machine and target")
}

extension BackupFaultDocument {
    init(_ message: Message, _ isAdministrator: Bool) {
        let shown = (isAdministrator ? message : message.withoutTargetDetail).shown
        self.init(code: message.code, cause: shown.sentence ?? "")
        remedy = shown.remedy
    }
}

extension BackupDocument {
    fileprivate init(_ backup: ListedBackup, _ state: PoolView, showsTarget: Bool) {
        let (stored, labels) = (backup.stored, backup.stored.subject.labels)
        self.init(
            id: stored.id, kind: stored.subject.kind.rawValue, name: stored.subject.name, uuid: stored.subject.identifier.description,
            time: APITime(stored.time), disks: stored.disks.map { BackupDiskDocument(name: $0.name, bytes: $0.bytes) })
        vm = state.machine(of: backup)?.name.text
        target = showsTarget ? backup.target.text : nil
        plan = backup.run?.plan.text
        let record = state.record(of: stored.id, at: backup.target)
        let isDoubtful: Bool = state.isDoubtful(backup)
        verifiedAt = isDoubtful ? nil : record?.verifiedAt.map { APITime($0) }
        self.state = record?.isDamaged == true ? "damaged" : isDoubtful ? "doubtful" : verifiedAt == nil ? "unverified" : "verified"
        (group, consistency) = (labels["groupName"], labels["consistency"])
        if backup.pool != state.pool?.pool { otherPool = labels["poolName"] ?? "" }
    }
}

extension BackupResultDocument {
    fileprivate init(_ standing: BackupStanding, _ isAdministrator: Bool) {
        let result = standing.result
        let failure = result.flatMap { $0.failure.isEmpty ? nil : $0.failure }
        let words = [
            ("overdue", standing.isOverdue), ("running", standing.task != nil), ("due", result?.due.contains { $0.failures == 0 } == true),
            ("failed", failure != nil), ("good", result?.good != nil),
        ]
        self.init(plans: standing.plans.map(\.text), status: words.first(where: \.1)?.0 ?? "none")
        (target, task) = (isAdministrator ? standing.target.text : nil, standing.task?.number)
        fault = failure.map { BackupFaultDocument($0, isAdministrator) }
        guard let result, let good = result.good else { return }
        backup = good.backup
        time = APITime(result.since)
        reading = good.reading.rawValue
        (readMiB, addedMiB) = (good.read.count, good.added.count)
    }
}
