import PoolModel
import PoolStateMachine
import Testing

/// Servers with leases, and a master that watches for alerts.
struct WatchedPool {
    var storage: StorageScene
    var watch = AlertWatch()
    var loadWatch = LoadWatch()
    var takesAdvice = false
    var lackOfRoom: Message?
    var certificateEnd = PoolTime(milliseconds: 1 << 50)

    var scene: PoolScene {
        get { storage.scene }
        set { storage.scene = newValue }
    }
    var open: [Message] { scene.state.alerts.open.map(\.cause.message) }
    var codes: [String] { open.map(\.code) }
    /// Each revision is a message to people.
    var messages: UInt64 { scene.state.alerts.revision }

    init(servers count: Int = 3, format: Int = PoolCommand.newestFormat) throws {
        let pool = try PoolScene(servers: count, format: format)
        let servers = pool.state.activeServers.map(\.id)
        storage = try StorageScene(in: pool)
        for _ in 0..<2 {
            for server in servers {
                report(
                    .holder(HolderReport(state: .ready, seesSlots: true, asOf: scene.state.appliedIndex)), of: server, by: .server(server))
            }
        }
        try #require(scene.state.leaseTerms?.slots != nil)
    }

    mutating func report(_ report: LeaseReport, of server: ServerID, by principal: Principal = .master(PoolScene.one)) {
        let outcome = scene.apply(.lease(server: server, session: scene.state.servers[server]?.session ?? .none, report), by: principal)
        #expect(outcome == .done(.none))
    }

    /// Starts a machine with a disk in the repository.
    mutating func runWithDisk(_ name: String) throws -> VirtualMachineID {
        let volume = try storage.makeVolume(name)
        let definition = try StorageScene.machine(name, disks: [MachineDisk(scene.state.path(of: volume))])
        scene.apply(.createMachine(definition))
        let id = try #require(scene.state.machine(named: definition.name)).id
        try scene.start(id)
        scene.observe(id, .running)
        return id
    }

    mutating func fail(_ checks: FailedChecks, on server: Server) throws {
        var facts = try #require(server.facts)
        facts.failedChecks = checks
        scene.apply(.serverFacts(server: server.id, session: server.session, facts), by: .server(server.id))
    }

    /// The number of alerts that wait for the mail. They count as sent afterwards.
    mutating func mail() -> Int {
        let count = scene.state.alerts.unsent(by: .mail).count
        let report = AlertCommand.delivered(.mail, through: messages, failure: nil)
        scene.apply(.alerts(report), by: .server(PoolScene.one))
        return count
    }

    mutating func handle(_ handling: AlertHandling) throws {
        let id = try #require(scene.state.alerts.open.first).id
        let outcome = scene.apply(.alerts(.handle(id, handling)))
        #expect(outcome == .done(.none))
    }

    /// Reports that all servers have their storage and their holders.
    mutating func repair() {
        use(percent: 0)
        for server in scene.state.activeServers.map(\.id) {
            report(.holder(HolderReport(state: .ready, seesSlots: true, asOf: scene.state.appliedIndex)), of: server, by: .server(server))
        }
    }

    mutating func use(percent: Int) {
        for server in scene.state.activeServers { storage.see(by: server.id, free: 100_000 - percent * 1_000) }
    }

    mutating func pass(_ seconds: Int, step: Int = 1) {
        for _ in 0..<seconds / step {
            scene.clock += 1_000 * Int64(step)
            let time = PoolTime(milliseconds: scene.clock)
            let causes = AlertCauses(scene.state, at: time)
            let findings =
                causes.ofPool(lackOfRoom: lackOfRoom, authorityEnd: certificateEnd)
                + causes.of(PoolScene.one, certificateEnd: certificateEnd) + loadWatch.findings(in: scene.state)
            let alerts = causes.alerts(watchedBy: PoolScene.one, isMaster: true)
            let wanted = findings.filter { takesAdvice || $0.cause.severity != .advice }
            guard let report = watch.report(wanted, beside: alerts, at: .zero + .milliseconds(scene.clock), time: time) else { continue }
            #expect(scene.apply(.alerts(report), by: .server(PoolScene.one)) == .done(.none))
        }
    }
}

