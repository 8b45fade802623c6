import PoolModel
import PoolStateMachine
import SwiftProtobuf

extension WireField {
    static func backupName(_ text: String) throws(WireError) -> BackupName {
        guard let name = BackupName(text) else { throw .outOfRange("backup.name") }
        return name
    }

    fileprivate static func backups(_ texts: [String]) throws(WireError) -> [String] {
        guard texts.count <= BackupLimits.identifiers, texts.allSatisfy(BackupFindings.isIdentifier) else { throw .outOfRange("backup.id") }
        return texts
    }

    fileprivate static func slot(_ value: Int64) throws(WireError) -> Int64 {
        guard BackupRun.slots.contains(value) else { throw .outOfRange("backup.slot") }
        return value
    }
}

extension WireBackupCommand {
    init(_ command: BackupCommand) {
        self.init()
        switch command {
        case .putTarget(let definition, let new): (putTarget, isNew) = (WireBackupTargetDefinition(definition), new)
        case .removeTarget(let target): removeTarget = target.text
        case .putPlan(let definition, let new): (putPlan, isNew) = (WireBackupPlanDefinition(definition), new)
        case .removePlan(let plan): removePlan = plan.text
        case .runPlan(let plan, let minute): runPlan = WireBackupRun(BackupRun(plan: plan, slot: minute))
        case .backUp(let machine, let name, let isOn, let isWhole):
            backUp = WireField.text(machine)
            target = name?.text ?? ""
            freezes = isOn
            readsAll = isWhole
        case .begin(let work, let name): (begin, target) = (WireBackupWork(work), name.text)
        case .forget(let backups, let name, let known):
            (forget, target) = (.with { $0.ids = backups }, name.text)
            if let known { owners = WireOwners(known) }
        case .report(let facts, let name):
            report = WireTargetReport(facts)
            target = name.text
        case .acceptLoss(let name, let readsAll):
            acceptLoss = readsAll
            target = name.text
        case .wrote(let volume, let backup, let turn, let span):
            wrote = .with {
                $0.volume = volume.number
                $0.backup = backup
                $0.turn = WireDiskTurn(turn)
                $0.span = WireWriteSpan(span)
            }
        }
    }

    func model() throws(WireError) -> BackupCommand {
        switch kind {
        case .putTarget(let wire): return .putTarget(try wire.model(), isNew: isNew)
        case .removeTarget(let name): return .removeTarget(try WireField.backupName(name))
        case .putPlan(let wire): return .putPlan(try wire.model(), isNew: isNew)
        case .removePlan(let name): return .removePlan(try WireField.backupName(name))
        case .runPlan(let wire): return .runPlan(try WireField.backupName(wire.plan), minute: try WireField.slot(wire.slot))
        case .backUp(let machine):
            return .backUp(
                try WireField.machine(machine), target: target.isEmpty ? nil : try WireField.backupName(target), freezes: freezes,
                readsAll: readsAll)
        case .begin(let wire): return .begin(try wire.model(), target: try WireField.backupName(target))
        case .forget(let wire):
            return .forget(
                try WireField.backups(wire.ids), target: try WireField.backupName(target), owners: hasOwners ? owners.model : nil)
        case .report(let wire): return .report(try wire.model(), target: try WireField.backupName(target))
        case .acceptLoss(let readsAll): return .acceptLoss(try WireField.backupName(target), readsAll: readsAll)
        case .wrote(let wire): return .wrote(VolumeID(wire.volume), since: wire.backup, wire.turn.model, try wire.span.model())
        case nil: throw .unknown("backup.kind")
        }
    }
}

extension WireBackupTargetDefinition {
    fileprivate init(_ definition: BackupTargetDefinition) {
        self.init()
        let access = definition.access
        name = definition.name.text
        folderPath = definition.folder?.path ?? ""
        isFolderShared = definition.folder?.isShared ?? false
        identity = definition.identity
        lockDays = Int32(clamping: definition.lockDays)
        address = access.address
        key = access.key
        accessKey = access.accessKeyID
        secretAccessKey = access.secretAccessKey
        region = access.region
        if let known = access.source { source = WireStorageSource(known) }
        authority = access.authority
        privateKey = access.privateKey
        hostKeys = access.hostKeys
        compresses = access.compresses
        bandwidth = Int64(access.bandwidth)
        isReadOnly = definition.isReadOnly
    }

