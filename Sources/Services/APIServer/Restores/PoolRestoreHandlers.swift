import AgentCore
import AgentPorts
import APIDocuments
import Backups
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import Restores

/// Fills a pool from the backups of a lost one. It stores no progress: the pool's own objects show what is done.
struct PoolRestoreHandlers: Handlers {
    static let routes = [
        Route(RestoreAPI.restorePool, restorePool)
    ]

    let api: PoolAPI

    func restorePool(_ given: APIRequest, _ wanted: RestorePoolRequest) async throws(APIRefusal) -> Reply<PoolRestoreDocument> {
        // A repeated request must not get the stored outcome of its first object for all others.
        let request = given.with(idempotencyKey: nil)
        let caller = try await callers.caller(of: request)
        try RequestValues.check(wanted.next ?? 0, "position", 0...Int(Int32.max))
        let time = try Self.time(wanted.asOf)
        let read = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
            if let name = wanted.repository { _ = try state.repository(atPath: name) } else { _ = try state.repository(for: .zero) }
            return state.pool?.pool
        }
        let target = try BackupHandlers.name(wanted.target)
        guard let listing = try await BackupHandlers(api: api).listings(for: request).first(where: { $0.target == target }) else {
            throw APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackupTarget(name: target)))
        }
        if let failure = listing.failure { throw APIRefusal(PoolRefusal(.backupTargetFailed, failure)) }
        let backups = RestoreSource.all(listing.backups)
        if let oldest = backups.min(by: { $0.backup.time < $1.backup.time }), let time, time < oldest.backup.time {
            throw APIRefusal(
                .conflict, cause: "The oldest backup of the target is from \(APITime(oldest.backup.time)).", remedy: "Choose a later time.")
        }
        let usable = backups.filter { $0.isMade(by: time) }
        let known = try await state(request)
        var pool: (saved: SavedPool, source: RestoreSource)?
        if let source = try Self.description(wanted.backup, among: backups, besides: read.document, asOf: time) {
            if time == nil, wanted.next == nil { try Self.requireNewest(source, among: backups.filter { !$0.isDamaged(in: known) }) }
            // Damage to an ISO file must not bring back former accounts and passwords, so each description that can be read counts.
            let choice = BackupChoice(source, among: wanted.backup == nil ? usable : []) { _ in false }
            pool = try await choice.read { (one) async throws(APIRefusal) in
                try await one.read(SavedPool.self, from: SavedPool.file, for: request, api)
            }
        }
        var objects = LostObject.all(of: pool, backups, into: read.document, asOf: time)
        if let source = pool?.source, let newest = Self.newest(after: source, among: backups, asOf: time),
            wanted.backup == nil || newest.isDamaged(in: known)
        {
            objects.append(.absent(kind: "settings", name: "newest-description", reason: BackupChoice.note(taking: source, for: newest)))
        }
        guard !objects.isEmpty else {
            throw APIRefusal(
                .conflict, cause: "The target \(APIRefusal.shown(wanted.target)) has no backups of another pool.",
                remedy: RemedyDocument(
                    text: "Check the address of the target. To restore a machine of this pool, choose one of its backups.",
                    commandLine: "Check the address of the target. To restore a machine of this pool, use `ovm backup restore`."))
        }
        let deleted: [RestoredObjectDocument] =
            wanted.next == nil ? try await cleanUp(objects, isTrial: wanted.dryRun == true, request) : []
        let survivors = try await SurvivingFiles.find(in: try await state(request), for: request, api)
        let (first, end) = (min(wanted.next ?? 0, objects.count), clock.now().monotonic + APILimits.adoptionTime)
        let described = pool.map { DescribedMachines($0.saved, from: $0.source).undisputed(among: backups) } ?? []
        var done: [RestoredObjectDocument] = []
        for object in objects[first...].prefix(APILimits.adoptedObjects) where done.isEmpty || clock.now().monotonic < end {
            var document = object.document
            if case .machine(let source) = object, let lost = pool?.source.backup.subject.identifier, source.pool != lost {
                document.notes.append("The lost pool has no backup of this machine. Another pool has made the backup \(source.shortName).")
            }
            // After a second disaster, the newest data may come from a pool that has never saved its description.
            if case .machine(let source) = object, let newer = Self.newest(after: source, among: backups, asOf: time),
                newer.pool != read.document, newer.pool != source.pool
            {
                document.notes.append("Another pool has made the newer backup \(newer.shortName) of this machine.")
            }
            do throws(APIRefusal) {
                try await restore(object, of: described, among: usable, survivors, &document, wanted, caller, request)
            } catch {
                // Without an outcome, the next request finds out what was restored.
                if [.noMaster, .outcomeUnknown, .unauthenticated].contains(error.problem.kind) { throw error }
                (document.status, document.notes) = ("failed", [error.problem.whole])
                document.confirmation = error.confirmation
            }
            done.append(document)
        }
        let (backup, next) = (pool?.source.backup, first + done.count)
        return Reply(
            PoolRestoreDocument(
                pool: backup?.subject.name, backup: backup?.id, savedAt: backup.map { APITime(milliseconds: $0.time.milliseconds) },
                objects: deleted + done, total: objects.count, next: next < objects.count ? next : nil), read)
    }

    /// Lists show the times of backups in whole seconds, so such a time includes its whole second.
    private static func time(_ text: String?) throws(APIRefusal) -> PoolTime? {
        guard let text else { return nil }
        guard let given = APITime(internet: text)?.milliseconds else {
            throw .badField("asOf", text, expected: "a time such as 2011-06-30T08:05:09Z")
        }
        return PoolTime(milliseconds: given % 1_000 == 0 ? given + 999 : given)
    }

    /// The newest backup of the same machine or pool. Nil if that is `source` itself.
    private static func newest(after source: RestoreSource, among backups: [RestoreSource], asOf time: PoolTime?) -> RestoreSource? {
        let subject = source.backup.subject
        let same = backups.filter { $0.backup.subject.identifier == subject.identifier && $0.backup.subject.kind == subject.kind }
        let later = same.filter { $0.isMade(by: time) && $0.backup.sequence > source.backup.sequence }
        return later.max { $0.backup.sequence < $1.backup.sequence }
    }

    /// An operator who chooses an old description expects old machines too. Their newest backups may be those after an attack.
    private static func requireNewest(_ source: RestoreSource, among backups: [RestoreSource]) throws(APIRefusal) {
        guard newest(after: source, among: backups, asOf: nil) != nil else { return }
        throw APIRefusal(
            .conflict,
            cause: "Backup \(source.shortName) is an older description of the pool, but the machines would get their newest backups.",
            remedy: RemedyDocument(
                text: "Choose the time for the machines.",
                commandLine: "Choose the time for the machines with `--as-of TIME`. `ovm backup ls` shows the times of the backups."))
    }

    /// Chooses the backup that describes the lost pool. Nil if the target has none.
    private static func description(_ wanted: String?, among backups: [RestoreSource], besides own: PoolID?, asOf time: PoolTime?)
        throws(APIRefusal) -> RestoreSource?
    {
        let all = backups.filter { $0.backup.subject.kind == .pool }
        let usable = all.filter { $0.backup.subject.identifier != own && $0.isMade(by: time) }
        let newest = Dictionary(grouping: usable, by: \.backup.subject.identifier)
            .values.compactMap { $0.max { $0.backup.sequence < $1.backup.sequence } }.sorted { $0.backup.time > $1.backup.time }
        let choice = newest.prefix(8).map {
            "\($0.shortName) (pool \(APIRefusal.shown($0.backup.subject.name)), \(APITime(milliseconds: $0.backup.time.milliseconds)))"
        }.joined(separator: ", ")
        if let wanted {
            if wanted.count >= 8, let found = all.first(where: { $0.backup.id.hasPrefix(wanted) }) { return found }
            throw APIRefusal(
                .notFound, cause: "The target has no backup of a pool with the identifier \(APIRefusal.shown(wanted)).",
                remedy: choice.isEmpty ? "Omit the identifier." : "Choose one of these: \(choice).")
        }
        guard newest.count > 1 else { return newest.first }
        throw APIRefusal(
            .conflict, cause: "The target has backups of \(newest.count) pools: \(choice).",
            remedy: RemedyDocument(text: "Choose one of these backups.", commandLine: "Choose one of these backups with `--backup ID`."))
    }

    /// Deletes what earlier restores have left unfinished, and lists it. A dry run lists the same.
    private func cleanUp(_ objects: [LostObject], isTrial: Bool, _ request: APIRequest) async throws(APIRefusal) -> [RestoredObjectDocument]
    {
        let state = try await state(request)
        var deletions: [Written] = []
        var documents: [RestoredObjectDocument] = []
        // Machines go first, because a failed ISO file cannot be replaced while one of them has it. A shared disk goes with the first of
        // its machines, but only if no other one has it then.
        for object in objects.reversed() {
            guard let cleanup = object.present(in: state)?.cleanup else { continue }
            var document: RestoredObjectDocument = object.document
            document.status = isTrial ? "unfinished" : "deleted"
            document.savedAt = nil
            document.notes = [cleanup.note]
            do throws(APIRefusal) {
                for command in cleanup.commands where !isTrial { deletions.append(try await writes.write(command, for: request)) }
            } catch {
                if [.noMaster, .outcomeUnknown, .unauthenticated].contains(error.problem.kind) { throw error }
                document.status = "failed"
                document.notes.append(error.problem.whole)
            }
            documents.append(document)
        }
        // The new volumes can then have the same names.
        for deletion in deletions.suffix(4) { try await api.awaitEnd(of: deletion, within: APILimits.adoptionTime, request) }
        return documents
    }

    private func restore(
        _ object: LostObject, of described: [SavedPool.Machine], among backups: [RestoreSource], _ survivors: SurvivingFiles,
        _ document: inout RestoredObjectDocument, _ wanted: RestorePoolRequest, _ caller: Caller, _ request: APIRequest
    ) async throws(APIRefusal) {
        let isTrial = wanted.dryRun == true
        var pool: PoolView = try await state(request)
        if let present = object.present(in: pool) {
            guard present.hasFailed else {
                (document.status, document.task) = ("present", present.task?.number)
                // An earlier run may have taken another backup.
                document.savedAt = nil
                if wanted.asOf != nil, case .machine(let source) = object {
                    document.notes.append(
                        "The machine stays as it is. If it is from another time, run `ovm backup restore \(source.shortName) --in-place`.")
                }
                if let completion = object.completion(in: try await state(request), by: caller, described: described) {
                    if !isTrial { _ = try await writes.write(completion.command, for: request) }
                    document.notes.append(completion.note)
                }
                if case .machine(let source) = object {
                    try await completeMachine(from: source, among: backups, survivors, &document, wanted, request)
                }
                if case .target(let target) = object { try await complete(target, &document, wanted, request) }
                return
            }
            guard let cleanup = present.cleanup else { throw present.refusal(pool) }
            guard isTrial else {
                throw APIRefusal(.conflict, cause: "An earlier restore of it has failed.", remedy: "Restore the pool again.")
            }
            pool = pool.after(cleanup.commands, by: caller.principal)
        }
        var chosen = object
        var preparations: [PoolCommand] = []
        let command = try await command(
            for: &chosen, after: &preparations, among: backups, survivors, pool, &document, wanted, caller, request)
        guard let command else {
            document.status = "left-out"
            return
        }
        let review = try ReturnReview(command, pool, api.review)
        if let refusal = review.refusal(unlessAmong: wanted.confirm) { throw refusal }
        guard !isTrial else { return }
        try await api.restoreBootFiles(preparations, for: request)
        let task = TaskID(try await writes.write(command, for: request.with(backup: chosen.source?.backup)).index.number)
        (document.status, document.task) = ("restored", try await state(request).task(task)?.id.number)
    }

    /// Gives an adopted machine what its repositories did not have.
    private func completeMachine(
        from newest: RestoreSource, among backups: [RestoreSource], _ survivors: SurvivingFiles, _ document: inout RestoredObjectDocument,
        _ wanted: RestorePoolRequest, _ request: APIRequest
    ) async throws(APIRefusal) {
        let pool = try await state(request)
        guard let machine = newest.namesake(in: pool), MachineRestore.mayComplete(machine, pool) else { return }
        guard newest.belongs(to: machine, pool) else {
            return document.notes.append("The machine gets no lost disk and no user data, because its backup has other owners.")
        }
        let (saved, source) = try await readMachine(newest, among: backups.filter { $0.belongs(to: machine, pool) }, pool, request)
        var restore = try MachineRestore(source, saved, repository: wanted.repository, beside: survivors, pool, api.review)
        let commands = try restore.complete(machine)
        if !commands.isEmpty, let question = try CompletionReview(machine, saved, pool).question,
            wanted.confirm?.contains(question.confirmation) != true
        {
            document.status = "failed"
            document.confirmation = question.confirmation
            return document.notes.append(question.note)
        }
        document.notes += restore.notes
        for command in commands {
            if let refusal = try ReturnReview(command, pool, api.review).refusal(unlessAmong: wanted.confirm) { throw refusal }
        }
        guard !commands.isEmpty else { return }
        document.status = wanted.dryRun == true ? "new" : "restored"
        Self.note(source, for: newest, in: &document)
        guard wanted.dryRun != true else { return }
        for command in commands {
            let whole: PoolCommand = machine.isLocked ? .restore(.despiteLock(.numbered(machine.id), command)) : command
            let written = try await writes.write(whole, for: request.with(backup: source.backup))
            if case .task(let task) = written.result { document.task = task.number }
        }
    }

    private func complete(
        _ saved: SavedPool.Target, _ document: inout RestoredObjectDocument, _ wanted: RestorePoolRequest, _ request: APIRequest
    ) async throws(APIRefusal) {
        guard let known = try await state(request).backupTargets.first(where: { $0.definition.identity == saved.identity }),
            saved.completing(known.definition) != known.definition
        else { return }
        document.notes.append("The target gets its former settings.")
        guard wanted.dryRun != true else { return }
        _ = try await writes.change(for: request, body: []) { () async throws(APIRefusal) in
            guard var target = try await state(request).backupTargets.first(where: { $0.name == known.name }),
                let access = await api.backups?.access(to: known.name)
            else { throw APIRefusal(PoolRefusal(.backupNotFound, .noSuchBackupTarget(name: known.name))) }
            target.definition.access = access
            return (.backup(.putTarget(saved.completing(target.definition), isNew: false)), target.changedAt)
        }
    }

    private func readMachine(_ newest: RestoreSource, among backups: [RestoreSource], _ pool: PoolView, _ request: APIRequest)
        async throws(APIRefusal) -> (saved: SavedMachine, source: RestoreSource)
    {
        let choice = BackupChoice(newest, among: backups) { $0.isDamaged(in: pool) || $0.isDoubtful(in: pool) }
        return try await choice.read { (one) async throws(APIRefusal) in
            try await one.read(SavedMachine.self, from: SavedMachine.file, for: request, api)
        }
    }

    private static func note(_ source: RestoreSource, for newest: RestoreSource, in document: inout RestoredObjectDocument) {
        document.savedAt = APITime(source.backup.time)
        if source.backup.id != newest.backup.id { document.notes.append(BackupChoice.note(taking: source, for: newest)) }
    }

    /// - Parameters:
    ///   - object: a machine gets the backup that the command uses.
    ///   - preparations: gets the commands that come first.
    private func command(
        for object: inout LostObject, after preparations: inout [PoolCommand], among backups: [RestoreSource], _ survivors: SurvivingFiles,
        _ pool: PoolView, _ document: inout RestoredObjectDocument, _ wanted: RestorePoolRequest, _ caller: Caller, _ request: APIRequest
    ) async throws(APIRefusal) -> PoolCommand? {
        var reading = LostObjectReading(pool, wanted, beside: survivors)
        defer { document.notes += reading.notes }
        switch object {
        case .group(let group): return try reading.command(group)
        case .account(let account): return try reading.command(account, at: clock.now().wall)
        case .network(let network): return try NetworkHandlers.command(network)
        case .device(let device): return try reading.command(device)
        case .iso(let file, let source):
            document.note(source, ifOlderThan: wanted.asOf == nil ? backups : [])
            return try reading.command(file, from: source)
        case .template(let template, let source):
            document.note(source, ifOlderThan: wanted.asOf == nil ? backups : [])
            return try reading.command(template, from: source, api.review)
        case .rule(let rule, let members): return try reading.command(rule, with: members)
        case .plan(let plan): return try reading.command(plan)
        case .threshold(let threshold): return try reading.command(threshold)
        case .settings(let settings): return reading.command(settings)
        case .target(let target):
            document.notes.append(
                "No backup has the key of a target. Add \(APIRefusal.shown(target.address)) with `ovm backup target create`.")
            return nil
        case .unsaved:
            document.notes.append("The target has no backup of this machine.")
            return nil
        case .absent(_, _, let reason):
            document.notes.append(reason)
            return nil
        case .machine(let newest):
            let (saved, source) = try await readMachine(newest, among: backups, reading.state, request)
            object = .machine(source)
            Self.note(source, for: newest, in: &document)
            var restore = try MachineRestore(source, saved, repository: wanted.repository, beside: survivors, reading.state, api.review)
            restore.isTrial = wanted.dryRun == true
            try await restore.findLostBootFiles(for: request, api)
            let command = try restore.newMachine(named: nil, group: nil, by: caller, mustBeOriginal: true)
            document.notes += restore.notes
            preparations = restore.preparations
            return command
        }
    }

    private func state(_ request: APIRequest) async throws(APIRefusal) -> PoolView {
        try await reads.look(request, .stale) { state, _ throws(APIRefusal) in state }.document
    }
}

extension RestoredObjectDocument {
    /// The file may have been replaced since, by one that the later backups could not save.
    fileprivate mutating func note(_ source: RestoreSource, ifOlderThan backups: [RestoreSource]) {
        guard backups.contains(where: source.precedes) else { return }
        savedAt = APITime(milliseconds: source.backup.time.milliseconds)
        notes.append("The newest backup lacks its data. It comes from the older backup \(source.shortName), and may be out of date.")
    }
}