@Suite("Alerts")
struct AlertTests {
    @Test("a dead server is one alert and one message, although it also takes its lease and the room")
    func hasOneAlertForDeadServer() throws {
        var pool = try WatchedPool()
        let start = pool.scene.clock

        pool.scene.reach(PoolScene.two, false)
        pool.report(.renewal(.none), of: PoolScene.two)
        pool.lackOfRoom = .foreign("no room")
        pool.pass(12)
        pool.report(.fenced(.leaseEnded), of: PoolScene.two)
        pool.pass(120)

        #expect(pool.open == [.alertServerFenced(server: "beta", cause: "lease-ended")] && pool.messages == 1)
        #expect(try #require(pool.scene.state.alerts.open.first).cause.since.milliseconds - start < 2_000)
    }

    @Test("a lost repository is one alert with its machines, before, during and after its symptoms", arguments: [false, true])
    func hasOneAlertForLostRepository(hangs: Bool) throws {
        var pool = try WatchedPool()
        let id = try pool.runWithDisk("web")
        let servers = pool.scene.state.activeServers
        pool.lackOfRoom = .foreign("no room")
        for server in servers { pool.report(.renewal(.master), of: server.id) }
        pool.pass(15, step: 5)

        for server in servers {
            if hangs {
                try pool.fail(FailedChecks.none.adding(silent: [StorageScene.identity]), on: server)
            } else {
                pool.storage.see(by: server.id, isSeen: false)
            }
        }
        pool.pass(8)
        let cause = try #require(pool.scene.state.alerts.open.first).cause
        let view = PoolView(pool.scene.state, seenBy: .everything)
        pool.pass(120, step: 10)
        pool.use(percent: 0)
        pool.pass(25, step: 5)

        #expect(cause.message.includes(.alertRepositoryLost(repository: "main", everywhere: true, count: 1)))
        #expect(cause.severity == .critical && cause.machines == [id] && cause.object == AlertObject(.repository, "main"))
        #expect(view.awaitedRepositories(of: try #require(view.machine(id))) == [pool.storage.main])
        #expect(pool.open.isEmpty && pool.messages == 2)
    }

    @Test("the alert of a server names the machines that have started elsewhere, without a second message")
    func namesMovedMachines() throws {
        var pool = try WatchedPool()
        let id = try pool.scene.runMachine("web", on: PoolScene.two)
        pool.scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
        pool.report(.fenced(.leaseEnded), of: PoolScene.two)
        pool.pass(1)

        pool.scene.apply(.startMachine(id), by: .master(PoolScene.one))
        pool.scene.observe(id, .running)
        pool.pass(1)

        #expect(pool.open.first?.includes(.alertMachineFates(moved: Message.alertNames(names: ["web"], rest: 0))) == true)
        #expect(pool.messages == 1)
    }

    @Test("a nearly full system disk and a failed machine have their alerts")
    func reportsDiskAndMachine() throws {
        var pool = try WatchedPool()
        let id = try pool.scene.createMachine()
        let server = pool.scene.state.activeServers[0]

        try pool.scene.start(id)
        pool.scene.observe(id, .stopped(.startFailed, cause: .foreign("no")))
        try pool.fail(FailedChecks(codes: [FailedChecks.fullDisk]), on: server)
        pool.pass(25, step: 5)

        #expect(pool.codes == [Message.alertSystemDiskNearlyFull.code, Message.alertMachinesFailed.code])
    }

    @Test("a disk that fills up completely does not end its alert")
    func keepsAlertOfFullDisk() throws {
        var pool = try WatchedPool()
        let server = pool.scene.state.activeServers[0]

        for code in [FailedChecks.fullDisk, FailedChecks.unusableDisk] {
            try pool.fail(FailedChecks(codes: [code]), on: server)
            pool.pass(30, step: 5)
        }

        #expect(pool.codes == [Message.alertSystemDiskNearlyFull.code] && pool.messages == 1)
    }