    fileprivate func model() throws(WireError) -> BackupTargetDefinition {
        var access = BackupAccess(address: address, key: key)
        access.accessKeyID = accessKey
        access.secretAccessKey = secretAccessKey
        access.region = region
        if hasSource { access.source = try source.model() }
        access.authority = authority
        access.privateKey = privateKey
        access.hostKeys = hostKeys
        access.compresses = compresses
        access.bandwidth = Int(bandwidth)
        var definition = BackupTargetDefinition(
            name: try WireField.backupName(name), access: access, identity: identity, lockDays: Int(lockDays))
        definition.isReadOnly = isReadOnly
        if !folderPath.isEmpty { definition.folder = BackupFolder(path: folderPath, isShared: isFolderShared) }
        return definition
    }
}

extension WireBackupPlanDefinition {
    fileprivate init(_ plan: BackupPlanDefinition) {
        self.init()
        let (schedule, kept) = (plan.schedule, plan.retention)
        name = plan.name.text
        tags = plan.tags.map(\.description)
        isForAll = plan.isForAll
        machines = plan.machines.sorted { ($0.high, $0.low) < ($1.high, $1.low) }.map { WireUuid($0) }
        groups = plan.groups.map(\.number).sorted()
        targets = plan.targets.map(\.text)
        minuteOfDay = Int64(schedule.minuteOfDay)
        everyHours = Int64(schedule.everyHours)
        days = Int64(schedule.days)
        last = Int64(kept.last)
        daily = Int64(kept.daily)
        weekly = Int64(kept.weekly)
        monthly = Int64(kept.monthly)
        timeZone = schedule.timeZone
        isOn = plan.isOn
        freezes = plan.freezes
        notifies = plan.notifies
        if let test = plan.restoreTest { (testText, testSeconds) = (test.consoleText, Int64(test.timeoutSeconds)) }
        if let hours = plan.alertAfterHours { alertAfterHours = Int64(hours) }
    }

    /// The state machine checks the values.
    fileprivate func model() throws(WireError) -> BackupPlanDefinition {
        let selectors = tags.compactMap { TagSelector($0) }
        guard selectors.count == tags.count else { throw .outOfRange("backup_plan.tags") }
        var plan = BackupPlanDefinition(
            name: try WireField.backupName(name), tags: selectors,
            schedule: BackupSchedule(minuteOfDay: Int(minuteOfDay), everyHours: Int(everyHours), days: Int(days), timeZone: timeZone),
            targets: try targets.converted(WireField.backupName),
            retention: BackupRetention(last: Int(last), daily: Int(daily), weekly: Int(weekly), monthly: Int(monthly)))
        plan.isForAll = isForAll
        plan.machines = Set(machines.map(\.model))
        plan.groups = Set(groups.map { GroupID($0) })
        plan.isOn = isOn
        plan.freezes = freezes
        plan.notifies = notifies
        plan.alertAfterHours = hasAlertAfterHours ? Int(alertAfterHours) : nil
        if hasTestSeconds { plan.restoreTest = BackupTestSettings(consoleText: testText, timeoutSeconds: Int(testSeconds)) }
        return plan
    }
}

extension WireBackupRun {
    fileprivate init(_ run: BackupRun, failures: Int = 0) {
        self.init()
        plan = run.plan.text
        slot = run.slot
        self.failures = Int32(failures)
    }

    fileprivate func model() throws(WireError) -> BackupRun {
        BackupRun(plan: try WireField.backupName(plan), slot: try WireField.slot(slot))
    }
}

