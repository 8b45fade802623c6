import PoolModel
import PoolStateMachine
import Testing

@Suite("Backup plans and their jobs") struct BackupTests {
    /// Two servers, the target `nas`, and the plan `nas` for all machines.
    private struct Pool {
        var scene: PoolScene
        let name: BackupName
        var made = 0

        init() throws {
            (scene, name) = (try PoolScene(servers: 2), try #require(BackupName("nas")))
            let access = BackupAccess(address: "/mnt/nas", key: "very-secret")
            let plan = BackupPlanDefinition(
                name: name, tags: [], schedule: BackupSchedule(minuteOfDay: 120), targets: [name], retention: BackupRetention(daily: 7))
            try #require(scene.apply(.backup(.putTarget(.init(name: name, access: access, identity: "a"), isNew: true))) == .done(.none))
            try #require(scene.apply(.backup(.putPlan(plan, isNew: true))) == .done(.none))
        }

        var table: BackupTable { scene.state.backups }
        var runs: Int { scene.state.events.events.count { $0.kind == PoolEventKind.backupPlanRan.rawValue } }

        mutating func tick(day: Int64, hour: Int64) {
            scene.apply(.backup(.runPlan(name, minute: day * 1_440 + hour * 60)), by: .master(PoolScene.one))
        }

        mutating func beginDue(after time: Duration = .zero) {
            for command in BackupAgenda(scene.state, at: scene.state.poolTime + time).jobs() {
                scene.apply(.backup(command), by: .master(PoolScene.one))
            }
        }

        mutating func backUp(_ machine: VirtualMachineID) throws -> TaskID {
            try scene.task(scene.apply(.backup(.backUp(.numbered(machine), target: nil, freezes: false))))
        }

        @discardableResult
        mutating func end(_ task: TaskID, _ result: StorageOperationResult? = nil, edit: (inout BackupFindings) -> Void = { _ in })
            -> CommandOutcome
        {
            var (findings, found) = (StorageFindings(), BackupFindings())
            made += 1
            found.backup = String(made)
            edit(&found)
            findings.backup = found
            return scene.report(task, result ?? .done(findings), by: table.job(task)?.server, attempt: table.job(task)?.attempt)
        }

        @discardableResult
        mutating func report(_ fill: (inout TargetReport) -> Void) -> CommandOutcome {
            var report = TargetReport()
            fill(&report)
            return scene.apply(.backup(.report(report, target: name)), by: .server(PoolScene.one))
        }

        func lastGood(of id: VirtualMachineID) throws -> String? {
            let view = PoolView(scene.state, seenBy: .everything)
            return view.backupStandings(of: try #require(view.machine(id)), at: .zero).first?.result?.good?.backup
        }

        func alerts(afterHours hours: Int) -> [String] {
            let time = scene.state.poolTime + .seconds(hours * 3_600)
            let findings = AlertCauses(scene.state, at: time).ofPool(lackOfRoom: nil, authorityEnd: time + .seconds(86_400 * 999))
            return findings.filter { $0.cause.severity != .advice }.map(\.cause.message.code).filter { $0.contains("backup") }
        }
    }

    @Test("a target on the disk of one server has advice", arguments: [false, true])
    func advisesAgainstLocalTarget(isShared: Bool) throws {
        var scene = try PoolScene(servers: 2)
        let access = BackupAccess(address: "/mnt/nas", key: "very-secret")
        var target = BackupTargetDefinition(name: try #require(BackupName("nas")), access: access, identity: "a")
        target.folder = BackupFolder(path: "/mnt/nas", isShared: isShared)

        scene.apply(.backup(.putTarget(target, isNew: true)))

        let findings = AlertCauses(scene.state, at: scene.state.poolTime).ofPool(lackOfRoom: nil, authorityEnd: .zero)
        let advice = findings.map(\.cause).filter { $0.severity == .advice }.map(\.message.code)
        #expect(advice.contains(Message.alertBackupTargetsLocal.code) != isShared)
    }

    @Test("a slot runs once, missed slots run once, and a clock that was far ahead does not stop the plan")
    func runsSlots() throws {
        var pool = try Pool()
        var counts: [Int] = []

        for (day, hour) in [(100, 5), (101, 1), (101, 2), (101, 2), (101, 1), (109, 9), (900, 3), (110, 2), (111, 2)] as [(Int64, Int64)] {
            pool.tick(day: day, hour: hour)
            counts.append(pool.runs)
        }

        #expect(counts == [0, 0, 1, 1, 1, 2, 3, 4, 5])
        #expect(pool.table.results(of: nil).map(\.due.count) == [1])
    }

    @Test("a server makes two backups at once, and the retention gets the target for itself afterwards")
    func boundsJobs() throws {
        var pool = try Pool()
        for name in ["a", "b", "c", "d", "e"] { _ = try pool.scene.runMachine(name, on: PoolScene.two) }
        pool.scene.apply(.backup(.runPlan(pool.name, minute: 5)))
        var rounds: [Int] = []

        repeat {
            pool.beginDue()
            rounds.append(pool.table.jobs(on: PoolScene.two).count { $0.work.machine != nil })
            #expect(pool.table.jobs.allSatisfy { $0.server != nil } && pool.scene.state.inconsistency == nil)
            if rounds.count == 4 { #expect(pool.table.jobs.map(\.work) == [.verify]) }
            if rounds.count == 5 { #expect(pool.table.jobs.map(\.work) == [.expire]) }
            for job in pool.table.jobs { pool.end(job.id) }
        } while rounds.count < 6

        #expect(rounds == [2, 2, 1, 0, 0, 0])
        #expect(pool.table.allResults.allSatisfy { $0.good != nil && $0.due.isEmpty } && pool.table.allResults.count == 6)
    }

    @Test("a check waits for backups, and backups wait for a check")
    func excludes() throws {
        var pool = try Pool()
        let machine = try pool.scene.runMachine(on: PoolScene.two)
        let first = try pool.backUp(machine)
        let check = try pool.scene.task(pool.scene.apply(.backup(.begin(.check(readsAll: false), target: pool.name))))
        #expect(pool.scene.state.tasks[check]?.cause == .backupWaitsForTask(task: first))

        pool.end(first)
        let second = try pool.backUp(machine)
        #expect(pool.scene.state.tasks[second]?.cause == .backupWaitsForTask(task: check))

        pool.end(check, .failed(cause: .backupTargetDamaged))
        #expect(pool.table.job(second)?.server == PoolScene.two && pool.alerts(afterHours: 0) == ["alert-backup-target-fails"])
    }

    @Test("the retention waits while the last check of the target has failed, and the next check reads all", arguments: [true, false])
    func keepsBackupsOfDamagedTarget(isDamaged: Bool) throws {
        var pool = try Pool()
        let check = pool.scene.apply(.backup(.begin(.check(readsAll: false), target: pool.name)))
        pool.end(try pool.scene.task(check), isDamaged ? .failed(cause: .backupTargetDamaged) : nil)
        pool.scene.apply(.backup(.runPlan(pool.name, minute: 0)))
        pool.beginDue()
        for job in pool.table.jobs { pool.end(job.id) }
        pool.beginDue()
        for job in pool.table.jobs where job.work == .verify { pool.end(job.id) }

        pool.beginDue()

        #expect(pool.table.jobs.map(\.work) == (isDamaged ? [] : [.expire]))
        pool.scene.apply(.backup(.begin(.check(readsAll: false), target: pool.name)))
        #expect(pool.table.jobs.last?.work == .check(readsAll: isDamaged))
    }

    @Test(
        "a backup names the kernel that it lacks, unless Xen brings it",
        arguments: ["/boot/guest", "/usr/lib/grub-xen/grub-x86_64-xen.bin"])
    func namesKernel(path: String) throws {
        var pool = try Pool()
        let plain = try PoolScene.definition("web")
        let definition = MachineDefinition(
            name: plain.name, uuid: plain.uuid, configuration: "name = 'web'\nmemory = 64\nkernel = '\(path)'",
            requirements: plain.requirements, preferredServers: [])
        let outcome = pool.scene.apply(.createMachine(definition))
        guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }

        let task = try pool.backUp(id)
        pool.end(task) { $0.lacksBootFiles = true }
        let whole = try pool.backUp(id)
        pool.end(whole)

        let cause = try #require(pool.scene.state.tasks[task]?.cause)
        #expect(cause.includes(.backupLacksBootFiles(files: [path])) == (path == "/boot/guest"))
        #expect(pool.scene.state.tasks[whole]?.cause.includes(.backupLacksBootFiles) == false)
    }

    @Test("a backup names the file in a CD drive that it lacks")
    func namesMedium() throws {
        var pool = try Pool()
        let text = "name = 'web'\ndisk = ['file:/OVS/a.img,xvda,w', 'file:/OVS/b.img,xvdb:cdrom,r', ',xvdc:cdrom,r']"
        let outcome = pool.scene.apply(.createMachine(try PoolScene.definition("web", configuration: text)))
        guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }

        let task = try pool.backUp(id)
        pool.end(task)

        #expect(pool.scene.state.tasks[task]?.cause.includes(.backupLacksMedia(files: ["/OVS/b.img"])) == true)
    }

    @Test("a failed audit puts the machine's backups at the other targets in doubt, until a backup there has marked them")
    func doubtsOtherTargets() throws {
        var pool = try Pool()
        let other = try #require(BackupName("far"))
        let access = BackupAccess(address: "/mnt/far", key: "very-secret")
        pool.scene.apply(.backup(.putTarget(.init(name: other, access: access, identity: "b"), isNew: true)))
        let outcome = pool.scene.apply(.createMachine(try PoolScene.definition("web")))
        guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
        func backUpThere() throws {
            let begun = pool.scene.apply(.backup(.backUp(.numbered(id), target: other, freezes: false)))
            pool.end(try pool.scene.task(begun))
        }
        func hasAlert() -> Bool {
            AlertCauses(pool.scene.state, at: pool.scene.state.poolTime).ofPool(lackOfRoom: nil, authorityEnd: .zero)
                .contains { $0.cause.message.includes(.alertBackupsDoubtful) }
        }
        try backUpThere()

        pool.end(try pool.backUp(id)) { $0.doubtedSince = .zero }

        #expect(pool.table.results(of: id).map(\.doubtedSince) == [.zero, nil] && hasAlert())
        try backUpThere()
        #expect(!hasAlert())
    }

    @Test("a target with more backups than the pool can follow has a fault")
    func reportsFullLedger() throws {
        var pool = try Pool()
        var report = TargetReport()
        report.found = (0..<BackupLedger.limit).map { BackupKey(UInt64($0)) }

        pool.scene.apply(.backup(.report(report, target: pool.name)), by: .server(PoolScene.one))

        let fault = PoolView(pool.scene.state, seenBy: .everything).fault(of: try pool.table.target(pool.name))
        #expect(fault?.includes(.backupLedgerFull) == true)
    }

    @Test("a deleted backup is no longer the last good one")
    func forgetsResult() throws {
        var pool = try Pool()
        let machine = try pool.scene.createMachine("web")
        pool.end(try pool.backUp(machine))
        let backup = try #require(pool.table.result(of: machine, at: pool.name)?.good?.backup)

        let deletion = pool.scene.apply(.backup(.forget([backup], target: pool.name, owners: nil)))
        pool.end(try pool.scene.task(deletion))

        #expect(pool.table.result(of: machine, at: pool.name)?.good == nil)
    }

    @Test("a stopped machine gets no backup while another one writes to its disk", arguments: [true, false])
    func asksDisk(startsLater: Bool) throws {
        var pool = try Pool()
        var machines: [VirtualMachineID] = []
        for name in ["idle", "busy"] {
            let definition = try PoolScene.definition(name, disks: [MachineDisk("/OVS/a.img", .sharedWrite)])
            let outcome = pool.scene.apply(.createMachine(definition))
            guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
            machines.append(id)
        }

        if !startsLater { try pool.scene.start(machines[1]) }
        let task = try pool.backUp(machines[0])
        if startsLater {
            try pool.scene.start(machines[1])
            pool.end(task)
        }

        #expect(pool.scene.state.tasks[task]?.cause == .backupDiskHasWriter(user: "busy", path: "/OVS/a.img"))
        #expect(pool.scene.state.tasks[task]?.state == .failed && pool.table.result(of: machines[0], at: pool.name)?.good == nil)
    }

    @Test("a backup whose machine has started meanwhile is rejected and made again")
    func rejects() throws {
        var pool = try Pool()
        let machine = try pool.scene.createMachine("web")
        let task = try pool.backUp(machine)

        _ = try pool.scene.start(machine)
        #expect(pool.table.job(task)?.stop == .outdated)
        pool.end(task)

        #expect(pool.table.targets[pool.name]?.rejected == ["1"] && pool.table.results(of: machine).isEmpty)
        #expect(pool.scene.state.tasks[task]?.state == .waiting)
    }

    @Test("a job stays with a silent server, and a new session makes a new attempt")
    func followsSessions() throws {
        var pool = try Pool()
        let task = try pool.backUp(try pool.scene.createMachine("web"))
        let server = try #require(pool.table.job(task)?.server)

        pool.scene.reach(server, false)
        #expect(pool.table.job(task)?.server == server && pool.table.job(task)?.attempt == 1)
        pool.scene.open(server)

        #expect(pool.table.job(task)?.attempt == 2)
        expectRefused(pool.scene.report(task, .cancelled, by: server, attempt: 1), .staleObservation)
    }

    @Test("a server is not removed while it may write to a target")
    func keepsWorkingServer() throws {
        var pool = try Pool()
        let task = try pool.backUp(try pool.scene.createMachine("web"))
        let server = try #require(pool.table.job(task)?.server)

        expectRefused(pool.scene.apply(.removeServer(server)), .serverInUse)
        pool.end(task)

        #expect(pool.scene.apply(.removeServer(server)) == .done(.none))
    }

    @Test("a check leaves a silent server unless it writes, and may not write afterwards", arguments: [true, false])
    func movesCheck(isWriting: Bool) throws {
        var pool = try Pool()
        let task = try pool.scene.task(pool.scene.apply(.backup(.begin(.check(readsAll: false), target: pool.name))))
        let server = try #require(pool.table.job(task)?.server)
        var wish = TargetReport()
        wish.job = task
        wish.attempt = 1
        wish.beginsWriting = true
        if isWriting { pool.report { $0 = wish } }

        pool.scene.reach(server, false)
        let answer = pool.report { $0 = wish }

        #expect((pool.table.job(task)?.server == server) == isWriting)
        #expect((answer == .done(.none)) == isWriting)
    }

    @Test("a missing backup is a loss until somebody accepts that, unless the pool has released it", arguments: [true, false])
    func findsLoss(isReleased: Bool) throws {
        var pool = try Pool()
        let machine = try pool.scene.createMachine("web")
        pool.end(try pool.backUp(machine))
        if isReleased { pool.report { $0.released = [BackupKey(1)] } }
        let ledger = try #require(pool.table.targets[pool.name]?.ledger)

        pool.report { $0 = ledger.differences(from: [], adopts: false) }

        #expect(try pool.lastGood(of: machine) == nil)
        #expect(pool.table.targets[pool.name]?.mayExpire == isReleased)
        #expect(pool.alerts(afterHours: 0).isEmpty == isReleased)
        pool.scene.apply(.backup(.acceptLoss(pool.name, readsAll: false)))
        #expect(try pool.lastGood(of: machine) == nil && pool.alerts(afterHours: 0).isEmpty)
    }

    @Test("damage to one backup puts all in doubt, until a check has read all data")
    func findsDamage() throws {
        var pool = try Pool()
        let machine = try pool.scene.createMachine("web")
        for _ in 1...2 { pool.end(try pool.backUp(machine)) }

        pool.report { $0.damaged = [BackupKey(1)] }
        pool.report { $0.checked = .quarter }
        let next = try pool.backUp(machine)

        #expect(try pool.lastGood(of: machine) == nil)
        #expect(pool.scene.state.tasks[next]?.cause == .backupWaitsForCheck)
        pool.beginDue()
        #expect(pool.table.jobs.last?.work == .check(readsAll: true))
        pool.report {
            $0.checked = .all
            $0.damaged = [BackupKey(1)]
        }
        let ledger = try #require(pool.table.targets[pool.name]?.ledger)
        #expect(try pool.lastGood(of: machine) == "2")
        #expect(ledger["1"]?.isDamaged == true && ledger["2"]?.verifiedAt != nil)
    }

    @Test(
        "each job that meets damage or a wrong key puts all backups in doubt, and a failed check holds up no backup",
        arguments: [Message.backupTargetDamaged, .backupTargetWrongKey], [nil, .expire, .check(readsAll: false)] as [BackupWork?])
    func suspectsTarget(cause: Message, work: BackupWork?) throws {
        var pool = try Pool()
        let machine = try pool.scene.createMachine("web")
        pool.end(try pool.backUp(machine))
        if let work {
            pool.scene.apply(.backup(.begin(work, target: pool.name)), by: .master(PoolScene.one))
        } else {
            _ = try pool.backUp(machine)
        }

        for job in pool.table.jobs { pool.end(job.id, .failed(cause: cause)) }
        pool.beginDue()

        let due: [BackupWork] = work == .check(readsAll: false) ? [] : [.check(readsAll: true)]
        #expect(try pool.lastGood(of: machine) == nil)
        #expect(pool.table.jobs.map(\.work) == due)
        for job in pool.table.jobs { pool.end(job.id, .failed(cause: cause)) }
        let next = try pool.backUp(machine)
        #expect(pool.table.job(next)?.server != nil)
    }

    @Test("a pool misses the backups that it had as the owner, and not those that it has only read", arguments: [true, false])
    func remembersLoss(isTakenOver: Bool) throws {
        var pool = try Pool()
        let machine = try pool.scene.createMachine("web")
        pool.end(try pool.backUp(machine))
        let owned = try pool.table.target(pool.name).definition
        if isTakenOver {
            pool.end(try pool.backUp(machine), .failed(cause: .backupTargetTakenOver(name: pool.name)))
        } else {
            var read = owned
            read.isReadOnly = true
            pool.scene.apply(.backup(.putTarget(read, isNew: false)))
        }

        pool.report { $0.found = [BackupKey(7), BackupKey(8)] }
        pool.report { $0.missing = [BackupKey(1), BackupKey(7)] }
        pool.scene.apply(.backup(.putTarget(owned, isNew: false)))
        pool.report { $0.missing = [BackupKey(8)] }

        let lost = try pool.table.target(pool.name).ledger.records.mapValues(\.isLost)
        #expect(lost == [BackupKey(1): true, BackupKey(8): true])
    }

    @Test("a lost backup that comes back is in doubt, and a running check begins again")
    func doubtsReturnedBackup() throws {
        var pool = try Pool()
        let machine = try pool.scene.createMachine("web")
        pool.end(try pool.backUp(machine))
        pool.report { $0.checked = .all }
        pool.report { $0.missing = [BackupKey(1)] }
        let check = try pool.scene.task(pool.scene.apply(.backup(.begin(.check(readsAll: true), target: pool.name))))

        pool.report { $0.found = [BackupKey(1)] }

        let target = try pool.table.target(pool.name)
        #expect(target.isCheckDue && target.ledger["1"]?.verifiedAt == nil)
        #expect(pool.table.job(check)?.stop == .outdated)
        #expect(try pool.lastGood(of: machine) == nil)
        pool.report { $0.checked = .all }
        #expect(try pool.lastGood(of: machine) == "1")
    }

    @Test("only a check of all data clears the damage of a backup", arguments: [TargetReport.Extent.quarter, .all])
    func clearsDamage(extent: TargetReport.Extent) throws {
        var pool = try Pool()
        pool.end(try pool.backUp(try pool.scene.createMachine("web")))
        pool.report {
            $0.checked = .all
            $0.damaged = [BackupKey(1)]
        }

        for _ in 1...4 { pool.report { $0.checked = extent } }

        let record = try #require(pool.table.targets[pool.name]?.ledger["1"])
        #expect(record.isDamaged == (extent == .quarter))
        #expect(record.isDamaged == (record.verifiedAt == nil))
    }

    @Test("a former owner begins no more jobs")
    func yieldsTarget() throws {
        var pool = try Pool()
        let machine = try pool.scene.createMachine("web")
        let cause = Message.backupTargetTakenOver(name: pool.name)

        pool.end(try pool.backUp(machine), .failed(cause: cause))
        pool.beginDue(after: .seconds(30 * 86_400))

        expectRefused(pool.scene.apply(.backup(.backUp(.numbered(machine), target: nil, freezes: false))), .backupConflict)
        #expect(pool.table.jobs.isEmpty && pool.alerts(afterHours: 0) == ["alert-backup-target-fails"])
    }

    @Test("a failed backup is tried three times, deletes nothing, and raises the alert when the last good one is too old")
    func fails() throws {
        var pool = try Pool()
        let machine = try pool.scene.runMachine(on: PoolScene.two)
        pool.scene.apply(.backup(.runPlan(pool.name, minute: 5)))
        var tries = 0

        for wait in [0, 0, 700, 700, 700] {
            pool.beginDue(after: .seconds(wait))
            tries += pool.table.jobs.count { $0.work.machine == machine }
            #expect(!pool.table.jobs.contains { $0.work.isExclusive })
            for job in pool.table.jobs { pool.end(job.id, .failed(cause: .backupTargetFull(targetDetail: "/mnt/nas is full"))) }
        }

        #expect(tries == 3 && pool.table.result(of: machine, at: pool.name)?.failure["targetDetail"] != nil)
        #expect(!"\(pool.scene.state.events.events) \(pool.scene.state.tasks)".contains("/mnt/nas"))
        #expect(!pool.alerts(afterHours: 35).contains("alert-backups-old") && pool.alerts(afterHours: 37).contains("alert-backups-old"))
    }

    @Test("the retention writes an event if it has deleted backups", arguments: [0, 3])
    func notesExpiry(count: Int) throws {
        var pool = try Pool()
        var findings = StorageFindings()
        findings.backup = BackupFindings()
        findings.backup?.deleted = count
        let begun = pool.scene.apply(.backup(.begin(.expire, target: pool.name)), by: .master(PoolScene.one))

        pool.end(try pool.scene.task(begun), .done(findings))

        let messages = pool.scene.state.events.events.filter { $0.kind == PoolEventKind.backupDeleted.rawValue }.map(\.message)
        let expected: [Message] = count == 0 ? [] : [.backupsHaveExpired(count: count, name: pool.name)]
        #expect(messages == expected)
    }

    @Test("a deleted machine ends its job and leaves no result")
    func forgetsMachines() throws {
        var pool = try Pool()
        let machine = try pool.scene.createMachine("web")
        pool.end(try pool.backUp(machine))
        let task = try pool.backUp(machine)

        pool.scene.apply(.deleteMachine(machine))
        pool.end(task, .cancelled)

        #expect(pool.scene.state.tasks[task]?.state == .failed && pool.table.allResults.isEmpty)
    }

    @Test("a plan whose last machine is gone selects no other one, and raises an alert while it is on")
    func alertsAboutEmptyPlan() throws {
        var pool = try Pool()
        let web = try pool.scene.createMachine("web")
        _ = try pool.scene.createMachine("other")
        var plan = try pool.table.plan(pool.name).definition
        plan.isForAll = false
        plan.machines = [try #require(pool.scene.state.machines[web]).uuid]
        pool.scene.apply(.backup(.putPlan(plan, isNew: false)))
        #expect(pool.alerts(afterHours: 0).isEmpty)

        pool.scene.apply(.deleteMachine(web))
        #expect(pool.alerts(afterHours: 0) == ["alert-backup-plans-empty"])

        plan.isOn = false
        pool.scene.apply(.backup(.putPlan(plan, isNew: false)))
        #expect(pool.alerts(afterHours: 0).isEmpty)
    }

    @Test("a user backs up only the user's machines, and neither a view nor a description has the key")
    func protects() throws {
        var pool = try Pool()
        let (account, user) = try pool.scene.createAccount("ulla", .user)
        let (own, foreign) = (try pool.scene.createMachine("own"), try pool.scene.createMachine("foreign"))
        pool.scene.apply(.machine(.numbered(own), .assign(owner: .numbered(account), group: nil)))
        let others: [BackupCommand] = [
            .backUp(.numbered(own), target: pool.name, freezes: false), .removePlan(pool.name), .runPlan(pool.name, minute: 1),
            .begin(.check(readsAll: true), target: pool.name), .forget([], target: pool.name, owners: nil), .removeTarget(pool.name),
            .forget([], target: pool.name, owners: ObjectOwners(owner: AccountID(1), group: nil)),
        ]

        _ = try pool.scene.task(pool.scene.apply(.backup(.backUp(.numbered(own), target: nil, freezes: false)), by: user))
        expectRefused(pool.scene.apply(.backup(.backUp(.numbered(foreign), target: nil, freezes: false)), by: user), .machineNotFound)
        for command in others { expectRefused(pool.scene.apply(.backup(command), by: user), .notAllowed) }
        expectRefused(pool.scene.apply(.backup(.begin(.expire, target: pool.name))), .notAllowed)
        expectRefused(pool.scene.apply(.backup(.removeTarget(pool.name))), .backupConflict)
        #expect(PoolView(pool.scene.state, seenBy: .everything).backupTargets.map(\.access.key) == [""])
        #expect(!String(reflecting: pool.table).contains("very-secret"))
    }

    @Test("a target with a limit for its bandwidth takes one backup at a time")
    func limitsBandwidth() throws {
        var pool = try Pool()
        var target = try pool.table.target(pool.name).definition
        target.access.bandwidth = -1
        expectRefused(pool.scene.apply(.backup(.putTarget(target, isNew: false))), .invalidValue)
        target.access.bandwidth = 200
        pool.scene.apply(.backup(.putTarget(target, isNew: false)))

        for name in ["a", "b"] { _ = try pool.backUp(try pool.scene.createMachine(name)) }

        #expect(pool.table.jobs.map(\.attempt) == [1, 0])
    }

    @Test("a run sends one message when its last backup has ended, or when the next run replaces it", arguments: [0, 1])
    func reportsRun(missing: Int) throws {
        var pool = try Pool()
        _ = try pool.scene.createMachine("web")
        var plan = try pool.table.plan(pool.name).definition
        plan.notifies = true
        pool.scene.apply(.backup(.putPlan(plan, isNew: false)))
        pool.scene.apply(.alerts(.configure(AlertSettingsChange(webhook: "http://chat"))))
        pool.scene.apply(.backup(.runPlan(pool.name, minute: 5)))
        pool.beginDue()

        for job in pool.table.jobs.dropFirst(missing) { pool.end(job.id) }
        #expect(pool.scene.state.alerts.all.count == 1 - missing)
        pool.scene.apply(.backup(.runPlan(pool.name, minute: 6)))

        let expected = Message.backupRunEnded(plan: pool.name, count: 2, missing: missing)
        #expect(pool.scene.state.alerts.unsent(by: .webhook).map(\.cause.message) == [expected])
        pool.scene.apply(.alerts(.delivered(.webhook, through: 9, failure: nil)), by: .server(PoolScene.one))
        #expect(pool.scene.state.alerts.all.isEmpty && pool.scene.state.inconsistency == nil)
    }

    @Test("a disk gets a backup of its own, unless a machine takes it meanwhile", arguments: [true, false])
    func savesDisk(isTaken: Bool) throws {
        var pool = try Pool()
        var storage = try StorageScene(in: pool.scene)
        let disk = try storage.makeVolume("data")
        pool.scene = storage.scene
        let task = try pool.scene.task(pool.scene.apply(.backup(.begin(.saveDisk(disk.id), target: pool.name))))

        if isTaken { pool.scene.apply(.createMachine(try StorageScene.machine("web", disks: [MachineDisk("/repo/disks/data.img")]))) }
        pool.end(task)

        #expect(pool.scene.state.tasks[task]?.state == (isTaken ? .failed : .done))
        #expect(pool.table.targets[pool.name]?.ledger.records.count == (isTaken ? 0 : 1))
        #expect(pool.table.allResults.isEmpty)
    }
}