    @Test("no machine waits for a repository that is back, although a server died during the loss")
    func followsRepositoryBesideDeadServer() throws {
        var pool = try WatchedPool()
        let id = try pool.runWithDisk("web")
        let home = pool.scene.state.machines[id]?.placement?.server
        let servers = pool.scene.state.activeServers.map(\.id)
        let dead = home == servers[1] ? servers[2] : servers[1]
        for server in pool.scene.state.activeServers {
            try pool.fail(FailedChecks.none.adding(silent: [StorageScene.identity]), on: server)
        }
        pool.pass(15, step: 5)

        pool.scene.reach(dead, false)
        for server in pool.scene.state.activeServers where server.id != dead { try pool.fail(FailedChecks.none, on: server) }
        pool.pass(15, step: 5)

        let cause = try #require(pool.scene.state.alerts.open.first).cause
        #expect(cause.object == AlertObject(.repository, "main") && cause.severity == .warning && cause.machines.isEmpty)
    }

    @Test("a mute does not cover the same fault on another server")
    func endsMuteForOtherServer() throws {
        var pool = try WatchedPool()
        let servers = pool.scene.state.activeServers
        try pool.fail(FailedChecks(codes: ["no-bridge"]), on: servers[0])
        pool.pass(100, step: 20)
        try pool.handle(.mute(seconds: 750, reason: "known"))

        try pool.fail(FailedChecks.none, on: servers[0])
        try pool.fail(FailedChecks(codes: ["no-bridge"]), on: servers[1])
        pool.pass(100, step: 20)

        #expect(pool.scene.state.alerts.open.map { $0.muted == nil } == [true])
    }

    @Test("the mute of a nearly full repository ends when it takes no writes")
    func endsMuteForUnwritable() throws {
        var pool = try WatchedPool()
        pool.use(percent: 91)
        pool.pass(100, step: 20)
        try pool.handle(.mute(seconds: 750, reason: "ordered"))
        let server = pool.scene.state.activeServers[0]

        try pool.fail(FailedChecks(codes: [FailedChecks.unwritable], repositories: [StorageScene.identity]), on: server)
        pool.pass(100, step: 20)

        #expect(pool.codes.contains(Message.alertRepositoryUnwritable.code))
        #expect(pool.scene.state.alerts.open.allSatisfy { $0.muted == nil })
    }

    @Test("a sound pool has only advice, and sends none of it")
    func advises() throws {
        var pool = try WatchedPool()
        pool.takesAdvice = true
        _ = try pool.scene.createMachine()

        pool.pass(600, step: 60)
        let codes = pool.codes
        pool.scene.apply(.alerts(.configure(AlertSettingsChange(mailTo: ["a@b"]))))
        pool.pass(1)
        let mails = pool.mail()

        #expect(codes == [Message.alertNoMachineRuns.code, Message.alertNoBackupPlan.code, Message.alertsGoNowhere.code])
        #expect(pool.codes.count == 2 && mails == 0)
    }

    @Test("the pool advises a quota where a user has none, once all agents know the words", arguments: [1, 2])
    func advisesQuotas(format: Int) throws {
        var scene = try PoolScene(format: format)
        let size = Mebibytes(1_024)
        let quotas = [("free", GroupQuota()), ("half", GroupQuota(memory: size)), ("whole", GroupQuota(memory: size, disk: size))]
        for (name, quota) in quotas { _ = try scene.createAccount("of-\(name)", groups: [try scene.createGroup(name, quota: quota)]) }
        _ = try scene.createAccount("viewer", .viewer, groups: [try scene.createGroup("readers")])
        _ = try scene.createAccount("manager", .manager)
        _ = try scene.createAccount("alone")

        let findings = AlertCauses(scene.state, at: scene.state.poolTime).ofPool(
            lackOfRoom: nil, authorityEnd: PoolTime(milliseconds: 1 << 50))

        let expected: [Message] = [
            .alertGroupsWithoutQuota(count: 2, groups: Message.alertNames(names: ["free", "half"], rest: 0), group: "free"),
            .alertUsersWithoutGroup(count: 1, accounts: Message.alertNames(names: ["alone"], rest: 0), account: "alone"),
        ]
        #expect(findings.map(\.cause).filter { $0.subject.hasPrefix("quotas/") }.map(\.message) == (format == 1 ? [] : expected))
    }