extension WireBackupWork {
    fileprivate init(_ work: BackupWork) {
        self.init()
        if let known = work.run { run = WireBackupRun(known) }
        switch work {
        case .backUp(let machine, _, let isOn, let isWhole):
            backUp = machine.number
            freezes = isOn
            readsAll = isWhole
        case .verify: verify = true
        case .savePool: savePool = true
        case .saveDisk(let volume): saveDisk = volume.number
        case .expire: expire = true
        case .forget(let backups): forget = .with { $0.ids = backups }
        case .check(let readsAll): check = readsAll
        }
    }

    fileprivate func model() throws(WireError) -> BackupWork {
        switch kind {
        case .backUp(let machine):
            return .backUp(VirtualMachineID(machine), run: hasRun ? try run.model() : nil, freezes: freezes, readsAll: readsAll)
        case .verify: return .verify
        case .savePool: return .savePool(try run.model())
        case .saveDisk(let volume): return .saveDisk(VolumeID(volume))
        case .expire: return .expire
        case .forget(let wire): return .forget(try WireField.backups(wire.ids))
        case .check(let readsAll): return .check(readsAll: readsAll)
        case nil: throw .unknown("backup_work.kind")
        }
    }
}

extension WireBackupFindings {
    init(_ found: BackupFindings) {
        self.init()
        backup = found.backup
        reading = found.reading.rawValue
        isFrozen = found.isFrozen
        isFreezeFailed = found.hasFailedFreeze
        lacksBootFiles = found.lacksBootFiles
        if let time = found.doubtedSince { doubtedSince = time.milliseconds }
        origins = found.origins.map { WireWriteOrigin($0) }
        holes = found.holes.map { hole in
            .with {
                $0.start = UInt32(clamping: hole.lowerBound)
                $0.length = UInt32(clamping: hole.count)
            }
        }
        (readMebibytes, addedMebibytes) = (Int64(found.read.count), Int64(found.added.count))
        (deleted, lockDays) = (Int32(clamping: found.deleted), Int32(clamping: found.lockDays))
    }

    func model() throws(WireError) -> BackupFindings {
        guard let way = BackupReading(rawValue: reading) else { throw .unknown("backup.reading") }
        var found = BackupFindings()
        found.reading = way
        found.isFrozen = isFrozen
        found.hasFailedFreeze = isFreezeFailed
        found.lacksBootFiles = lacksBootFiles
        found.doubtedSince = hasDoubtedSince ? PoolTime(milliseconds: doubtedSince) : nil
        guard holes.count <= BackupFindings.mostHoles else { throw .outOfRange("backup.holes") }
        for hole in holes {
            let start = Int(hole.start)
            found.holes.append(start..<start + Int(hole.length))
        }
        guard origins.count <= PoolLimits.diskPaths else { throw .outOfRange("backup.origins") }
        for origin in origins { found.origins.append(try origin.model()) }
        found.deleted = Int(deleted)
        found.lockDays = Int(lockDays)
        found.backup = try WireField.backups(backup.isEmpty ? [] : [backup]).first ?? ""
        (found.read, found.added) = (try WireField.size(readMebibytes, "backup.read"), try WireField.size(addedMebibytes, "backup.added"))
        return found
    }
}