    @Test("a mute outlasts a flapping cause, and ends with a message when it runs out or the alert gets worse")
    func mutes() throws {
        var pool = try WatchedPool()
        var mails: [Int] = []
        func use(_ percent: Int, for seconds: Int = 100) {
            pool.use(percent: percent)
            pool.pass(seconds, step: 20)
            mails.append(pool.mail())
        }
        pool.scene.apply(.alerts(.configure(AlertSettingsChange(mailTo: ["a@b"]))))

        use(91)
        try pool.handle(.mute(seconds: 750, reason: "ordered"))
        use(0)
        use(91)
        use(0, for: 400)
        use(91)
        use(91)
        try pool.handle(.acknowledge(reason: ""))
        try pool.handle(.mute(seconds: 750, reason: "ordered"))
        use(99)

        #expect(mails == [1, 1, 0, 0, 0, 1, 1])
        #expect(pool.scene.state.alerts.open.map { $0.muted == nil && $0.acknowledged == nil } == [true])
    }

    @Test("a freeze that ended without a master is one alert for all servers")
    func reportsFreeze() throws {
        var pool = try WatchedPool()

        for server in pool.scene.state.activeServers { pool.scene.reportFreeze(of: server.id, isOver: true) }
        pool.repair()
        pool.pass(2)
        #expect(pool.codes == [Message.alertMachinesFrozen.code])
        pool.pass(30)
        #expect(pool.codes.isEmpty)
    }

    @Test("a fenced server that is back at once has an alert too")
    func reportsShortFence() throws {
        var pool = try WatchedPool()

        pool.report(.fenced(.requested), of: PoolScene.two)
        pool.scene.open(PoolScene.two)
        pool.repair()
        pool.pass(2)
        #expect(pool.codes == [Message.alertServerWasFenced.code])
        pool.pass(30)

        #expect(pool.open.isEmpty && pool.messages == 2)
    }

    @Test("an alert keeps its number when its kind changes")
    func changesKind() throws {
        var pool = try WatchedPool()
        pool.scene.reach(PoolScene.two, false)
        pool.report(.renewal(.storage), of: PoolScene.two)
        pool.pass(30)
        let before = pool.open

        pool.report(.fenced(.leaseEnded), of: PoolScene.two)
        pool.pass(1)

        #expect(before == [.alertAgentDown(server: "beta")] && pool.codes == [Message.alertServerFenced.code])
        #expect(pool.scene.state.alerts.all.map(\.id) == [1] && pool.messages == 2)
    }

    @Test("a flapping server sends three messages, and a short fault none")
    func doesNotFlap() throws {
        var pool = try WatchedPool()
        func flap(down: Int) {
            for _ in 0..<6 {
                pool.scene.reach(PoolScene.two, false)
                pool.pass(down, step: 5)
                pool.scene.reach(PoolScene.two, true)
                pool.pass(30, step: 5)
            }
        }

        flap(down: 15)
        let short = pool.messages
        flap(down: 30)
        let long = pool.messages
        pool.pass(300, step: 10)

        #expect(short == 0 && long == 3 && pool.open.isEmpty)
    }

    @Test("a server in maintenance may be away for half an hour")
    func waitsForMaintenance() throws {
        var pool = try WatchedPool()
        pool.scene.apply(.maintenance(server: PoolScene.two, isOn: true))
        pool.scene.reach(PoolScene.two, false)

        pool.pass(1_740, step: 60)
        let early = pool.open
        pool.pass(180, step: 60)

        #expect(early.isEmpty && pool.open == [.alertServerUnreachable(server: "beta")])
    }

    @Test("leases without the storage are one alert, which is sent again only when it grows")
    func groupsLeases() throws {
        var pool = try WatchedPool()

        for (server, renewal) in [(2, LeaseRenewal.master), (3, .master), (3, .both), (3, .master)] {
            pool.report(.renewal(renewal), of: ServerID(UInt64(server)))
            pool.pass(30, step: 5)
        }

        #expect(pool.open == [.alertLeaseWithoutStorage(count: 2, servers: ["beta", "gamma"], rest: 0)] && pool.messages == 2)
    }