extension WireBackupState {
    init(_ table: BackupTable) {
        self.init()
        targets = table.targetsInOrder.map { target in
            .with {
                ($0.definition, $0.home) = (WireBackupTargetDefinition(target.definition), target.home?.number ?? 0)
                $0.changedAt = target.changedAt.number
                $0.checks = Int64(target.checks)
                $0.rejected = target.rejected
                ($0.checkedAt, $0.checkFailure) = (target.checkedAt.milliseconds, WireMessage(target.checkFailure))
                ($0.expiredAt, $0.expiryFailure) = (target.expiredAt.milliseconds, WireMessage(target.expiryFailure))
                $0.isExpiryDue = target.isExpiryDue
                $0.isTakenOver = target.isTakenOver
                $0.isSuspect = target.isSuspect
                $0.isCheckDue = target.isCheckDue
                $0.isReadingDue = target.isReadingDue
                if let span = target.lostSpan { ($0.lostFrom, $0.lostUntil) = (span.lowerBound.milliseconds, span.upperBound.milliseconds) }
                $0.ledger = target.ledger.records.sorted { $0.key < $1.key }.map { WireBackupRecord($0.key, $0.value) }
            }
        }
        plans = table.plansInOrder.map { plan in
            .with {
                ($0.definition, $0.ranAt) = (WireBackupPlanDefinition(plan.definition), plan.ranAt.milliseconds)
                $0.changedAt = plan.changedAt.number
                $0.number = plan.number.number
                if let slot = plan.lastSlot { $0.lastSlot = slot }
                guard let tally = plan.tally else { return }
                $0.tally.wanted = UInt32(clamping: tally.wanted)
                $0.tally.good = UInt32(clamping: tally.good)
                $0.tally.waiting = UInt32(clamping: tally.waiting)
            }
        }
        jobs = table.jobs.map { job in
            .with {
                $0.task = job.id.number
                $0.target = job.target.text
                $0.work = WireBackupWork(job.work)
                $0.server = job.server?.number ?? 0
                $0.session = job.session.number
                $0.attempt = Int32(job.attempt)
                $0.isWriting = job.isWriting
                $0.isAbandoned = job.isAbandoned
                if let since = job.silentSince { $0.silentSince = since.milliseconds }
                ($0.basis, $0.stop) = (job.basis, job.stop?.rawValue ?? "")
            }
        }
        results = table.allResults.map { result in
            .with {
                $0.machine = result.machine?.number ?? 0
                $0.target = result.target.text
                $0.since = result.since.milliseconds
                ($0.failure, $0.failedAt) = (WireMessage(result.failure), result.failedAt.milliseconds)
                $0.due = result.due.map { WireBackupRun($0.run, failures: $0.failures) }
                if let time = result.doubtedSince { $0.doubtedSince = time.milliseconds }
                if let good = result.good { $0.good = WireBackupFindings(good) }
            }
        }
    }

    func model() throws(WireError) -> BackupTable {
        let targets = try targets.converted { (wire) throws(WireError) in
            var target = BackupTarget(
                try wire.definition.model(), home: wire.home == 0 ? nil : ServerID(wire.home), changedAt: LogIndex(wire.changedAt),
                checkedAt: PoolTime(milliseconds: wire.checkedAt))
            (target.checks, target.rejected) = (try WireField.amount(wire.checks, "backup.checks"), try WireField.backups(wire.rejected))
            (target.checkFailure, target.expiryFailure) = (try wire.checkFailure.model(), try wire.expiryFailure.model())
            target.expiredAt = PoolTime(milliseconds: wire.expiredAt)
            target.isExpiryDue = wire.isExpiryDue
            target.isTakenOver = wire.isTakenOver
            target.isSuspect = wire.isSuspect
            target.isCheckDue = wire.isCheckDue
            target.isReadingDue = wire.isReadingDue
            if wire.hasLostUntil {
                target.lostSpan = PoolTime(milliseconds: min(wire.lostFrom, wire.lostUntil))...PoolTime(milliseconds: wire.lostUntil)
            }
            target.ledger = BackupLedger(Dictionary(wire.ledger.map { (BackupKey($0.key), $0.model) }) { first, _ in first })
            return target
        }
        let plans = try plans.converted { (wire) throws(WireError) in
            let definition = try wire.definition.model()
            guard definition.fault == nil else { throw .outOfRange("backup_plan") }
            var plan = BackupPlan(
                definition, lastSlot: wire.hasLastSlot ? wire.lastSlot : nil, ranAt: PoolTime(milliseconds: wire.ranAt),
                number: LogIndex(wire.number), changedAt: LogIndex(wire.changedAt))
            if wire.hasTally { plan.tally = BackupTally(wanted: Int(wire.tally.wanted)) }
            plan.tally?.good = Int(wire.tally.good)
            plan.tally?.waiting = Int(wire.tally.waiting)
            return plan
        }
        let jobs = try jobs.converted { (wire) throws(WireError) in
            var job = BackupJob(id: TaskID(wire.task), target: try WireField.backupName(wire.target), work: try wire.work.model())
            (job.server, job.session) = (wire.server == 0 ? nil : ServerID(wire.server), SessionNumber(wire.session))
            job.attempt = Int(wire.attempt)
            job.basis = wire.basis
            job.isWriting = wire.isWriting
            job.isAbandoned = wire.isAbandoned
            job.silentSince = wire.hasSilentSince ? PoolTime(milliseconds: wire.silentSince) : nil
            job.stop = BackupJob.Stop(rawValue: wire.stop)
            return job
        }
        let results = try results.converted { (wire) throws(WireError) in
            var result = BackupResult(
                machine: wire.machine == 0 ? nil : VirtualMachineID(wire.machine), target: try WireField.backupName(wire.target),
                since: PoolTime(milliseconds: wire.since))
            (result.failure, result.failedAt) = (try wire.failure.model(), PoolTime(milliseconds: wire.failedAt))
            result.doubtedSince = wire.hasDoubtedSince ? PoolTime(milliseconds: wire.doubtedSince) : nil
            result.good = wire.hasGood ? try wire.good.model() : nil
            result.due = try wire.due.converted { (due) throws(WireError) in .init(run: try due.model(), failures: Int(due.failures)) }
            return result
        }
        return BackupTable(targets: targets, plans: plans, jobs: jobs, results: results)
    }
}