    @Test("the alert of a server has its machines that cannot start again, and the reason")
    func reportsMachines() throws {
        var pool = try WatchedPool()
        for name in ["db", "web"] { _ = try pool.scene.runMachine(name, on: PoolScene.two) }

        pool.report(.fenced(.leaseEnded), of: PoolScene.two)
        pool.pass(30, step: 5)

        #expect(pool.codes == [Message.alertServerFenced.code])
        #expect(pool.open.last?.includes(.alertMachineFates(stuck: Message.alertNames(names: ["db", "web"], rest: 0))) == true)
        #expect(pool.open.last?.includes(.noServerNow) == true)
    }

    @Test("the attempts of a start that always fails do not delay the alert")
    func reportsFailingStarts() throws {
        var pool = try WatchedPool()
        let id = try pool.scene.runMachine("web", on: PoolScene.two)
        pool.scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
        pool.report(.fenced(.leaseEnded), of: PoolScene.two)
        pool.scene.open(PoolScene.two)

        for _ in 0..<4 {
            _ = try pool.scene.task(pool.scene.apply(.startMachine(id), by: .master(PoolScene.one)))
            pool.pass(5, step: 5)
            pool.scene.observe(id, .stopped(.startFailed, cause: .foreign("no")))
            pool.pass(5, step: 5)
        }

        #expect(pool.codes.contains(Message.alertMachinesDown.code))
    }

    @Test("the crash of a protected guest is an alert for 10 minutes")
    func reportsCrash() throws {
        var pool = try WatchedPool()
        let id = try pool.scene.runMachine("web", on: PoolScene.two)

        for report in [MachineObservation.ended(.crashed, isTooSoon: false), .stopped(.crashed, cause: .empty), .running] {
            pool.scene.observe(id, report)
        }

        pool.pass(1)
        #expect(pool.codes == [Message.alertGuestsCrashed.code])
        pool.pass(720, step: 60)
        #expect(pool.codes.isEmpty)
    }

    @Test("the alerts of a repository end at a lower level than they begin")
    func followsRepository() throws {
        var pool = try WatchedPool()
        let (near, full) = ([Message.alertRepositoryNearlyFull.code], [Message.alertRepositoryFull.code])

        for (percent, codes) in [(89, []), (90, near), (88, near), (99, full), (97, full), (95, near), (86, [])] {
            pool.use(percent: percent)
            pool.pass(80, step: 10)
            #expect(pool.codes == codes, "\(percent)")
        }
    }