extension WireTargetReport {
    fileprivate init(_ report: TargetReport) {
        self.init()
        if let task = report.job { job = task.number }
        attempt = Int32(clamping: report.attempt)
        checked = report.checked?.rawValue ?? ""
        beginsWriting = report.beginsWriting
        isSuspect = report.isSuspect
        released = report.released.map(\.number)
        found = report.found.map(\.number)
        missing = report.missing.map(\.number)
        damaged = report.damaged.map(\.number)
        verified = report.verified.map(\.number)
        doubtful = report.doubtful.map(\.number)
    }

    fileprivate func model() throws(WireError) -> TargetReport {
        let lists: [[UInt64]] = [released, found, missing, damaged, verified, doubtful]
        guard lists.allSatisfy({ $0.count <= BackupLedger.limit }) else { throw .outOfRange("target_report") }
        var report = TargetReport()
        report.job = hasJob ? TaskID(job) : nil
        report.attempt = Int(attempt)
        report.checked = TargetReport.Extent(rawValue: checked)
        report.beginsWriting = beginsWriting
        report.isSuspect = isSuspect
        report.released = released.map { BackupKey($0) }
        report.found = found.map { BackupKey($0) }
        report.missing = missing.map { BackupKey($0) }
        report.damaged = damaged.map { BackupKey($0) }
        report.verified = verified.map { BackupKey($0) }
        report.doubtful = doubtful.map { BackupKey($0) }
        return report
    }
}

extension WireBackupRecord {
    fileprivate init(_ backup: BackupKey, _ record: BackupLedger.Record) {
        self.init()
        key = backup.number
        addedAt = record.addedAt.number
        if let time = record.verifiedAt { verifiedAt = time.milliseconds }
        quarters = UInt32(clamping: record.quarters)
        isDamaged = record.isDamaged
        isLost = record.isLost
        isReleased = record.isReleased
        isForeign = record.isForeign
        isDoubtful = record.isDoubtful
    }

    fileprivate var model: BackupLedger.Record {
        var record = BackupLedger.Record(addedAt: LogIndex(addedAt))
        record.verifiedAt = hasVerifiedAt ? PoolTime(milliseconds: verifiedAt) : nil
        record.quarters = Int(quarters)
        record.isDamaged = isDamaged
        record.isLost = isLost
        record.isReleased = isReleased
        record.isForeign = isForeign
        record.isDoubtful = isDoubtful
        return record
    }
}