    @Test("certificates, the room and a failed rolling restart have their alerts")
    func findsOtherCauses() throws {
        var pool = try WatchedPool()
        let end = PoolTime(milliseconds: pool.scene.clock) + .seconds(3 * 86_400)
        pool.scene.apply(.setCertificate(WebCertificate(chain: [1], privateKey: [1], names: ["a"], expiresAt: end)))
        (pool.certificateEnd, pool.lackOfRoom) = (end, .foreign("no room"))
        pool.pass(150, step: 10)
        let task = try pool.scene.task(
            pool.scene.apply(.maintain(.rebootPool(PoolReboot(servers: [], mayShutDown: true, timeoutSeconds: 60)))))
        pool.scene.apply(.maintain(.giveUp(task, step: 0, cause: .foreign("late"))), by: .master(PoolScene.one))
        pool.pass(1)

        #expect(
            pool.open.prefix(4) == [
                .alertWebCertificateEnds(days: 3), .alertNoFailoverCapacity(reason: Message.foreign("no room")),
                .alertAuthorityEnds(days: 3),
                .alertServerCertificateEnds(server: "alpha", days: 3),
            ])
        #expect(pool.codes.last == Message.alertRebootFailed.code)
    }

    @Test("the alerts about a server's lease, holder and writes outlast its death, and end with its repair", arguments: 0..<3)
    func keepsAlertsOfDeadServer(fault: Int) throws {
        var pool = try WatchedPool()
        let server = pool.scene.state.activeServers[1]
        switch fault {
        case 0: pool.report(.renewal(.master), of: server.id)
        case 1: pool.report(.holder(HolderReport(state: .noWatchdog)), of: server.id, by: .server(server.id))
        default: try pool.fail(FailedChecks(codes: [FailedChecks.unwritable], repositories: [StorageScene.identity]), on: server)
        }
        pool.pass(100, step: 20)
        let before = pool.codes

        pool.report(.fenced(.leaseEnded), of: server.id)
        pool.pass(100, step: 20)
        let during = pool.codes
        pool.scene.open(server.id)
        pool.repair()
        pool.report(.renewal(.both), of: server.id)
        pool.pass(100, step: 20)

        #expect(before.count == 1)
        #expect(during == before + [Message.alertServerFenced.code])
        #expect(pool.open.isEmpty)
    }

    @Test("an alert with a cut list of servers does not blame a dead server that it never named")
    func blamesNoStranger() throws {
        var pool = try WatchedPool()
        let cause = AlertCause("lease/master", .warning, .alertLeaseWithoutStorage(count: 2, servers: ["alpha"], rest: 1))
        pool.report(.renewal(.both), of: PoolScene.one)
        pool.scene.apply(.alerts(.report(present: [cause], gone: [])), by: .server(PoolScene.one))
        try #require(pool.open.count == 1)

        pool.report(.fenced(.leaseEnded), of: PoolScene.two)
        pool.pass(100, step: 20)

        #expect(pool.codes == [Message.alertServerFenced.code])
    }

    @Test("a fence for a lost repository is in that alert, until the server stays away", arguments: [false, true])
    func hasOneAlertForStorageFence(isBack: Bool) throws {
        var pool = try WatchedPool()
        pool.storage.see(by: PoolScene.two, isSeen: false)
        pool.pass(60, step: 10)

        pool.report(.fenced(.storageLost), of: PoolScene.two)
        if isBack {
            pool.scene.open(PoolScene.two)
            pool.report(.holder(HolderReport(state: .ready)), of: PoolScene.two, by: .server(PoolScene.two))
        }
        pool.pass(60, step: 5)

        #expect(pool.open.map { $0.includes(.alertRepositoryLost(fenced: ["beta"])) } == [true])
        #expect(pool.messages == 2)
        pool.pass(600, step: 60)
        #expect(pool.codes.contains(Message.alertServerFenced.code) != isBack)
    }

    @Test("an unreachable server that goes on asking for its lease has a halted agent", arguments: [false, true])
    func reportsHaltedAgent(asks: Bool) throws {
        var pool = try WatchedPool()
        pool.report(.renewal(.both), of: PoolScene.two)

        pool.scene.reach(PoolScene.two, false)
        pool.pass(10, step: 5)
        if !asks { pool.report(.renewal(.none), of: PoolScene.two) }
        pool.pass(15, step: 5)

        #expect(pool.codes == [asks ? Message.alertAgentHalted.code : Message.alertServerUnreachable.code])
    }

    @Test("a repository that takes no writes is not lost because another one hangs")
    func separatesUnwritableFromSilent() throws {
        var pool = try WatchedPool()
        let server = pool.scene.state.activeServers[0]
        let checks = FailedChecks(codes: [FailedChecks.unwritable], repositories: [StorageScene.identity])

        try pool.fail(checks.adding(silent: [UniqueIdentifier(high: 400, low: 2)]), on: server)
        pool.pass(100, step: 20)

        #expect(pool.codes == [Message.alertRepositoryUnwritable.code])
    }

    @Test("a machine without its repository is counted as waiting, and gets no advice about room")
    func advisesNoRoomForLostRepository() throws {
        var pool = try WatchedPool()
        _ = try pool.runWithDisk("web")
        let sound = PoolView(pool.scene.state, seenBy: .everything)

        for server in pool.scene.state.activeServers { pool.storage.see(by: server.id, isSeen: false) }

        let lost = PoolView(pool.scene.state, seenBy: .everything)
        let room = lost.roomForOneFailure()
        #expect(sound.countWaitingForDisks() == 0 && lost.countWaitingForDisks() == 1)
        #expect(sound.shortage(in: room)?.code == Message.capacityIsLacking.code)
        #expect(lost.shortage(in: room)?.code == Message.machineDoesNotFit.code)
    }

    @Test("a cause finds exactly its machines", arguments: [[], [3], [6, 1, 4, 2]] as [[UInt64]])
    func findsMachines(numbers: [UInt64]) {
        let cause = AlertCause("a", .warning, .foreign("x"), machines: numbers.map { VirtualMachineID($0) })

        let found = (UInt64(1)...7).filter { cause.affects(VirtualMachineID($0)) }

        #expect(found == numbers.sorted())
    }

    @Test("the list is bounded")
    func isBounded() throws {
        var scene = try PoolScene()
        let causes = (0..<Alert.mostOpen + 5).map { AlertCause("\($0)", .warning, .foreign("x")) }

        scene.apply(.alerts(.report(present: causes, gone: [])), by: .server(PoolScene.one))
        let open = scene.state.alerts.all.count
        scene.apply(.alerts(.report(present: [], gone: causes.map(\.subject))), by: .server(PoolScene.one))

        #expect(open == Alert.mostOpen && scene.state.alerts.all.count == Alert.mostEnded && scene.state.inconsistency == nil)
    }

    @Test("a delivery counts only for the revisions that it carried, and no operator reports one")
    func tracksDeliveries() throws {
        var scene = try PoolScene()
        scene.apply(.alerts(.configure(AlertSettingsChange(mailTo: ["a@b"]))))
        scene.apply(.alerts(.report(present: [AlertCause("a", .warning, .foreign("x"))], gone: [])), by: .server(PoolScene.one))
        scene.apply(.alerts(.report(present: [], gone: ["a"])), by: .server(PoolScene.one))

        scene.apply(.alerts(.delivered(.mail, through: 1, failure: nil)), by: .server(PoolScene.one))
        let forged = scene.apply(.alerts(.delivered(.mail, through: 2, failure: nil)))

        #expect(forged != .done(.none) && scene.state.alerts.unsent(by: .mail).map(\.isOpen) == [false])
    }

    @Test(
        "settings that could add a header or an option are refused, and the password follows no other server",
        arguments: [
            AlertSettingsChange(mailTo: ["a@b\r\nBcc: c@d"]), AlertSettingsChange(mailTo: ["-oQ@b"]), AlertSettingsChange(mailTo: ["ops"]),
            AlertSettingsChange(mailFrom: "A <a@b>"), AlertSettingsChange(mailServer: "file:///etc/shadow", mailPassword: "p"),
            AlertSettingsChange(mailServer: "smtp://u:p@host", mailPassword: "p"),
            AlertSettingsChange(mailServer: "smtp://host:99999", mailPassword: "p"), AlertSettingsChange(mailServer: "smtp://other"),
            AlertSettingsChange(mailUser: "other"), AlertSettingsChange(mailPassword: "p\"\nurl = \"file:///"),
            AlertSettingsChange(webhook: "gopher://host/"), AlertSettingsChange(webhook: "https://host/\noutput = /etc/passwd"),
            AlertSettingsChange(webhook: "https:///path"), AlertSettingsChange(proxy: "socks5://host"),
        ])
    func refusesSettings(change: AlertSettingsChange) throws {
        let settings = try AlertSettings().applying(
            AlertSettingsChange(
                mailTo: ["a@b"], mailServer: "smtp://[::1]:25", mailUser: "u", mailPassword: "secret", webhook: "http://u:p@h/secret"))

        #expect(throws: Refused.self) { try settings.applying(change) }
        #expect(!"\(settings) \(String(reflecting: PoolCommand.alerts(.configure(AlertSettingsChange(to: settings)))))".contains("secret"))
    }

    @Test(
        "a reason is one line that people can read",
        arguments: [" ", "\u{A0}\u{200B}\u{3164}", "a\n", "a\u{9B}", "a\u{2028}b", "a\u{202E}b"])
    func refusesReason(reason: String) throws {
        #expect(throws: Refused.self) { try AlertHandling.acknowledge(reason: reason).check() }
        #expect(throws: Refused.self) { try AlertHandling.mute(seconds: 750, reason: reason).check() }
        try AlertHandling.mute(seconds: 750, reason: "Lüfter bestellt").check()
    }
}
